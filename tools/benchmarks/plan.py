"""Time until a simulated cluster serves, and of `martlet plan` on a large one."""

import argparse
import json
import os
import statistics
import time

from api_client import Client
from cluster import MARTLET, Cluster, run, wait_for


def deployment(number: int, replicas: int, image: str) -> dict[str, object]:
    labels = {"app": f"web-{number}"}
    container = {"name": "web", "image": image, "resources": {"requests": {"cpu": "100m"}}}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": labels["app"]},
            "spec": {"replicas": replicas, "selector": {"matchLabels": labels}, "template": {
                "metadata": {"labels": labels}, "spec": {"containers": [container]}}}}


def show(name: str, seconds: list[float]) -> None:
    print(f"{name}, s: median {statistics.median(seconds):.2f},"
          f" {min(seconds):.2f} to {max(seconds):.2f}")


def start_seconds() -> float:
    cluster = Cluster(replicas=1, flags=["--runtime", "simulated"])
    try:
        start = time.monotonic()
        cluster.up()
        return time.monotonic() - start
    finally:
        cluster.close()


def fill(cluster: Cluster, nodes: int, deployments: int) -> None:
    """Nodes that are marked as simulated run from the next start."""
    api = Client(cluster, admin=True)
    size = {"cpu": "32", "memory": "128Gi", "pods": "110"}
    for number in range(nodes):
        api.create("/api/v1/nodes", {
            "metadata": {"name": f"big-{number}", "labels": {"rack": str(number // 10)},
                         "annotations": {"martlet.io/simulated": "true"}},
            "status": {"capacity": size, "allocatable": size}})
    cluster.stop()
    cluster.up()
    api = Client(cluster, admin=True)
    path = "/apis/apps/v1/namespaces/default/deployments"
    for number in range(deployments):
        api.create(path, deployment(number, 30, "web:1"))
    wait_for("all pods", lambda: all(item["status"].get("readyReplicas") == 30
                                     for item in api.ask("GET", path)[1]["items"]), 600, 1)


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench plan", description=__doc__)
    parser.add_argument("--nodes", type=int, default=100)
    parser.add_argument("--pods", type=int, default=3000)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args(arguments)
    show("simulated cluster ready", [start_seconds() for _ in range(options.rounds)])
    cluster = Cluster(nodes=0, replicas=1, flags=["--runtime", "simulated"])
    try:
        cluster.up()
        fill(cluster, options.nodes, options.pods // 30)
        env = {**os.environ, "KUBECONFIG": cluster.directory + "/kubeconfig"}
        for words in ["-f", "-"], ["--drain", "big-0"], ["--lose", "rack=0"]:
            seconds = []
            for _ in range(options.rounds):
                start = time.monotonic()
                done = run([MARTLET, "plan", "-o", "json", *words], env=env, check=False,
                           input=json.dumps(deployment(0, 30, "web:2")), timeout=120)
                seconds.append(time.monotonic() - start)
                assert done.out and json.loads(done.out)["quiet"], done
            show(f"plan {' '.join(words)}, {options.nodes} nodes, {options.pods} pods", seconds)
    finally:
        cluster.close()
    return 0
