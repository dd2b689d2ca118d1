"""A cluster with full disks, and giving space back."""

import json
import os
import pathlib
import signal
import subprocess
import unittest

from cluster import MARTLET, Cluster, run, wait_for
from pods import IDLE, PodTools, container, pod


@unittest.skipUnless(os.geteuid() == 0, "needs root to mount small file systems")
class FullDisks(PodTools, unittest.TestCase):
    def setUp(self):
        self.cluster = cluster = Cluster()
        self.addCleanup(cluster.close)
        cluster.up()
        cluster.stop()
        for number in (1, 2, 3):
            folder = f"{cluster.directory}/replica-{number}"
            os.rename(folder, folder + ".old")
            os.mkdir(folder)
            run(["mount", "-t", "tmpfs", "-o", "size=400m,mode=700", "tmpfs", folder])
            self.addCleanup(run, ["umount", "-l", folder])
            run(["cp", "-aT", folder + ".old", folder])
        cluster.up()

    def fill(self, number):
        filler = pathlib.Path(f"{self.cluster.directory}/replica-{number}/filler")
        disk = os.statvfs(filler.parent)
        run(["fallocate", "-l", str(disk.f_bavail * disk.f_frsize - (15 << 20)), str(filler)])
        return filler

    def at(self, number, *arguments):
        server = f"--server=https://127.0.0.1:{self.cluster.api_port + number - 1}"
        return self.cluster.kubectl(server, *arguments, check=False)

    def alarms(self, number):
        return self.cluster.etcdctl("alarm", "list", number=number).out.count("NOSPACE")

    def heartbeats(self):
        def renewed():
            return self.at(self.other, "get", "lease/node-1", "-nkube-node-lease",
                           "-ojsonpath={.spec.renewTime}").out
        before = wait_for("the node's Lease", renewed)
        wait_for("a heartbeat", lambda: renewed() not in ("", before))

    def test_a_minority_stops_nothing_and_a_majority_leaves_deletions(self):
        full = wait_for("a leader", self.cluster.leader)
        self.other, third = (number for number in (1, 2, 3) if number != full)
        process = self.cluster.pid(f"replica-{full}")
        filler = self.fill(full)
        wait_for("it steps aside", lambda: self.at(full, "get", "--raw=/readyz").code != 0)
        wait_for("a write", lambda: self.at(self.other, "create", "cm", "one").code == 0)
        self.assertEqual(self.at(self.other, "get", "--raw=/readyz").out, "ok")
        self.assertEqual(self.alarms(self.other), 1)
        idle = json.dumps(pod("idle", container(IDLE), nodeName=""))
        self.cluster.kubectl(f"--server=https://127.0.0.1:{self.cluster.api_port + third - 1}",
                             "create", "-f", "-", input=idle)
        self.assertEqual(self.at(third, "wait", "pod/idle", "--for=condition=Ready").code, 0)
        filler.unlink()
        wait_for("it catches up", lambda: self.at(full, "get", "cm/one").code == 0)
        wait_for("the end of the alarm", lambda: self.alarms(full) == 0)
        self.assertEqual(self.cluster.pid(f"replica-{full}"), process)

        fillers = [self.fill(number) for number in (1, 2, 3)]
        wait_for("the alarms",
                 lambda: all(self.alarms(number) == 3 for number in (1, 2, 3)))
        self.assertIn("space exceeded", self.at(self.other, "create", "cm", "two").err)
        self.assertIn("space exceeded", self.at(self.other, "get", "--raw=/readyz").err)
        self.assertEqual(self.at(self.other, "get", "--raw=/livez").out, "ok")
        deleted = self.at(self.other, "delete", "cm/one", "pod/idle", "--timeout=40s")
        self.assertEqual(deleted.code, 0, deleted)
        self.heartbeats()
        for filler in fillers:
            filler.unlink()
        wait_for("a write", lambda: self.at(self.other, "create", "cm", "two").code == 0)


class LastReplica(unittest.TestCase):
    def test_its_end_for_good_ends_the_supervisor(self):
        cluster = Cluster(replicas=1)
        self.addCleanup(cluster.close)
        cluster.up()
        pathlib.Path(cluster.directory, "replica-1/failed").write_text("a sync failed\n")
        os.kill(cluster.pid("replica-1"), signal.SIGKILL)
        self.assertEqual(cluster.process.wait(60), 70)


class Defragment(unittest.TestCase):
    def test_the_file_shrinks_and_a_kill_loses_nothing(self):
        cluster = Cluster(nodes=0, replicas=1, flags=["--store-only"])
        self.addCleanup(cluster.close)
        cluster.up()
        cluster.store("put", "--stdin", input="".join(
            f"{prefix}/{number} {'v' * 500_000}\n" for prefix in ("gone", "kept")
            for number in range(20)))
        # A scrub commits first.
        cluster.store("scrub")
        cluster.store("del", "--prefix", "gone/")

        def status():
            return json.loads(cluster.etcdctl("endpoint", "status", "-w", "json").out)[0]["Status"]

        def state():
            return json.loads(cluster.etcdctl("endpoint", "hashkv", "-w", "json").out)[0][
                "HashKV"]["hash"]

        cluster.etcdctl("compaction", str(status()["header"]["revision"]))
        replica = pathlib.Path(cluster.directory) / "replica-1"
        before, hashed = (replica / "keyspace/data.mdb").stat().st_blocks, state()
        with subprocess.Popen([MARTLET, "store", "defrag", "--data-dir", cluster.directory],
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as first:
            wait_for("the copy", lambda: (replica / "keyspace.new").exists()
                     or first.poll() is not None, every=0.001)
            os.kill(cluster.pid("replica-1"), signal.SIGKILL)
        self.assertEqual(wait_for("the replica", state), hashed)
        self.assertEqual(cluster.store("defrag").out, "replica-1: defragmented\n")
        self.assertLess((replica / "keyspace/data.mdb").stat().st_blocks, before * 0.7)
        self.assertLess(status()["dbSize"], status()["dbSizeInUse"] * 1.1)
        self.assertEqual(state(), hashed)
        self.assertFalse((replica / "keyspace.new").exists())
        self.assertIn("no damage", cluster.store("scrub").out)
