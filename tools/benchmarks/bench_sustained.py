"""The sections `sustained` and `sustained-previous` of tools/bench store.

Each kind of value fills a new store, on which its rows then write with compactions. Only the store
that is measured runs. See docs/performance/store.md for the method."""

import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import closing
from itertools import count
from pathlib import Path
from typing import NamedTuple

import bench_perf
import sustained_loads
import sustained_report as report
from bench_kubernetes import IN_FLIGHT, SIZES, require_api_server
from bench_peer import Peer
from bench_programs import ROOT
from bench_table import KINDS, SUSTAINED, Table
from cluster import BINARIES
from real_record import put_block
from sustained_counts import build_library
from sustained_loads import COMPACTIONS_MIN, Values, Writer
from sustained_meter import Meter
from sustained_recording import Recording, record_objects
from sustained_report import Column

CURRENT, PREVIOUS = SUSTAINED
PROGRAMS: dict[str, Path] = {CURRENT: BINARIES / "martlet",
                             PREVIOUS: ROOT / ".build/previous/martlet"}
INTERVALS = 6
WORKLOADS = 32
QUIET_SECONDS = 2
TRACED = {report.SYSTEM_CALLS: bench_perf.SYSTEM_CALLS, report.SLEEPS: bench_perf.SLEEPS}


class Load(NamedTuple):
    name: str
    size: int
    # None stands for the clients of the real kube-apiserver.
    in_flight: int | None
    is_encrypted: bool = False

    @property
    def store(self) -> tuple[int, bool]:
        """Loads with the same values run on one store, one after the other."""
        return self.size, self.is_encrypted


LOADS = [
    *(Load(f"{size // 1024} KiB, {in_flight} in flight", size, in_flight)
      for size in SIZES for in_flight in IN_FLIGHT),
    *(Load(f"{size // 1024} KiB encrypted, 8 in flight", size, 8, is_encrypted=True)
      for size in SIZES),
    Load(report.API_SERVER, SIZES[1], None)]


def version(section: str) -> str:
    return subprocess.check_output([PROGRAMS[section], "--version"], text=True).strip()


def require_tools(section: str) -> None:
    require_api_server()
    if not PROGRAMS[section].exists():
        sys.exit(f"{PROGRAMS[section]} is missing; tools/testing/build-previous builds it")
    if not shutil.which("perf"):
        sys.exit("perf is missing: apt-get install linux-perf")
    if os.geteuid() != 0:
        sys.exit("perf needs root to count system calls")


def values_of(size: int, is_encrypted: bool, recordings: dict[int, Recording]) -> Values:
    if is_encrypted:
        return Values(size, size, {"encrypted": True})
    return Values(size, recordings[size].mean_bytes, {"objects": recordings[size].path})


def measure(peer: Peer, write: Writer, scale: float) -> dict[Column, float]:
    meter = Meter(peer, quiet_seconds=max(0.1, scale * QUIET_SECONDS))
    outcome = write(INTERVALS, meter.measuring(), COMPACTIONS_MIN)
    sustained_loads.check_compactions(peer, outcome)
    # Tracing slows every system call, so it gets an interval of its own.
    counts: dict[Column, float] = {}
    traced = write(1, bench_perf.counting(peer, TRACED, counts), 0)
    return {report.RATE: outcome.writes / outcome.seconds, report.P99: outcome.p99_ms,
            report.WRITES: outcome.writes, report.SECONDS: outcome.seconds,
            report.COMPACTIONS: outcome.compactions, **meter.figures(outcome.writes),
            **{column: total / traced.writes for column, total in counts.items()}}


def run_loads(peer: Peer, loads: list[Load], recordings: dict[int, Recording],
              scale: float) -> Iterator[dict[Column, float]]:
    """Fills the store that the loads share, and measures each."""
    size, is_encrypted = loads[0].store
    values, filler = (values_of(one, is_encrypted, recordings) for one in (size, SIZES[0]))
    objects = sustained_loads.fill(peer, values, filler, scale)
    # The fill has the seed 1. With it, the objects would be updated in the order of their creation.
    seeds = count(2)
    for load in loads:
        writer = (sustained_loads.api_server_pods(peer, scale) if load.in_flight is None else
                  sustained_loads.updates(peer, values, objects, load.in_flight, scale, seeds))
        with writer as write:
            figures = measure(peer, write, scale)
        yield figures


def chosen_loads(rows: list[str]) -> list[Load]:
    for row in rows:
        if not any(load.name.startswith(row) for load in LOADS):
            sys.exit(f"no row starts with {row!r}: {'; '.join(load.name for load in LOADS)}")
    return [load for load in LOADS if not rows or load.name.startswith(tuple(rows))]


def read_record(root: Path) -> Table:
    table = Table()
    table.read(root / "docs/performance/store.csv", without=[])
    return table


def record_summary(peer: str, root: Path = ROOT) -> None:
    """Writes the README's figures from the recorded rows."""
    put_block(root / "README.md", f"tools/bench store --only {CURRENT}",
              report.summary(read_record(root), CURRENT, peer))


def add_recorded_etcd(table: Table, loads: list[Load], root: Path = ROOT) -> None:
    """Both releases stand beside the same run of etcd."""
    recorded = read_record(root)
    for load in loads:
        if load.name not in report.loads(recorded, CURRENT):
            sys.exit(f"first: tools/bench store --only {CURRENT} --record --row '{load.name}'")
        report.add(table, "etcd", load.name, report.figures(recorded, CURRENT, "etcd", load.name),
                   has_goals=False)


def run(table: Table, members: int, scale: float, rows: list[str]) -> None:
    """`scale` is the share of the store's size. If there are `rows`, only those loads run whose
    names start with one of them."""
    loads, is_current = chosen_loads(rows), table.section == CURRENT
    if not is_current:
        add_recorded_etcd(table, loads)
    with tempfile.TemporaryDirectory(prefix="martlet-sustained-") as folder:
        preload = {"LD_PRELOAD": str(build_library(Path(folder)))}
        recordings = record_objects(Path(folder), max(2, round(WORKLOADS * min(1, scale))))
        for store in dict.fromkeys(load.store for load in loads):
            shared = [load for load in loads if load.store == store]
            for kind in KINDS if is_current else ("martlet",):
                with closing(Peer(kind, members, PROGRAMS[table.section], has_tls=True,
                                  environment=preload if kind == "martlet" else {})) as peer:
                    for load, figures in zip(shared, run_loads(peer, shared, recordings, scale),
                                             strict=True):
                        report.add(table, kind, load.name, figures, has_goals=is_current)
            for load in shared:
                print(*report.load_lines(table, table.section, load.name), sep="\n", flush=True)
