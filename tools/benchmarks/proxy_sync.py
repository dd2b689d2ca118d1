"""A full sync and a single change with many Services, beside kube-proxy in the same mode.

Both read from one Martlet server. A full sync runs from the start of the process, without rules,
to the first connection. A change runs from the API request to the first connection that follows it.
kube-proxy's minimum sync period is lowered from 1 s to 1 ms.
"""

import argparse
import contextlib
import json
import os
import pathlib
import socket
import statistics
import subprocess
import time
from collections.abc import Iterator

from proxy import change, redirect, wait_for_route
from service_load import Client, add_services

from cluster import MARTLET, wait_for
from network import NetworkCluster

CHANGES = 7


@contextlib.contextmanager
def running(*command: str) -> Iterator[None]:
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.kill()


def measure(command: list[str], client: Client, listener: socket.socket,
            unused: Iterator[int]) -> tuple[float, float]:
    subprocess.run(["nft", "flush", "ruleset"], check=True)
    subprocess.run(["conntrack", "--flush"], check=True, capture_output=True)
    start = time.monotonic()
    with running(*command):
        wait_for_route(0, listener)
        full = (time.monotonic() - start) * 1000
        times = [change(client, next(unused), listener) for _ in range(CHANGES)]
    return full, statistics.median(times)


def compare(mode: str, client: Client, listener: socket.socket, unused: Iterator[int]) -> None:
    settings = client.directory / "host.json"
    host = json.loads(settings.read_text())
    host["network"]["proxyMode"] = mode
    settings.write_text(json.dumps(host))
    # Martlet goes first: killed, it leaves the interface and routes that both need.
    ours = measure([MARTLET, "network", f"--data-dir={client.directory}", "--disable=dns,ingress"],
                   client, listener, unused)
    theirs = measure([
        os.environ["MARTLET_TEST_KUBE_FOLDER"] + "/kube-proxy", f"--proxy-mode={mode}",
        f"--kubeconfig={client.directory}/kubeconfig", "--hostname-override=node-1",
        "--cluster-cidr=10.244.0.0/16", "--iptables-min-sync-period=1ms", "--oom-score-adj=0",
        "--conntrack-max-per-core=0"], client, listener, unused)
    for name, own, other in zip(("full sync", "one change"), ours, theirs, strict=True):
        print(f"{mode}, {name}: Martlet {own:.0f} ms, kube-proxy {other:.0f} ms,"
              f" {own / other:.2f}x", flush=True)


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench proxy-sync", description=__doc__)
    parser.add_argument("--services", type=int, default=5000)
    options = parser.parse_args(arguments)
    if not 100 <= options.services <= 10000:
        parser.error("--services must be from 100 to 10000")
    with contextlib.closing(NetworkCluster()) as cluster, socket.create_server(("", 9000)) as sink:
        cluster.up()
        cluster.stop()
        with running(MARTLET, "server", "--data-dir", cluster.directory, "--replica", "1",
                     "--disable=scheduler,controllers"):
            wait_for("the API", lambda: cluster.kubectl("get", "nodes"))
            client = Client(pathlib.Path(cluster.directory), cluster.api_port)
            add_services(client, options.services)
            redirect(client, 0)
            unused = iter(range(1, options.services))
            for mode in "nftables", "iptables":
                compare(mode, client, sink, unused)
    return 0
