"""A joined host under its systemd unit: restarts, stops and shutdowns, and what its runtime offers.

The signals and the environment come from the packaged unit. `systemctl` is a mock.
"""

import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import ssl
import struct
import threading
import unittest

from cluster import MARTLET, ROOT, is_gone, wait_for
from hosts import Lan, is_ready
from images import require_containerd
from network import Place, find_process
from pods import IDLE, container, mount, pod, resource

UNIT = dict(re.findall(r"(?m)^(\w+)=(.*)$", (ROOT / "packaging/martlet.service").read_text()))
RESTART = signal.Signals[UNIT["RestartKillSignal"]]
# Far more than the pipes to containerd hold, for each file `talk`.
TALK = """trap 'exit 0' TERM; while :; do
if [ -e /out/talk ]; then seq 200000; rm /out/talk; fi; sleep 0.1; done"""
# Shows a file that only a host with SELinux has, and keeps the cgroups.
SELINUX = """mkdir /run/fs; mount -t tmpfs tmpfs /run/fs; mkdir /run/fs/cgroup /run/fs/selinux
touch /run/fs/selinux/enforce; mount --rbind /sys/fs/cgroup /run/fs/cgroup
mount --rbind /run/fs /sys/fs"""


class Client:
    """Uses DNS and the API from a pod without a pause, and never tries twice."""

    def __init__(self, place, nameserver, authority):
        self.place, self.nameserver, self.rounds, self.failures = place, nameserver, 0, []
        self.context = ssl.create_default_context(cafile=authority)

    def resolve(self, name, kind=socket.SOCK_DGRAM):
        labels = f"{name}.default.svc.cluster.local.".encode().split(b".")
        query = (struct.pack(">6H", 1, 0x100, 1, 0, 0, 0)
                 + b"".join(bytes([len(label)]) + label for label in labels) + b"\0\1\0\1")
        prefix = struct.pack(">H", len(query)) if kind == socket.SOCK_STREAM else b""
        with self.place.open_socket(kind) as client:
            client.connect((self.nameserver, 53))
            client.send(prefix + query)
            return socket.inet_ntoa(client.recv(512)[-4:].rjust(4))

    def visit(self):
        for kind in socket.SOCK_DGRAM, socket.SOCK_STREAM:
            assert self.resolve("kubernetes", kind) == "10.96.0.1"
        with self.place.open_socket() as plain:
            plain.connect(("10.96.0.1", 443))
            with self.context.wrap_socket(plain, server_hostname="kubernetes") as secure:
                secure.sendall(b"GET /livez HTTP/1.1\r\nHost: kubernetes\r\n\r\n")
                assert secure.recv(12) == b"HTTP/1.1 200"

    @contextlib.contextmanager
    def visiting(self):
        done = threading.Event()

        def repeat():
            while not done.wait(0.02):
                try:
                    self.visit()
                except (OSError, AssertionError) as error:
                    self.failures.append(repr(error))
                self.rounds += 1
        thread = threading.Thread(target=repeat)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()

    def wait_for_rounds(self):
        enough = self.rounds + 5
        wait_for("more visits", lambda: self.rounds >= enough)


