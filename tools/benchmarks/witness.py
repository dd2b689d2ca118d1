"""Private memory of an idle witness: one with etcd's flags, and one that joined two servers.

A joined witness is a supervisor and its child. The goal is 15 MB.
"""

import argparse
import contextlib
import pathlib
import time

from cluster import wait_for
from hosts import Lan
from members import Members

GOAL_MEGABYTES = 15


def megabytes(pid: int, field: str) -> float:
    lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(field)) * 1024 / 1e6


def report(kind: str, pids: list[int], seconds: int) -> None:
    time.sleep(seconds)
    private = [megabytes(pid, "RssAnon:") for pid in pids]
    print(f"{kind}: {sum(private):.1f} MB private ({' + '.join(f'{n:.1f}' for n in private)}),"
          f" {max(megabytes(pid, 'RssFile:') for pid in pids):.1f} MB of mapped files"
          + (" (goal met)" if sum(private) <= GOAL_MEGABYTES else " (GOAL MISSED)"))


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench witness", description=__doc__)
    parser.add_argument("--seconds", type=int, default=60, help="idle time before measuring")
    seconds = parser.parse_args(arguments).seconds
    with contextlib.closing(Members()) as members:
        for number in (1, 2, 3):
            members.start(number, members.arguments(number) + ["--witness"] * (number == 3))
        wait_for("the witness", lambda: "is a witness" in members.log(3))
        members.ctl("put", "key", "value")
        report("with etcd's flags", [members.processes[3].pid], seconds)
    with contextlib.closing(Lan()) as lan:
        first = lan.add("s1").start("server", "--cluster-init", "--runtime", "process").ready()
        lan.add("s2").join("server", first, "--runtime", "process").ready()
        wait_for("two voters", lambda: len(first.voters()) == 2)
        witness = lan.add("w").join("server", first, "--witness").ready()
        child = int((witness.data / "server.pid").read_text().split()[0])
        report("joined", [witness.process.pid, child], seconds)
    return 0
