"""The sections `sustained` and `sustained-previous` of tools/bench store.

Each row fills a new store, and then writes several times its size with compactions. Only the store
that is measured runs. See docs/performance/store.md for the method."""

import os
import shutil
import subprocess
import sys
import tempfile
from contextlib import closing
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
from sustained_counts import build_library
from sustained_loads import COMPACTIONS_MIN, Values, Writer
from sustained_meter import Meter
from sustained_recording import Recording, record_objects
from sustained_report import Column

CURRENT, PREVIOUS = SUSTAINED
PROGRAMS: dict[str, Path] = {CURRENT: BINARIES / "martlet",
                             PREVIOUS: ROOT / ".build/previous/martlet"}
# Four intervals write the store's size once.
INTERVALS = 16
WORKLOADS = 32
QUIET_SECONDS = 3
TRACED = {report.SYSTEM_CALLS: bench_perf.SYSTEM_CALLS, report.SLEEPS: bench_perf.SLEEPS}


class Load(NamedTuple):
    name: str
    size: int
    # None stands for the clients of the real kube-apiserver.
    in_flight: int | None
    is_encrypted: bool = False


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


def run_load(peer: Peer, load: Load, recordings: dict[int, Recording],
             scale: float) -> dict[Column, float]:
    values, filler = (values_of(size, load.is_encrypted, recordings)
                      for size in (load.size, SIZES[0]))
    objects = sustained_loads.fill(peer, values, filler, scale)
    with (sustained_loads.api_server_pods(peer, values.mean_bytes, scale) if load.in_flight is None
          else sustained_loads.updates(peer, values, objects, load.in_flight, scale)) as write:
        return measure(peer, write, scale)


def run(table: Table, members: int, scale: float, rows: list[str]) -> None:
    """`scale` is the share of the store's size. If there are `rows`, only those loads run whose
    names start with one of them."""
    loads = [load for load in LOADS if not rows or load.name.startswith(tuple(rows))]
    for row in rows:
        if not any(load.name.startswith(row) for load in loads):
            sys.exit(f"no row starts with {row!r}: {'; '.join(load.name for load in LOADS)}")
    with tempfile.TemporaryDirectory(prefix="martlet-sustained-") as folder:
        preload = {"LD_PRELOAD": str(build_library(Path(folder)))}
        recordings = record_objects(Path(folder), max(2, round(WORKLOADS * min(1, scale))))
        for load in loads:
            for kind in KINDS:
                with closing(Peer(kind, members, PROGRAMS[table.section], has_tls=True,
                                  environment=preload if kind == "martlet" else {})) as peer:
                    report.add(table, kind, load.name, run_load(peer, load, recordings, scale),
                               has_goals=table.section == CURRENT)
            print(*report.load_lines(table, table.section, load.name), sep="\n", flush=True)
