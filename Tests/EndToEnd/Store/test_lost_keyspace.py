"""A member with peers has no snapshot of its own. Its keyspace is damaged while they are away."""

import contextlib
import mmap
import pathlib
import shutil
import signal
import unittest

from cluster import MARTLET, run, wait_for
from members import Members
from wire import Connection, put

NEEDLE = "a value that gets damaged"
LATEST = [f"latest/{number}" for number in range(5)]


class LostKeyspaceTests(unittest.TestCase):
    def setUp(self):
        self.members = members = Members()
        self.addCleanup(members.close)
        self.replica = pathlib.Path(members.data(1), "replica-1")
        members.start_all()
        members.ctl("put", "needle", NEEDLE)
        first = min((self.replica / "log").glob("*.wal"))
        with contextlib.closing(Connection(members.port(1))) as connection:
            for _ in range(400):
                if not first.exists():
                    break
                connection.call("/etcdserverpb.KV/Put", put(b"churn", bytes(1_000_000)))
        self.assertFalse(first.exists(), "the log has not been released")
        # Only the logs have these.
        for key in LATEST:
            members.ctl("put", key, "1")
        for number in 1, 2, 3:
            self.assertEqual(self.latest(number), LATEST)
        for number in 1, 2, 3:
            members.stop(number, signal.SIGKILL)

    def latest(self, number):
        return self.members.ctl("get", "latest/", "--prefix", "--keys-only", number=number,
                                check=False).out.split()

    def start_damaged(self):
        with open(self.replica / "keyspace/data.mdb", "r+b") as file, \
                mmap.mmap(file.fileno(), 0) as content:
            while (place := content.find(NEEDLE.encode())) >= 0:
                content[place] ^= 1
        self.start()

    def start(self):
        starts = self.members.log(1).count("serves etcd clients")
        self.members.start(1)
        wait_for("the start", lambda: self.members.log(1).count("serves etcd clients") > starts)

    def test_it_elects_the_one_peer_that_returns(self):
        self.start_damaged()
        self.members.start(2)
        wait_for("the latest keys", lambda: self.latest(1) == LATEST, seconds=60)
        value = self.members.ctl("get", "needle", "--print-value-only").out
        self.assertEqual(value.strip(), NEEDLE)

    def test_starts_without_peers_cost_nothing_that_could_be_salvaged(self):
        self.start_damaged()
        self.members.stop(1, signal.SIGKILL)
        self.start()
        self.members.stop(1)
        refused = run([MARTLET, "store", "recover", "--force-new-cluster", "--data-dir",
                       self.members.data(1)], check=False)
        self.assertEqual(refused.code, 1, refused)
        self.assertIn("repair NEW-DIR", refused.err)
        saved = self.members.folder + "/saved"
        repair = run([MARTLET, "dump", str(self.replica), "repair", saved, "--yes"], check=False)
        self.assertEqual(repair.code, 3, repair)
        self.assertIn("needle", repair.out + repair.err)
        keys = run([MARTLET, "dump", saved + "/repaired.snapshot", "keys", "latest/"]).out
        self.assertEqual([key for key in LATEST if key in keys], LATEST)
        # A peer's folder beside it has what is lost.
        (peer,) = pathlib.Path(self.members.data(2)).glob("replica-*")
        shutil.copytree(peer, self.replica.with_name("replica-9"))
        run([MARTLET, "dump", str(self.replica), "repair", saved + "-all", "--yes"])
        found = run([MARTLET, "dump", saved + "-all/repaired.snapshot", "get", "needle"]).out
        self.assertIn(NEEDLE, found)


if __name__ == "__main__":
    unittest.main()
