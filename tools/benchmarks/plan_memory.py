"""Memory of a plan that creates many Deployments, and of one that rolls them all out."""

import argparse
import json
import os

from api_client import Client
from cluster import MARTLET, Cluster, run, wait_for
from features_data import Object, manifest
from features_meter import metered
from features_site import ask, is_rolled_out


def deployment(number: int, replicas: int, image: str) -> Object:
    labels = {"app": f"web-{number}"}
    container = {"name": "web", "image": image, "resources": {"requests": {"cpu": "100m"}}}
    return manifest("apps/v1", "Deployment", labels["app"], spec={
        "replicas": replicas, "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}}})


def measure(cluster: Cluster, title: str, manifests: dict[str, object], count: int) -> None:
    assert cluster.process
    with metered([cluster.process.pid]) as cost:
        done = run([MARTLET, "plan", "-o", "json", "-f", "-"], input=json.dumps(manifests),
                   timeout=120, env={**os.environ, "KUBECONFIG": cluster.directory + "/kubeconfig"})
    report = json.loads(done.out)
    assert report["settles"] and len(report["items"]) == count, report["notes"]
    print(f"plan that {title} {count} Deployments (target 400 MB for 1000):"
          f" {cost.server_added_mb:.0f} MB more in the server and the plan's process,"
          f" {cost.wall_ms / 1000:.1f} s")


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench plan-memory", description=__doc__)
    parser.add_argument("--deployments", type=int, default=1000)
    parser.add_argument("--replicas", type=int, default=1)
    options = parser.parse_args(arguments)
    count, replicas = options.deployments, options.replicas

    def manifests(image: str) -> dict[str, object]:
        return {"apiVersion": "v1", "kind": "List",
                "items": [deployment(number, replicas, image) for number in range(count)]}

    cluster = Cluster(nodes=count * replicas // 50 + 1, replicas=1,
                      flags=["--runtime", "simulated"])
    try:
        cluster.up()
        measure(cluster, "creates", manifests("web:1"), count)
        api = Client(cluster, admin=True)
        ask(api, "POST", "/martlet/v1/apply", manifests("web:1"))
        wait_for("all pods", lambda: all(
            map(is_rolled_out, ask(api, "GET", "/apis/apps/v1/deployments")["items"])), 600, 1)
        measure(cluster, "rolls out", manifests("web:2"), count)
    finally:
        cluster.close()
    return 0
