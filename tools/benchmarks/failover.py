"""Kills the leader of three members again and again, while clients of the other two write.

The goal is that no write fails, and that the revision rises by exactly the acknowledged writes.
"""

import argparse
import contextlib
import json
import os
import signal
import statistics
import subprocess
import time

from cluster import MARTLET, wait_for
from members import Members, get
from prometheus import Metrics

NUMBERS = (1, 2, 3)
LOAD = os.path.join(os.path.dirname(MARTLET), "store-bench")


def header(members: Members, number: int) -> dict[str, int]:
    """Of a linearizable read."""
    found: dict[str, int] = json.loads(
        members.ctl("get", "absent", "-w", "json", number=number).out)["header"]
    return found


def metric(members: Members, number: int, name: str) -> float:
    page = get(members.metrics_port(number), "/metrics")[1]
    return float(Metrics(page).value(name))


def kill_leader(members: Members, in_flight: int) -> tuple[int, int, int, float]:
    """Returns the acknowledged, failed and repeated writes, and the seconds without a commit."""
    leader: int = wait_for("a leader", lambda: next(
        n for n in NUMBERS if metric(members, n, "etcd_server_is_leader")))
    others = [number for number in NUMBERS if number != leader]

    def repeated() -> int:
        return int(sum(metric(members, n, "martlet_proposals_repeated_total") for n in others))

    repeated_before, revision = repeated(), header(members, leader)["revision"]
    loads = [subprocess.Popen(
        [LOAD, "--endpoint", f"127.0.0.1:{members.port(number)}", "--connections", "1",
         "--streams", str(in_flight // 2), "--milliseconds", "1500"], stdout=subprocess.PIPE)
        for number in others]
    wait_for("the load", lambda: header(members, leader)["revision"] > revision + 10 * in_flight)
    if any(load.poll() is not None for load in loads):
        raise RuntimeError("the load ended before the kill")
    killed = time.monotonic()
    members.stop(leader, signal.SIGKILL)
    wait_for("a new leader", lambda: header(members, others[0]))
    gap = time.monotonic() - killed
    reports = [json.loads(load.communicate()[0]) for load in loads]
    for report in reports:
        if report["failed"]:
            print(f"{report['failed']} writes failed: {report['failure']}")
    members.start(leader)
    wait_for("the member's return", lambda: header(members, leader))
    return (sum(report["writes"] for report in reports),
            sum(report["failed"] for report in reports), repeated() - repeated_before, gap)


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench failover", description=__doc__)
    parser.add_argument("--kills", type=int, choices=range(1, 1001), metavar="N", default=50)
    parser.add_argument("--in-flight", type=int, choices=range(2, 1001), metavar="N", default=64)
    options = parser.parse_args(arguments)
    if not os.path.exists(LOAD):
        parser.error("first: tools/build --optimized --product store-bench")
    with contextlib.closing(Members()) as members:
        members.start_all()
        first = header(members, 1)["revision"]
        writes, failed, repeated, gaps = zip(
            *(kill_leader(members, options.in_flight) for _ in range(options.kills)), strict=True)
        applied = header(members, 1)["revision"] - first
    is_met = not sum(failed) and applied == sum(writes)
    print(f"{options.kills} kills, {options.in_flight} puts in flight:"
          f" {sum(writes):,} acknowledged,"
          f" {applied:,} applied, {sum(failed)} failed, {sum(repeated):,} repeated by a member"
          + (" (goal met)" if is_met else " (GOAL MISSED)"))
    print(f"from a kill to the next read: median {statistics.median(gaps):.2f} s,"
          f" longest {max(gaps):.2f} s")
    return 0 if is_met else 1
