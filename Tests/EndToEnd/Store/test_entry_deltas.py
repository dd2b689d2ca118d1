"""Guarded updates enter the log as deltas, and everything that reads the log has their values."""

import json
import pathlib
import random
import shutil
import unittest
import urllib.request

from cluster import DUMP, ETCDCTL, MARTLET, Cluster, run, wait_for
from wire import Connection, field, fields, put

UPDATES, BYTES = 40, 20_000


class DeltaTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(nodes=0, flags=["--store-only", "--plaintext", "--archive"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        cls.data = pathlib.Path(cls.cluster.directory)
        ports = [cls.cluster.store_port + 10 * number for number in range(3)]
        for port in ports:
            wait_for("the cluster version", lambda port=port: b'cluster_version="0.8"' in
                     urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics").read())
        chance, revision, cls.values = random.Random(1), 0, {}
        value = b"text" + chance.randbytes(BYTES // 2).hex().encode()
        for number in range(UPDATES):
            place = chance.randrange(4, BYTES)
            value = value[:place] + b"%d" % number + value[place + 1:]
            revision = cls.update(ports[number % 3], revision, value)
            cls.values[revision] = value.decode()
        status, = json.loads(run([ETCDCTL, f"--endpoints=127.0.0.1:{ports[(UPDATES - 1) % 3]}",
                                  "endpoint", "status", "-wjson"]).out)
        wait_for("the archive", lambda: any(
            int(file.stem[-16:], 16) >= status["Status"]["raftIndex"]
            for file in cls.data.glob("snapshots/*.entries")))
        cls.cluster.stop()

    @staticmethod
    def update(port, revision, value):
        connection, answer = Connection(port), bytearray()
        # The read makes sure that this member has the base.
        connection.call("/etcdserverpb.KV/Range", field(1, b"/key"))
        compare = field(2, 2) + field(3, b"/key") + field(6, revision)
        connection.call("/etcdserverpb.KV/Txn",
                        field(1, compare) + field(2, field(2, put(b"/key", value))),
                        lambda _, part: answer.extend(part))
        connection.close()
        response = fields(bytes(answer[5:]))
        assert response[2] == [1], response
        return fields(response[1][0])[3][0]

    def logged(self, path, *flags):
        done = run([DUMP, str(path), "log", "--key=/key", "--json", *flags])
        self.assertEqual(done.err, "")
        return [json.loads(line) for line in done.out.splitlines()]

    def test_the_log_is_short_and_dump_shows_every_value(self):
        for path in self.data / "replica-2", self.data / "snapshots":
            entries = self.logged(path)
            self.assertLess(max(entry["bytes"] for entry in entries[1:]), BYTES / 20)
            for entry, value in zip(entries, self.values.values(), strict=True):
                self.assertIn(f"({len(value)} bytes)", entry["what"])
                self.assertIn(value, entry["puts"][0].values())
            last = entries[-1]["index"]
            self.assertEqual(self.logged(path, f"--index={last}"), entries[-1:])

    def test_a_limit_only_cuts_the_log_short(self):
        def lines(*flags):
            return run([DUMP, f"{self.data}/replica-2", "log", "--json", *flags]).out.split("\n")

        middle = self.logged(self.data / "replica-2")[UPDATES // 2]["index"]
        for flags in [], [f"--index={middle}.."], ["--key=/key"], ["--type=transaction"]:
            self.assertEqual(lines("--limit=15", *flags), [*lines(*flags)[:15], ""], flags)

    def test_a_restore_reaches_each_revision(self):
        for revision in list(self.values)[1::13]:
            target = f"{self.cluster.scratch}/at-{revision}"
            run([MARTLET, "store", "snapshot", "restore", f"{self.data}/snapshots", "--data-dir",
                 target, "--replicas=1", f"--to-revision={revision}"])
            self.assertIn(self.values[revision], run([DUMP, target, "get", "/key"]).out)

    def test_the_log_rebuilds_every_keyspace(self):
        for number in 1, 2, 3:
            shutil.rmtree(self.data / f"replica-{number}/keyspace")
        self.cluster.up()
        self.addCleanup(self.cluster.stop)
        for revision, value in self.values.items():
            found = run([ETCDCTL, f"--endpoints=127.0.0.1:{self.cluster.store_port}", "get", "/key",
                         f"--rev={revision}", "--print-value-only"])
            self.assertEqual(found.out, value + "\n")

    def test_a_base_before_the_log_comes_from_the_snapshot(self):
        target = pathlib.Path(self.cluster.scratch, "restored")
        run([MARTLET, "store", "snapshot", "restore", f"{self.data}/snapshots", "--data-dir",
             str(target), "--replicas=1", "--bump-revision=0"])
        cluster = Cluster(target, nodes=0, replicas=1, flags=["--store-only", "--plaintext"])
        self.addCleanup(cluster.close)
        cluster.up()
        revision, value = max(self.values.items())
        self.update(cluster.store_port, revision, value.encode() + b"more")
        cluster.stop()
        entry, = self.logged(target / "replica-1")
        self.assertLess(entry["bytes"], BYTES / 20)
        self.assertIn(value + "more", entry["puts"][0].values())


if __name__ == "__main__":
    unittest.main()
