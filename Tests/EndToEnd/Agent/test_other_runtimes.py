"""`--runtime cri`: Docker and CRI-O on a fake runtime, and the CNI file on a real one."""

import json
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest

from cluster import CLIENTS, KUBECTL, MARTLET, Cluster, run, wait_for
from hosts import Lan
from images import BUSYBOX, require_containerd
from kubelets import containerd
from network import HOST, Place, require_isolated_root
from pods import PodTools, container, mount, pod
from wire import fields

PYTHON = os.environ.get("MARTLET_TEST_PYTHON", sys.executable)


class FakeRuntime(PodTools):
    @classmethod
    def start_runtime(cls, name):
        require_isolated_root()
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        for part in "cni", "logs":
            (cls.folder / part).mkdir()
        (cls.folder / "driver").write_text("0")
        (cls.folder / "subnet").write_text("10.244.1")
        server = cls.enterClassContext(subprocess.Popen(
            [PYTHON, CLIENTS / "fake_cri.py", name, cls.folder]))
        cls.addClassCleanup(server.kill)
        wait_for("the socket", (cls.folder / "cri.sock").exists)
        cls.endpoint = f"--container-runtime-endpoint=unix://{cls.folder}/cri.sock"
        cls.cluster = Cluster(replicas=1, flags=["--runtime=cri", cls.endpoint])
        cls.addClassCleanup(cls.cluster.close)

    def calls(self, method):
        lines = (line.split(" ") for line in (self.folder / "calls").read_text().splitlines())
        return [bytes.fromhex(request) for name, request in lines if name == method]

    def created(self):
        """The sandbox id and the configuration of the latest container."""
        request = fields(self.calls("CreateContainer")[-1])
        return request[1][0], fields(request[2][0])

    def subjects(self, method):
        return [fields(request)[1][0] for request in self.calls(method)]

    def run_pod(self, name, main=None, **spec):
        self.create(pod(name, main or container(), restartPolicy="Always", **spec))
        self.ready(name)
        return self.main(name)["containerID"][-64:]


