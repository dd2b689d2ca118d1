"""Cuts off the one of three servers that has the API's address, and times the address's move.

Hosts are network namespaces. In every second round that server also leads the store. The goal is
that a client connects again within 3 s, and that two hosts never have the address for longer.
"""

import argparse
import contextlib
import queue
import socket
import statistics
import subprocess
import threading
import time
from collections.abc import Iterator

from cluster import wait_for
from hosts import Lan, Machine

ADDRESS = "192.0.2.100"
GOAL_SECONDS = 3.0


def has_address(machine: Machine) -> bool:
    return f" {ADDRESS}/32 " in machine.run("ip", "-oneline", "address").out


def sole_holder(servers: list[Machine]) -> Machine | None:
    holders = [server for server in servers if has_address(server)]
    return holders[0] if len(holders) == 1 else None


@contextlib.contextmanager
def removals(machine: Machine) -> Iterator[queue.Queue[float]]:
    """The times at which the address leaves the machine's interface."""
    times: queue.Queue[float] = queue.Queue()
    with subprocess.Popen([*machine.enter, "ip", "-oneline", "monitor", "address"],
                          stdout=subprocess.PIPE, text=True) as monitor:
        assert monitor.stdout is not None
        lines = monitor.stdout

        def read() -> None:
            for line in lines:
                if line.startswith("Deleted") and f" {ADDRESS}/32 " in line:
                    times.put(time.monotonic())

        # The next renewal of the address shows that the monitor runs.
        lines.readline()
        reader = threading.Thread(target=read)
        reader.start()
        try:
            yield times
        finally:
            monitor.terminate()
            reader.join()


def connects() -> bool:
    with socket.socket() as client:
        client.settimeout(0.02)
        return client.connect_ex((ADDRESS, 6443)) == 0


def move(servers: list[Machine], is_leader: bool, rest: float) -> tuple[float, float]:
    """Returns the seconds without a connection, and those with the address on two hosts."""
    holder: Machine = wait_for("one holder", lambda: sole_holder(servers))
    leader = holder if is_leader else next(one for one in servers if one is not holder)
    wait_for("the transfer", lambda: leader.run(
        "martlet", "store", "transfer-leader", leader.name, "--data-dir", str(leader.data)))
    wait_for("a connection", connects)
    if sole_holder(servers) is not holder:
        raise SystemExit("the address moved without a fault")
    with removals(holder) as removed:
        holder.connect(False)
        cut = time.monotonic()
        wait_for("another host", connects, every=0.005)
        moved = time.monotonic()
        gone = removed.get(timeout=30)
    holder.connect(True)
    wait_for("its return", lambda: all(holder.nodes().values()), every=0.5)
    time.sleep(rest)
    return moved - cut, max(0.0, gone - moved)


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench address-move", description=__doc__)
    parser.add_argument("--rounds", type=int, choices=range(1, 101), metavar="N", default=5,
                        help="of each kind")
    parser.add_argument("--rest", type=int, choices=range(61), metavar="SECONDS", default=4,
                        help="for a host to recover from its cut; with 0 the faults overlap")
    options = parser.parse_args(arguments)
    runtime = "--runtime", "process"
    with contextlib.closing(Lan()) as lan:
        servers = [lan.add(name) for name in ("s1", "s2", "s3")]
        servers[0].start("server", "--cluster-init", "--api-address", ADDRESS, *runtime).ready()
        for server in servers[1:]:
            server.join("server", servers[0], *runtime).ready()
        wait_for("three voters", lambda: len(servers[0].voters()) == 3, every=0.5)
        rounds = [[move(servers, is_leader, options.rest) for is_leader in (False, True)]
                  for _ in range(options.rounds)]
    is_met = True
    for role, results in zip(("a follower", "the leader"), zip(*rounds, strict=True), strict=True):
        gaps, overlaps = zip(*results, strict=True)
        is_met = is_met and max(*gaps, *overlaps) <= GOAL_SECONDS
        print(f"the API's address leaves {role}, {len(gaps)} rounds: a client connects after"
              f" {statistics.median(gaps):.2f} s, at most {max(gaps):.2f} s; two hosts have it for"
              f" at most {max(overlaps):.2f} s")
    print("goal met" if is_met else "GOAL MISSED")
    return 0 if is_met else 1
