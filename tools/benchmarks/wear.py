"""The bytes that one used replica with one node writes to its device: when idle, and while three
operators renew their Leases every 2 s. It gets an ext4 file system of its own on a loop device,
which is written back every 30 s, as by Linux's default. Needs root."""

import argparse
import base64
import contextlib
import datetime
import os
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any

from api_client import Client
from cluster import Cluster, run
from idle import DAY_SECONDS, written_bytes

WRITEBACK_SECONDS = 30
RENEWAL_SECONDS = 2
LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
SECRETS = "/api/v1/namespaces/default/secrets"


@contextlib.contextmanager
def own_file_system(has_journal: bool, mount_options: str) -> Iterator[str]:
    with tempfile.TemporaryDirectory(prefix="martlet-wear-") as scratch:
        image, folder = scratch + "/image", scratch + "/mounted"
        os.mkdir(folder)
        run(["/usr/sbin/mkfs.ext4", "-q", "-O", "has_journal" if has_journal else "^has_journal",
             "-E", "lazy_itable_init=0,lazy_journal_init=0", image, "8G"])
        run(["mount", "-o", "loop," + mount_options, image, folder])
        try:
            yield folder
        finally:
            run(["umount", "--lazy", folder])


def now() -> str:
    return datetime.datetime.now(datetime.UTC).strftime("%FT%T.%fZ")


class Operator:
    """Holds a Lease, as client-go's leader election does."""

    def __init__(self, client: Client) -> None:
        self.client: Client = client
        self.lease: dict[str, Any] = client.create(LEASES, {
            "metadata": {"generateName": "operator-leader-"},
            "spec": {"leaseDurationSeconds": 15, "acquireTime": now(), "leaseTransitions": 0,
                     "holderIdentity": "operator-6d5f7c9b8d-x2k4q_" + os.urandom(18).hex()}})

    def renew(self) -> None:
        self.lease["spec"]["renewTime"] = now()
        status, self.lease = self.client.ask(
            "PUT", f"{LEASES}/{self.lease['metadata']['name']}", self.lease)
        if status != 200:
            sys.exit(f"a renewal failed: {self.lease}")


def use(cluster: Cluster) -> list[Operator]:
    """Some Helm releases come and go, and their history is compacted."""
    client = Client(cluster, admin=True)
    for _ in range(8):
        client.create(SECRETS, {"metadata": {"generateName": "release-"}, "data": {
            "release": base64.b64encode(os.urandom(750_000)).decode()}})
    cluster.kubectl("delete", "secrets", "--all")
    operators = [Operator(client) for _ in range(3)]
    cluster.store("compact", operators[0].lease["metadata"]["resourceVersion"])
    for operator in operators * 130:
        operator.renew()
    return operators


def period(folder: str, operators: list[Operator]) -> tuple[int, int]:
    """The bytes that are written before the next writeback, and by it."""
    start, before = time.monotonic(), written_bytes(folder)
    for number, operator in enumerate(operators * (WRITEBACK_SECONDS // RENEWAL_SECONDS)):
        time.sleep(max(0, start + number * RENEWAL_SECONDS / len(operators) - time.monotonic()))
        operator.renew()
    time.sleep(max(0, start + WRITEBACK_SECONDS - time.monotonic()))
    synced = written_bytes(folder)
    run(["sync", "--file-system", folder])
    return synced - before, written_bytes(folder) - synced


def measure(name: str, folder: str, operators: list[Operator], periods: int) -> None:
    counts = [period(folder, operators) for _ in range(periods)]
    scale = DAY_SECONDS / WRITEBACK_SECONDS / periods / 1e9
    between, written_back = (scale * sum(column) for column in zip(*counts, strict=True))
    print(f"{name}: {between + written_back:.2f} GB a day ({between:.2f} by syncs and the journal,"
          f" {written_back:.2f} by writeback)", flush=True)


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench wear", description=__doc__)
    parser.add_argument("--periods", type=int, default=10, help="of 30 s, for each figure")
    parser.add_argument("--no-journal", action="store_true", help="make ext4 without a journal")
    parser.add_argument("--mount-options", default="defaults", help="such as lazytime")
    options = parser.parse_args(arguments)
    if options.periods < 1:
        parser.error("--periods is at least 1")
    if os.geteuid() != 0:
        sys.exit("a loop device needs root")
    with own_file_system(not options.no_journal, options.mount_options) as folder:
        tempfile.tempdir = folder
        with contextlib.closing(Cluster(replicas=1)) as cluster:
            cluster.up()
            operators = use(cluster)
            for _ in range(2):
                period(folder, operators)
            measure("three Leases", folder, operators, options.periods)
            measure("idle", folder, [], options.periods)
    return 0
