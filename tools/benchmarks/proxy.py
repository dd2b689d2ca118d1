"""Time from the API request that changes an endpoint to the first connection that follows it."""

import argparse
import socket
import statistics
import time

from service_load import SLICES, Client, cluster_ip, cluster_with_services

BACKEND = "10.244.0.1"


def redirect(client: Client, number: int) -> None:
    client.send("PATCH", f"{SLICES}/s{number}", {"endpoints": [{"addresses": [BACKEND]}]})


def change(client: Client, number: int, listener: socket.socket) -> float:
    """Milliseconds until Service `number` leads to the listener."""
    start = time.monotonic()
    redirect(client, number)
    wait_for_route(number, listener)
    return (time.monotonic() - start) * 1000


def wait_for_route(number: int, listener: socket.socket) -> None:
    end = time.monotonic() + 300
    while time.monotonic() < end:
        with socket.socket() as probe:
            probe.settimeout(0.001)
            if probe.connect_ex((cluster_ip(number), 80)) == 0:
                listener.accept()[0].close()
                return
    raise RuntimeError(f"the rules of s{number} did not change")


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench proxy", description=__doc__)
    parser.add_argument("--services", type=int, default=1000)
    parser.add_argument("--changes", type=int, default=100)
    options = parser.parse_args(arguments)
    if not 2 <= options.changes < options.services <= 10000:
        parser.error("2 <= --changes < --services <= 10000 must hold")
    with (cluster_with_services(options.services) as client,
          socket.create_server((BACKEND, 9000)) as listener):
        change(client, options.services - 1, listener)
        times = [change(client, number, listener) for number in range(options.changes)]
    p99 = statistics.quantiles(times, n=100, method="inclusive")[98]
    print(f"endpoint change to kernel rule, {options.services} Services, {len(times)} changes:"
          f" median {statistics.median(times):.1f} ms, p99 {p99:.1f} ms")
    return 0
