"""One Martlet server with simulated nodes, filled with running pods, for `tools/bench scale`."""

import base64
import http.client
import json
import math
import ssl
import subprocess
import time
from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass
from pathlib import Path
from threading import Event, Thread
from typing import Any

from cluster import MARTLET
from crd import create
from scale_pods import mean_size
from scale_systems import (
    STORE_PORT,
    ControlPlane,
    Server,
    cpu_seconds,
    create_namespace,
    deployment,
    start_martlet,
)

NODE_LOAD = Path(MARTLET).with_name("node-load")
PODS_PER_NAMESPACE = 3000
PODS_PER_REPORT = 10_000
POLICIES = "/apis/networking.k8s.io/v1/namespaces/load-{}/networkpolicies"
PROBES = {
    "get a node": ("GET", "/api/v1/nodes/node-0"),
    "list a Deployment's pods": ("GET", "/api/v1/namespaces/load-0/pods?labelSelector=app%3Dapp-0"),
    "patch a ConfigMap": ("PATCH", "/api/v1/namespaces/load-0/configmaps/probe"),
}


@dataclass
class Load:
    nodes: int
    pods: int
    replicas: int
    in_flight: int
    has_pod_traffic: bool
    # Services, a NetworkPolicy in each namespace, and the hosts' network processes.
    has_network: bool
    limit: float
    rest: float


@dataclass
class Capacity:
    is_complete: bool
    seconds: float
    peak_mib: float
    # The lines of the manual's table.
    figures: dict[str, str]


class Nodes:
    """The node-load process and its latest counts."""

    def __init__(self, plane: ControlPlane, load: Load, stack: ExitStack) -> None:
        self.process = stack.enter_context(subprocess.Popen(
            [NODE_LOAD, f"--pki={plane.pki}", f"--port={plane.port}", f"--nodes={load.nodes}",
             *(["--pod-traffic"] if load.has_pod_traffic else []),
             *(["--network"] if load.has_network else [])], stdout=subprocess.PIPE))
        self.counts: Counter[str] = Counter()
        reader = Thread(target=self.read)
        reader.start()
        stack.callback(reader.join)
        stack.callback(self.process.kill)

    def read(self) -> None:
        for line in self.process.stdout or ():
            self.counts = Counter(json.loads(line))

    def reach(self, name: str, count: int, deadline: float) -> bool:
        """Whether the count is reached in time. A long wait prints the counts now and then."""
        printed = time.monotonic()
        while self.counts[name] < count and time.monotonic() < deadline:
            if self.process.poll() is not None:
                raise SystemExit(f"node-load ended with status {self.process.returncode}")
            if time.monotonic() > printed + 30:
                printed = time.monotonic()
                say(f"waiting for {count:,} {name}: {json.dumps(self.counts)}")
            time.sleep(0.01)
        return self.counts[name] >= count and time.monotonic() < deadline


class Observer:
    """Samples memory and API latency until it is closed."""

    def __init__(self, plane: ControlPlane) -> None:
        self.plane = plane
        self.done = Event()
        self.threads: list[Thread] = []
        self.latencies: dict[str, list[float]] = {}
        self.failures = 0
        self.memory: dict[str, float] = {}
        self.peak: dict[str, float] = {}
        self.roles: dict[int, str] = {}
        self.repeat(0.25, self.sample)

    def repeat(self, interval: float, work: Callable[[float], None]) -> None:
        def run() -> None:
            due = time.monotonic()
            while not self.done.wait(max(0, due - time.monotonic())):
                work(due)
                due += interval

        self.threads.append(Thread(target=run))
        self.threads[-1].start()

    def sample(self, _: float) -> None:
        memory: dict[str, float] = {}
        # A process that ends during a sample is reported as a restart.
        with suppress(OSError, IndexError):
            for pid in self.plane.pids():
                verb = Path(f"/proc/{pid}/cmdline").read_text().split("\0")[1]
                role = self.roles[pid] = verb.removesuffix("-process")
                status = Path(f"/proc/{pid}/status").read_text()
                memory[role] = int(status.split("RssAnon:")[1].split()[0]) / 1024
            self.memory = memory
            self.peak = max(self.peak, memory, key=lambda parts: sum(parts.values()))

    def probe(self, name: str, connection: http.client.HTTPConnection) -> None:
        method, path = PROBES[name]
        latencies = self.latencies[name] = []

        def ask(due: float) -> None:
            body = json.dumps({"data": {"time": str(due)}}) if method == "PATCH" else None
            try:
                connection.request(
                    method, path, body, {"Content-Type": "application/merge-patch+json"})
                response = connection.getresponse()
                response.read()
                self.failures += response.status != 200
            except (OSError, http.client.HTTPException):
                connection.close()
                self.failures += 1
            # Measured from when it was due, so a stall counts for every request that it delays.
            latencies.append(1000 * (time.monotonic() - due))

        self.repeat(0.2, ask)

    def close(self) -> None:
        self.done.set()
        for thread in self.threads:
            thread.join()


