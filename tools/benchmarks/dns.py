"""Queries per second of cluster DNS and of CoreDNS, on the same Services, under dnsperf."""

import argparse
import contextlib
import os
import pathlib
import re
import shutil
import statistics
import subprocess
from collections.abc import Iterator

from cluster import run, wait_for
from figures import Figure, Figures, add_json_option
from service_load import cluster_ip, cluster_with_services

ADDRESS = "10.244.0.1"
PORTS = {"martlet": 53, "coredns": 1053}
ZONE = "default.svc.cluster.local"


@contextlib.contextmanager
def coredns(program: str, directory: pathlib.Path) -> Iterator[None]:
    """CoreDNS with its cache on, reading the same API."""
    (directory / "Corefile").write_text(
        f".:{PORTS['coredns']} {{\n bind {ADDRESS}\n cache 30\n loadbalance\n"
        f" kubernetes cluster.local {{\n kubeconfig {directory}/kubeconfig\n ttl 30\n }}\n}}\n")
    with subprocess.Popen([program, "-quiet"], cwd=directory, stdout=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.kill()


def wait_for_service(port: int, number: int) -> None:
    command = ["dig", "+short", f"@{ADDRESS}", "-p", str(port), f"s{number}.{ZONE}"]
    wait_for(f"an answer on port {port}", lambda: run(command).out.strip() == cluster_ip(number))


def measure(name: str, queries: pathlib.Path, seconds: int) -> float:
    output = run(["dnsperf", "-s", ADDRESS, "-p", str(PORTS[name]), "-d", str(queries),
                  "-l", str(seconds), "-t", "1"], timeout=seconds + 60).out
    report = dict(re.findall(r"^ +([A-Z][\w ]+): +(.*)$", output, re.MULTILINE))
    rate = float(report["Queries per second"])
    print(f"{name}: {rate:,.0f} queries/s; lost {report['Queries lost']};"
          f" {report['Response codes']}")
    return rate


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench dns", description=__doc__)
    parser.add_argument("--services", type=int, default=1000)
    parser.add_argument("--seconds", type=int, default=3, help="length of each run")
    add_json_option(parser)
    options = parser.parse_args(arguments)
    program = shutil.which("coredns", path=os.environ.get("MARTLET_TEST_KUBE_FOLDER"))
    if program is None or shutil.which("dnsperf") is None:
        parser.error("needs dnsperf, and coredns in MARTLET_TEST_KUBE_FOLDER")
    with cluster_with_services(options.services) as client, coredns(program, client.directory):
        version = run([program, "-version"]).out.split()[0]
        print(version)
        queries = client.directory / "queries"
        # The last line of each four is a miss, as a pod's search path causes them.
        queries.write_text("".join(
            f"s{n}.{ZONE} A\ns{n}.{ZONE} AAAA\n_web._tcp.s{n}.{ZONE} SRV\ns{n}.default.{ZONE} A\n"
            for n in range(options.services)))
        for port in PORTS.values():
            wait_for_service(port, options.services - 1)
        rounds = [[measure(name, queries, options.seconds) for name in PORTS] for _ in range(3)]
    ours, theirs = (statistics.median(rates) for rates in zip(*rounds, strict=True))
    print(f"medians: martlet {ours:,.0f}, coredns {theirs:,.0f}: {ours / theirs:.2f}x")
    Figures(version.replace("-", " "),
            [Figure("DNS queries per second", "", ours, theirs)]).save(options.json)
    return 0
