"""The two control planes of `tools/bench scale`, and the workload that both get."""

import http.client
import re
import ssl
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from dataclasses import dataclass
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[1] / "comparisons"))

from cluster import MARTLET, wait_for  # noqa: E402
from crd import create  # noqa: E402
from kube_compare_servers import (
    Server,
    missing_peer,
    peer,
    peer_kubeconfig,
    peer_versions,
    start_servers,
)
from processes import family  # noqa: E402
from scale_pods import template  # noqa: E402

__all__ = ["Server", "missing_peer", "peer_versions"]

API_PORT, STORE_PORT, METRICS_PORT = 17443, 17379, 17259
HOST, ZONE = "kubernetes.io/hostname", "topology.kubernetes.io/zone"


@dataclass
class ControlPlane:
    port: int
    pki: Path
    roots: list[int]
    scheduler: http.client.HTTPConnection

    def connect(self, stack: ExitStack) -> Server:
        server = Server(self.port, self.pki, self.roots[0])
        stack.callback(server.connection.close)
        return server

    def pids(self) -> list[int]:
        return [pid for root in self.roots for pid in family(root)]

    def cpu_seconds(self) -> float:
        return sum(map(cpu_seconds, self.pids()))

    def scheduled(self) -> int:
        """The scheduler's own count, which costs far less than a watch or a list."""
        try:
            self.scheduler.request("GET", "/metrics")
            text = self.scheduler.getresponse().read().decode()
        except (OSError, http.client.HTTPException):
            self.scheduler.close()
            return 0
        pattern = r"^scheduler_pod_scheduling_sli_duration_seconds_count\S* (\S+)"
        return sum(int(float(count)) for count in re.findall(pattern, text, re.MULTILINE))

    def create_all(self, objects: list[tuple[str, Any]], clients: int = 8) -> None:
        def work(server: Server, first: int) -> None:
            for path, body in objects[first::clients]:
                create(server, path, body)

        with ExitStack() as stack, ThreadPoolExecutor(clients) as pool:
            list(pool.map(work, [self.connect(stack) for _ in range(clients)], range(clients)))

    def settle(self) -> None:
        """Waits up to ten seconds for the processes to use less than a fifth of a core."""
        for _ in range(20):
            before = self.cpu_seconds()
            time.sleep(0.5)
            if self.cpu_seconds() - before < 0.1:
                return


def cpu_seconds(pid: int) -> float:
    return time.clock_gettime(~pid << 3 | 2)


def start_martlet(stack: ExitStack) -> ControlPlane:
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="martlet-scale-")))
    process = stack.enter_context(subprocess.Popen(
        [MARTLET, "up", f"--data-dir={folder}", "--replicas=1", "--nodes=0", "--runtime=process",
         f"--api-port={API_PORT}", f"--store-port={STORE_PORT}",
         "--disable=proxy,dns,ingress,network-policy",
         "--cluster-cidr=10.128.0.0/9", f"--scheduler-metrics-port={METRICS_PORT}"],
        stdout=subprocess.DEVNULL))
    stack.callback(process.terminate)
    metrics = http.client.HTTPConnection("127.0.0.1", METRICS_PORT, timeout=5)
    plane = ControlPlane(API_PORT, folder / "pki", [process.pid],
                         stack.enter_context(closing(metrics)))

    def is_ready() -> bool:
        try:
            return plane.connect(stack).send("GET", "/readyz").code == 200
        except OSError:
            return False

    wait_for("Martlet", is_ready)
    return plane


def start_upstream(stack: ExitStack) -> ControlPlane:
    server, martlet = start_servers(stack, for_load=True)
    pki, port = server.authority.parent, server.connection.port
    config = peer_kubeconfig(server, martlet)
    roots = [server.pid, *server.store_pids]
    for name, flags in {
        "kube-scheduler": [
            f"--secure-port={METRICS_PORT}", "--bind-address=127.0.0.1", "--profiling=false",
            "--authorization-always-allow-paths=/metrics",
            f"--tls-cert-file={pki}/replica-1/api.crt",
            f"--tls-private-key-file={pki}/replica-1/api.key"],
        "kube-controller-manager": [
            "--secure-port=0", "--node-monitor-grace-period=1h",
            f"--flex-volume-plugin-dir={pki.parent}/volume-plugins"],
    }.items():
        process = stack.enter_context(subprocess.Popen(
            [peer("kube-apiserver").with_name(name), f"--kubeconfig={config}", *flags,
             "--leader-elect=false", "--kube-api-qps=100000", "--kube-api-burst=100000"],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        stack.callback(process.kill)
        roots.append(process.pid)
    metrics = http.client.HTTPSConnection(
        "127.0.0.1", METRICS_PORT, timeout=5,
        context=ssl.create_default_context(cafile=server.authority))
    return ControlPlane(port, pki, roots, stack.enter_context(closing(metrics)))


def node(number: int) -> tuple[str, Any]:
    name = f"node-{number}"
    resources = {"cpu": "32", "memory": "128Gi", "pods": "110"}
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    return "/api/v1/nodes", {
        "apiVersion": "v1", "kind": "Node",
        "metadata": {"name": name, "labels": {
            HOST: name, ZONE: f"zone-{number % 5}", "kubernetes.io/os": "linux"}},
        "status": {"capacity": resources, "allocatable": resources, "conditions": [{
            "type": "Ready", "status": "True", "reason": "KubeletReady",
            "lastHeartbeatTime": now, "lastTransitionTime": now}]}}


def deployment(namespace: str, name: str, replicas: int, rule: str = "plain") -> tuple[str, Any]:
    selector = {"matchLabels": {"app": name}}
    pod = template(name)
    spec = pod["spec"]
    if rule == "spread":
        spec["topologySpreadConstraints"] = [{
            "maxSkew": 1, "topologyKey": ZONE, "whenUnsatisfiable": "DoNotSchedule",
            "labelSelector": selector}]
    if rule == "anti-affinity":
        spec["affinity"] = {"podAntiAffinity": {
            "requiredDuringSchedulingIgnoredDuringExecution": [
                {"topologyKey": HOST, "labelSelector": selector}]}}
    return f"/apis/apps/v1/namespaces/{namespace}/deployments", {
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
        "spec": {"replicas": replicas, "selector": selector, "template": pod}}


def create_namespace(server: Server, name: str) -> None:
    create(server, "/api/v1/namespaces", {"metadata": {"name": name}})
    account = f"/api/v1/namespaces/{name}/serviceaccounts/default"
    wait_for(account, lambda: server.send("GET", account).code == 200, seconds=120, every=0.02)