def ask_store(plane: ControlPlane, path: str, body: Any) -> Any:
    context = ssl.create_default_context(cafile=plane.pki / "ca.crt")
    context.load_cert_chain(plane.pki / "client.crt", plane.pki / "client.key")
    with closing(http.client.HTTPSConnection(
            "127.0.0.1", STORE_PORT, context=context, timeout=60)) as connection:
        connection.request("POST", path, json.dumps(body))
        return json.load(connection.getresponse())


def terms(plane: ControlPlane) -> dict[str, str]:
    """For the store and each plugin, a number that changes with every election."""
    answer = ask_store(plane, "/v3/kv/range", {
        "key": base64.b64encode(b"/martlet/leaders/").decode(),
        "range_end": base64.b64encode(b"/martlet/leaders0").decode()})
    return {"store": answer["header"]["raft_term"]} | {
        base64.b64decode(seat["key"]).decode().split("/")[-1]: seat["create_revision"]
        for seat in answer.get("kvs", [])}


def mapped_mib(plane: ControlPlane) -> float:
    """The resident part of the mapped files in the data directory."""
    return sum(int(mapping.split("\nRss:")[1].split()[0]) / 1024 for pid in plane.pids()
               for mapping in Path(f"/proc/{pid}/smaps").read_text().split(
                   str(plane.pki.parent))[1:])


def summed(parts: dict[str, float], unit: str) -> str:
    listed = ", ".join(f"{name} {value:,.0f}" for name, value in parts.items())
    return f"{sum(parts.values()):,.0f} {unit} ({listed})"


def say(text: str) -> None:
    print("  " + text, flush=True)


def fill(plane: ControlPlane, server: Server, nodes: Nodes, load: Load, deadline: float) -> int:
    """Creates Deployments as earlier pods start. Returns how many pods they count as available."""
    reported, used = 0, plane.cpu_seconds()
    for first in range(0, load.pods, load.replicas):
        if not nodes.reach("pods", first + load.replicas - load.in_flight, deadline):
            break
        if (running := nodes.counts["pods"]) >= reported + PODS_PER_REPORT:
            cost = 1000 * (plane.cpu_seconds() - used) / (running - reported)
            say(f"pods {reported + 1:,} to {running:,}: {cost:.2f} ms of CPU each")
            reported, used = running, plane.cpu_seconds()
        namespace, name = f"load-{first // PODS_PER_NAMESPACE}", f"app-{first}"
        if load.has_network:
            create(server, f"/api/v1/namespaces/{namespace}/services", {
                "metadata": {"name": name},
                "spec": {"selector": {"app": name}, "ports": [{"port": 80, "targetPort": 8080}]}})
        create(server, *deployment(namespace, name, min(load.replicas, load.pods - first)))
    nodes.reach("pods", load.pods, deadline)
    server.connection.close()
    while True:
        listed = server.send("GET", "/apis/apps/v1/deployments").body["items"]
        available: int = sum(one["status"].get("availableReplicas", 0) for one in listed)
        if available == load.pods or time.monotonic() > deadline:
            return available
        time.sleep(0.25)


def report(plane: ControlPlane, observer: Observer, load: Load) -> dict[str, str]:
    """Prints the figures of memory and latency, and returns them."""
    say(f"private memory at its peak: {summed(observer.peak, 'MiB')}; target 800 MiB")
    say(f"private memory {load.rest:g} s after the last pod: {summed(observer.memory, 'MiB')}")
    size = int(ask_store(plane, "/v3/maintenance/status", {})["dbSize"]) >> 20
    resident = mapped_mib(plane)
    say(f"store file: {size:,} MiB, of which {resident:,.0f} MiB are mapped and resident")
    figures = {"peak private memory": f"{sum(observer.peak.values()):,.0f} MiB",
               "store file; its resident part": f"{size:,}; {resident:,.0f} MiB"}
    for name, latencies in observer.latencies.items():
        if ordered := sorted(latencies):
            median, p99 = (ordered[math.ceil(share * len(ordered)) - 1] for share in (0.5, 0.99))
            say(f"{name}: p50 {median:.0f} ms, p99 {p99:.0f} ms (target 100), "
                f"longest {ordered[-1]:.0f} ms of {len(ordered):,}")
            figures[f"{name}, p50 and p99"] = f"{median:.0f} and {p99:.0f} ms"
    return figures


