"""The section `kubernetes` of tools/bench store: an API server's load, over mutual TLS."""

import json
import ssl
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager, suppress
from http.client import HTTPException, HTTPSConnection
from typing import Any

from bench_load import load
from bench_peer import Peer
from bench_table import KINDS, Table
from cluster import free_ports, wait_for
from real_objects import POD_STATUS, varied_pod
from real_servers import peer as peer_program

SIZES = (2048, 8192, 32768)
IN_FLIGHT = (1, 8, 64)
GOAL = 2.5
OBJECTS = 2000
PODS = 400
API_CLIENTS = 8
WRITES_PER_POD = 4
API_SERVER_ROW = "kube-apiserver, the store's CPU ms per write"


def fill_objects(peer: Peer, objects: int) -> None:
    for size in SIZES:
        load(peer, "kubernetes", 1, 8, 3_600_000, keys=objects, requests=objects, value_bytes=size)


def measure_loads(table: Table, peer: Peer, objects: int, milliseconds: int) -> None:
    for size in SIZES:
        for in_flight in IN_FLIGHT:
            report = load(peer, "kubernetes", 1, in_flight, milliseconds, keys=objects,
                          value_bytes=size)
            table.add(peer.kind, row_name(size, in_flight), report["per_second"], "more", GOAL,
                      report)


def row_name(size: int, in_flight: int) -> str:
    return f"updates of {size // 1024} KiB, {in_flight} in flight, requests/s"


class APIServer:
    """The client of a kube-apiserver that keeps its objects in a peer."""

    def __init__(self, peer: Peer) -> None:
        self.port: int = free_ports(1)
        self.context: ssl.SSLContext = ssl.create_default_context(cafile=peer.pki / "ca.crt")
        self.context.load_cert_chain(peer.pki / "client.crt", peer.pki / "client.key")

    def connect(self) -> HTTPSConnection:
        return HTTPSConnection("127.0.0.1", self.port, context=self.context, timeout=120)

    def is_ready(self) -> bool:
        with suppress(OSError, HTTPException, RuntimeError), closing(self.connect()) as connection:
            send(connection, "GET", "/readyz")
            send(connection, "GET", "/api/v1/namespaces/default")
            return True
        return False

    def live_pods(self, numbers: range) -> list[float]:
        """Creates each pod, reports its status twice, and deletes it. Returns the seconds that
        each request took."""
        pods = "/api/v1/namespaces/default/pods"
        durations: list[float] = []
        with closing(self.connect()) as connection:
            connection.connect()
            for number in numbers:
                path = f"{pods}/p{number}"
                for request in (("POST", pods, varied_pod(number)),
                                ("PATCH", f"{path}/status", POD_STATUS),
                                ("PATCH", f"{path}/status", {"status": {"phase": "Succeeded"}}),
                                ("DELETE", path, None)):
                    start = time.monotonic()
                    send(connection, *request)
                    durations.append(time.monotonic() - start)
        return durations

    def run_clients(self, numbers: range) -> list[float]:
        """Shares the pods out among the clients."""
        with ThreadPoolExecutor(API_CLIENTS) as pool:
            parts = (numbers[first::API_CLIENTS] for first in range(API_CLIENTS))
            return [seconds for part in pool.map(self.live_pods, parts) for seconds in part]


def send(connection: HTTPSConnection, method: str, path: str, body: Any = None) -> bytes:
    form = "merge-patch+json" if method == "PATCH" else "json"
    connection.request(method, path, None if body is None else json.dumps(body),
                       {"Content-Type": f"application/{form}"})
    response = connection.getresponse()
    text = response.read()
    if response.status >= 300:
        raise RuntimeError(f"{method} {path}: {response.status} {text[:300]!r}")
    return text


@contextmanager
def api_server(peer: Peer, *flags: str) -> Iterator[APIServer]:
    server, pki = APIServer(peer), peer.pki
    log = pki.parent / "kube-apiserver.log"
    with log.open("w") as file, subprocess.Popen([
            peer_program("kube-apiserver"), f"--etcd-servers=https://{peer.endpoint()}",
            f"--etcd-cafile={pki}/ca.crt", f"--etcd-certfile={pki}/client.crt",
            f"--etcd-keyfile={pki}/client.key", f"--secure-port={server.port}",
            "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/16",
            f"--client-ca-file={pki}/ca.crt", f"--tls-cert-file={pki}/server.crt",
            f"--tls-private-key-file={pki}/server.key", "--service-account-issuer=bench",
            f"--service-account-key-file={pki}/server.crt",
            f"--service-account-signing-key-file={pki}/server.key",
            # No controller makes the default ServiceAccount.
            "--disable-admission-plugins=ServiceAccount", *flags],
            stdout=file, stderr=file) as process:
        try:
            wait_for("kube-apiserver", lambda: process.poll() is not None or server.is_ready(),
                     seconds=300, every=0.2)
            if process.poll() is not None:
                raise RuntimeError(f"kube-apiserver has ended:\n{log.read_text()[-2000:]}")
            yield server
        finally:
            process.kill()


def checked_writes(peer: Peer, revision: int, pods: int) -> int:
    """How often the API server has written since that revision, for so many pods."""
    writes: int = peer.revision() - revision
    if writes < WRITES_PER_POD * pods:
        raise RuntimeError(f"{pods} pods moved the revision of {peer.kind} by only {writes}")
    return writes


def measure_api_server(table: Table, peer: Peer, server: APIServer, pods: int) -> None:
    revision = peer.revision()
    before = peer.settled_cpu_seconds()
    server.run_clients(range(pods))
    seconds = peer.settled_cpu_seconds() - before
    writes = checked_writes(peer, revision, pods)
    table.add(peer.kind, API_SERVER_ROW, 1000 * seconds / writes, "less", 1 / GOAL)


def require_api_server() -> None:
    if not peer_program("kube-apiserver").exists():
        sys.exit("kube-apiserver is not in $MARTLET_TEST_KUBE_FOLDER; run `source tools/clients`")


def run(table: Table, members: int, rounds: int, milliseconds: int, scale: float) -> None:
    """`scale` is the share of the objects and pods, for a quick trial."""
    require_api_server()
    objects, pods = max(100, round(OBJECTS * scale)), max(API_CLIENTS, round(PODS * scale))
    with ExitStack() as stack:
        peers = [stack.enter_context(closing(Peer(kind, members, has_tls=True))) for kind in KINDS]
        for peer in peers:
            fill_objects(peer, objects)
        for _ in range(rounds):
            for peer in peers:
                measure_loads(table, peer, objects, milliseconds)
    # New stores keep the background work that those loads have left out of this row.
    with ExitStack() as stack:
        peers = [stack.enter_context(closing(Peer(kind, members, has_tls=True))) for kind in KINDS]
        servers = [stack.enter_context(api_server(peer)) for peer in peers]
        for _ in range(rounds):
            for peer, server in zip(peers, servers, strict=True):
                measure_api_server(table, peer, server, pods)
