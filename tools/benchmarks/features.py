"""Times every feature through each interface, on a small cluster and on one ten times its size.
docs/performance/features.md has the method."""

import argparse
import http.client
import itertools
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import features_commands
import features_requests
import features_store
import swift_stand_in
import wire
from cluster import ROOT
from features_data import GROWTH, team
from features_meter import Cost
from features_report import COMMAND, Row, record, rows_table, summary, worst_first
from features_site import Site
from features_turn import Feature, Turn
from scale_record import source_of

FEATURES: list[Feature] = [*features_store.FEATURES, *features_requests.FEATURES,
                           *features_commands.FEATURES, *features_commands.LAST]
FAILURES: tuple[type[Exception], ...] = (
    AssertionError, LookupError, ValueError, OSError, http.client.HTTPException, wire.Broken,
    subprocess.TimeoutExpired)
# For each round that is asked for, a feature is measured for at least and at most this long.
LEAST_ROUND_MS: int = 10
MOST_ROUND_MS: int = 1000
MOST_ROUNDS_FACTOR: int = 4


def wants_more(costs: list[Cost], rounds: int) -> bool:
    """Cheap calls are noisy, so they get more rounds. Costly ones get fewer."""
    spent = sum(cost.wall_ms for cost in costs)
    if len(costs) < rounds:
        return spent < rounds * MOST_ROUND_MS
    return len(costs) < rounds * MOST_ROUNDS_FACTOR and spent < rounds * LEAST_ROUND_MS


def take_turn(feature: Feature, site: Site, number: int) -> Cost:
    with ExitStack() as stack:
        turn = Turn(site, number, stack)
        feature.action(turn)
    if turn.file.is_dir():
        shutil.rmtree(turn.file)
    turn.file.unlink(missing_ok=True)
    assert turn.cost, "nothing was measured"
    return turn.cost


def measure(feature: Feature, small: Site, large: Site, rounds: int, numbers: Iterator[int]) -> Row:
    row = Row(feature, [], [])
    while wants_more(row.large, rounds):
        number = next(numbers)
        row.small.append(take_turn(feature, small, number))
        row.large.append(take_turn(feature, large, number))
    return row


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog=COMMAND, description=__doc__)
    parser.add_argument("--namespaces", type=int, default=10, help="of the small cluster")
    parser.add_argument("--applications", type=int, default=10, help="in each namespace")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seed", type=int, default=1, help="of the data")
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--only", action="append", metavar="TEXT",
                        help="measure the features with this text in their titles; repeatable")
    choice.add_argument("--record", action="store_true", help="write the figures into the manual")
    options = parser.parse_args(arguments)
    for name, least in ("namespaces", 3), ("applications", 2), ("rounds", 1):
        if getattr(options, name) < least:
            parser.error(f"--{name} is at least {least}")
    for text in options.only or []:
        if not any(text in feature.title for feature in FEATURES):
            parser.error(f"no feature has '{text}' in its title")
    return options


def chosen(options: argparse.Namespace) -> list[Feature]:
    found = [feature for feature in FEATURES
             if any(text in feature.title for text in options.only or [""])]
    if not swift_stand_in.DESCRIPTION.exists() and any(
            feature.interface == features_store.LIBRARY for feature in found):
        sys.exit(f"the library's features need {swift_stand_in.DESCRIPTION}, which a build leaves"
                 " beside its programs; choose the others with --only")
    return found


def main(arguments: list[str]) -> int:
    options = parse(arguments)
    features, source = chosen(options), source_of()
    rows: list[Row] = []
    with ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="martlet-features-"))
        teams = [team(options.seed, number, options.applications)
                 for number in range(GROWTH * options.namespaces)]
        began, numbers = time.monotonic(), itertools.count()
        small, large = (Site(stack, part, Path(tempfile.mkdtemp(dir=folder)))
                        for part in (teams[:options.namespaces], teams))
        for feature in features:
            print(f"{time.monotonic() - began:4.0f} s  {feature.title}", file=sys.stderr)
            try:
                rows.append(measure(feature, small, large, options.rounds, numbers))
            except FAILURES as error:
                print(f"FAILED {feature.title}: {type(error).__name__}: {error}", flush=True)
    sizes = (f"The clusters have {small.applications:,} and {large.applications:,} applications,"
             f" with {small.pods:,} and {large.pods:,} pods on {small.nodes} and {large.nodes}"
             " nodes.")
    print(rows_table(worst_first(rows)), sizes, summary(rows), sep="\n\n")
    if len(rows) < len(features):
        sys.exit(f"{len(features) - len(rows)} features have failed")
    if options.record:
        record(rows, f"`{COMMAND} {shlex.join(arguments)}`, {source}, {os.cpu_count()} cores.\n"
               + sizes, ROOT / "docs/performance")
    return 0
