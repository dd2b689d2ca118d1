"""Time until a new containerd cluster is ready, and the private memory of its idle processes."""

import argparse
import collections
import pathlib
import statistics
import time

from cluster import Cluster
from figures import Figure, Figures, add_json_option


def private_megabytes(directory: str) -> dict[str, float]:
    """RssAnon of the cluster's `martlet` processes, summed by subcommand."""
    totals: dict[str, float] = collections.defaultdict(float)
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            words = (process / "cmdline").read_text(errors="replace").split("\0")
            if words[0].endswith("/martlet") and any(directory in word for word in words):
                kibibytes = (process / "status").read_text().split("RssAnon:")[1].split()[0]
                totals[words[1].removesuffix("-process")] += int(kibibytes) * 1024 / 1e6
        except OSError:
            continue  # The process has ended.
    return totals


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench startup", description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--replicas", type=int, default=3)
    add_json_option(parser)
    options = parser.parse_args(arguments)
    figures: dict[str, list[float]] = collections.defaultdict(list)
    for _ in range(options.rounds):
        cluster = Cluster(replicas=options.replicas, flags=["--runtime", "containerd"])
        try:
            start = time.monotonic()
            cluster.up()
            figures["ready, s"].append(time.monotonic() - start)
            time.sleep(10)
            memory = private_megabytes(cluster.directory)
            for name, megabytes in {**memory, "total": sum(memory.values())}.items():
                figures[f"private memory after 10 idle seconds, {name}, MB"].append(megabytes)
        finally:
            cluster.close()
    for name, values in figures.items():
        print(f"{name}: median {statistics.median(values):.2f},"
              f" {min(values):.2f} to {max(values):.2f}")
    total = figures["private memory after 10 idle seconds, total, MB"]
    Figures("", [Figure("ready", "s", statistics.median(figures["ready, s"])),
                 Figure("private memory", "MB", statistics.median(total))]).save(options.json)
    return 0
