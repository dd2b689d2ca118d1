"""The cluster of node-compare: a server, a host with Martlet's agent, and one with upstream's
kubelet."""

import base64
import http.client
import json
import os
import shlex
import shutil
import signal
import ssl
import subprocess
import tempfile
import threading
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import wire
from cluster import is_gone, run, wait_for
from hosts import SWITCH, Lan
from images import Registry
from kubelets import KUBELET, containerd, join_script
from node_compare_images import images

Json = dict[str, Any]
OURS, THEIRS = SIDES = ("martlet", "kubelet")
BASE = "/api/v1/namespaces/default"
SETUP_SECONDS_MAX = 300
KUBELET_SETTINGS = {
    # Martlet's defaults, as those of Kubernetes 1.36.
    "featureGates": {"ContainerRestartRules": True, "HostnameOverride": True},
    # The kubelet's caches and rate limits turn load into events, or lose them.
    "configMapAndSecretChangeDetectionStrategy": "Get", "eventRecordQPS": 1000, "eventBurst": 1000,
    "kubeAPIQPS": 1000, "kubeAPIBurst": 1000, "syncFrequency": "20s",
    "runtimeRequestTimeout": "15m", "registryPullQPS": 0}


def obstacle() -> str | None:
    """Why the comparison cannot run here."""
    if os.getuid() != 0:
        return "containerd needs root"
    if not os.path.exists(KUBELET):
        return "needs upstream's kubelet; `source tools/clients` installs it"
    missing = [name for name in ("containerd", "runc", "docker-registry") if not shutil.which(name)]
    return f"{missing[0]} is not installed" if missing else None


