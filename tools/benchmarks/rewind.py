"""The rewind of a namespace in which every object was edited or deleted."""

import argparse
import statistics
import time
from typing import Any

from api_client import Client
from cluster import MARTLET, Cluster, run


def manifest(number: int, text: str) -> dict[str, Any]:
    """One in five is a Deployment; the others are ConfigMaps."""
    metadata = {"name": f"item-{number}"}
    if number % 5:
        return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata,
                "data": {"text": text * 125}}
    labels = {"app": metadata["name"]}
    template = {"metadata": {"labels": labels},
                "spec": {"containers": [{"name": "web", "image": text}]}}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata,
            "spec": {"replicas": 0, "selector": {"matchLabels": labels}, "template": template}}


def ask(client: Client, method: str, path: str, body: Any = None) -> Any:
    status, answer = client.ask(method, path, body)
    assert status == 200, answer
    return answer


def apply(client: Client, items: list[dict[str, Any]]) -> None:
    for start in range(0, len(items), 500):
        ask(client, "POST", "/martlet/v1/apply?namespace=shop",
            {"kind": "List", "items": items[start:start + 500]})


def spoil(client: Client, count: int) -> None:
    """Edits every other object, and deletes the rest one by one."""
    apply(client, [manifest(number, "evil") for number in range(0, count, 2)])
    for number in range(1, count, 2):
        group, plural = ("api", "configmaps") if number % 5 else ("apis/apps", "deployments")
        ask(client, "DELETE", f"/{group}/v1/namespaces/shop/{plural}/item-{number}")


def timed(cluster: Cluster, *arguments: str) -> tuple[float, str]:
    start = time.monotonic()
    done = run([MARTLET, *arguments, "-n", "shop", "--kubeconfig",
                cluster.directory + "/kubeconfig"])
    return (time.monotonic() - start) * 1000, done.out


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench rewind", description=__doc__)
    parser.add_argument("--objects", type=int, default=500)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args(arguments)
    cluster = Cluster(nodes=0)
    rewinds, lists = [], []
    try:
        cluster.up()
        client = Client(cluster, admin=True)
        apply(client, [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}},
                       *(manifest(number, "good") for number in range(options.objects))])
        for _ in range(options.rounds):
            revision = str(ask(client, "GET", "/martlet/v1/revision")["revision"])
            spoil(client, options.objects)
            lists.append(timed(cluster, "changes", "--since", revision)[0])
            milliseconds, out = timed(cluster, "undo", "--to", revision, "--yes")
            rewinds.append(milliseconds)
            assert int(out.splitlines()[-1].split()[0]) >= options.objects, out
            assert "evil" not in cluster.kubectl("-n", "shop", "get", "cm,deploy", "-ojson").out
    finally:
        cluster.close()
    title = f"rewind of {options.objects} objects with its check (target 1500 ms for 500)"
    for name, times in [(title, rewinds), ("list of their changes", lists)]:
        print(f"{name}: median {statistics.median(times):.0f} ms,"
              f" {min(times):.0f} to {max(times):.0f}")
    return 0
