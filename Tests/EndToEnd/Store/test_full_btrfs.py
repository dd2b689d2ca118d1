"""A replica goes on serving reads when another program fills its copy-on-write file system."""

import os
import pathlib
import shutil
import tempfile
import unittest

from cluster import Cluster, run, wait_for
from network import require_isolated_root


class FullBtrfs(unittest.TestCase):
    def test_reads_go_on(self):
        self.check(has_snapshot=False)

    def test_reads_go_on_although_a_snapshot_had_the_same_blocks(self):
        self.check(has_snapshot=True)

    def check(self, has_snapshot):
        require_isolated_root()
        if tuple(int(part) for part in os.uname().release.split(".")[:2]) < (6, 17):
            self.skipTest("needs Linux 6.17, which lets a full Btrfs overwrite mapped pages")
        if not shutil.which("mkfs.btrfs"):
            self.skipTest("needs mkfs.btrfs")
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        image, mount = str(folder / "image"), str(folder / "mount")
        os.mkdir(mount)
        run(["truncate", "--size=300M", image])
        run(["mkfs.btrfs", image])
        if run(["mount", "-o", "loop", image, mount], check=False).code:
            self.skipTest("needs Btrfs and loop devices")
        self.addCleanup(run, ["umount", "-l", mount])
        cluster = Cluster(directory=mount + "/data", replicas=1, nodes=0, flags=["--store-only"])
        self.addCleanup(cluster.close)
        cluster.up()
        cluster.etcdctl("put", "row", "kept")
        if has_snapshot:
            cluster.stop()
            run(["btrfs", "subvolume", "snapshot", "-r", mount, mount + "/before"])
            cluster.up()
            run(["sync", "-f", mount])
            for path in (*pathlib.Path(mount).glob("data/replica-1/keyspace/*.mdb"),
                         *pathlib.Path(mount).glob("data/replica-1/log/*")):
                usage = run(["btrfs", "filesystem", "du", "--raw", path]).out.splitlines()[1]
                total, exclusive = usage.split()[:2]
                self.assertEqual(total, exclusive, path)
        replica = cluster.pid("replica-1")
        for _ in range(5):
            # Once a page is on the disk, its next change needs room again.
            run(["sync", "-f", mount])
            filled = run(["dd", "if=/dev/zero", f"of={mount}/filler", "bs=4k", "oflag=append",
                          "conv=notrunc"], check=False)
            self.assertIn("No space left", filled.err)
            self.assertEqual(cluster.etcdctl("get", "row").out, "row\nkept\n")
        wait_for("the alarm", lambda: "NOSPACE" in cluster.etcdctl("alarm", "list").out)
        self.assertIn("space exceeded", cluster.etcdctl("put", "more", "1", check=False).err)
        os.remove(mount + "/filler")
        run(["sync", "-f", mount])
        wait_for("a write", lambda: cluster.etcdctl("put", "more", "1"), seconds=90)
        self.assertEqual(cluster.pid("replica-1"), replica)
