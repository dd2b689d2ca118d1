"""Time from starting `martlet agent --server` on an empty host until its Node is Ready.

Hosts are network namespaces. The time includes the first start of containerd, the import of
the built-in images, and the Service rules. The goal is 5 s.
"""

import argparse
import contextlib
import statistics
import time

from hosts import Lan

GOAL_SECONDS = 5.0


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench join", description=__doc__)
    parser.add_argument("--rounds", type=int, choices=range(1, 101), metavar="N", default=5)
    parser.add_argument("--runtime", choices=["containerd", "process"], default="containerd")
    options = parser.parse_args(arguments)
    runtime = ["--runtime", options.runtime]
    with contextlib.closing(Lan()) as lan:
        first = lan.add("first").start("server", "--cluster-init", *runtime).ready()
        for role, count in [("agent", options.rounds), ("server", 2)]:
            token = first.token(role)
            seconds: list[float] = []
            for number in range(count):
                host = lan.add(f"{role}-{number}")
                start = time.monotonic()
                host.start(role, "--server", first.url, "--token", token, *runtime).ready()
                seconds.append(time.monotonic() - start)
                if not first.nodes()[host.name]:
                    raise RuntimeError(f"{host.name} is not Ready")
            verdict = " (goal met)" if max(seconds) <= GOAL_SECONDS else " (GOAL MISSED)"
            print(f"{role} joins until Ready, {options.runtime}, {count} hosts:"
                  f" median {statistics.median(seconds):.2f} s, slowest {max(seconds):.2f} s"
                  + (verdict if role == "agent" else ""))
    return 0
