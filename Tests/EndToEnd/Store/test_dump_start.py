"""Deletes, truncates and damages each file of a replica, and holds `verify` against a real start.

MARTLET_TEST_DAMAGE_SEED chooses the places.
"""

import contextlib
import json
import os
import pathlib
import random
import shutil
import signal
import socket
import unittest

from cluster import MARTLET, Cluster, run, wait_for
from etcd import Etcd

SEED = int(os.environ.get("MARTLET_TEST_DAMAGE_SEED", 1))
VALUES = [str(number) * 3000 for number in range(8)]


def spoil(path, how, chance):
    if how == "delete":
        return shutil.rmtree(path) if path.is_dir() else path.unlink()
    content = bytearray(path.read_bytes())
    place = chance.choice([place for place, byte in enumerate(content) if byte])
    content[place] ^= 1 << chance.randrange(8)
    path.write_bytes({"empty": b"", "truncate": content[:place], "flip": content}[how])


def contents(folder):
    return {path: path.is_file() and path.read_bytes()
            for path in folder.rglob("*") if path.name != "lock.mdb"}


class Servers(Etcd):
    """Martlet with etcd's flags. A start does not wait, because it may be refused."""

    def __init__(self, members):
        super().__init__(members, flags=["--log-level", "info"])
        self.use_martlet()

    def wait(self):
        pass

    def values(self):
        # etcdctl would wait a second before it dials again.
        with socket.socket() as probe:
            if probe.connect_ex((self.host, self.port)):
                return None
        done = self.etcdctl("get", "--prefix", "key", "--print-value-only", "--command-timeout=1s",
                            endpoints=self.endpoints[0], check=False)
        return done.out.split() if done.code == 0 else None

    def stop(self):
        for index, process in enumerate(self.processes):
            if process.poll() is None:
                self.kill(index)


