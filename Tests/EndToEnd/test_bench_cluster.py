"""tools/bench cluster: its arithmetic, its readings and its options."""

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
        table = rows(Figures(1, 2, 3.004, at_rest(SAMPLES)), Figures(4, 5, 6, at_rest(SAMPLES)), 7)
        self.assertEqual(
            table[2], {"figure": "rollout of 7 pods", "unit": "s", "martlet": 3, "upstream": 6})
        self.assertEqual([row["upstream"] for row in table], [4, 5, 6, 60, 6, 8.64])

    def test_names(self):
        for line, name in {"/bin/etcd --name s1": "etcd", "/bin/martlet agent -v": "martlet agent",
                           "martlet server --cluster-init": "martlet supervisor"}.items():
            self.assertEqual(process_name(line.split()), name)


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
