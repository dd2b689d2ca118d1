"""What many tiny patches of a large object add to one replica's disk."""

import argparse
import base64
import json
import os
import pathlib
import random
import time

from api_client import Client
from cluster import Cluster

PATH: str = "/api/v1/namespaces/default/configmaps"


def content(kind: str, size: int, seed: int) -> str:
    if kind == "random":
        return base64.b64encode(random.Random(seed).randbytes(size)).decode()[:size]
    return "".join(f"setting-{seed}-{line} = on; " for line in range(size // 10 + 1))[:size]


def allocated(cluster: Cluster, pattern: str) -> int:
    return sum(file.stat().st_blocks * 512
               for file in pathlib.Path(cluster.directory, "replica-1").rglob(pattern))


def in_use(cluster: Cluster) -> int:
    status = json.loads(cluster.etcdctl("endpoint", "status", "-w", "json").out)
    return int(status[0]["Status"]["dbSizeInUse"])


def sizes(cluster: Cluster) -> dict[str, int]:
    """Waits until the keyspace has stopped shrinking."""
    while True:
        used = in_use(cluster)
        time.sleep(0.5)
        if in_use(cluster) >= used:
            break
    found = {"keyspace in use": used, "its file": allocated(cluster, "data.mdb"),
             "log": allocated(cluster, "*.wal")}
    saved = pathlib.Path(cluster.directory, "saved.snapshot")
    cluster.store("snapshot", "save", str(saved))
    found["snapshot"] = os.path.getsize(saved)
    saved.unlink()
    return found


def growth(kind: str, options: argparse.Namespace) -> dict[str, int]:
    cluster = Cluster(replicas=1, nodes=0)
    try:
        cluster.up()
        client = Client(cluster, admin=True)
        for number in range(options.objects):
            client.create(PATH, {"metadata": {"name": f"large-{number}"},
                                 "data": {"content": content(kind, options.bytes, number)}})
        before = sizes(cluster)
        for number in range(options.patches):
            status, answer = client.ask(
                "PATCH", f"{PATH}/large-{number % options.objects}",
                {"metadata": {"annotations": {"count": str(number)}}},
                {"Content-Type": "application/merge-patch+json"})
            assert status == 200, answer
        return {name: size - before[name] for name, size in sizes(cluster).items()}
    finally:
        cluster.close()


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench history", description=__doc__)
    parser.add_argument("--patches", type=int, default=1000)
    parser.add_argument("--bytes", type=int, default=111_000, help="of each object")
    parser.add_argument("--objects", type=int, default=1, help="that are patched in turn")
    options = parser.parse_args(arguments)
    if min(options.patches, options.bytes, options.objects) < 1:
        parser.error("every number must be at least 1")
    for kind in ("text", "random"):
        added = ", ".join(
            f"{name} {size / 2**20:+.1f} MiB" for name, size in growth(kind, options).items())
        print(f"{options.patches} patches of {options.bytes} bytes, {kind}: {added}")
    return 0
