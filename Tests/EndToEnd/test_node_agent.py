"""The node agent on the process runtime."""

import os
import pathlib
import shutil
import signal
import unittest
from unittest import mock

from cluster import BINARIES, MARTLET, Cluster, run
from pods import IDLE, PodTools, SharedPodTests, container, mount, pod

HEALTH_SERVER = """
import concurrent.futures, grpc
check = grpc.unary_unary_rpc_method_handler(
    lambda request, _: bytes([8, 1 if request == bytes([10, 2]) + b"up" else 2]))
server = grpc.server(concurrent.futures.ThreadPoolExecutor(), [
    grpc.method_handlers_generic_handler("grpc.health.v1.Health", {"Check": check})])
server.add_insecure_port("0.0.0.0:9000")
server.start()
server.wait_for_termination()
"""


@unittest.skipUnless(os.getuid() == 0, "namespaces need root")
class ProcessRuntime(SharedPodTests, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas=1)
        cls.addClassCleanup(cls.cluster.close)
        # A strict umask must not hide a volume's files from the pod's user.
        cls.greeting = cls.cluster.up(prefix=["sh", "-c", 'umask 077; exec "$@"', "sh"])

    def test_what_needs_containerd_says_so(self):
        self.assertIn("images need --runtime containerd", self.greeting)
        done = run([MARTLET, "image", "list", "--data-dir", self.cluster.directory], check=False)
        self.assertIn("--runtime containerd", done.err)
        self.create(pod("limited", container("echo ran", resources={"limits": {"memory": "9Mi"}})))
        self.assertEqual(self.output("limited"), "ran\n")
        self.event("limited", r"UnsupportedField: spec.containers\[0\].resources.limits.memory")

    @unittest.skipIf("MALLOC_CONF" in os.environ, "the allocator is configured already")
    def test_the_allocator_settings_reach_the_agent_and_no_pod(self):
        self.create(pod("plain", container("env")))
        self.assertNotIn("MALLOC_CONF", self.output("plain"))
        variables = pathlib.Path(f"/proc/{self.cluster.pid('node-1')}/environ").read_bytes()
        self.assertIn(b"\0MALLOC_CONF=narenas:1,", variables)
        self.assertNotIn("<jemalloc>", self.cluster.logs())

    def test_bad_runtime_flags(self):
        directory = self.cluster.scratch + "/other"
        for flags, message in [
                (["--runtime=docker"], "containerd, process or cri"),
                (["--runtime=cri"], "--container-runtime-endpoint"),
                (["--runtime=cri", f"--container-runtime-endpoint={directory}/x"], "no socket"),
                (["--registry-mirror=docker.io"], "HOST=URL"),
                (["--registry-mirror=a.test=http://127.0.0.1:1"], "needs --runtime containerd")]:
            done = run([MARTLET, "up", "--data-dir", directory, *flags], check=False)
            self.assertNotEqual(done.code, 0)
            self.assertIn(message, done.err)

    def test_a_pod_that_does_not_fit_is_rejected(self):
        self.create(pod("large", container(IDLE, resources={"requests": {"cpu": "9000"}})))
        self.assertEqual(self.finished("large")["reason"], "OutOfcpu")

    @unittest.skipUnless("MARTLET_TEST_PYTHON" in os.environ, "needs a Python with grpcio")
    def test_grpc_probes(self):
        def probe(service):
            return {"grpc": {"port": 9000, "service": service}, "periodSeconds": 1,
                    "failureThreshold": 60}

        python = os.path.abspath(os.environ["MARTLET_TEST_PYTHON"])
        self.create(pod("grpc", container(command=[python, "-c", HEALTH_SERVER],
                                          startupProbe=probe("up"), readinessProbe=probe("down"))))
        # The readiness probe runs only after the startup probe has succeeded.
        self.event("grpc", "Readiness probe failed: the service is not SERVING")
        self.cluster.kubectl("delete", "pod", "grpc")

    def test_a_subpath_stays_in_its_volume(self):
        outside = pathlib.Path(self.cluster.scratch) / "outside"
        outside.mkdir()
        link = container(f"ln -s {outside} /v/link", "link", volumeMounts=[mount("v", "/v")])
        self.create(pod("link",
                        container("true", volumeMounts=[mount("v", "/v", subPath="link/x")]),
                        initContainers=[link], volumes=[{"name": "v", "emptyDir": {}}]))
        self.event("link", "leaves its volume")
        self.assertEqual(list(outside.iterdir()), [])
        self.until("link", lambda: self.main("link")["state"]["waiting"]["reason"]
                   == "CreateContainerConfigError")

    def test_a_later_init_container_waits_as_initializing(self):
        self.create(pod("steps", container("true"), initContainers=[
            container("exec sleep 600", "first"), container("true", "second")]))
        statuses = self.until("steps", lambda: self.status("steps").get("initContainerStatuses"))
        self.assertEqual(statuses[1]["state"]["waiting"]["reason"], "PodInitializing")
        self.cluster.kubectl("delete", "pod", "steps")

    def test_a_pod_that_crashed_the_agent_twice_is_skipped_until_it_changes(self):
        agent = self.cluster.pid("node-1")
        os.kill(agent, signal.SIGSTOP)
        self.create(pod("poison", container("echo cured")), pod("healthy", container("echo fine")))
        revision = self.cluster.get_json("pod", "poison")["metadata"]["resourceVersion"]
        crashes = pathlib.Path(self.cluster.directory) / "node-1/agent.crashes"
        crashes.write_text(f"agent /registry/pods/default/poison@{revision}\n" * 2)
        self.cluster.kubectl("patch", "node", "node-1", "--subresource=status", "-p",
                             '{"status":{"capacity":{"example.com/dongle":"4"}}}')
        os.kill(agent, signal.SIGKILL)
        self.event("poison", "SkippedAfterCrash")
        self.assertEqual(self.output("healthy"), "fine\n")
        self.assertEqual(self.status("poison")["phase"], "Pending")
        self.cluster.kubectl("label", "pod", "poison", "changed=yes")
        self.assertEqual(self.output("poison"), "cured\n")
        # The new agent has also reported the node, keeping the extended resource.
        allocatable = self.cluster.get_json("node", "node-1")["status"]["allocatable"]
        self.assertEqual(allocatable["example.com/dongle"], "4")


class WithoutRoot(PodTools, unittest.TestCase):
    def test_pods_with_the_account_mount_run_on_their_own_loopback_addresses(self):
        self.cluster = Cluster(replicas=1, nodes=2)
        self.addCleanup(self.cluster.close)
        prefix = []
        if os.getuid() == 0:
            os.chown(self.cluster.scratch, 65534, 65534)
            prefix = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
        for program in ("martlet", "martlet-shim"):
            shutil.copy(BINARIES / program, self.cluster.scratch)
        with mock.patch("cluster.MARTLET", self.cluster.scratch + "/martlet"):
            self.cluster.up(prefix=prefix)
        main = container("test -s $MARTLET_VOLUMES/t/ca.crt && echo $POD_IP",
                         volumeMounts=[mount("t", "/var/run/secrets/kubernetes.io/serviceaccount")])
        files = {"name": "t",
                 "projected": {"sources": [{"configMap": {"name": "kube-root-ca.crt"}}]}}
        self.create(*[pod(f"on-{n}", main, nodeName=f"node-{n}", volumes=[files]) for n in (1, 2)])
        first, second = self.output("on-1"), self.output("on-2")
        self.assertRegex(first, r"^127\.")
        self.assertNotEqual(first, second)
