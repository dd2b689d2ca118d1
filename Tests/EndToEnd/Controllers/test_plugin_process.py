"""Controllers and the scheduler run in a supervised child of a server."""

import contextlib
import os
import pathlib
import signal
import subprocess
import unittest

from cluster import MARTLET, Cluster, is_gone, wait_for


class PluginProcessTests(unittest.TestCase):
    def start(self, **options):
        self.cluster = Cluster(**options)
        # Longer than the path of a Unix socket may be.
        self.cluster.directory += "-" + "x" * 110
        self.addCleanup(self.cluster.close)
        self.cluster.up(env={"SWIFT_BACKTRACE": "enable=no"})
        return self.cluster

    def children(self):
        """The process id of each server's child, by the server's name."""
        found = {}
        for path in pathlib.Path(self.cluster.directory).glob("plugins-*/pid"):
            try:
                found[path.parent.name.replace("plugins", "replica")] = int(path.read_text())
            except FileNotFoundError:
                continue
        return {name: pid for name, pid in found.items() if not is_gone(pid)}

    def deploy(self, name, scheduled=True):
        wait_for("the API", lambda: self.cluster.get_json("namespaces"))
        self.cluster.kubectl("create", "deployment", name, "--image=web", "--", "sleep", "600")
        selector = "--field-selector=spec.nodeName=" + ("node-1" if scheduled else "")
        wait_for("a pod", lambda: self.cluster.get_json("pods", f"-lapp={name}", selector)["items"])

    def test_crash_with_store_authentication_and_a_server_run_by_hand(self):
        cluster = self.start(replicas=1)
        self.deploy("first")
        cluster.etcdctl("user", "add", "root:secret")
        cluster.etcdctl("user", "grant-role", "root", "root")
        cluster.etcdctl("auth", "enable")
        server, child = cluster.pid("replica-1"), self.children()["replica-1"]
        os.kill(child, signal.SIGILL)
        wait_for("the crash is logged", lambda: "process: ended by signal 4" in cluster.logs())
        self.deploy("second")
        self.assertEqual(cluster.pid("replica-1"), server)
        child = self.children()["replica-1"]
        self.assertEqual(cluster.stop(), 0)
        wait_for("the child ends with the cluster", lambda: is_gone(child))

        by_hand = subprocess.Popen(
            [MARTLET, "server", "--data-dir", cluster.directory, "--replica", "1",
             "--disable", "scheduler"], stderr=subprocess.PIPE, text=True)
        self.addCleanup(by_hand.kill)
        self.deploy("third", scheduled=False)
        by_hand.kill()
        # The pipe ends only when the child has closed it too.
        log = by_hand.communicate(timeout=60)[1]
        self.assertIn("controllers: leads", log)
        self.assertNotIn("scheduler: leads", log)

    def test_a_standby_runs_no_child_until_it_takes_over(self):
        self.start()
        self.deploy("first")
        wait_for("a server without a child", lambda: len(self.children()) < 3)

        def send(pid, number):
            # The child of a second standby may be ending too.
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)
        for pid in self.children().values():
            send(pid, signal.SIGSTOP)
            self.addCleanup(send, pid, signal.SIGCONT)
        self.deploy("second")
