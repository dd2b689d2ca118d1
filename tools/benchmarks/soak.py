"""Runs equal rounds of churn on one cluster, and says of each gauge whether it levels off.
It exits with 1 if one grows, or if the run is too short to tell. Containers need root."""

import argparse
import contextlib
import itertools
import json
import os
import sys
import time
from collections import Counter
from pathlib import Path
from statistics import median

import soak_gauges
from cluster import ROOT
from real_record import put_block
from scale_record import source_of
from soak_cluster import SoakCluster
from soak_gauges import KNOWN_GROWTH, LIMITS, SLACK, look_up
from soak_loads import LOADS, prepare
from soak_verdict import ROUNDS_MIN, Verdict, growth, judge, thirds


def run_rounds(cluster: SoakCluster, options: argparse.Namespace) -> list[Counter[str]]:
    names = (f"n{number}" for number in itertools.count(1_000_000))
    pids = cluster.own_processes()
    rounds: list[Counter[str]] = []
    seen: set[str] = set()
    for number in range(1, options.rounds + 1):
        for load in [LOADS[name] for name in options.loads] * options.scale:
            load.run(cluster, list(itertools.islice(names, load.operations)))
        # Events would take an hour to expire.
        cluster.store("del", "--prefix", "/registry/events/")
        time.sleep(options.rest_seconds)
        rounds.append(soak_gauges.measure(cluster))
        if not pids <= cluster.own_processes():
            sys.exit(f"a process has ended, which resets its gauges:\n{cluster.logs()}")
        if options.samples:
            options.samples.write_text(json.dumps(rounds))
        print(f"round {number} of {options.rounds} done", file=sys.stderr)
        kinds = soak_gauges.request_kinds(cluster)
        for kind in sorted(kinds - seen) if seen else []:
            print(f"  new in the API's metrics: {kind}", file=sys.stderr)
        seen |= kinds
    return rounds


def report(rounds: list[Counter[str]], shows_all: bool) -> tuple[str, bool]:
    """A Markdown table of memory and of what is not level, and whether every gauge passes."""
    lines = ["| gauge | first third | middle | last | change in a round | verdict |",
             "|---|---|---|---|---|---|"]
    verdicts: Counter[Verdict] = Counter()
    for gauge in sorted({gauge for one in rounds for gauge in one}):
        samples = [one[gauge] for one in rounds]
        verdict = judge(samples, look_up(SLACK, gauge) or 0, look_up(LIMITS, gauge),
                        look_up(KNOWN_GROWTH, gauge))
        verdicts[verdict] += 1
        has_moved = verdict != Verdict.LEVEL and len(set(samples)) > 1
        if shows_all or has_moved or gauge.endswith("private KiB"):
            medians = " | ".join(f"{median(part):,.0f}" for part in thirds(samples))
            lines.append(f"| {gauge} | {medians} | {growth(samples):+,.1f} | {verdict.value} |")
    counts = "; ".join(f"{verdict.value}: {verdicts[verdict]}" for verdict in Verdict)
    lines += ["", f"{verdicts.total()} gauges in {len(rounds)} rounds. {counts.capitalize()}."]
    if len(rounds) < ROUNDS_MIN:
        lines.append(f"A verdict needs at least {ROUNDS_MIN} rounds.")
    return "\n".join(lines), all(verdict.passes for verdict in verdicts)


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/bench soak", description=__doc__)
    parser.add_argument("loads", nargs="*", help="by default all of: " + " ".join(LOADS))
    parser.add_argument("--rounds", type=int, default=60)
    parser.add_argument("--scale", type=int, default=1, help="how often each load runs in a round")
    parser.add_argument("--rest-seconds", type=int, default=15, help="before each measurement")
    parser.add_argument("--runtime", choices=["containerd", "simulated"], default="containerd")
    parser.add_argument("--all", action="store_true", help="also print the gauges that are level")
    parser.add_argument("--samples", type=Path, metavar="FILE", help="save every sample as JSON")
    parser.add_argument("--record", action="store_true", help="update docs/performance/soak.md")
    options = parser.parse_args(arguments)
    has_containers = options.runtime == "containerd"
    possible = [name for name, load in LOADS.items() if has_containers or not load.needs_containers]
    if unknown := [name for name in options.loads if name not in possible]:
        parser.error(f"no load {unknown[0]} with this runtime; choose from: {' '.join(possible)}")
    if options.rounds < 3 or options.scale < 1 or options.rest_seconds < 0:
        parser.error("the least values are --rounds 3, --scale 1 and --rest-seconds 0")
    if has_containers and os.geteuid() != 0:
        parser.error("containerd needs root; try --runtime simulated")
    if options.record and (options.loads or not has_containers):
        parser.error("--record needs all loads, on containerd")
    options.loads = options.loads or possible
    return options


def main(arguments: list[str]) -> int:
    options, source = parse(arguments), source_of()
    with contextlib.closing(SoakCluster(options.runtime)) as cluster:
        cluster.up(env={"TMPDIR": str(cluster.temporary)})
        prepare(cluster)
        text, passes = report(run_rounds(cluster, options), options.all)
    print(text)
    if options.record:
        put_block(ROOT / "docs/performance/soak.md", "tools/bench soak",
                  f"`tools/bench soak --rounds {options.rounds} --scale {options.scale}"
                  f" --rest-seconds {options.rest_seconds}`, {source}, {os.cpu_count()} cores."
                  f"\n\n{text}")
    return 0 if passes else 1