def measure_capacity(load: Load) -> Capacity:
    print(f"capacity: {load.nodes:,} nodes, {load.pods:,} pods "
          f"of {math.ceil(load.pods / load.replicas):,} workloads"
          + (", Services and network processes" if load.has_network else ""), flush=True)
    with ExitStack() as stack:
        plane = start_martlet(stack)
        server = plane.connect(stack)
        for number in range(math.ceil(load.pods / PODS_PER_NAMESPACE)):
            create_namespace(server, f"load-{number}")
            if load.has_network:
                create(server, POLICIES.format(number), {
                    "metadata": {"name": "own-namespace"},
                    "spec": {"podSelector": {}, "ingress": [{"from": [{"podSelector": {}}]}]}})
        create(server, "/api/v1/namespaces/load-0/configmaps", {"metadata": {"name": "probe"}})
        plane.settle()
        elected, pids = terms(plane), set(plane.pids())
        # The server would close it if the nodes took five minutes to join.
        server.connection.close()
        connections = {name: plane.connect(stack).connection for name in PROBES}
        observer = stack.enter_context(closing(Observer(plane)))
        began = time.monotonic()
        deadline = began + load.limit
        nodes = Nodes(plane, load, stack)
        for name in ("nodes", "tunnels", *(["networks"] if load.has_network else [])):
            nodes.reach(name, load.nodes, deadline)
        joined = time.monotonic()
        say(f"{nodes.counts['nodes']:,} nodes joined in {joined - began:.1f} s; "
            f"private memory {summed(observer.memory, 'MiB')}; target 200 MiB")
        figures = {"nodes; pods": f"{load.nodes:,}; {load.pods:,}",
                   "all nodes have joined":
                       f"{joined - began:.1f} s" if joined < deadline else "no",
                   "private memory then": f"{sum(observer.memory.values()):,.0f} MiB"}
        for name, connection in connections.items():
            observer.probe(name, connection)
        available = fill(plane, server, nodes, load, deadline)
        seconds = time.monotonic() - joined
        say(f"{nodes.counts['pods']:,} pods running and {available:,} available after "
            f"{seconds:.1f} s, {available / seconds:,.0f} pods/s"
            + ("" if available == load.pods else "; stopped at the time limit"))
        used = {observer.roles.get(pid, "new"): cpu_seconds(pid) for pid in plane.pids()}
        say(f"CPU: {summed(used, 's')}; simulated nodes {cpu_seconds(nodes.process.pid):.0f} s")
        time.sleep(load.rest)
        observer.close()
        cores = (plane.cpu_seconds() - sum(used.values())) / load.rest
        say(f"at rest: {cores:.2f} cores; {nodes.counts['heartbeats']:,} heartbeats in all")
        figures |= {
            "all pods are available":
                ("" if available == load.pods else f"only {available:,} in ") + f"{seconds:.1f} s",
            "CPU time of the control plane": f"{sum(used.values()):,.0f} s",
            "CPU use afterwards": f"{cores:.2f} cores", **report(plane, observer, load)}
        sample = plane.connect(stack).send("GET", "/api/v1/pods?limit=3000").body["items"]
        say(f"mean size of the first {len(sample):,} pods: {mean_size(sample)}")
        lost = sorted(name for name, _ in elected.items() - terms(plane).items())
        restarted = pids - set(plane.pids())
        say(f"leadership lost: {', '.join(lost) or 'none'} (of {', '.join(elected)}); "
            f"processes restarted: {len(restarted)}")
        failures = nodes.counts["failures"]
        say(f"failed requests: {observer.failures} probes, {failures} of nodes"
            + (f", the last: {nodes.counts['lastFailure']}" if failures else ""))
        figures["lost leaderships; restarts; failed requests"] = (
            f"{len(lost)}; {len(restarted)}; {observer.failures + failures:,}")
        return Capacity(available == load.pods and not lost and not restarted, seconds,
                        sum(observer.peak.values()), figures)
