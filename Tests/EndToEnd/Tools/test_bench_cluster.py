"""tools/bench cluster: its arithmetic, its readings and its options."""

import dataclasses
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import time
import unittest

from cluster import BENCH_ENVIRONMENT, ROOT, run
from wrong_clock import clock_library

sys.path.append(str(ROOT / "tools" / "benchmarks"))
from cluster_figures import SHORT_LIVED, Cost, Figures, Process, Sample, at_rest, process_name, rows
from cluster_meter import cpu_seconds, members, read_processes
from idle import written_bytes
from wear import own_file_system
from write_causes import FILE_SYSTEM, Charge, charge_lines, charges
from write_trace import traced


def process(name, seconds, megabytes):
    return Process(name, seconds, megabytes * 1_000_000, megabytes * 500_000)


SAMPLES = [
    Sample(1000, {1: process("etcd", 50, 40), 2: process("shim", 1, 4), 3: process("shim", 1, 4)},
           500, 300, [process("postgres", 9, 200)], 7_000_000),
    Sample(1100, {1: process("etcd", 53, 60), 2: process("shim", 2, 4), 4: process("runc", 1, 8)},
           516, 310, [process("postgres", 9, 100)], 17_000_000)]


class FigureTests(unittest.TestCase):
    def test_pods_are_kept_apart_and_ended_processes_count(self):
        rest = at_rest(SAMPLES)
        self.assertEqual(rest.system, Cost(60, 6, 30))
        self.assertEqual(rest.pods, Cost(150, 10, 75))
        self.assertEqual(rest.shares, {"etcd": Cost(50, 3, 25), "shim": Cost(6, 1, 3),
                                       "runc": Cost(4, 0, 2), SHORT_LIVED: Cost(0, 2, 0)})
        self.assertAlmostEqual(rest.gigabytes_a_day, 8.64)

    def test_no_cpu_time_is_lost_however_processes_come_and_go(self):
        for seed in range(50):
            draw = random.Random(seed)
            lives = [(0, 100)] + [sorted(draw.sample(range(101), 2)) for _ in range(20)]
            # Each process keeps one core busy, and the pods three.
            rest = at_rest([Sample(
                now, {pid: process(str(pid), now - start, 1)
                      for pid, (start, end) in enumerate(lives) if start <= now <= end},
                3 * now + sum(max(0, min(now, end) - start) for start, end in lives),
                3 * now, [], 0) for now in range(0, 101, 10)])
            shares = [cost.core_percent for cost in rest.shares.values()]
            self.assertAlmostEqual(sum(shares), sum(end - start for start, end in lives), msg=seed)
            self.assertAlmostEqual(rest.shares["0"].core_percent, 100, msg=seed)
            self.assertGreaterEqual(min(shares), 0, seed)

    def test_rows(self):
        rests = at_rest(SAMPLES), dataclasses.replace(at_rest(SAMPLES), gigabytes_a_day=1.5)
        table = rows(Figures(1, 2, 3.004, *rests), Figures(4, 5, 6, *rests), 7)
        self.assertEqual(
            table[2], {"figure": "rollout of 7 pods", "unit": "s", "martlet": 3, "upstream": 6})
        self.assertEqual([row["upstream"] for row in table], [4, 5, 6, 60, 6, 8.64, 1.5])

    def test_names(self):
        for line, name in {"/bin/etcd --name s1": "etcd", "/bin/martlet agent -v": "martlet agent",
                           "martlet server --cluster-init": "martlet supervisor"}.items():
            self.assertEqual(process_name(line.split()), name)


