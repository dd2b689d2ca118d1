"""Requests per second through an HTTPRoute, an Ingress and Traefik, and how long one route change
among many takes."""

import argparse
import contextlib
import http.client
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import time
from collections.abc import Iterator

from api_client import Client
from cluster import free_ports, wait_for
from gateway_objects import GROUP, gateway, install, listener, prefix, route, rule
from ingress import BACKEND, BACKEND_PORT, NGINX, measure, nginx
from ingress_objects import BACKEND_ADDRESS, IngressCluster, Manifest, ingress, service

ROUTES = f"/apis/{GROUP}/v1/namespaces/default/httproutes"


@contextlib.contextmanager
def traefik(program: str, folder: pathlib.Path, port: int) -> Iterator[None]:
    """With the router that it makes of such an HTTPRoute, but from a file."""
    servers = [{"url": f"http://{BACKEND_ADDRESS}:{BACKEND_PORT}"}]
    path = folder / "traefik.yaml"
    path.write_text(json.dumps({"http": {
        "routers": {"bench": {"rule": "Host(`bench.test`) && PathPrefix(`/`)", "service": "web"}},
        "services": {"web": {"loadBalancer": {"servers": servers}}}}}))
    with subprocess.Popen([
            program, f"--entrypoints.web.address=127.0.0.1:{port}",
            f"--providers.file.filename={path}", "--global.checknewversion=false",
            "--global.sendanonymoususage=false", "--log.level=ERROR"]) as process:
        try:
            yield
        finally:
            process.terminate()


def numbered(number: int, mark: int) -> Manifest:
    """All share one hostname, which is the most costly case. The answer shows the mark."""
    header = {"set": [{"name": "mark", "value": str(mark)}]}
    filters = [{"type": "ResponseHeaderModifier", "responseHeaderModifier": header}]
    return route(f"r{number}", rule("bench", prefix(f"/{number}"), filters=filters),
                 hostnames=["many.test"])


def change_times(cluster: IngressCluster, port: int, routes: int, changes: int) -> list[float]:
    """From sending each write to the first answer that shows it, all on one connection."""
    api = Client(cluster, admin=True)
    for number in range(routes):
        api.create(ROUTES, numbered(number, 0))
    wait_for("every status", lambda: all(
        "status" in one for one in api.ask("GET", ROUTES)[1]["items"]), seconds=300, every=2)
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=30)
    connection.connect()
    # A connection that the proxy closes is then an error.
    connection.auto_open = 0
    times: list[float] = []
    for mark in range(1, changes + 1):
        number, start = mark * 97 % routes, time.monotonic()
        status, answer = api.ask("PATCH", f"{ROUTES}/r{number}", numbered(number, mark),
                                 {"Content-Type": "application/merge-patch+json"})
        if status != 200:
            raise SystemExit(f"the change failed: {answer}")
        while True:
            connection.request("GET", f"/{number}", headers={"Host": "many.test"})
            response = connection.getresponse()
            response.read()
            if response.status != 200 or time.monotonic() > start + 30:
                raise SystemExit(f"change {mark}: status {response.status} or no effect")
            if response.headers["mark"] == str(mark):
                break
        times.append((time.monotonic() - start) * 1000)
        time.sleep(0.1)
    return times


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench gateway", description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=2)
    parser.add_argument("--connections", type=int, default=64)
    parser.add_argument("--routes", type=int, default=5000)
    parser.add_argument("--changes", type=int, default=50)
    parser.add_argument("--traefik", default="traefik", help="conda-forge has it")
    options = parser.parse_args(arguments)
    if not all(map(shutil.which, [NGINX, "wrk", "curl", options.traefik])):
        parser.error("install the packages nginx-light, wrk and curl, and Traefik")
    with contextlib.ExitStack() as stack:
        cluster = IngressCluster()
        stack.callback(cluster.close)
        cluster.up()
        install(cluster)
        port = free_ports(2)
        cluster.apply(*service("bench", [BACKEND_PORT]), ingress("bench", "bench"),
                      gateway("main", listener("http", port)), route("bench", rule("bench")))
        folder = pathlib.Path(os.path.dirname(cluster.directory))
        stack.enter_context(nginx(folder / "backend.conf", 1, BACKEND))

        def rate(at: int) -> float:
            return measure(at, options.seconds, options.connections)

        # The two share their connections to the backend, so neither may always come first.
        rate(port)
        rates: dict[int, list[float]] = {port: [], cluster.http_port: []}
        for number in range(options.rounds):
            for one in sorted(rates, reverse=number % 2 == 1):
                rates[one].append(rate(one))
        ours, classic = map(statistics.median, rates.values())
        with traefik(options.traefik, folder, port + 1):
            theirs = statistics.median(rate(port + 1) for _ in range(options.rounds))
        print(f"gateway, HTTP/1.1, 1 KiB, {options.connections} connections, median of "
              f"{options.rounds}: HTTPRoute {ours:,.0f}/s; Ingress {classic:,.0f}/s, ratio "
              f"{ours / classic:.2f} (target 0.95); Traefik {theirs:,.0f}/s, ratio "
              f"{ours / theirs:.2f} (target 1.5)")
        times = change_times(cluster, port, options.routes, options.changes)
    print(f"gateway, one change among {options.routes:,} routes, from the write to the answer: "
          f"median {statistics.median(times):.1f} ms, slowest of {len(times)} {max(times):.1f} ms "
          "(target 50); the connection stayed open")
    return 0
