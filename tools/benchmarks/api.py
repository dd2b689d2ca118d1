"""Server CPU per API request, and memory, beside kube-apiserver with etcd.

Both run one replica with fsync, RBAC and fairness, and no controllers. They take turns.
Clients send JSON over HTTP/1.1 with a ServiceAccount token."""

import argparse
import http.client
import json
import resource
import ssl
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path
from queue import SimpleQueue

sys.path.append(str(Path(__file__).resolve().parents[1] / "comparisons"))

from cluster import wait_for  # noqa: E402
from crd import create, family  # noqa: E402
from kube_compare_servers import Server, missing_peer, peer_versions, start_servers  # noqa: E402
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

    def open_watches(self) -> None:
        version = json.loads(self.ask(CORE + "/pods?limit=1"))["metadata"]["resourceVersion"]
        for node in range(self.nodes):
            client = self.connect()
            client.request("GET", f"/api/v1/pods?watch=true&resourceVersion={version}"
                           f"&fieldSelector=spec.nodeName%3Dnode-{node}", headers=self.headers)
            self.watches.append(client.getresponse())

    def cpu_seconds(self) -> float:
        # The clock that clock_getcpuclockid(3) returns. /proc counts only hundredths of a second.
        return sum(time.clock_gettime(~pid << 3 | 2) for pid in self.pids)

    def private_mib(self) -> float:
        return sum(int(line.split()[1]) / 1024 for pid in self.pids
                   for line in Path(f"/proc/{pid}/status").read_text().splitlines()
                   if line.startswith("RssAnon:"))

    def turn(self, work: "Work", numbers: range, clients: int) -> float:
        """The CPU seconds that the requests and their watch events took."""
        # Idle connections may have been closed, and handshakes must not be measured.
        for client in self.clients:
            client.close()
        for _ in self.clients:
            self.ask("/version")
        before = self.cpu_seconds()
        with ThreadPoolExecutor(clients) as pool:
            list(pool.map(lambda number: work(self, number), numbers))
        for number in numbers if self.watches else ():
            event = json.loads(self.watches[number % self.nodes].readline())
            assert event["object"]["spec"]["nodeName"] == f"node-{number % self.nodes}", event
        return self.cpu_seconds() - before


Work = Callable[[System, int], None]


def report(subject: str, figures: list[float], unit: str, target: int) -> Ratio:
    theirs, ours = figures
    print(f"{subject}: Martlet {ours:.3f} {unit}, kube-apiserver + etcd {theirs:.3f} {unit}, "
          f"{theirs / ours:.1f}x (target {target}x)", flush=True)
    return Ratio(subject, theirs / ours, target)


def compare(systems: list[System], options: argparse.Namespace) -> None:
    ratios: list[Ratio] = []

    def row(subject: str, work: Work, numbers: range, target: int,
            clients: int = options.clients) -> None:
        used = [0.0, 0.0]
        for turn in range(TURNS):
            for side in (turn % 2, 1 - turn % 2):
                used[side] += systems[side].turn(work, numbers[turn::TURNS], clients)
        figures = [1000 * seconds / len(numbers) for seconds in used]
        ratios.append(report(subject, figures, "ms", target))

    pods = options.pods
    # Both sides keep their pod cache current from the start, as in a running cluster.
    for system in systems:
        system.ask(CORE + "/pods?labelSelector=id%3D0")
    row("create a pod", System.create, range(pods), 10)
    row("get a pod", System.get, range(0, pods, 2), 20)
    row("list all pods", System.list_all, range(2 * TURNS), 20, clients=1)
    row("list one pod by label", System.list_one, range(0, pods, 10), 20)
    for system in systems:
        system.open_watches()
    row(f"create a pod with {options.watches} watches on spec.nodeName", System.create,
        range(pods, pods + pods // 5), 10)
    memory = [one.private_mib() for one in systems]
    ratios.append(report("private memory afterwards", memory, "MiB", 8))
    if options.plot:
        plot(options.plot, "Server CPU and memory: kube-apiserver with etcd / Martlet", ratios)


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench api", description=__doc__)
    parser.add_argument("--pods", type=int, default=10_000)
    parser.add_argument("--watches", type=int, default=500)
    parser.add_argument("--clients", type=int, default=16)
    parser.add_argument("--plot", type=Path, metavar="FILE", help="draw the ratios as SVG")
    options = parser.parse_args(arguments)
    if options.pods < 40 or min(options.watches, options.clients) < 1:
        parser.error("it takes at least 40 pods, one watch and one client")
    if reason := missing_peer():
        parser.error(reason)
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    with ExitStack() as stack:
        servers = start_servers(stack, for_load=True)
        print(f"server CPU per request, {options.pods:,} pods, {options.clients} clients, "
              f"{peer_versions()}", flush=True)
        compare([System(server, options, stack) for server in servers], options)
    return 0