class WriteTests(unittest.TestCase):
    TRACE = """\
# a comment
   log-7  [001] ..... 1.0: ext4_sync_file_enter: dev 7,0 ino 12 parent 2 datasync 1
   log-7  [001] ..... 1.1: block_bio_queue: 7,0 WS 800 + 8 [log]
   log-7  [001] ..... 1.2: block_bio_queue: 7,0 FWS 0 + 0 [log]
 my shim-9  [000] ..... 1.3: ext4_sync_file_enter: dev 7,0 ino 99 parent 2 datasync 0
 jbd2/loop0-8-5  [000] ..... 1.4: jbd2_start_commit: dev 7,0 transaction 3 sync 0
 jbd2/loop0-8-5  [000] ..... 1.5: block_bio_queue: 7,0 WSM 64 + 24 [jbd2/loop0-8]
 my shim-9  [000] ..... 1.6: ext4_sync_file_exit: dev 7,0 ino 99 ret 0
   log-7  [001] ..... 1.7: ext4_sync_file_exit: dev 7,0 ino 12 ret 0
 jbd2/loop0-8-5  [000] ..... 2.0: jbd2_start_commit: dev 7,0 transaction 4 sync 0
 jbd2/loop0-8-5  [000] ..... 2.1: block_bio_queue: 7,0 WSM 88 + 16 [jbd2/loop0-8]
 kworker/u4:0-3  [000] ..... 3.0: ext4_writepages: dev 7,0 ino 13 nr_to_write 1
 kworker/u4:0-3  [000] ..... 3.1: block_bio_queue: 7,0 W 900 + 80 [kworker/u4:0]
 kworker/u4:0-3  [000] ..... 3.2: block_bio_queue: 7,0 WM 8 + 32 [kworker/u4:0]
   log-7  [001] ..... 4.0: block_bio_queue: 7,0 RA 800 + 8 [log]
"""

    def test_each_write_has_a_file_and_a_cause(self):
        found = charges(self.TRACE.splitlines(), {12: "log/00000000002a.wal", 13: "pods/7/data"})
        self.assertEqual(found, {
            Charge("log/*.wal", "sync"): 4096, Charge("pods/*/data", "writeback"): 40960,
            Charge("a short-lived file of my shim", "journal, by a sync"): 12288,
            Charge(FILE_SYSTEM, "journal"): 8192, Charge(FILE_SYSTEM, "metadata"): 16384})
        self.assertEqual(charge_lines(found, 8)[0].split(),
                         "4.00 GB a day writeback pods/*/data".split())

    @unittest.skipUnless(os.geteuid() == 0 and os.path.exists("/sys/kernel/tracing"),
                         "needs root and the kernel's tracepoints")
    def test_the_charges_add_up_to_what_the_device_counts(self):
        with own_file_system(has_journal=True, mount_options="defaults") as disk:
            run(["sync", "--file-system", disk])
            with traced(disk) as writes:
                before = written_bytes(disk)
                for name, size in ("synced", 40960), ("cached", 81920):
                    pathlib.Path(disk, name).write_bytes(bytes(size))
                    run(["sync", f"{disk}/synced"])
                run(["sync", "--file-system", disk])
                writes.collect()
                self.assertEqual(writes.found.total(), written_bytes(disk) - before)
        self.assertEqual(writes.found[Charge("synced", "sync")], 40960)
        self.assertEqual(writes.found[Charge("cached", "writeback")], 81920)
        self.assertGreater(writes.found[Charge("synced", "journal, by a sync")], 0)

    @unittest.skipUnless(os.geteuid() == 0 and os.path.exists("/sys/kernel/tracing"),
                         "needs root and the kernel's tracepoints")
    def test_naming_the_files_writes_nothing(self):
        with own_file_system(has_journal=True, mount_options="defaults") as disk:
            pathlib.Path(disk, "a/b").mkdir(parents=True)
            pathlib.Path(disk, "a/b/c").touch()
            run(["sync", "--file-system", disk])
            with traced(disk) as writes:
                before = written_bytes(disk)
                writes.collect()
                run(["sync", "--file-system", disk])
                self.assertEqual(written_bytes(disk), before)
        self.assertLessEqual({".", "a", "a/b", "a/b/c"}, set(writes.paths.values()))


class ReadingTests(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_both_versions_of_cgroups(self):
        (self.folder / "pod").mkdir()
        for name, text in {"cgroup.procs": "5\n6\n", "pod/cgroup.procs": "7\n",
                           "cpu.stat": "usage_usec 2500000\nuser_usec 1\n",
                           "pod/cpuacct.usage": "1500000000\n"}.items():
            (self.folder / name).write_text(text)
        self.assertEqual(members(self.folder), {5, 6, 7})
        self.assertEqual([cpu_seconds(self.folder), cpu_seconds(self.folder / "pod")], [2.5, 1.5])

    def test_a_process_that_has_ended_is_left_out(self):
        with subprocess.Popen(["true"]) as child:
            os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOWAIT)
            before = time.process_time()
            (own,) = read_processes({os.getpid(), child.pid}).values()
        self.assertTrue(before <= own.cpu_seconds <= time.process_time())
        self.assertTrue(1e6 < own.anonymous_bytes < own.pss_bytes)
        self.assertEqual(read_processes({child.pid}), {})

    def test_the_fixed_clock(self):
        library, before = clock_library(self.folder, 86_400), int(time.time())
        shown = int(run(["env", f"LD_PRELOAD={library}", "date", "+%s"]).out)
        self.assertTrue(before <= shown - 86_400 <= time.time())

    def test_bad_options(self):
        for option, cause in {"--pods=0": "from 1 to 100", "--rest-minutes=0": "at least 1",
                              f"--json={self.folder}/a/b": "no folder"}.items():
            done = run([ROOT / "tools/bench", "cluster", option], check=False,
                       env={**BENCH_ENVIRONMENT, "MARTLET_ISOLATED": "1"})
            self.assertEqual(done.code, 2, done.err)
            self.assertIn(cause, done.err)
