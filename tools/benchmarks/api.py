"""Server CPU per API request, and memory, beside kube-apiserver with etcd.

Both run one replica with fsync, RBAC and fairness, and no controllers. They take turns.
Clients have a ServiceAccount token. They send JSON over HTTP/1.1, and then protobuf over HTTP/2."""

import argparse
import http.client
import json
import resource
import shutil
import ssl
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path
from queue import SimpleQueue

sys.path.append(str(Path(__file__).resolve().parents[1] / "comparisons"))

from api_http2 import Client, Watch, protobuf_pod  # noqa: E402
from cluster import wait_for  # noqa: E402
from crd import create  # noqa: E402
from kube_compare_servers import Server, missing_peer, peer_versions, start_servers  # noqa: E402
from processes import family  # noqa: E402
from ratio_plot import Ratio, plot  # noqa: E402

CORE = "/api/v1/namespaces/bench"
TURNS = 4


class System:
    def __init__(self, server: Server, options: argparse.Namespace, stack: ExitStack) -> None:
        self.server = server
        self.pods: int = options.pods
        self.nodes: int = options.watches
        self.stack = stack
        self.context = ssl.create_default_context(cafile=server.authority)
        self.headers = {"Authorization": "Bearer " + self.make_token(), "User-Agent": "bench",
                        "Content-Type": "application/json"}
        self.pids = family(server.pid) + server.store_pids
        self.watches: list[http.client.HTTPResponse] = []
        self.watchers: list[http.client.HTTPSConnection] = []
        self.http2 = Client(server.connection.port, server.authority, self.headers["Authorization"])
        self.followers: list[Watch] = []
        self.made = 0
        self.changes = 0
        self.names: list[str] = []
        self.followed = 0
        self.least_bytes: dict[str, int] = {}
        self.clients = [self.connect() for _ in range(options.clients)]
        self.idle: SimpleQueue[http.client.HTTPSConnection] = SimpleQueue()
        for client in self.clients:
            self.idle.put(client)
        wait_for("the role binding", lambda: self.ask(CORE + "/pods"))

    def make_token(self) -> str:
        create(self.server, "/api/v1/namespaces", {"metadata": {"name": "bench"}})
        self.server.send("POST", CORE + "/serviceaccounts", {"metadata": {"name": "default"}})
        rbac = "/apis/rbac.authorization.k8s.io/v1"
        create(self.server, rbac + "/clusterroles", {"metadata": {"name": "bench"}, "rules": [
            {"apiGroups": [""], "resources": ["pods"], "verbs": ["*"]}]})
        create(self.server, rbac + "/clusterrolebindings", {
            "metadata": {"name": "bench"}, "roleRef": {"kind": "ClusterRole", "name": "bench"},
            "subjects": [{"kind": "ServiceAccount", "namespace": "bench", "name": "default"}]})
        answer = self.server.send("POST", CORE + "/serviceaccounts/default/token", {"spec": {}})
        return str(answer.body["status"]["token"])

    def connect(self) -> http.client.HTTPSConnection:
        return self.stack.enter_context(closing(http.client.HTTPSConnection(
            "127.0.0.1", self.server.connection.port, context=self.context, timeout=120)))

    def ask(self, path: str, body: bytes | None = None) -> bytes:
        client = self.idle.get()
        try:
            client.request("POST" if body else "GET", path, body, self.headers)
            response = client.getresponse()
            data = response.read()
        finally:
            self.idle.put(client)
        assert response.status in (200, 201), f"{path}: {response.status} {data[:300]!r}"
        return data

    def create(self, number: int) -> None:
        self.ask(CORE + "/pods", json.dumps({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": f"pod-{number}", "labels": {"app": "shop", "id": str(number)}},
            "spec": {"nodeName": f"node-{number % self.nodes}", "containers": [{
                "name": "web", "image": "shop:1", "ports": [{"containerPort": 8080}],
                "env": [{"name": "MODE", "value": "production"}],
                "resources": {"requests": {"cpu": "100m", "memory": "64Mi"}}}]}}).encode())

    def get(self, number: int) -> None:
        self.ask(f"{CORE}/pods/pod-{number}")

    def list_all(self, _: int) -> None:
        assert self.ask("/api/v1/pods").count(b'"name":"pod-') == self.pods

    def list_one(self, number: int) -> None:
        assert self.ask(f"{CORE}/pods?labelSelector=id%3D{number}").count(b'"name":"pod-') == 1

    def count(self, selector: str) -> int:
        self.reconnect()
        return len(json.loads(self.ask(f"{CORE}/pods?labelSelector={selector}"))["items"])

    def sample_protobuf(self) -> None:
        """h2load does not show responses, so it must receive as much as these checked ones."""
        pod, everything = self.http2.get(CORE + "/pods/pod-0"), self.http2.get("/api/v1/pods")
        assert b"pod-0" in pod and everything.count(b"\x12\x06shop:1") == self.pods
        self.least_bytes = {"pod": len(pod) * 9 // 10, "list": len(everything) * 99 // 100}

    def get_protobuf(self, numbers: range, streams: int) -> None:
        paths = (f"{CORE}/pods/pod-{number}" for number in numbers)
        self.http2.send(paths, streams, self.least_bytes["pod"])

    def list_protobuf(self, numbers: range, streams: int) -> None:
        self.http2.send(["/api/v1/pods"] * len(numbers), streams, self.least_bytes["list"])

    def change_all(self) -> None:
        """Gives every pod a new revision, and waits until the server's cache has them."""
        self.changes += 1
        body = json.dumps({"metadata": {"annotations": {"change": str(self.changes)}}}).encode()
        self.reconnect()
        self.names = self.names or [
            pod["metadata"]["name"] for pod in json.loads(self.ask(CORE + "/pods"))["items"]]
        self.http2.send((f"{CORE}/pods/{name}" for name in self.names), 16,
                        self.least_bytes["pod"], "PATCH", body, "application/merge-patch+json")
        assert self.count("id%3D0") == 1

    def create_protobuf(self, numbers: range, streams: int) -> None:
        self.http2.send([CORE + "/pods"] * len(numbers), streams, self.least_bytes["pod"], "POST",
                        protobuf_pod())
        self.made += len(numbers)
        self.followed += len(numbers) if self.followers else 0
        wait_for("the watch events", lambda: all(
            watch.additions() == self.followed for watch in self.followers), every=0.02)

    def apply(self, numbers: range, streams: int) -> None:
        body = json.dumps({
            "apiVersion": "v1", "kind": "Pod", "metadata": {"labels": {"applied": "yes"}},
            "spec": {"containers": [{"name": "web", "image": "shop:2"}]}}).encode()
        paths = (f"{CORE}/pods/pod-{number}?fieldManager=apply&force=true" for number in numbers)
        self.http2.send(paths, streams, self.least_bytes["pod"], "PATCH", body,
                        "application/apply-patch+yaml")

    def version(self) -> str:
        self.reconnect()
        return str(json.loads(self.ask(CORE + "/pods?limit=1"))["metadata"]["resourceVersion"])

    def open_followers(self, count: int, stack: ExitStack) -> None:
        path = f"/api/v1/pods?watch=true&resourceVersion={self.version()}"
        self.followers = [Watch(self.http2, path, stack) for _ in range(count)]
        stack.callback(self.followers.clear)
        wait_for("the watches", lambda: all(watch.is_open() for watch in self.followers))

    def open_watches(self) -> None:
        version = self.version()
        for node in range(self.nodes):
            client = self.connect()
            client.request("GET", f"/api/v1/pods?watch=true&resourceVersion={version}"
                           f"&fieldSelector=spec.nodeName%3Dnode-{node}", headers=self.headers)
            self.watchers.append(client)
            self.watches.append(client.getresponse())

    def close_watches(self) -> None:
        for client in self.watchers:
            client.close()
        for watch in self.watches:
            watch.close()

    def cpu_seconds(self) -> float:
        # The clock that clock_getcpuclockid(3) returns. /proc counts only hundredths of a second.
        return sum(time.clock_gettime(~pid << 3 | 2) for pid in self.pids)

    def private_mib(self) -> float:
        return sum(int(line.split()[1]) / 1024 for pid in self.pids
                   for line in Path(f"/proc/{pid}/status").read_text().splitlines()
                   if line.startswith("RssAnon:"))

    def reconnect(self) -> None:
        """Idle connections may have been closed, and their handshakes must not be measured."""
        for client in self.clients:
            client.close()
        for _ in self.clients:
            self.ask("/version")

    def turn(self, work: "Work", numbers: range, clients: int) -> float:
        """The CPU seconds that the requests and their watch events took."""
        self.reconnect()
        before = self.cpu_seconds()
        work(self, numbers, clients)
        return self.cpu_seconds() - before


Work = Callable[[System, range, int], None]


def threaded(request: Callable[[System, int], None]) -> Work:
    """Sends the requests over HTTP/1.1, from a thread for each client."""
    def work(system: System, numbers: range, clients: int) -> None:
        with ThreadPoolExecutor(clients) as pool:
            list(pool.map(lambda number: request(system, number), numbers))
        for number in numbers if system.watches else ():
            event = json.loads(system.watches[number % system.nodes].readline())
            assert event["object"]["spec"]["nodeName"] == f"node-{number % system.nodes}", event

    return work


def report(subject: str, figures: list[float], unit: str, target: int) -> Ratio:
    theirs, ours = figures
    print(f"{subject}: Martlet {ours:.3f} {unit}, kube-apiserver + etcd {theirs:.3f} {unit}, "
          f"{theirs / ours:.1f}x (target {target}x)", flush=True)
    return Ratio(subject, theirs / ours, target)


def compare(systems: list[System], options: argparse.Namespace) -> None:
    ratios: list[Ratio] = []

    def row(subject: str, work: Work, numbers: range, target: int,
            clients: int = options.clients,
            prepare: Callable[[System], None] = lambda _: None) -> None:
        used = [0.0, 0.0]
        for turn in range(TURNS):
            for side in (turn % 2, 1 - turn % 2):
                prepare(systems[side])
                used[side] += systems[side].turn(work, numbers[turn::TURNS], clients)
        figures = [1000 * seconds / len(numbers) for seconds in used]
        ratios.append(report(subject, figures, "ms", target))

    pods = options.pods
    # Both sides keep their pod cache current from the start, as in a running cluster.
    for system in systems:
        system.ask(CORE + "/pods?labelSelector=id%3D0")
    row("create a pod", threaded(System.create), range(pods), 10)
    row("get a pod", threaded(System.get), range(0, pods, 2), 20)
    row("list all pods", threaded(System.list_all), range(2 * TURNS), 20, clients=1)
    row("list one pod by label", threaded(System.list_one), range(0, pods, 10), 20)
    for system in systems:
        system.sample_protobuf()
    row("get a pod, protobuf", System.get_protobuf, range(pods), 20)
    row("list all pods, protobuf", System.list_protobuf, range(2 * TURNS), 20, clients=1)
    row("create a pod, protobuf", System.create_protobuf, range(pods // 5), 10)
    with ExitStack() as followers:
        for system in systems:
            system.open_followers(options.followers, followers)
        row(f"create a pod with {options.followers} watches on all pods, protobuf",
            System.create_protobuf, range(pods // 10), 10)
    row("apply a change to a pod, protobuf", System.apply, range(pods // 5), 10)
    for system in systems:
        assert system.count("app%3Dmade") == system.made
        assert system.count("applied%3Dyes") == pods // 5
        system.open_watches()
    row(f"create a pod with {options.watches} watches on spec.nodeName", threaded(System.create),
        range(pods, pods + pods // 5), 10)
    memory = [one.private_mib() for one in systems]
    ratios.append(report("private memory afterwards", memory, "MiB", 8))
    # Last, so that its many writes do not change the state in which the other rows are measured.
    for system in systems:
        system.close_watches()
    row("list all pods after each has changed, protobuf", System.list_protobuf, range(TURNS), 12,
        clients=1, prepare=System.change_all)
    if options.plot:
        plot(options.plot, "Server CPU and memory: kube-apiserver with etcd / Martlet", ratios)


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench api", description=__doc__)
    parser.add_argument("--pods", type=int, default=10_000)
    parser.add_argument("--watches", type=int, default=500)
    parser.add_argument("--followers", type=int, default=50, help="watches on all pods")
    parser.add_argument("--clients", type=int, default=16)
    parser.add_argument("--plot", type=Path, metavar="FILE", help="draw the ratios as SVG")
    options = parser.parse_args(arguments)
    if options.pods < 40 or min(options.watches, options.followers, options.clients) < 1:
        parser.error("it takes at least 40 pods, one watch and one client")
    if reason := missing_peer():
        parser.error(reason)
    if not shutil.which("h2load") or not shutil.which("curl"):
        parser.error("it needs h2load and curl: apt-get install nghttp2-client curl")
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    with ExitStack() as stack:
        servers = start_servers(stack, for_load=True)
        print(f"server CPU per request, {options.pods:,} pods, {options.clients} clients, "
              f"{peer_versions()}", flush=True)
        compare([System(server, options, stack) for server in servers], options)
    return 0
