"""The wall clock set back and forward, between and during runs: leases end by a clock that never jumps, the
cluster comes up and serves, snapshots go on, and a restore to a time says what it went by."""

import glob
import json
import os
import shutil
import ssl
import tempfile
import time
import unittest

from cluster import DUMP, MARTLET, Cluster, run, wait_for
from wrong_clock import clock_library

DAY = 86_400


class ClockTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.mkdtemp(prefix="martlet-clock-")
        clock_library(cls.folder)

    @classmethod
    def tearDownClass(cls):
        shutil.rmtree(cls.folder)

    def make(self, *flags, replicas=3):
        self.cluster = Cluster(nodes=0, replicas=replicas, flags=["--store-only", *flags])
        self.addCleanup(self.cluster.close)
        self.clock = self.cluster.scratch + "/clock"
        self.move(0)

    def move(self, seconds):
        with open(self.clock + ".new", "w") as file:
            file.write(str(seconds))
        os.rename(self.clock + ".new", self.clock)

    def up(self):
        self.cluster.up(env={"LD_PRELOAD": self.folder + "/shim.so", "CLOCK_FILE": self.clock})

    def grant(self, seconds):
        return self.cluster.etcdctl("lease", "grant", str(seconds)).out.split()[1]

    def left(self, lease, number=1):
        out = self.cluster.etcdctl("lease", "timetolive", lease, "-w", "json", number=number).out
        return json.loads(out)["ttl"]

    def get(self, key):
        return self.cluster.etcdctl("get", key, "--print-value-only").out.strip()

    def test_leases_end_by_a_clock_that_does_not_jump(self):
        self.make()
        self.up()
        granted = time.monotonic()
        long = self.grant(60)
        self.cluster.etcdctl("put", "/long", "1", "--lease", long)
        short_granted = time.monotonic()
        self.cluster.etcdctl("put", "/short", "1", "--lease", self.grant(10))
        self.move(2 * DAY)
        time.sleep(1)
        self.assertEqual((self.get("/short"), self.get("/long")), ("1", "1"))
        self.move(-2 * DAY)
        gone = wait_for("its end", lambda: self.get("/short") == "" and time.monotonic())
        self.assertGreaterEqual(gone - short_granted, 10)
        self.assertLess(gone - short_granted, 30)
        # Another leader goes on with what is left.
        self.cluster.store("transfer-leader")
        left, age = self.left(long, number=2), time.monotonic() - granted
        self.assertTrue(58 - age <= left <= 66, (left, age))
        self.assertEqual(self.get("/long"), "1")

    def test_a_start_with_a_clock_that_was_set_back(self):
        """Certificates of the run before, and those of this one, count all the same."""
        self.make()
        self.up()
        lease = self.grant(300)
        self.cluster.etcdctl("put", "/before", "1", "--lease", lease)
        self.cluster.stop()
        self.move(-20 * DAY)
        self.up()
        self.assertEqual(self.get("/before"), "1")
        # A new leader gives an election timeout more.
        self.assertTrue(280 <= self.left(lease) <= 303, self.left(lease))
        self.cluster.etcdctl("put", "/after", "1")
        self.assertEqual(self.cluster.store("get", "/after", "--print-value-only").out.strip(), "1")
        # While it runs, and connections are made anew.
        self.move(-40 * DAY)
        os.kill(self.cluster.pid("replica-2"), 9)
        wait_for("its return", lambda: self.cluster.etcdctl(
            "endpoint", "health", number=2, check=False).code == 0)

    def test_certificates_are_issued_anew_while_it_runs(self):
        """The supervisor looks to them once an hour, and whenever something happens."""
        self.make()
        self.up()
        place = "127.0.0.1", self.cluster.store_port
        first = ssl.get_server_certificate(place)
        self.move(100 * DAY)
        os.kill(self.cluster.pid("replica-2"), 9)
        wait_for("another one", lambda: ssl.get_server_certificate(place) != first)
        for number in (1, 2, 3):
            wait_for("its health", lambda: self.cluster.etcdctl(
                "endpoint", "health", number=number, check=False).code == 0)

    def test_an_authority_of_the_future(self):
        """So far back that nothing counts any more: one clear error."""
        self.make(replicas=1)
        self.up()
        self.cluster.stop()
        self.move(-30 * 365 * DAY)
        done = run([MARTLET, "up", "--data-dir", self.cluster.directory, "--replicas", "1",
                    "--store-only", "--store-port", str(self.cluster.store_port)], check=False,
                   env={**os.environ, "LD_PRELOAD": self.folder + "/shim.so",
                        "CLOCK_FILE": self.clock})
        self.assertEqual(done.code, 1, done)
        self.assertIn("/pki/ca.crt is not valid before ", done.err)
        self.assertIn("and the clock says ", done.err)

    def test_snapshots_go_on(self):
        self.make("--snapshot-every", "2s", replicas=1)
        self.up()

        def count():
            return len(glob.glob(self.cluster.directory + "/snapshots/*.snapshot"))
        wait_for("a snapshot", count)
        self.move(-DAY)
        before = count()
        self.cluster.store("put", "/a", "1")
        wait_for("another one", lambda: count() > before)

    def test_a_restore_to_a_time_says_that_the_clock_was_set_back(self):
        self.make("--archive", replicas=1)
        self.up()
        self.cluster.store("put", "/first", "1")
        self.cluster.stop()
        self.move(-3600)
        self.up()
        self.cluster.store("put", "/second", "2")
        self.cluster.stop()
        folder, target = self.cluster.directory + "/snapshots", self.cluster.scratch + "/target"
        # One is taken at once when the clock has been set back; without it the log leads across.
        snapshots = glob.glob(folder + "/*.snapshot")
        first = min(snapshots, key=lambda path: int(path.removesuffix(".snapshot").rsplit("-")[-1]))
        for path in snapshots:
            if path != first:
                os.remove(path)
        done = run([MARTLET, "store", "snapshot", "restore", folder, "--data-dir", target, "--to-time", str(int(time.time()) + 60)], check=False)
        self.assertEqual(done.code, 3, done)
        self.assertIn("the archive ends at", done.err)
        self.assertIn("note: the leader's clock was set back at entry ", done.out)
        found = run([DUMP, target + "/replica-1", "get", "/second"])
        self.assertEqual(found.out.splitlines()[-1], "2")


if __name__ == "__main__":
    unittest.main()
