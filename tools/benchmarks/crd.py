"""Memory added by installing CustomResourceDefinitions, and CPU per created HTTPRoute, beside
kube-apiserver. Martlet's figures include its store and controllers; the peer's exclude etcd."""

import argparse
import importlib.util
import os
import sys
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[1] / "comparisons"))

from bench_store import cpu_seconds  # noqa: E402
from cluster import wait_for  # noqa: E402
from kube_compare_servers import Server, missing_peer, start_servers  # noqa: E402
from processes import family  # noqa: E402

DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
ROUTES = "/apis/gateway.networking.k8s.io/v1/namespaces/default/httproutes"
ROUTE = {"apiVersion": "gateway.networking.k8s.io/v1", "kind": "HTTPRoute", "spec": {
    "parentRefs": [{"name": "gateway"}], "hostnames": ["shop.example.com"],
    "rules": [{"matches": [{"path": {"type": "PathPrefix", "value": f"/{name}"}}],
               "backendRefs": [{"name": name, "port": 8080}]} for name in ("cart", "search")]}}


def private_mib(server: Server) -> float:
    return sum(int(line.split()[1]) / 1024 for pid in family(server.pid)
               for line in Path(f"/proc/{pid}/status").read_text().splitlines()
               if line.startswith("RssAnon:"))


def create(server: Server, path: str, body: Any) -> None:
    response = server.send("POST", path, body)
    if response.code != 201:
        raise SystemExit(f"POST {path}: {response.body}")


def install(server: Server, definition: Any) -> None:
    """Also lists the kind, as an operator would."""
    create(server, DEFINITIONS, definition)
    spec = definition["spec"]
    version = next(one["name"] for one in spec["versions"] if one["served"])
    path = f"/apis/{spec['group']}/{version}/{spec['names']['plural']}"
    wait_for(path, lambda: server.send("GET", path).code == 200, every=0.02)


def milliseconds_per_route(server: Server, numbers: range) -> float:
    pids = family(server.pid)
    before = sum(map(cpu_seconds, pids))
    for number in numbers:
        create(server, ROUTES, {**ROUTE, "metadata": {"name": f"route-{number}"}})
    return 1000 * float(sum(map(cpu_seconds, pids)) - before) / len(numbers)


def report(subject: str, figures: list[float], unit: str, target: float) -> None:
    theirs, ours = figures
    print(f"{subject}: Martlet {ours:.2f} {unit}, kube-apiserver {theirs:.2f} {unit}, "
          f"ratio {ours / theirs:.2f} (target {target:.2f})", flush=True)


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench crd", description=__doc__)
    parser.add_argument("folders", nargs="+", type=Path,
                        help="manifests with the kube-prometheus and Gateway API definitions")
    parser.add_argument("--routes", type=int, default=1000)
    parser.add_argument("--settle", type=float, default=10, help="seconds before reading memory")
    options = parser.parse_args(arguments)
    if reason := missing_peer():
        parser.error(reason)
    # Debian's python3-yaml is visible only to Debian's Python.
    if not importlib.util.find_spec("yaml") and sys.executable != "/usr/bin/python3":
        os.execv("/usr/bin/python3", ["/usr/bin/python3", *sys.argv])
    manifests = importlib.import_module("kube_compare_manifests").read_manifests(options.folders)
    definitions = {one.body["metadata"]["name"]: one.body for one in manifests
                   if one.body["apiVersion"] == "apiextensions.k8s.io/v1"}
    if "httproutes.gateway.networking.k8s.io" not in definitions:
        parser.error("the folders have no definition of HTTPRoute")
    with ExitStack() as stack:
        servers = start_servers(stack, as_deployed=True)
        before = list(map(private_mib, servers))
        for server in servers:
            for definition in definitions.values():
                install(server, definition)
        time.sleep(options.settle)
        added = [private_mib(server) - start for server, start in zip(servers, before, strict=True)]
        report(f"private memory added by {len(definitions)} definitions", added, "MiB", 1 / 4)
        for server in servers:
            milliseconds_per_route(server, range(20))
        used = [milliseconds_per_route(one, range(20, 20 + options.routes)) for one in servers]
        report(f"CPU per created HTTPRoute, {options.routes} in turn", used, "ms", 1 / 3)
    return 0
