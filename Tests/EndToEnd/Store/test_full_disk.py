"""A disk that fills up: one clear error, nothing acknowledged is lost, and it goes on when there is room."""

import json
import os
import tempfile
import threading
import unittest

from cluster import MARTLET, Cluster, run, wait_for


@unittest.skipUnless(os.geteuid() == 0, "needs root to mount a small file system")
class FullDiskTests(unittest.TestCase):
    def setUp(self):
        self.mount = tempfile.mkdtemp(prefix="martlet-full-")
        run(["mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", self.mount])
        self.cluster = Cluster(directory=self.mount + "/data", nodes=0, flags=["--store-only"])

    def tearDown(self):
        self.cluster.close()
        run(["umount", "-l", self.mount])
        os.rmdir(self.mount)

    def test_acknowledged_writes_survive(self):
        self.cluster.up()
        everywhere = ",".join(self.cluster.endpoint(number) for number in (1, 2, 3))
        acknowledged, refusal = [], None
        for number in range(200):
            value = f"{number:04}-" + "x" * 199_995
            done = self.cluster.etcdctl("put", f"full/{number}", input=value,
                                        endpoints=everywhere, check=False)
            if done.code != 0:
                refusal = done
                break
            acknowledged.append((f"full/{number}", value))
        self.assertIsNotNone(refusal, "the disk never filled up")
        self.assertGreater(len(acknowledged), 5)

        # Whoever looks finds out: the client by the alarm's error, or the terminal by name.
        def is_told():
            text = refusal.err + (self.cluster.process.stdout.read() or b"").decode()
            return "space exceeded" in text or "No space left on device" in text
        wait_for("a clear error", is_told)

        run(["mount", "-o", "remount,size=256m", self.mount])
        wait_for("every replica serves again", lambda: all(
            self.cluster.etcdctl("endpoint", "health", number=number).code == 0
            for number in (1, 2, 3)), seconds=60)
        for number in (1, 2, 3):
            for key, value in acknowledged:
                found = self.cluster.etcdctl("get", key, "--print-value-only", number=number)
                self.assertEqual(found.out.rstrip("\n"), value, key)
        wait_for("writes are taken", lambda: self.cluster.etcdctl("put", "after", "1"))

    def test_the_alarm_comes_and_goes(self):
        """NOSPACE as in etcd: puts are refused, all else goes on, and room that is made ends it."""
        self.cluster.up()
        acknowledged = {}

        def is_refused(key, number):
            # Does not compress, so that snapshot files take their part of the disk too.
            value = os.urandom(50_000).hex()
            done = self.cluster.etcdctl("put", key, input=value, number=number, check=False)
            if done.code == 0:
                acknowledged[key] = value
            else:
                self.assertIn("etcdserver: mvcc: database space exceeded", done.err)
            return done.code != 0

        def is_listed(number):
            listed = self.cluster.etcdctl("alarm", "list", number=number, check=False)
            return "alarm:NOSPACE" in listed.out

        # An early alarm may end by itself, when the replicas cut their logs or replace their
        # snapshots. The puts go on until one lasts.
        self.assertTrue(any(
            is_refused(key, 1) and all(map(is_listed, (1, 2, 3))) and is_refused(key, 2)
            for key in map("fill/{}".format, range(2000))), "no alarm reached every replica")
        self.assertGreater(len(acknowledged), 20)

        # Everything that was acknowledged can be read, at each replica.
        for number in (1, 2, 3):
            for key, value in list(acknowledged.items())[::3]:
                found = self.cluster.etcdctl("get", key, "--print-value-only", number=number)
                self.assertEqual(found.out.rstrip("\n"), value, key)

        # Under 1 MiB stays. A snapshot of more is not written into this disk's last bytes.
        kept = dict(list(acknowledged.items())[::5][:8])
        for key in acknowledged:
            if key not in kept:
                self.cluster.etcdctl("del", key)
        status = json.loads(self.cluster.etcdctl("endpoint", "status", "-w", "json").out)
        self.cluster.etcdctl("compaction", str(status[0]["Status"]["header"]["revision"]))
        wait_for("the alarm is cleared", lambda: self.cluster.etcdctl(
            "alarm", "list", number=3).out.strip() == "", seconds=60)
        wait_for("puts are taken", lambda: self.cluster.etcdctl(
            "put", "after", "1", check=False).code == 0)
        for number in (1, 2, 3):
            for key, value in kept.items():
                found = self.cluster.etcdctl("get", key, "--print-value-only", number=number)
                self.assertEqual(found.out.rstrip("\n"), value, key)


@unittest.skipUnless(os.geteuid() == 0, "needs root to mount a small file system")
class FullBackupDiskTests(unittest.TestCase):
    """Scheduled snapshots come until there is no room for one more."""

    def mounted(self, megabytes):
        mount = tempfile.mkdtemp(prefix="martlet-full-")
        run(["mount", "-t", "tmpfs", "-o", f"size={megabytes}m", "tmpfs", mount])
        self.addCleanup(os.rmdir, mount)
        self.addCleanup(run, ["umount", "-l", mount])
        return mount

    def up(self, megabytes, *flags, **options):
        """One replica that holds so much, of which snapshots are three fifths."""
        cluster = Cluster(nodes=0, replicas=1, **options, flags=[
            "--store-only", "--snapshot-every", "1s", *flags])
        self.addCleanup(cluster.close)
        cluster.up()
        cluster.store("put", "--stdin", input="".join(
            f"fill/{number} {os.urandom(500_000).hex()}\n" for number in range(megabytes)))
        return cluster

    def until_one_does_not_fit(self, cluster):
        log = cluster.directory + "/replica-1/server.log"

        def is_told():
            # Of a state that has not changed none is taken.
            cluster.store("put", "more", "1")
            return "snapshots will be retried" in open(log).read()
        wait_for("a snapshot that does not fit", is_told, seconds=60)
        return open(log).read()

    def test_they_do_not_bring_the_alarm(self):
        mount = self.mounted(64)
        free, ended = [], threading.Event()

        def look():
            while not ended.wait(0.005):
                status = os.statvfs(mount)
                free.append(status.f_bavail * status.f_frsize)
        cluster = self.up(13, directory=mount + "/data")
        watch = threading.Thread(target=look)
        watch.start()
        try:
            self.assertIn("are not for backups", self.until_one_does_not_fit(cluster))
        finally:
            ended.set()
            watch.join()
        self.assertEqual(cluster.etcdctl("alarm", "list").out, "")
        # Half of the eighth at which the alarm would come whatever the keyspace has free.
        self.assertGreater(min(free), 4 << 20)
        cluster.store("put", "last", "1")

    def test_the_archive_goes_on_beside_them(self):
        mount = self.mounted(32)
        cluster = self.up(17, "--archive", "--snapshot-dir", mount)
        self.until_one_does_not_fit(cluster)
        cluster.store("put", "last", "1")
        found = json.loads(cluster.etcdctl("get", "last", "-w", "json").out)
        target = cluster.scratch + "/restored"
        wait_for("the archive to have the last put", lambda: run(
            [MARTLET, "store", "snapshot", "restore", mount, "--data-dir", target,
             "--to-revision", str(found["header"]["revision"])], check=False).code == 0, seconds=30)


if __name__ == "__main__":
    unittest.main()
