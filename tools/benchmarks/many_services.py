"""How the time of one commit grows with its number of Services."""

import argparse
import statistics
import time

from api_client import Client
from cluster import Cluster


def seconds(count: int) -> float:
    """On a new cluster, so that no earlier Service counts."""
    services = [{"apiVersion": "v1", "kind": "Service", "metadata": {"name": f"s{number}"},
                 "spec": {"ports": [{"port": 80}]}} for number in range(count)]
    cluster = Cluster(nodes=0, replicas=1)
    try:
        cluster.up()
        client = Client(cluster, admin=True)
        start = time.monotonic()
        status, answer = client.ask("POST", "/martlet/v1/apply",
                                    {"kind": "List", "items": services})
        elapsed = time.monotonic() - start
        assert status == 200 and len(answer["items"]) == count, answer
        return elapsed
    finally:
        cluster.close()


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench many-services", description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args(arguments)
    rounds = [(seconds(400), seconds(4000)) for _ in range(options.rounds)]
    few, many = (statistics.median(times) for times in zip(*rounds, strict=True))
    print(f"one commit, median: 400 Services in {few * 1000:.0f} ms, 4000 in {many * 1000:.0f} ms,"
          f" {many / few:.1f} times as long (target 12)")
    return 0
