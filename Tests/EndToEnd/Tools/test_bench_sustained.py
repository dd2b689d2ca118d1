"""tools/bench store --only sustained: its objects, its counts, its checks, and one short run."""

import base64
import json
import os
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import unittest
import zlib
from contextlib import closing, contextmanager, nullcontext
from unittest import mock

from cluster import BENCH_ENVIRONMENT, ROOT
from wire import varint

sys.path.append(str(ROOT / "tools" / "benchmarks"))
import bench_etcd
import sustained_loads as loads
import sustained_report as report
from bench_kubernetes import APIServer, api_server, send
from bench_load import load
from bench_peer import Peer
from bench_sustained import LOADS, add_recorded_etcd, record_summary
from bench_table import KINDS, SUSTAINED, Table, record
from real_servers import missing_peer
from sustained_counts import build_library, read_counts
from sustained_meter import allocated_bytes
from sustained_objects import HEX, Token
from sustained_recording import History, encoded, record_objects, slots

COLUMNS = (*report.RESULTS, *report.COUNTS, *report.EXTENT)


def scratch(test):
    return pathlib.Path(test.enterContext(tempfile.TemporaryDirectory()))


def stored(peer, *arguments):
    answer = json.loads(peer.etcdctl("get", *arguments, "-w", "json").stdout)
    return [base64.b64decode(found["value"]) for found in answer["kvs"]]


class SizeTests(unittest.TestCase):
    def test_every_store_has_its_size_and_its_keys(self):
        for seed in range(200):
            draw = random.Random(seed)
            mean, filler = draw.uniform(1800, 36_000), draw.uniform(1800, 2300)
            objects, fillers = loads.population(mean, filler, scale=1)
            self.assertGreaterEqual(objects + fillers, 50_000, seed)
            self.assertAlmostEqual(objects * mean + fillers * filler, 1e9, delta=mean, msg=seed)

    def test_an_interval_adds_an_eighth_of_the_store_or_has_its_most_writes(self):
        self.assertEqual([loads.interval_writes(size, in_flight, 1)
                          for size in (2000, 10_000, 50_000) for in_flight in (1, 8)],
                         [5000, 20_000, 5000, 12_500, 2500, 2500])

    def test_disk_space_leaves_out_holes(self):
        folder = scratch(self)
        (folder / "log").mkdir()
        (folder / "log/segment").write_bytes(random.Random(1).randbytes(1 << 20))
        os.truncate(folder / "log/segment", 1 << 30)
        self.assertAlmostEqual(allocated_bytes(folder), 1 << 20, delta=1 << 17)


class SlotTests(unittest.TestCase):
    def test_slots_cover_the_tokens_and_times_and_nothing_beside_them(self):
        for seed in range(100):
            draw = random.Random(seed)
            first, second = (draw.randbytes(6).hex() for _ in range(2))
            token = Token(f"{first}-{second}", HEX, is_shared=True)
            time = b"\x08\x08" + varint(draw.randint(1_700_000_000, 2_000_000_000)) + b"\x10\x00"
            # The tags and lengths around a token may look like its letters.
            padding = bytes(draw.choices(b"2ab:", k=draw.randint(1, 9)))
            value = padding.join([b"", token.text.encode(), time, token.text.encode(), b""])
            found = list(slots(value, [token]))
            self.assertEqual([value[slot.offset:slot.offset + slot.length] for slot in found],
                             [*2 * [first.encode(), second.encode()], time[2:5]], seed)
            self.assertEqual([slot.identity for slot in found[:2]],
                             [slot.identity for slot in found[2:4]])
            self.assertEqual(len({slot.identity for slot in found}), 3)
            self.assertEqual([slot.is_shared for slot in found], [*4 * [True], False])


