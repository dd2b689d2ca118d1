"""The example packages. With build-examples, they are built from a git URL."""

import os
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

import swift_stand_in
from cluster import MARTLET, ROOT, Cluster, free_ports, is_gone, run, wait_for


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


@unittest.skipUnless(swift_stand_in.DESCRIPTION.exists(), "the programs are not in their build")
class JobQueue(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.shout, cls.backlog = (
            str(swift_stand_in.build_product(ROOT / "examples/job-queue", name, cls.folder))
            for name in ("shout", "backlog"))

    def keeps_the_first_result(self, store):
        for text in "hello", "again":
            self.assertEqual(run([self.shout, store, "1", text]).out, "HELLO\n")

    def test_on_an_embedded_store(self):
        self.keeps_the_first_result(str(self.folder / "data"))

    def test_on_a_server(self):
        port = free_ports(2)
        client, peer = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{port + 1}"
        server = subprocess.Popen(
            [MARTLET, "server", "--data-dir", self.folder / "member", "--listen-peer-urls", peer,
             "--listen-client-urls", client, "--advertise-client-urls", client])
        self.addCleanup(server.wait)
        self.addCleanup(server.terminate)
        wait_for("it answers", lambda: run([self.shout, client, "0", "up"]))
        self.keeps_the_first_result(client)

    def test_a_plugin_of_a_store_alone(self):
        cluster = Cluster(nodes=None, flags=["--store-only", "--plugin", self.backlog])
        self.addCleanup(cluster.close)
        cluster.up()

        def add(number):
            cluster.store("put", "--stdin", input="".join(
                f"waiting/{each} job\n" for each in range(number)))
            wait_for("the count", lambda: cluster.etcdctl("get", "backlog").out.split()
                     == ["backlog", str(number)])
            return [int(path.read_text())
                    for path in Path(cluster.directory).glob("plugins-*-1/pid")]

        for pid in add(1):
            os.kill(pid, signal.SIGKILL)
        # More than a client's transaction may compare.
        pids = add(300)
        self.assertTrue(pids)
        cluster.stop()
        wait_for("the plugins end", lambda: all(map(is_gone, pids)))