class Site:
    """Each of SIDES names a node. Needs a mount namespace of its own."""

    def __init__(self, stack: ExitStack) -> None:
        # In memory, so that nothing waits for a disk and a killed run leaves no files.
        scratch = Path(tempfile.mkdtemp(prefix="martlet-compare-"))
        stack.callback(scratch.rmdir)
        run(["mount", "-t", "tmpfs", "-o", "size=16g", "tmpfs", str(scratch)])
        stack.callback(run, ["umount", "--lazy", str(scratch)])
        tempfile.tempdir = str(scratch)
        (scratch / "resolv.conf").write_text(
            f"nameserver {SWITCH}\nsearch host.test\noptions timeout:3\n")
        run(["mount", "--bind", str(scratch / "resolv.conf"), "/etc/resolv.conf"])
        lan = Lan()
        stack.callback(lan.close)
        self.folder: Path = lan.folder
        self.server, ours, theirs = map(lan.add, ["server", *SIDES])
        self.machines = {OURS: ours, THEIRS: theirs}
        self.registry = Registry(protected=True)
        stack.callback(self.registry.close)
        # Each host serves the same files on its loopback address, where runtimes need no TLS.
        for machine in ours, theirs:
            stack.callback(stack.enter_context(subprocess.Popen(
                [*machine.enter, "docker-registry", "serve", self.registry.folder / "config.yml"],
                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)).kill)
        self.server.start("server", "--cluster-init", "--runtime=process").ready()
        # As in the packaged service, containerd then outlives the agent. On an overloaded host, a
        # containerd that restarts loses pods whose shims once took 100 ms to accept a connection.
        ours.enter.append("MARTLET_RESTART_ON_SIGHUP=1")
        ours.join("agent", self.server, "--runtime=containerd").ready()
        self.context = self.credentials()
        self.changed = threading.Event()
        self.failure: Exception | None = None
        self.pods: dict[str, Json] = {}
        # By the name of the pod, then by their own.
        self.events: dict[str, dict[str, Json]] = defaultdict(dict)
        self.follow("pods", self.note_pod)
        self.follow("events", self.note_event)
        (state,) = Path(f"/proc/{ours.pid}/root/run/martlet").glob("*/snapshotter")
        self.sockets = {OURS: str(state.with_name("containerd.sock"))}
        self.start_kubelet(stack, state.read_text())
        for name, image in images().items():
            archive = image.save(self.folder / "image.tar", name)
            for socket in self.sockets.values():
                run(["ctr", "-a", socket, "-n", "k8s.io", "images", "import",
                     "--snapshotter=" + state.read_text(), archive], timeout=SETUP_SECONDS_MAX)
        self.send("POST", BASE + "/services", {"metadata": {"name": "shop-1"}, "spec": {
            "ports": [{"name": "web", "port": 80}, {"name": "d", "port": 53, "protocol": "UDP"}]}})
        wait_for("the nodes", lambda: all(self.server.nodes()[side] for side in SIDES),
                 SETUP_SECONDS_MAX, 0.5)

    def start_kubelet(self, stack: ExitStack, snapshotter: str) -> None:
        machine = self.machines[THEIRS]
        settings = wait_for("the agent's settings", lambda: self.send(
            "GET", f"/api/v1/nodes/{OURS}/proxy/configz")["kubeletconfig"], SETUP_SECONDS_MAX)
        prepare, command = join_script(
            self.server, machine, **KUBELET_SETTINGS, clusterDNS=settings["clusterDNS"],
            resolvConf="/etc/resolv.conf")
        command.append("--housekeeping-interval=10m")
        again = f"while :; do {shlex.join(command)} & echo $! >kubelet.pid; wait $! || :; done"
        self.sockets[THEIRS] = stack.enter_context(
            containerd(machine, f"{prepare}; {again}", snapshotter))

    def credentials(self) -> ssl.SSLContext:
        config = json.loads(
            self.server.kubectl("config", "view", "--flatten", "--minify", "-o", "json").out)
        authority = config["clusters"][0]["cluster"]["certificate-authority-data"]
        context = ssl.create_default_context(cadata=base64.b64decode(authority).decode())
        user, file = config["users"][0]["user"], self.folder / "admin.pem"
        file.write_bytes(b"\n".join(base64.b64decode(user[f"client-{part}-data"])
                                    for part in ("certificate", "key")))
        context.load_cert_chain(file)
        return context

    def connect(self, seconds: int | None) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection(
            self.server.address, 6443, context=self.context, timeout=seconds)

    def send(self, method: str, path: str, body: Json | None = None) -> Json:
        """A patch is a strategic merge."""
        media = "strategic-merge-patch+json" if method == "PATCH" else "json"
        connection = self.connect(SETUP_SECONDS_MAX)
        try:
            connection.request(method, path, None if body is None else json.dumps(body),
                               {"Content-Type": "application/" + media})
            response = connection.getresponse()
            text = response.read()
        finally:
            connection.close()
        assert response.status < 300, f"{method} {path}: {text!r}"
        answer: Json = json.loads(text)
        return answer

    def note_pod(self, pod: Json, is_deleted: bool) -> None:
        if is_deleted:
            self.pods.pop(pod["metadata"]["name"], None)
        else:
            self.pods[pod["metadata"]["name"]] = pod

    def note_event(self, event: Json, is_deleted: bool) -> None:
        if event.get("source", {}).get("component") != "kubelet":
            return
        # A copy, because the main thread reads it.
        name = event["involvedObject"]["name"]
        self.events[name] = {**self.events[name], event["metadata"]["name"]: event}

    def follow(self, plural: str, note: Callable[[Json, bool], None]) -> None:
        def watch(version: str) -> None:
            try:
                while True:
                    connection = self.connect(None)
                    connection.request("GET", f"{BASE}/{plural}?watch=1&resourceVersion={version}")
                    for change in map(json.loads, connection.getresponse()):
                        version = change["object"]["metadata"]["resourceVersion"]
                        note(change["object"], change["type"] == "DELETED")
                        self.changed.set()
                    connection.close()
            except Exception as error:  # The main thread reports it.
                self.failure = error

        version = self.send("GET", f"{BASE}/{plural}")["metadata"]["resourceVersion"]
        threading.Thread(target=watch, args=[version], daemon=True).start()

    def agents(self) -> list[int]:
        files = [self.machines[OURS].data / "agent.pid", self.machines[THEIRS].home / "kubelet.pid"]
        return [int(file.read_text() or 0) if file.exists() else 0 for file in files]

    @contextmanager
    def agents_away(self) -> Iterator[None]:
        """Both agents stand still meanwhile, and are then killed and started again."""
        old = self.agents()
        assert all(old), "an agent is not running"
        for pid in old:
            os.kill(pid, signal.SIGSTOP)
        try:
            yield
        finally:
            for pid in old:
                os.kill(pid, signal.SIGKILL)
        wait_for("new agents", lambda: all(map(is_gone, old))
                 and not {0, *old} & set(self.agents()), SETUP_SECONDS_MAX)

    def call(self, side: str, method: str, message: bytes) -> bytes:
        """Calls a side's runtime behind its agent's back, as `crictl` does."""
        answer = bytearray()
        connection = wire.Connection(self.sockets[side])
        try:
            connection.call("/runtime.v1.RuntimeService/" + method, message,
                            lambda _, part: answer.extend(part))
        finally:
            connection.close()
        return bytes(answer[5:])

    def listed(self, side: str, kind: str, uid: str, name: str | None = None) -> list[bytes]:
        """The ids of a pod's `Containers`, perhaps only of one name, or of its `PodSandbox`."""
        labels = [wire.field(1, b"io.kubernetes." + key) + wire.field(2, value.encode())
                  for key, value in ((b"pod.uid", uid), (b"container.name", name)) if value]
        selector = wire.field(1, b"".join(
            wire.field(4 if kind == "Containers" else 3, label) for label in labels))
        found = wire.fields(self.call(side, "List" + kind, selector)).get(1, [])
        return [wire.fields(item)[1][0] for item in found]

    def is_running(self, side: str, container: bytes) -> bool:
        answer = self.call(side, "ContainerStatus", wire.field(1, container))
        return bool(wire.fields(wire.fields(answer)[1][0]).get(3) == [1])

    def save_logs(self, folder: Path) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        for path in [self.machines[THEIRS].home / "peers.log",
                     *self.machines[OURS].data.glob("node/*.log")]:
            shutil.copy(path, folder)