class Docker(FakeRuntime, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.start_runtime("docker")
        cls.cluster.flags.append("--kubelet-arg=housekeeping-interval=1s")
        cls.cluster.start()
        cls.said = ""

        def says(text):
            cls.said += (cls.cluster.process.stdout.read() or b"").decode()
            return text in cls.said
        wait_for("advice", lambda: says("--write-cni-config"))
        cls.before_network = cls.said
        (cls.folder / "cni/own.conflist").touch()
        wait_for("ready", lambda: says("ready: "))

    def test_up_says_which_network_is_missing(self):
        self.assertRegex(self.before_network,
                         r"node-1 waits .*cni config uninitialized.* range 10\.244\.1\.0/24")
        self.assertNotIn("ready: ", self.before_network)

    def test_logs_are_json_lines_that_docker_rotates(self):
        def line(text, stream="stdout"):
            return json.dumps(
                {"log": text, "stream": stream, "time": "2030-01-02T03:04:05.6Z"}) + "\n"

        real = self.folder / f"logs/{self.run_pod('talker')}-json.log"
        older = pathlib.Path(f"{real}.1")
        older.write_text(line("café <1>\n"))
        real.write_text(line("two ") + line("halves\n") + "{broken\n" + line("oops\n", "stderr"))
        logs = self.cluster.kubectl
        self.assertEqual(logs("logs", "talker").out, "café <1>\ntwo halves\noops\n")
        self.assertEqual(logs("logs", "talker", "--tail=1", "--timestamps").out,
                         "2030-01-02T03:04:05.6Z oops\n")
        follower = self.enterContext(subprocess.Popen(
            ["timeout", "60", KUBECTL, "--kubeconfig", self.cluster.directory + "/kubeconfig",
             "logs", "-f", "--tail=1", "talker"], stdout=subprocess.PIPE))
        self.addCleanup(follower.terminate)
        self.assertEqual(follower.stdout.readline(), b"oops\n")
        real.rename(older)
        real.write_text(line("after a rotation\n"))
        self.assertEqual(follower.stdout.readline(), b"after a rotation\n")
        real.write_text(line("emptied\n"))
        self.assertEqual(follower.stdout.readline(), b"emptied\n")
        follower.terminate()
        real.write_text(line("x" * (11 << 20) + "\n") + line("last\n"))
        lists = len(self.calls("ListContainers"))
        wait_for("three seconds of checks", lambda: len(self.calls("ListContainers")) > lists + 3)
        self.assertEqual(logs("logs", "talker", "--tail=1").out, "last\n")
        self.assertEqual(self.calls("ReopenContainerLog"), [])

    def test_a_removed_container_is_replaced(self):
        first = self.run_pod("removed")
        (self.folder / f"removed-{first}").touch()
        self.until("removed", lambda: self.main("removed")["restartCount"] == 1)
        self.ready("removed")
        (self.folder / f"removed-{self.main('removed')['containerID'][-64:]}").touch()
        self.assertIn("deleted", self.cluster.kubectl("delete", "pod", "removed").out)

    def test_a_removed_sandbox_is_cleaned_up(self):
        first = self.run_pod("bereft")
        sandbox, _ = self.created()
        (self.folder / f"removed-{sandbox.decode()}").touch()
        self.until("bereft", lambda: self.main("bereft")["restartCount"] == 1)
        self.assertIn(sandbox, self.subjects("StopPodSandbox"))
        self.assertIn(first.encode(), self.subjects("StopContainer"))
        self.cluster.kubectl("delete", "pod", "bereft")
        wait_for("its removal", lambda: sandbox in self.subjects("RemovePodSandbox"))

    def test_a_sandbox_without_an_address_is_replaced(self):
        (self.folder / "no-address").touch()
        self.run_pod("unwired")
        self.assertRegex(self.status("unwired")["podIP"], r"^10\.244\.1\.")
        self.event("unwired", "FailedCreatePodSandBox: .*no address")

    def test_apparmor_is_in_the_field_that_cri_dockerd_reads(self):
        profile = {"type": "Localhost", "localhostProfile": "tight"}
        self.run_pod("confined", securityContext={"appArmorProfile": profile})
        security = fields(fields(self.created()[1][15][0])[2][0])
        self.assertEqual(security[9], [b"localhost/tight"])

    def test_images_have_their_full_names(self):
        self.run_pod("named")
        self.assertEqual(self.main("named")["imageID"], "docker.io/library/shop@sha256:" + "1" * 64)
        self.assertIn("docker.io/library/shop:1",
                      run([MARTLET, "image", "list", "--data-dir", self.cluster.directory]).out)

    def test_layer_sizes_are_asked_for_all_pods_at_once(self):
        self.run_pod("measured", container(resources={"limits": {"ephemeral-storage": "1Gi"}}))
        self.addCleanup(self.cluster.kubectl, "delete", "pod", "measured")
        asked = wait_for("a measurement", lambda: self.subjects("ListContainerStats"))
        [label] = fields(asked[-1])[3]
        self.assertEqual(fields(label)[1], [b"martlet.io/node"])

    def test_an_image_volume_is_refused(self):
        self.create(pod("model", container(volumeMounts=[{"name": "m", "mountPath": "/m"}]),
                        volumes=[{"name": "m", "image": {"reference": "m"}}]))
        self.addCleanup(self.cluster.kubectl, "delete", "pod", "model")
        self.event("model", "FailedMount: .*Docker has no image volumes")

    def test_a_short_outage_of_dockerd_harms_nothing(self):
        probe = {"exec": {"command": ["true"]}, "periodSeconds": 1, "failureThreshold": 1}
        first = self.run_pod("probed", container(livenessProbe=probe))
        self.addCleanup(self.cluster.kubectl, "delete", "pod", "probed")
        (self.folder / "down").touch()
        self.addCleanup((self.folder / "down").unlink, missing_ok=True)
        checks = len(self.calls("Status"))
        wait_for("two health checks", lambda: len(self.calls("Status")) >= checks + 2)
        self.assertEqual(
            self.cluster.kubectl("get", "--raw", "/api/v1/nodes/node-1/proxy/healthz").out, "ok")
        (self.folder / "down").unlink()
        probes = len(self.calls("ExecSync"))
        wait_for("more probes", lambda: len(self.calls("ExecSync")) >= probes + 2)
        self.assertEqual(self.main("probed")["containerID"][-64:], first)
        self.assertNotIn("Unhealthy", self.events("probed"))

    def test_pods_on_a_bridge_of_any_name_reach_the_api(self):
        holder = self.enterContext(subprocess.Popen(
            ["unshare", "--net", "sh", "-c", "echo; exec sleep 600"], stdout=subprocess.PIPE))
        self.addCleanup(holder.kill)
        holder.stdout.readline()
        HOST.run("ip", "-batch", "-",
                 input=f"link add cni0 up type veth peer eth0 netns {holder.pid}\n"
                 "address add 10.244.1.1/24 dev cni0\n")
        self.addCleanup(HOST.run, "ip", "link", "delete", "cni0")
        inside = Place(holder.pid)
        inside.run("ip", "-batch", "-",
                   input="link set eth0 up\naddress add 10.244.1.99/24 dev eth0\n"
                   "route add default via 10.244.1.1\n")
        for address in ("10.244.0.1", 53), ("10.96.0.1", 443):
            with inside.open_socket(socket.SOCK_STREAM, 30) as client:
                self.assertEqual(client.connect_ex(address), 0, address)
        # The runtime's bridge outlives the cluster, and is no reason to choose another range.
        self.cluster.stop()
        self.cluster.up()
        self.assertEqual(self.cluster.get_json("node", "node-1")["spec"]["podCIDR"],
                         "10.244.1.0/24")

    def test_check_knows_docker(self):
        def check(*flags):
            # The streaming server is recognized by its program's name and flags.
            program = shutil.copy("/bin/sh", self.folder / "cri-dockerd")
            with subprocess.Popen([program, "-c", "read line", "-", *flags], stdin=subprocess.PIPE):
                return run([MARTLET, "check", self.endpoint], check=False).out

        text = check()
        for line in ("ok      docker 1.0", "ok      CNI configuration",
                     "MISSING cri-dockerd streaming", "Docker live-restore", " socat"):
            self.assertIn(line, text)
        self.assertIn("ok      cri-dockerd streaming", check("--streaming-bind-addr=127.0.0.1"))
        self.assertIn("note    CNI plugins", check("--cni-bin-dir", "/absent"))
        (self.folder / "bridge").touch()
        self.assertIn("ok      CNI plugins", check(f"--cni-bin-dir=/absent,{self.folder}"))
        done = run([MARTLET, "check", self.endpoint + ".absent"], check=False)
        self.assertEqual((done.code, "MISSING CRI v1 at" in done.out), (1, True))


class CRIO(FakeRuntime, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.start_runtime("cri-o")
        cls.cluster.flags.append(f"--write-cni-config={cls.folder}/cni")
        cls.cluster.up()

    def test_the_cgroup_driver_is_asked_for(self):
        for driver, parent in ("0", b"martlet.slice"), ("1", b"martlet"):
            if driver == "1":
                (self.folder / "driver").write_text(driver)
                self.cluster.stop()
                self.assertEqual(os.listdir(self.folder / "cni"), [])
                self.cluster.up()
            self.run_pod("grouped-" + driver)
            config = fields(fields(self.calls("RunPodSandbox")[-1])[1][0])
            self.assertEqual(fields(config[8][0])[1][0].lstrip(b"/"), parent)
        self.assertIn("ok      cgroup driver cgroupfs",
                      run([MARTLET, "check", self.endpoint], check=False).out)

    def test_image_volumes_go_through_cri(self):
        self.run_pod("model", container(volumeMounts=[mount("m", "/m", subPath="weights")]),
                     volumes=[{"name": "m", "image": {"reference": "model:1"}}])
        _, config = self.created()
        [found] = [one for one in map(fields, config[7]) if one[1] == [b"/m"]]
        self.assertEqual((found.get(2), found[3], found[10]), (None, [1], [b"weights"]))
        # The short name was refused. Signatures are checked against the names in the pod.
        self.assertEqual(fields(found[9][0]),
                         {1: [b"id-of-docker.io/library/model:1"], 18: [b"model:1"]})
        self.assertEqual(fields(config[2][0])[18], [BUSYBOX.encode()])

    def test_a_probe_that_hangs_is_reported_as_timed_out(self):
        self.create(pod("slow", container(readinessProbe={"exec": {"command": ["hang"]}})))
        self.addCleanup(self.cluster.kubectl, "delete", "pod", "slow")
        self.event("slow", '"hang" timed out after 1s')

    def test_an_address_outside_the_range_is_reported(self):
        (self.folder / "subnet").write_text("10.85.0")
        self.addCleanup((self.folder / "subnet").write_text, "10.244.1")
        self.run_pod("astray")
        self.event("node-1", r"PodAddressOutsideRange: .*10\.244\.1\.0/24")

    def test_the_cni_file_needs_one_node_of_this_runtime(self):
        flag = f"--write-cni-config={self.folder}/cni"
        for flags, message in [([], "needs --runtime cri"),
                               (["--runtime=cri", self.endpoint, "--nodes=2"], "needs --nodes 1")]:
            data = self.enterContext(tempfile.TemporaryDirectory())
            self.assertIn(message,
                          run([MARTLET, "up", "--data-dir", data, flag, *flags], check=False).err)


class WrittenNetwork(unittest.TestCase):
    def test_pods_of_a_separate_containerd_reach_the_api_and_outlast_a_restore(self):
        require_containerd()
        lan = Lan()
        self.addCleanup(lan.close)
        host = lan.add("one")
        path = self.enterContext(containerd(host))
        self.addCleanup(host.stop)
        host.start("up", "--data-dir=/var/lib/martlet", "--replicas=1", "--runtime=cri",
                   "--container-runtime-endpoint=unix://" + path, "--write-cni-config=cni").ready()
        script = "nc -w 20 kubernetes.default.svc.cluster.local 443 -e true && echo reached"
        host.create("Pod", "client", {"restartPolicy": "Never", "containers": [
            container(script, image=BUSYBOX)]})
        wait_for("the end",
                 lambda: host.get("pod", "client")["status"]["phase"] in ("Succeeded", "Failed"))
        self.assertEqual(host.kubectl("logs", "client").out, "reached\n")

        # A restored cluster has the same pods, whose stopped sandboxes still hold their names.
        host.create("Pod", "kept", {"terminationGracePeriodSeconds": 1, "containers": [
            container("exec sleep 9999", image=BUSYBOX)]})
        wait_for("the pod", lambda: host.kubectl("exec", "kept", "--", "true"))
        host.run("martlet", "backup", "save", "saved.backup")
        host.stop()
        host.data.rename(host.home / "old")
        host.start("up", "--data-dir=/var/lib/martlet", "--restore=saved.backup").ready()
        wait_for("the restored pod", lambda: host.kubectl("exec", "kept", "--", "true"))
