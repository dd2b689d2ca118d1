"""Starts the two API servers that tools/comparisons/kube-compare compares."""

import base64
import http.client
import json
import os
import re
import ssl
import subprocess
import tempfile
import time
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

PEERS = {"kube-apiserver": "MARTLET_TEST_KUBE_FOLDER", "etcd": "MARTLET_TEST_ETCD_FOLDER"}
# Off in the 1.34 peer and on in 1.36, the version that Martlet serves.
FEATURES = [
    "ContainerRestartRules", "DRAConsumableCapacity", "DRADeviceTaints", "DRAExtendedResource",
    "DRAPartitionableDevices", "DeploymentReplicaSetTerminatingReplicas", "EnvFiles",
    "HPAConfigurableTolerance", "HostnameOverride", "ImageVolume", "MutableCSINodeAllocatableCount",
    "RelaxedServiceNameValidation", "StrictIPCIDRValidation",
]


@dataclass
class Response:
    code: int
    body: Any


class Server:
    def __init__(self, port: int, pki: Path, pid: int) -> None:
        self.pid = pid
        self.store_pids: list[int] = []
        self.authority = pki / "api-ca.crt"
        context = ssl.create_default_context(cafile=pki / "api-ca.crt")
        encoded = re.findall(r"client-\w+-data: (\S+)", (pki.parent / "kubeconfig").read_text())
        (pki / "admin.pem").write_bytes(b"\n".join(map(base64.b64decode, encoded)))
        context.load_cert_chain(pki / "admin.pem")
        self.connection = http.client.HTTPSConnection(
            "127.0.0.1", port, context=context, timeout=60)

    def send(self, method: str, path: str, body: Any = None, media: str = "json") -> Response:
        """`media` is the type of the body, or without a body the type to accept."""
        headers = {"Accept" if body is None else "Content-Type": f"application/{media}",
                   "User-Agent": "kube-compare"}
        # Compact, as from Go's clients: upstream compares embedded documents by their text.
        content = None if body is None else json.dumps(body, separators=(",", ":"))
        self.connection.request(method, path, content, headers)
        try:
            response = self.connection.getresponse()
        except http.client.RemoteDisconnected:
            return Response(500, {"message": "the server closed the connection"})
        text = response.read().decode()
        return Response(response.status, json.loads(text) if text[:1] == "{" else {"message": text})


def peer(name: str) -> Path:
    return Path(os.environ.get(PEERS[name], "/usr/bin")) / name


def peer_versions() -> str:
    """Such as "kube-apiserver v1.34.3, etcd 3.5.1"."""
    def version(name: str) -> str:
        text = subprocess.check_output([peer(name), "--version"], text=True)
        return text.splitlines()[0].split()[-1]

    return ", ".join(f"{name} {version(name)}" for name in PEERS)


def missing_peer() -> str | None:
    return next((f"{name} is not in ${PEERS[name]}" for name in PEERS if not peer(name).exists()),
                None)


def start_servers(stack: ExitStack, as_deployed: bool = False, for_load: bool = False,
                  martlet_flags: Sequence[str] | None = None,
                  peer_flags: Sequence[str] = ()) -> tuple[Server, Server]:
    """Returns kube-apiserver and Martlet, which share Martlet's certificates. `as_deployed`
    turns on Martlet's controllers and the peer's watch cache and fairness. `for_load` turns on
    the peer's watch cache, fairness, RBAC and fsync. With `martlet_flags`, no part of Martlet is
    disabled unless they say so."""
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kube-compare-")))
    pki = folder / "martlet/pki"
    log = stack.enter_context((folder / "log").open("w"))
    processes: list[subprocess.Popen[bytes]] = []

    def start(*command: str | Path) -> subprocess.Popen[bytes]:
        processes.append(stack.enter_context(subprocess.Popen(command, stdout=log, stderr=log)))
        return processes[-1]

    def connect(port: int, pid: int) -> Server:
        deadline = time.monotonic() + 180
        while time.monotonic() < deadline and all(one.poll() is None for one in processes):
            with suppress(OSError):
                server = Server(port, pki, pid)
                if server.send("GET", "/readyz").code == 200:
                    server.connection.close()
                    return server
            time.sleep(0.2)
        raise SystemExit(f"no API server on port {port}:\n{(folder / 'log').read_text()[-3000:]}")

    disabled = "proxy,dns,ingress" + ("" if as_deployed else ",scheduler,controllers")
    flags = [f"--disable={disabled}"] if martlet_flags is None else martlet_flags
    release = Path(__file__).resolve().parents[2] / ".build/release"
    stack.callback(start(
        Path(os.environ.get("MARTLET_TEST_BINARIES", release)) / "martlet", "up",
        f"--data-dir={folder}/martlet", "--replicas=1", "--nodes=0", "--api-port=17443",
        "--store-port=17379", "--runtime=process", *flags).terminate)
    stack.callback(start(
        peer("etcd"), f"--data-dir={folder}/etcd", f"--unsafe-no-fsync={not for_load}",
        "--log-level=error",
        "--listen-client-urls=http://127.0.0.1:16379", "--listen-peer-urls=http://127.0.0.1:16380",
        "--advertise-client-urls=http://127.0.0.1:16379").kill)
    martlet = connect(17443, processes[0].pid)
    stack.callback(start(
        peer("kube-apiserver"), "--etcd-servers=http://127.0.0.1:16379", "--secure-port=16443",
        "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--allow-privileged",
        "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/16",
        f"--client-ca-file={pki}/api-ca.crt", f"--tls-cert-file={pki}/replica-1/api.crt",
        f"--tls-private-key-file={pki}/replica-1/api.key", "--service-account-issuer=compare",
        f"--service-account-key-file={pki}/replica-1/api.crt",
        f"--watch-cache={as_deployed or for_load}",
        "--authorization-mode=" + ("RBAC" if for_load else "AlwaysAllow"),
        f"--enable-priority-and-fairness={as_deployed or for_load}",
        # Martlet does not taint a Node when it is created.
        "--disable-admission-plugins=TaintNodesByCondition",
        f"--service-account-signing-key-file={pki}/replica-1/api.key",
        "--feature-gates=" + ",".join(f"{name}=true" for name in FEATURES), *peer_flags).kill)
    upstream = connect(16443, processes[-1].pid)
    upstream.store_pids = [processes[1].pid]
    return upstream, martlet


def peer_kubeconfig(upstream: Server, martlet: Server) -> Path:
    """Writes the administrator's kubeconfig for kube-apiserver."""
    pki = upstream.authority.parent
    path = pki / "upstream-kubeconfig"
    path.write_text((pki.parent / "kubeconfig").read_text().replace(
        f":{martlet.connection.port}", f":{upstream.connection.port}"))
    return path