class Service(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_containerd()
        lan = Lan()
        cls.addClassCleanup(lan.close)
        cls.server, cls.node = lan.add("server"), lan.add("node")
        cls.bin, cls.out = lan.folder / "bin", lan.folder / "out"
        cls.bin.mkdir()
        cls.out.mkdir()
        cls.program("systemctl", "echo running")
        # The real one may be missing, and refuses hosts that mix cgroups v1 and v2.
        runtime = os.environ.get("MARTLET_TEST_CRUN") or shutil.which("runc") or "/usr/sbin/runc"
        cls.program("crun", f'echo "$@" >>{cls.out}/crun; exec {runtime} "$@"')
        cls.node.install(cls.bin / "martlet")
        cls.node.enter.insert(-1, UNIT["Environment"])
        cls.node.run("sh", "-ec", SELINUX)
        cls.server.start("server", "--cluster-init", "--runtime", "process").ready()
        cls.node.join("agent", cls.server, "--kubelet-arg=shutdown-grace-period=30s").ready()
        talker = container(volumeMounts=[mount("out", "/out")],
                           command=["sh", "-c", TALK, "talker"])
        cls.create("talker", talker)
        wait_for("the pod", lambda: is_ready(cls.server.get("pod", "talker")))
        cls.talker = find_process("talker")
        resolver = pathlib.Path(f"/proc/{cls.talker}/root/etc/resolv.conf").read_text()
        cls.client = Client(Place(cls.talker), re.findall(r"nameserver (\S+)", resolver)[0],
                            cls.node.data / "pki/api-ca.crt")

    @classmethod
    def program(cls, name, script):
        (cls.bin / name).write_text(f"#!/bin/sh\n{script}\n")
        (cls.bin / name).chmod(0o755)

    @classmethod
    def create(cls, name, main, namespace="default", **spec):
        wait_for("the account", lambda: cls.server.get("-n", namespace, "sa")["items"])
        body = pod(name, main, nodeName="node", restartPolicy="Always", **spec,
                   volumes=[{"name": "out", "hostPath": {"path": str(cls.out)}}])
        cls.server.kubectl("-n", namespace, "create", "-f", "-", input=json.dumps(body))

    def until(self, what, condition):
        try:
            return wait_for(what, condition, every=0.2)
        except AssertionError as error:
            events = self.server.kubectl("get", "events", "-A").out
            raise AssertionError(f"{error}\n{events}{self.node.logs()}") from None

    def pids(self):
        """Of the network process and of containerd."""
        return [int((self.node.data / name).read_text())
                for name in ("network.pid", "node/containerd/pid")]

    def begin_restart(self):
        pids = self.pids()
        self.node.process.send_signal(RESTART)
        self.assertEqual(self.node.process.wait(timeout=60), 0)
        self.assertFalse(any(map(is_gone, pids)), self.node.logs())
        return pids

    def test_1_a_restart_leaves_dns_the_api_and_containerd_serving(self):
        self.until("a first visit", lambda: self.client.visit() is None)
        with self.client.visiting():
            network, containerd = self.begin_restart()
            self.client.wait_for_rounds()
            (self.out / "talk").touch()
            self.until("the log is written", lambda: not (self.out / "talk").exists())
            address = self.server.create("Service", "late", {"ports": [{"port": 80}]})
            self.node.start().ready()
            self.until("the old network process ends", lambda: is_gone(network))
            self.client.wait_for_rounds()
        self.assertEqual(self.client.failures, [])
        self.assertEqual(self.client.resolve("late"), address["spec"]["clusterIP"])
        self.assertEqual(self.pids()[1], containerd)
        self.until("the log", lambda: self.server.kubectl(
            "logs", "--tail=1", "talker").out == "200000\n")
        os.kill(containerd, signal.SIGKILL)
        self.until("another containerd", lambda: self.pids()[1] != containerd)

    def test_1_the_new_network_process_takes_all_new_connections(self):
        """The old one would cut those that reach it just as it closes its ports."""
        network, _ = self.begin_restart()
        serving = self.node.data / "network/serving.lock"
        self.until("the old network process waits", lambda: serving.exists() and self.node.run(
            "flock", str(self.node.data / "network.lock"), "true"))
        os.kill(network, signal.SIGSTOP)
        try:
            self.node.start().ready()
            self.until("it is relieved", lambda: not serving.exists())
            for _ in range(20):
                self.client.visit()
        finally:
            os.kill(network, signal.SIGCONT)
        self.until("its end", lambda: is_gone(network))

    def test_2_a_runtime_class_chooses_crun(self):
        self.server.kubectl("create", "-f", "-", input=json.dumps({
            **resource("RuntimeClass", "light", handler="crun"), "apiVersion": "node.k8s.io/v1"}))
        self.create("light", container(IDLE), runtimeClassName="light")
        self.until("the pod", lambda: is_ready(self.server.get("pod", "light")))
        status = self.server.get("pod", "light")["status"]["containerStatuses"][0]
        self.assertIn(status["containerID"].split("/")[-1], (self.out / "crun").read_text())

    def test_3_an_selinux_label_that_would_be_ignored_is_refused(self):
        self.create("labelled", container(IDLE),
                    securityContext={"seLinuxOptions": {"level": "s0:c1,c2"}})
        status = self.until("a refusal", lambda: (
            found := self.server.get("pod", "labelled")["status"])["phase"] == "Failed" and found)
        self.assertIn("spec.securityContext.seLinuxOptions", status["message"])

    def test_4_a_probe_reaches_loopback_only_from_a_privileged_namespace(self):
        listener = self.enterContext(self.node.open_socket())
        listener.bind(("127.0.0.1", 0))
        listener.listen(1000)
        probe = {"tcpSocket": {"host": "127.0.0.1", "port": listener.getsockname()[1]},
                 "periodSeconds": 1}
        self.server.kubectl("create", "namespace", "open")
        self.server.kubectl("label", "namespace", "open",
                            "pod-security.kubernetes.io/enforce=privileged")
        for namespace in "open", "default":
            self.create("probed", container(IDLE, readinessProbe=probe), namespace)
        self.until("readiness", lambda: is_ready(self.server.get("-n", "open", "pod", "probed")))
        self.until("a refusal", lambda: "addresses are not allowed" in self.server.kubectl(
            "get", "events").out)
        self.assertFalse(is_ready(self.server.get("pod", "probed")))

    def test_5_an_upgrade_replaces_the_programs(self):
        with self.client.visiting():
            old = self.begin_restart()
            shutil.copy(MARTLET, self.bin)
            shutil.copy(MARTLET + "-shim", self.bin)
            shutil.copy(shutil.which("containerd"), self.bin)
            self.node.start().ready()
            self.until("the old processes end", lambda: all(map(is_gone, old)))
            self.client.wait_for_rounds()
        self.assertEqual(self.client.failures, [])
        self.assertEqual([os.readlink(f"/proc/{pid}/exe") for pid in self.pids()],
                         [str(self.bin / "martlet"), str(self.bin / "containerd")])
        self.assertFalse(is_gone(self.talker))

    def test_6_an_uninstall_or_a_stop_ends_what_a_restart_left(self):
        pids = self.begin_restart()
        (self.bin / "martlet").unlink()
        self.until("the end without a program", lambda: all(map(is_gone, pids)))

        self.node.start().ready()
        pids = self.begin_restart()
        self.node.run("martlet", "stop")
        self.until("the end after `martlet stop`", lambda: all(map(is_gone, pids)))

        self.node.start().ready()
        pids = self.begin_restart()
        self.node.start().ready()
        pids += self.pids()
        self.node.stop()
        self.assertEqual([pid for pid in pids if not is_gone(pid)], [])
        self.assertFalse(is_gone(self.talker))

    def test_7_a_shutdown_of_the_host_stops_the_pods_with_their_hooks(self):
        self.node.start().ready()
        hook = {"preStop": {"exec": {"command": ["touch", "/out/hook"]}}}
        self.create("hooked", container(IDLE, volumeMounts=[mount("out", "/out")], lifecycle=hook),
                    terminationGracePeriodSeconds=20)
        self.until("the pod", lambda: is_ready(self.server.get("pod", "hooked")))
        self.program("systemctl", "echo no bus >&2; exit 1")
        self.node.stop()
        self.assertRegex((self.node.data / "node/agent.log").read_text(), "pods run on: .*no bus")
        self.assertFalse(is_gone(self.talker))

        self.node.start().ready()
        # systemd is busy during a shutdown.
        self.program("systemctl", "sleep 4; echo stopping; exit 1")
        self.node.stop()
        self.assertTrue((self.out / "hook").exists(), self.node.logs())
        self.assertTrue(is_gone(self.talker))
        status = self.server.get("pod", "hooked")["status"]
        self.assertEqual((status["phase"], status["reason"]), ("Failed", "Terminated"))