class StartTests(unittest.TestCase):
    def fill(self, members):
        self.servers = servers = Servers(members)
        self.addCleanup(servers.close)
        self.data = pathlib.Path(servers.path("m0"))
        self.replica = self.data / "replica-1"
        servers.start()
        self.put(range(len(VALUES)))
        return servers

    def put(self, numbers):
        for number in numbers:
            wait_for("a write", lambda n=number: self.servers.etcdctl("put", f"key{n}", VALUES[n]))
        wait_for("the values", lambda: self.servers.values() == VALUES)
        wait_for("the first start's end",
                 lambda: json.loads((self.data / "cluster.json").read_text())["bootstrapped"])

    def verify(self, **variables):
        done = run([MARTLET, "dump", str(self.data), "verify", "--json"], check=False,
                   env={**os.environ, **variables})
        starts = [one for one in map(json.loads, done.out.splitlines()) if one["part"] == "start"]
        self.assertEqual(len(starts), 1, done)
        return done.code, starts[0]

    def spoil_each(self, pattern, ways=("delete", "empty", "truncate", "flip")):
        servers, chance, outcomes = self.servers, random.Random(SEED), set()
        folders = [servers.path(f"m{index}") for index in range(len(servers.processes))]
        for index, folder in enumerate(folders):
            servers.kill(index, signal.SIGTERM)
            shutil.copytree(folder, folder + ".kept")
        self.assertEqual(self.verify()[0], 0)
        for path, how in [(path, how) for path in sorted(self.replica.glob(pattern)) for how in ways
                          if how == "delete" or path.is_file() and path.stat().st_size]:
            with self.subTest(f"{how} {path.relative_to(self.replica)}", seed=SEED):
                spoil(path, how, chance)
                outcomes.add(self.compare())
            servers.stop()
            for folder in folders:
                shutil.rmtree(folder)
                shutil.copytree(folder + ".kept", folder)
        return outcomes

    def exit_code(self):
        """None once the server answers."""
        process = self.servers.processes[0]
        wait_for("an answer or an exit", lambda: process.poll() or self.servers.values())
        return process.poll()

    def compare(self):
        servers, before = self.servers, contents(self.data)
        code, start = self.verify()
        self.assertTrue(contents(self.data) == before, "verify has changed the files")
        outcome, log = start["outcome"], pathlib.Path(servers.path("m0.log"))
        if outcome != "opens":
            self.assertTrue(code and start["reasons"] and start["remedy"], start)
        # A rebuild replaces the file, and leaves what else is in the folder.
        file, witness = self.replica / "keyspace/data.mdb", self.replica / "keyspace/witness"
        if had_file := file.exists():
            os.link(file, witness)
        log.unlink()
        servers.start()
        if outcome == "refuses":
            self.assertEqual(self.exit_code(), start["exitCode"], f"{start} {log.read_text()}")
            self.assertIn(start["reasons"][0], log.read_text())
        elif outcome == "waits":
            done = servers.etcdctl("get", "key0", endpoints=servers.endpoints[0], check=False)
            self.assertEqual((done.code, done.out), (1, ""))
        else:
            self.assertIsNone(self.exit_code(), f"{start} {log.read_text()}")
            wait_for("all values", lambda: servers.values() == VALUES)
            is_kept = had_file and witness.samefile(file)
            self.assertEqual(not is_kept, "rebuilt" in str(start["reasons"]), start)
        return outcome

    def test_an_only_member(self):
        self.fill(1)
        self.assertLessEqual({"opens", "repairs", "refuses"}, self.spoil_each("**/*"))

    def test_a_member_whose_log_begins_after_a_snapshot(self):
        servers = self.fill(1)
        servers.etcdctl("snapshot", "save", servers.path("saved"))
        servers.stop()
        shutil.rmtree(self.data)
        peer = f"http://127.0.0.1:{servers.port + 1}"
        run([MARTLET, "store", "snapshot", "restore", servers.path("saved"), "--data-dir",
             str(self.data), "--name", "m0", "--initial-cluster", "m0=" + peer,
             "--initial-advertise-peer-urls", peer])
        servers.start()
        self.put([0, 1])
        self.assertLessEqual({"opens", "repairs", "refuses"}, self.spoil_each("*/*"))

    def test_a_member_with_peers(self):
        self.fill(3)
        self.assertLessEqual({"catchesUp", "refuses"}, self.spoil_each("log/*"))

    def test_a_running_replica_and_a_power_cut(self):
        servers = self.fill(1)
        self.assertEqual(self.verify(TMPDIR="/nonexistent")[0], 0)
        (self.replica / "log").rename(self.data / "aside")
        code, start = self.verify()
        self.assertEqual((code, start["outcome"]), (1, "repairs"))
        servers.stop()
        (self.data / "aside").rename(self.replica / "log")
        (self.replica / "keyspace/boot").write_text("running another-boot\n")
        code, start = self.verify()
        self.assertEqual((code, start["outcome"]), (0, "opens"))
        (self.replica / "keyspace").rename(self.data / "aside")
        (self.replica / "keyspace").symlink_to(self.data / "aside")
        self.assertEqual(self.verify()[0], 0)
        (self.data / "aside").rename(self.data / "unmounted")
        done = run([MARTLET, "dump", str(self.replica), "verify"], check=False)
        self.assertEqual(done.code, 1, done)
        self.assertIn("aside, which does not exist", done.out)

    def test_the_log_of_a_killed_member_is_lost(self):
        servers = self.fill(1)
        servers.stop()
        shutil.rmtree(self.replica / "log")
        for place in self.replica, shutil.copytree(self.replica / "keyspace", self.data / "copy"):
            saved = servers.path("saved-" + place.name)
            run([MARTLET, "dump", str(place), "repair", saved, "--yes"])
            keys = run([MARTLET, "dump", saved + "/repaired.snapshot", "export"]).out
            self.assertEqual(len(keys.splitlines()), len(VALUES))
        self.assertEqual(self.compare(), "repairs")

    def mount(self, folder, size):
        folder.mkdir()
        run(["mount", "-t", "tmpfs", "-o", "size=" + size, "tmpfs", str(folder)])
        self.addCleanup(run, ["umount", "-l", str(folder)])

    @unittest.skipUnless(os.geteuid() == 0, "needs root to mount a small file system")
    def test_a_keyspace_on_another_disk(self):
        servers = self.fill(1)
        servers.stop()
        disk = self.data / "disk"
        self.mount(disk, "32m")
        shutil.copytree(self.replica / "keyspace", disk, dirs_exist_ok=True)
        shutil.rmtree(self.replica / "keyspace")
        (self.replica / "keyspace").symlink_to(disk)
        (disk / "notes").write_text("mine")
        (disk / "boot").write_text("damaged\nby the test\n")
        servers.start()
        wait_for("the values", lambda: servers.values() == VALUES)
        self.assertEqual((disk / "notes").read_text(), "mine")
        self.assertTrue((disk / "keyspace.damaged/data.mdb").exists())
        (disk / "filler").write_bytes(bytes(shutil.disk_usage(disk).free - (1 << 20)))
        wait_for("the alarm", lambda: "NOSPACE" in servers.etcdctl("alarm", "list").out)

    @unittest.skipUnless(os.geteuid() == 0, "needs root to mount a small file system")
    def test_a_start_on_a_full_disk(self):
        servers = self.fill(1)
        servers.kill(0, signal.SIGTERM)
        kept = self.data.rename(servers.path("kept"))
        self.mount(self.data, "32m")
        shutil.copytree(kept, self.data, dirs_exist_ok=True)
        (self.data / "filler").write_bytes(bytes(shutil.disk_usage(self.data).free))
        servers.start()
        self.assertIsNone(self.exit_code())

    def test_replicas_that_do_not_fit_the_layout(self):
        cluster = self.enterContext(contextlib.closing(Cluster(nodes=0)))
        cluster.up()
        cluster.stop()
        for command, text in (
                ("mv replica-1 x; mv replica-2 replica-1; mv x replica-2", "files of replica-2"),
                ("rm cluster.json", "cluster.json: it is missing")):
            run(["sh", "-ec", command], cwd=cluster.directory)
            done = run([MARTLET, "dump", cluster.directory, "verify"], check=False)
            self.assertEqual(done.code, 1, done)
            self.assertIn(text, done.out)


if __name__ == "__main__":
    unittest.main()
