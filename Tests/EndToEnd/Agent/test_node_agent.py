"""The node agent on the process runtime."""

import os
import pathlib
import shutil
import signal
import unittest
from unittest import mock

from cluster import BINARIES, MARTLET, Cluster, run, wait_for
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
        cls.cluster.up(prefix=["sh", "-c", 'umask 077; exec "$@"', "sh"])

    def test_what_needs_containerd_says_so(self):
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
                (["--runtime=docker"], "containerd, process, cri or simulated"),
                (["--runtime=cri"], "--container-runtime-endpoint"),
                (["--runtime=cri", f"--container-runtime-endpoint={directory}/x"], "no socket"),
                (["--registry-mirror=docker.io"], "HOST=URL"),
                (["--runtime=process", "--registry-mirror=a.test=http://127.0.0.1:1"],
                 "needs --runtime containerd")]:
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

    def outside(self, name):
        folder = pathlib.Path(self.cluster.scratch) / name
        folder.mkdir(mode=0o700)
        return folder

    def test_no_path_of_a_container_reaches_the_host(self):
        folder = self.outside("private")
        volumes = [{"name": "v", "emptyDir": {}}]
        link = container(f"ln -s /.martlet-host{folder} /v/link", "link",
                         volumeMounts=[mount("v", "/v")])
        roots = {"direct": f"/.martlet-host{folder}", "linked": "/v/link",
                 "through-proc": f"/proc/1/root/.martlet-host{folder}"}
        for name, root in roots.items():
            main = container("true", volumeMounts=[mount("v", "/v"), mount("v", root + "/mount")],
                             workingDir=root + "/work", terminationMessagePath=root + "/message")
            self.create(pod(name, main, initContainers=[link], volumes=volumes))
        for name in roots:
            self.finished(name)
        self.assertEqual(list(folder.iterdir()), [])

    def test_a_working_directory_is_entered_as_the_user(self):
        inner = self.outside("closed") / "open"
        inner.mkdir(mode=0o755)
        self.create(pod("inside", container("true", workingDir=str(inner)),
                        securityContext={"runAsUser": 4100}))
        self.finished("inside")
        self.assertIn("working directory: Permission denied",
                      self.main("inside")["state"]["terminated"]["message"])

    def test_the_hosts_files_in_a_container_are_read_only(self):
        self.create(pod("devices", container("echo >/dev/null && touch -c /dev/null 2>&1; true")),
                    pod("holder", container(IDLE)))
        self.assertIn("Read-only file system", self.output("devices"))
        self.ready("holder")
        uid = self.cluster.get_json("pod", "holder")["metadata"]["uid"]
        shim = int(pathlib.Path(self.cluster.directory, "node-1/pods", uid, "shim.pid").read_text())
        self.assertTrue(os.statvfs(f"/proc/{shim}/exe").f_flag & os.ST_RDONLY)
        self.cluster.kubectl("delete", "pod", "holder")

    def test_a_host_path_never_leads_into_the_data_directory(self):
        def volume(name, path, kind=""):
            return {"name": name, "hostPath": {"path": str(path), "type": kind}}

        data, shared = pathlib.Path(self.cluster.directory), self.outside("shared")
        (shared / "inner").mkdir()
        (shared / "dangling").symlink_to(data / "file")
        swap = container(f"rmdir /s/inner && ln -s {data} /s/inner", "swap",
                         volumeMounts=[mount("outer", "/s")])
        self.create(
            pod("folder", container("true", volumeMounts=[mount("v", "/v")]),
                volumes=[volume("v", data / "new", "DirectoryOrCreate")]),
            pod("file", container("true", volumeMounts=[mount("v", "/v")]),
                volumes=[volume("v", shared / "dangling", "FileOrCreate")]),
            pod("swapped", container("true", volumeMounts=[mount("inner", "/i")]),
                initContainers=[swap],
                volumes=[volume("outer", shared), volume("inner", shared / "inner")]))
        self.event("folder", "would show the cluster's data directory")
        self.event("file", "is not a file")
        self.event("swapped", "would show the cluster's data directory")
        self.assertFalse((data / "new").exists() or (data / "file").exists())
        self.cluster.kubectl("delete", "pod", "folder", "file", "swapped")

    def test_seccomp_and_capabilities_are_enforced(self):
        script = "grep -E '^(Seccomp|CapBnd):' /proc/self/status; unshare -U true 2>&1; true"
        self.create(pod("filtered", container(script, securityContext={"capabilities": {
            "drop": ["ALL"], "add": ["NET_BIND_SERVICE"]}}),
            securityContext={"seccompProfile": {"type": "RuntimeDefault"}}))
        self.assertRegex(self.output("filtered"),
                         r"CapBnd:\s0+400\nSeccomp:\s2\n.*Operation not permitted")
        self.assertNotIn("UnsupportedField", self.events("filtered"))

    def test_confinement_that_pod_security_relies_on_is_not_skipped(self):
        self.create(pod("warned", container("echo ran"), hostUsers=False))
        self.assertEqual(self.output("warned"), "ran\n")
        label = "pod-security.kubernetes.io/enforce"
        self.cluster.kubectl("label", "namespace", "default", label + "=baseline")
        self.addCleanup(self.cluster.kubectl, "label", "namespace", "default", label + "-")
        local = {"seccompProfile": {"type": "Localhost", "localhostProfile": "p.json"}}
        self.create(pod("users", container("true"), hostUsers=False),
                    pod("profile", container("true", securityContext=local)))
        for name, field in [("users", "spec.hostUsers"), ("profile", "seccompProfile")]:
            status = self.finished(name)
            self.assertEqual((status["phase"], status["reason"]), ("Failed", "UnsupportedField"))
            self.assertIn(field, status["message"])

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
            # As a cluster of root's on the same machine leaves it.
            os.makedirs("/run/martlet/subpaths", 0o700, exist_ok=True)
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

        pathlib.Path(self.cluster.scratch, "page").write_text("served")
        server = container(f"exec busybox httpd -f -p $POD_IP:8000 -h {self.cluster.scratch}",
                           readinessProbe={"tcpSocket": {"port": 8000}, "periodSeconds": 1})
        self.create(pod("web", server))
        self.cluster.kubectl("label", "pod", "web", "app=web")
        self.cluster.kubectl("expose", "pod", "web", "--port=8000")
        self.cluster.kubectl("create", "ingress", "web", "--rule=/*=web:8000")
        self.ready("web")
        self.assertIn("served", self.cluster.kubectl(
            "get", "--raw", "/api/v1/namespaces/default/pods/web:8000/proxy/page").out)
        wait_for("the ingress", lambda: "served" in run(
            ["curl", "-s", "--noproxy", "*", "http://127.0.0.1:8080/page"]).out)

        self.cluster.kubectl("label", "namespace", "default",
                             "pod-security.kubernetes.io/enforce=baseline")
        self.create(pod("unconfined", container("true")))
        self.assertIn("without root", self.finished("unconfined")["message"])
