"""The example packages, built in a fresh clone."""

import os
import shutil
import signal
import tempfile
import unittest
from pathlib import Path

from cluster import Cluster, is_gone, run, wait_for


@unittest.skipUnless(os.environ.get("MARTLET_TEST_EXAMPLES"), "needs tools/testing/build-examples")
class Libraries(unittest.TestCase):
    def program(self, name):
        return shutil.which(name, path=os.environ["MARTLET_TEST_EXAMPLES"])

    def test_embedded_store(self):
        with tempfile.TemporaryDirectory() as folder:
            for number in 1, 2:
                self.assertEqual(run([self.program("embedded-store"), folder]).out,
                                 f"run number {number}\n")

    def test_plugin(self):
        program = self.program("plugin")
        cluster = Cluster(flags=["--plugin", program])
        self.addCleanup(cluster.close)
        cluster.up()

        def label(team):
            cluster.kubectl("label", "--overwrite", "namespace", "default", f"team={team}")
            wait_for(team, lambda: cluster.get_json("configmap", "team")["data"] == {"name": team})
            return [int(path.read_text())
                    for path in Path(cluster.directory).glob("plugins-*-1/pid")]

        for pid in label("red"):
            os.kill(pid, signal.SIGKILL)
        pids = label("blue")
        self.assertTrue(pids)
        cluster.stop()
        wait_for("the plugins end", lambda: all(map(is_gone, pids)))
