"""Turns one run of `tools/bench headline` into the blocks of the README and the manual."""

from dataclasses import dataclass
from pathlib import Path

import bench_table
import real_record
from figure_text import amount, table
from figures import Figures
from real_results import Results

STORE_OPTIONS = ["--rounds", "5", "--milliseconds", "1500"]
STORE_SECTIONS = ["kubernetes", "throughput", "watch", "heat"]
STORE_ROWS = {
    "puts per second, three members": "put 256 B, random keys 50x20, requests/s",
    "linearizable gets per second": "linearizable get, random keys 50x20, requests/s",
    "events per second to 100 watchers": "100 watchers on one prefix, events/s",
    "events per second to 10,000 watchers": "10000 watchers on one prefix, events/s"}


@dataclass(frozen=True)
class Run:
    commit: str
    machine: str
    etcd: str
    cluster: Figures
    startup: Figures
    dns: Figures
    ingress: Figures
    store: bench_table.Table
    real: Results
    real_peers: str


def compared(ours: float, theirs: float | None, unit: str = "") -> list[str]:
    if theirs is None:
        raise ValueError("a comparison lacks the peer's figure")
    return [amount(ours, unit), amount(theirs, unit), f"{ours / theirs:.2f}x" if theirs else ""]


def store_rows(run: Run) -> list[list[str]]:
    """The chosen loads, and the mixed load in which Martlet does worst."""
    rows = {title: run.store.rows[name] for title, name in STORE_ROWS.items()}
    mixed = run.store.of("heat").values()
    rows[f"requests per second in the worst of {len(mixed)} mixed loads"] = min(
        mixed, key=lambda row: row.ratio())
    return [[title, f"etcd {run.etcd}", *compared(row.median("martlet"), row.median("etcd"))]
            for title, row in rows.items()]


def summary(run: Run) -> str:
    """The README's table of a whole cluster. That of the store comes from the sustained rows."""
    return table(["a whole cluster", "Martlet", "upstream"], [
        [row.figure, *compared(row.martlet, row.upstream, row.unit)[:2]]
        for row in run.cluster.rows])


def blocks(run: Run) -> dict[tuple[str, str], str]:
    """The text of each block, by its page and its command."""
    source = f"`tools/bench headline` measured this at commit {run.commit}, on {run.machine}."
    cluster = table(["less is better", "Martlet", "upstream", "ratio"], [
        [row.figure, *compared(row.martlet, row.upstream, row.unit)] for row in run.cluster.rows])
    upstream = f"\n\nUpstream is {run.cluster.peers}.\n{source}"
    heading = ["more is better", "peer", "Martlet", "the peer", "ratio"]
    traffic = [[row.figure, part.peers, *compared(row.martlet, row.upstream, row.unit)]
               for part in (run.dns, run.ingress) for row in part.rows]
    ready, memory = (amount(row.martlet, row.unit) for row in run.startup.rows)
    start = (f"A new cluster of three replicas and a node is ready in {ready}. Idle, it has "
             f"{memory} of private memory, without containerd's.\n{source}")
    return {
        ("README.md", "tools/bench headline"): summary(run) + upstream,
        ("docs/performance/cluster.md", "tools/bench cluster"): cluster + upstream,
        ("docs/PERFORMANCE.md", "tools/bench headline"):
            f"{table(heading, store_rows(run) + traffic)}\n\n{start}"}


def record(run: Run, root: Path) -> None:
    """Writes the README's figures, and the full tables that they summarize."""
    for (page, command), text in blocks(run).items():
        real_record.put_block(root / page, command, text)
    real_record.record(run.real, [], f"{run.real_peers}, commit {run.commit}", root)
    conditions = [f"etcd {run.etcd}, 3 members of each, commit {run.commit}"]
    bench_table.record(run.store, dict.fromkeys(STORE_SECTIONS, conditions), STORE_OPTIONS,
                       root / "docs/performance")
