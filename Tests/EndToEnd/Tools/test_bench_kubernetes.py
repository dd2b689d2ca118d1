"""tools/bench store --only kubernetes: its checks, and one short run."""

import pathlib
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from cluster import BENCH_ENVIRONMENT, ROOT, wait_for

sys.path.append(str(ROOT / "tools" / "benchmarks"))
from bench_load import load
from bench_peer import Peer
from bench_table import KINDS, Table
from real_servers import missing_peer


class LoadTests(unittest.TestCase):
    def setUp(self):
        self.peer = self.enterContext(closing(Peer("martlet", 1, has_tls=True)))

    def load(self, requests):
        return load(self.peer, "kubernetes", 1, 4, 120_000, keys=500, requests=requests,
                    value_bytes=1000)

    def test_the_events_and_pages_follow_the_writes(self):
        self.load(500)
        report = self.load(400)
        self.assertEqual(report["writes"], 400)
        # The two pages are those of one resource, which has 125 objects.
        values = 2 * 400 + 125
        self.assertIn(report["bytes"], range(1050 * values, 1090 * values))

    def test_a_wrong_value_fails_the_run(self):
        self.load(500)
        self.peer.etcdctl("put", "/registry/size-1000-resource-1/default/000000001", "x" * 1000)
        with self.assertRaisesRegex(RuntimeError, "object 1 has the wrong value"):
            self.load(1)

    def test_another_writer_fails_the_run(self):
        with ThreadPoolExecutor() as pool:
            running = pool.submit(self.load, 0)
            wait_for("the first writes", lambda: self.peer.revision() > 500 or running.done())
            self.peer.etcdctl("del", "/registry/size-1000-resource-1/default/000000001")
            with self.assertRaisesRegex(RuntimeError, "compare has failed|wrong value"):
                running.result()


class CommandTests(unittest.TestCase):
    @unittest.skipIf(missing_peer(), missing_peer())
    def test_a_trial_measures_every_row_of_both_stores(self):
        path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "rounds.csv")
        done = subprocess.run(
            [sys.executable, ROOT / "tools/bench", "store", "--only=kubernetes", "--rounds=1",
             "--milliseconds=100", "--scale=0.01", f"--csv={path}"],
            capture_output=True, text=True, env=BENCH_ENVIRONMENT)
        self.assertEqual(done.returncode, 0, done.stderr)
        table = Table()
        table.read(path, without=[])
        self.assertEqual(len(table.rows), 10)
        for name, row in table.rows.items():
            for kind in KINDS:
                self.assertGreater(row.median(kind), 0, (name, kind))