class CountTests(unittest.TestCase):
    PROGRAM = """
import ctypes, sys, threading
library, (source, target) = ctypes.CDLL(None), (ctypes.create_string_buffer(10**6) for _ in "st")
def work():
    for _ in range(50):
        library.memcpy(target, source, 10**6)
        library.memmove(target, source, 10**6)
    for _ in range(5000):
        library.malloc(1)
while print(flush=True) or sys.stdin.readline():
    threads = [threading.Thread(target=work) for _ in range(2)]
    [thread.start() for thread in threads], [thread.join() for thread in threads]
"""

    def test_the_work_of_threads_that_have_ended_is_counted(self):
        environment = {**os.environ, "LD_PRELOAD": str(build_library(scratch(self)))}
        with subprocess.Popen([sys.executable, "-c", self.PROGRAM], env=environment, bufsize=0,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
            process.stdout.readline()
            before = read_counts(process.pid)
            process.stdin.write(b"\n")
            process.stdout.readline()
            after = read_counts(process.pid)
        self.assertAlmostEqual(after.copied_bytes - before.copied_bytes, 201e6, delta=1e6)
        self.assertAlmostEqual(after.allocations - before.allocations, 10_500, delta=500)

    def test_a_process_without_the_library_is_not_taken_for_a_frugal_one(self):
        with self.assertRaisesRegex(RuntimeError, "counts nothing"):
            read_counts(os.getpid())


class ReportTests(unittest.TestCase):
    def table(self, section):
        """Martlet's figures are 1 to 13 times etcd's, in the order of the loads."""
        table = Table()
        table.section = section
        for number, one in enumerate(LOADS, 1):
            for kind, value in ("martlet", 10 * number), ("etcd", 10):
                figures = {column: value for column in COLUMNS
                           if (kind, column) != ("etcd", report.COPIED)}
                report.add(table, kind, one.name, figures, has_goals=section == "sustained")
        return table

    def test_the_summary_leaves_out_the_api_server(self):
        self.assertEqual(report.lines(self.table("sustained"), "sustained"), [
            "rows: 12; median rate: 6.50x (goal >= 5x met); worst rate: 1.00x"])

    def test_a_row_has_its_goals_and_says_what_was_not_counted(self):
        lines = report.load_lines(self.table("sustained"), "sustained", LOADS[2].name)
        for line in ("writes/s: 30 / 10 (3.00x) (goal >= 2x met)", "compactions: 30 / 10",
                     "MB on disk: 30 / 10 (3.00x) (goal <= 1x MISSED)",
                     "KB copied per write: 30 / not counted"):
            self.assertIn(f"  {line}", lines)

    def test_both_releases_are_recorded_side_by_side(self):
        folder = scratch(self)
        for name in "store.md", "store.csv":
            shutil.copy(ROOT / "docs/performance" / name, folder)
        for section in 2 * SUSTAINED:
            with mock.patch("bench_table.plot"):
                record(self.table(section), {section: ["conditions"]}, [], folder, report.markdown)
        text, saved = (folder / "store.md").read_text(), Table()
        self.assertEqual(text.count("| kube-apiserver | 130 / 10 (13.00x) | 130 /"), 4)
        saved.read(folder / "store.csv", without=[])
        for section in SUSTAINED:
            self.assertIn(report.markdown(saved, section), text)

    def test_a_row_is_recorded_beside_the_earlier_ones(self):
        folder, part = scratch(self), Table()
        for name in "store.md", "store.csv":
            shutil.copy(ROOT / "docs/performance" / name, folder)
        part.section = "sustained"
        for kind in "martlet", "etcd":
            report.add(part, kind, LOADS[1].name, dict.fromkeys(COLUMNS, 77), has_goals=True)
        with mock.patch("bench_table.plot"):
            for table, is_part in (self.table("sustained"), False), (part, True):
                record(table, {"sustained": ["conditions"]}, [], folder, report.markdown, is_part)
        text = (folder / "store.md").read_text()
        self.assertIn(f"| {LOADS[0].name} | 10 / 10", text)
        self.assertIn(f"| {LOADS[1].name} | 77 / 77", text)
        self.assertNotIn(f"| {LOADS[1].name} | 20 / 10", text)

    def recorded(self, table):
        """A checkout whose record has only these rows."""
        root = scratch(self)
        (root / "docs/performance").mkdir(parents=True)
        shutil.copy(ROOT / "README.md", root)
        table.write(root / "docs/performance/store.csv")
        return root

    def test_the_readme_gets_the_median_the_worst_and_every_figure_where_etcd_is_ahead(self):
        table = self.table("sustained")
        for name, row in table.rows.items():
            if row.better == "less" and name != f"sustained: {LOADS[3].name}: MB on disk":
                row.rounds["martlet"][0].value = 2
        root = self.recorded(table)
        record_summary("etcd 3.6.99", root)
        self.assertIn("\n".join([
            "| sustained load on a store of 1 GB | Martlet | etcd 3.6.99 |", "|---|---|---|",
            f"| updates a second: {LOADS[5].name} (median of 12 loads) | 60 | 10 |",
            f"| updates a second: {LOADS[0].name} (worst of 12 loads) | 10 | 10 |",
            "| the store's CPU µs for a write of kube-apiserver | 2 | 10 |",
            f"| MB on disk: {LOADS[3].name} (etcd is ahead) | 40 | 10 |", "<!-- end -->"]),
            (root / "README.md").read_text())

    def test_the_previous_release_stands_beside_the_recorded_etcd(self):
        table = Table()
        table.section = "sustained-previous"
        add_recorded_etcd(table, LOADS[1:2], self.recorded(self.table("sustained")))
        report.add(table, "martlet", LOADS[1].name, dict.fromkeys(COLUMNS, 15), has_goals=False)
        self.assertIn("  writes/s: 15 / 10 (1.50x)",
                      report.load_lines(table, table.section, LOADS[1].name))
        with self.assertRaisesRegex(SystemExit, "first: .* --row '2 KiB, 1 in flight'"):
            add_recorded_etcd(table, LOADS, self.recorded(Table()))

    def test_the_sustained_rows_run_only_when_they_are_named(self):
        self.assertFalse(bench_etcd.is_sustained(mock.Mock(only=None)))
        self.assertTrue(bench_etcd.is_sustained(mock.Mock(only=["gap", "sustained"])))

    def test_too_few_compactions_or_a_member_without_the_last_fail_the_row(self):
        peer = mock.Mock(kind="etcd", metric=lambda _: [70, 60, 70])
        loads.check_compactions(peer, loads.Outcome(1, 1, 1, 3, 60))
        with self.assertRaisesRegex(RuntimeError, "saw 2 compactions"):
            loads.check_compactions(peer, loads.Outcome(1, 1, 1, 2, 60))
        with self.assertRaisesRegex(RuntimeError, "compacted to revision 60, not to 70"):
            loads.check_compactions(peer, loads.Outcome(1, 1, 1, 3, 70))


class LoadTests(unittest.TestCase):
    def setUp(self):
        self.peer = self.enterContext(closing(Peer("martlet", 1, has_tls=True)))

    def load(self, keys, requests, size=1000, **flags):
        return load(self.peer, "kubernetes", 1, min(8, keys), 120_000, keys=keys,
                    requests=requests, value_bytes=size, **flags)

    def key(self, number, size=1000):
        return f"/registry/size-{size}-resource-{number % 4}/default/{number:09}"

    def put(self, key, value):
        """The JSON gateway takes binary values, which etcdctl's arguments cannot hold."""
        client = APIServer(self.peer)
        client.port = self.peer.port
        with closing(client.connect()) as connection:
            send(connection, "POST", "/v3/kv/put", {
                "key": base64.b64encode(key.encode()).decode(),
                "value": base64.b64encode(value).decode()})

    def test_compactions_stay_one_interval_behind_while_lists_cross_them(self):
        self.load(2500, 2500, size=128)
        start = self.peer.revision()
        for seed in range(3):
            interval = random.Random(seed).randint(5, 300)
            done = self.load(2500, 1000, size=128, compaction_writes=interval, seed=seed)
            self.assertEqual(done["compactions"], 1000 // interval - 1, seed)
            self.assertEqual(self.peer.metric("etcd_debugging_mvcc_compact_revision"),
                             [start + 1000 * seed + done["compactions"] * interval], seed)

    def test_the_measured_time_has_every_write(self):
        revisions = []

        @contextmanager
        def around():
            revisions.append(self.peer.revision())
            yield
            revisions.append(self.peer.revision())

        self.load(50, 70, around=around())
        self.assertEqual(revisions[1] - revisions[0], 70)

    def test_encrypted_values_share_nothing(self):
        self.load(1, 1, size=1001, encrypted=True)
        (first,) = stored(self.peer, self.key(0, 1001))
        self.load(1, 1, size=1001, encrypted=True)
        (second,) = stored(self.peer, self.key(0, 1001))
        self.assertEqual(len(second), 1001)
        self.assertGreater(len(zlib.compress(first + second)), 1950)

    def test_recorded_objects_follow_their_history_with_their_own_tokens(self):
        own, shared = Token(16 * "a", HEX), Token(16 * "b", HEX, is_shared=True)
        path = scratch(self) / "objects"

        def replay(ending, requests):
            path.write_bytes(encoded([History(
                [f"{step} {own.text} {shared.text} {ending}".encode() for step in range(3)],
                [own, shared])]))
            self.load(4, requests, objects=path, around=nullcontext())
            return [stored(self.peer, self.key(number))[0].split() for number in range(4)]

        first, second = replay(".", 4), replay(".", 4)
        self.assertEqual([[int(words[0]) for words in state] for state in (first, second)],
                         [[0, 1, 2, 0], [1, 2, 0, 1]])
        # The third object has begun a new life, and the fourth belongs to another workload.
        self.assertEqual([old[1] == new[1] for old, new in zip(first, second, strict=True)],
                         [True, True, False, True])
        self.assertEqual(len({words[1] for words in first}), 4)
        self.assertEqual([words[2] == first[0][2] for words in second], [True, True, True, False])
        with self.assertRaisesRegex(RuntimeError, "object 0 has the wrong value"):
            replay("!", 4)

    @unittest.skipIf(missing_peer(), missing_peer())
    def test_kube_apiserver_reads_the_replayed_objects(self):
        recordings = record_objects(scratch(self), workloads=2)
        kinds = {2048: ("deployments", "/apis/apps/v1"), 8192: ("pods", "/api/v1")}
        for size, (resource, _) in kinds.items():
            self.load(9, 9, size, objects=recordings[size].path)
            for number, value in enumerate(stored(self.peer, f"/registry/size-{size}", "--prefix")):
                self.put(f"/registry/{resource}/default/{number}", value)
        with api_server(self.peer) as server, closing(server.connect()) as connection:
            for resource, group in kinds.values():
                items = json.loads(send(connection, "GET", f"{group}/{resource}"))["items"]
                for field in "name", "uid", "creationTimestamp":
                    self.assertEqual(len({item["metadata"][field] for item in items}), 9, field)


class CommandTests(unittest.TestCase):
    def bench(self, *arguments):
        return subprocess.run(
            [sys.executable, ROOT / "tools/bench", "store", "--only=sustained", *arguments],
            capture_output=True, text=True, env=BENCH_ENVIRONMENT)

    def test_a_smaller_store_is_not_recorded(self):
        self.assertIn("not recorded", self.bench("--scale=0.5", "--record").stderr)

    @unittest.skipIf(missing_peer(), missing_peer())
    @unittest.skipUnless(os.geteuid() == 0 and shutil.which("perf"), "needs root and perf")
    def test_a_trial_measures_every_column_of_both_stores(self):
        path = scratch(self) / "rounds.csv"
        rows = ["8 KiB, 8 in flight", report.API_SERVER]
        done = self.bench("--scale=0.001", "--members=1", f"--csv={path}",
                          *(f"--row={row}" for row in rows))
        self.assertEqual(done.returncode, 0, done.stderr)
        table = Table()
        table.read(path, without=[])
        self.assertEqual(report.loads(table, "sustained"), rows)
        for row in rows:
            for column in set(COLUMNS) - {report.SNAPSHOTS}:
                figure = table.rows[report.figure_name("sustained", row, column)]
                for kind in KINDS[:1] if column == report.COPIED else KINDS:
                    self.assertGreater(figure.median(kind), 0, (row, column, kind))
