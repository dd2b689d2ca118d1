"""The archive of a store that is written fast: the log goes as soon as the archive has it, and not before."""

import glob
import json
import pathlib
import unittest

from cluster import DUMP, ETCDCTL, MARTLET, Cluster, run, wait_for
from wire import Connection, field, fields, put


class FastWritesTests(unittest.TestCase):
    PUTS = 300

    def setUp(self):
        self.cluster = Cluster(nodes=0, replicas=1, flags=["--store-only", "--plaintext", "--archive"])
        self.cluster.up()
        self.connection = Connection(self.cluster.store_port)

    def tearDown(self):
        self.connection.close()
        self.cluster.close()

    def put(self, number):
        """A value of a megabyte in place of the one before; answers the revision."""
        answer = bytearray()
        value = b"%06d" % number + b"x" * 1_000_000
        self.connection.call("/etcdserverpb.KV/Put", put(b"/key", value),
                             lambda _, part: answer.extend(part))
        header, = fields(bytes(answer[5:]))[1]
        return fields(header)[3][0]

    def await_archive(self):
        status, = json.loads(run([ETCDCTL, f"--endpoints=127.0.0.1:{self.cluster.store_port}",
                                  "endpoint", "status", "-wjson"]).out)
        folder = pathlib.Path(self.cluster.directory, "snapshots")
        wait_for("the archive", lambda: any(
            int(file.stem[-16:], 16) >= status["Status"]["raftIndex"]
            for file in folder.glob("*.entries")))

    def test_every_revision_can_be_had_back(self):
        """The log lets go of 128 MB at a time, of which several come between two looks of the archiver."""
        segments = self.cluster.directory + "/replica-1/log/*.wal"
        first = min(glob.glob(segments))
        revisions = []
        for number in range(self.PUTS):
            # A stop archives the last entries, but does not wait for a large backlog.
            if number == self.PUTS - 1:
                self.await_archive()
            revisions.append(self.put(number))
            if number % 20 == 19:
                self.connection.call("/etcdserverpb.KV/Compact", field(1, revisions[-1]))
        wait_for("the log lets go of what is archived", lambda: first not in glob.glob(segments))
        self.assertEqual(self.cluster.stop(), 0)
        log = pathlib.Path(self.cluster.directory + "/replica-1/server.log").read_text()
        self.assertNotIn("before they were archived", log)
        for number in (30, self.PUTS // 3, self.PUTS // 2, self.PUTS - 1):
            target = f"{self.cluster.scratch}/at-{number}"
            run([MARTLET, "store", "snapshot", "restore", self.cluster.directory + "/snapshots",
                 "--data-dir", target, "--replicas", "1", "--to-revision", str(revisions[number])])
            found = run([DUMP, target + "/replica-1", "get", "/key"])
            self.assertEqual(found.out.splitlines()[-1][:6], "%06d" % number)
        # Without a goal all that is archived counts.
        target = self.cluster.scratch + "/newest"
        run([MARTLET, "store", "snapshot", "restore", self.cluster.directory + "/snapshots",
             "--data-dir", target, "--replicas", "1"])
        found = run([DUMP, target + "/replica-1", "get", "/key"])
        self.assertEqual(found.out.splitlines()[-1][:6], "%06d" % (self.PUTS - 1))


if __name__ == "__main__":
    unittest.main()
