"""Memory of a plan that creates many Deployments, and of one that rolls them all out."""

import argparse
import concurrent.futures
import contextlib
import json
import os
import pathlib
import time

import processes
from api_client import Client
from cluster import MARTLET, Cluster, run, wait_for
from plan import deployment, fill


def megabytes(pid: int, field: str) -> float:
    for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines():
        if line.startswith(field + ":"):
            return int(line.split()[1]) * 1024 / 1e6
    raise ProcessLookupError(pid)


def workers(server: int) -> list[int]:
    return [pid for pid in processes.children(server) if "plan-worker" in processes.arguments(pid)]


def measure(cluster: Cluster, title: str, manifests: dict[str, object], count: int) -> None:
    server = cluster.pid("replica-1")
    before = megabytes(server, "RssAnon")
    worker, grown, start = 0.0, 0.0, time.monotonic()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        plan = pool.submit(run, [MARTLET, "plan", "-o", "json", "-f", "-"],
                           input=json.dumps(manifests), timeout=120, check=False,
                           env={**os.environ, "KUBECONFIG": cluster.directory + "/kubeconfig"})
        while not concurrent.futures.wait([plan], timeout=0.02).done:
            # A thread or the worker may end between two reads.
            with contextlib.suppress(OSError):
                grown = max(grown, megabytes(server, "RssAnon") - before)
                worker = max([worker, *(megabytes(pid, "VmHWM") for pid in workers(server))])
    done = plan.result()
    assert done.out, done.err
    report = json.loads(done.out)
    assert report["settles"] and len(report["items"]) == count and worker, report["notes"]
    print(f"plan that {title} {count} Deployments (target 400 MB for 1000): {worker:.0f} MB in its"
          f" process, {grown:.0f} MB more in the server, {time.monotonic() - start:.1f} s")


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench plan-memory", description=__doc__)
    parser.add_argument("--deployments", type=int, default=1000)
    parser.add_argument("--replicas", type=int, default=1)
    options = parser.parse_args(arguments)
    count, replicas = options.deployments, options.replicas

    def manifests(image: str) -> dict[str, object]:
        return {"apiVersion": "v1", "kind": "List",
                "items": [deployment(number, replicas, image) for number in range(count)]}

    cluster = Cluster(nodes=0, replicas=1, flags=["--runtime", "simulated"])
    try:
        cluster.up()
        fill(cluster, count * replicas // 50 + 1, 0)
        measure(cluster, "creates", manifests("web:1"), count)
        api = Client(cluster, admin=True)
        status, answer = api.ask("POST", "/martlet/v1/apply", manifests("web:1"))
        assert status == 200, answer
        wait_for("all pods", lambda: all(
            item["status"].get("readyReplicas") == replicas
            for item in api.ask("GET", "/apis/apps/v1/deployments")[1]["items"]), 600, 1)
        measure(cluster, "rolls out", manifests("web:2"), count)
    finally:
        cluster.close()
    return 0
