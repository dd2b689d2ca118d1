"""The longest stall of a client while a backup copies three writers on two hosts as of one
instant. Each transaction of the client goes through all three. It needs root."""

import argparse
import contextlib
import os
import re
import statistics

from hosts import Lan
from ledger import Ledger

GOAL_SECONDS = 1.5


def measure(ledger: Ledger) -> float:
    """Takes one backup, checks its data, and returns the slowest transaction's seconds."""
    ledger.longest_seconds = 0.0
    out = ledger.server.run("martlet", "backup", "save", "file", "--with-volumes", timeout=1800).out
    ledger.await_writes()
    stall: float = ledger.longest_seconds
    pauses = ", ".join(re.findall(r"in a pause of (\d+) ms", out))
    print(f"stall {stall:.2f} s; pauses of {pauses} ms; load {os.getloadavg()[0]:.1f}", flush=True)
    ledger.require_one_instant("file")
    return stall


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench backup-pause", description=__doc__)
    parser.add_argument("--megabytes", type=int, default=1000, help="of all three volumes")
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args(arguments)
    with contextlib.closing(Lan()) as lan:
        server = lan.add("s1").start("server", "--cluster-init", "--runtime=process").ready()
        agent = lan.add("a1").join("agent", server, "--runtime=process").ready()
        share = (options.megabytes + 2) // 3
        with contextlib.closing(Ledger(server, [agent, server, agent], share)) as ledger:
            stalls = [measure(ledger) for _ in range(options.rounds)]
    verdict = "goal met" if max(stalls) <= GOAL_SECONDS else "GOAL MISSED"
    print(f"longest stall in each of {options.rounds} backups of {3 * share} MB: median"
          f" {statistics.median(stalls):.2f} s, worst {max(stalls):.2f} s ({verdict})")
    return 0
