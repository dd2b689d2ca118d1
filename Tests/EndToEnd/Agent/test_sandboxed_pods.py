"""Pods in gVisor's sandbox.

Debian does not package `containerd-shim-runsc-v1`. Put it and `runsc` in PATH to run these tests.
"""

import shutil
import unittest
import urllib.request

from cluster import Cluster
from images import require_containerd
from network import require_isolated_root
from pods import IDLE, PodTools, container, mount, pod, resource


def sandboxed(name, *containers, **spec):
    return pod(name, *containers, runtimeClassName="gvisor", **spec)


class SandboxedPods(PodTools, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_isolated_root()
        require_containerd()
        for program in ("runsc", "containerd-shim-runsc-v1"):
            if not shutil.which(program):
                raise unittest.SkipTest(f"{program} is not installed")
        cls.cluster = Cluster(replicas=1, flags=["--runtime=containerd"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        cls.create(cls, {**resource("RuntimeClass", "gvisor", handler="runsc"),
                         "apiVersion": "node.k8s.io/v1"})

    def shell(self, name, script, **options):
        return self.cluster.kubectl("exec", "-i", name, "--", "sh", "-c", script, **options)

    def test_the_log_and_the_exit_code_come_from_the_sandbox(self):
        self.create(sandboxed("ends", container("dmesg; echo plum >&2; exit 7")))
        state = self.finished("ends")["containerStatuses"][0]["state"]
        self.assertEqual(state["terminated"]["exitCode"], 7)
        log = self.cluster.kubectl("logs", "ends").out
        self.assertIn("Starting gVisor", log)
        self.assertIn("plum\n", log)

    def test_exec_has_input_output_and_an_exit_code(self):
        self.create(resource("Secret", "key", stringData={"k": "plum\n"}), sandboxed(
            "idle", container(IDLE, volumeMounts=[mount("s", "/s")]),
            volumes=[{"name": "s", "secret": {"secretName": "key"}}]))
        self.ready("idle")
        done = self.shell("idle", "cat - /s/k; exit 3", input="pear\n", check=False)
        self.assertEqual((done.out, done.code), ("pear\nplum\n", 3))
        self.cluster.kubectl("delete", "pod", "idle")

    def test_a_service_reaches_it_by_address_and_by_name(self):
        script = "echo plum >/tmp/index.html; busybox httpd -f -p 80 -h /tmp & " + IDLE
        server = sandboxed("web", container(script, readinessProbe={
            "httpGet": {"port": 80}, "periodSeconds": 1}))
        server["metadata"]["labels"] = {"app": "web"}
        self.create(server, sandboxed("client", container(IDLE)),
                    resource("Service", "web", spec={"selector": {"app": "web"},
                                                     "ports": [{"port": 80}]}))
        self.ready("web")
        self.ready("client")
        address = self.cluster.get_json("service", "web")["spec"]["clusterIP"]
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self.until("web", lambda: direct.open(f"http://{address}", timeout=3).read() == b"plum\n")
        self.until("client", lambda: self.shell("client", "wget -qO- http://web").out == "plum\n")
        self.cluster.kubectl("delete", "pod", "web", "client")


if __name__ == "__main__":
    unittest.main()
