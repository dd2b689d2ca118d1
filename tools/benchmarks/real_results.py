"""The figures of `tools/bench real`, and what counts as a miss."""

import json
import statistics
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

LEAST_RATIO = 2
UNSTABLE = {"uid", "resourceVersion", "creationTimestamp", "time", "lastTransitionTime"}
HEADING = (f"{'CPU ms per operation (what the size counts)':50}{'size':>6}{'Martlet':>10}"
           f"{'server':>10}{'upstream':>10}{'ratio':>9}")


def difference(ours: Any, theirs: Any, path: str = "") -> str | None:
    """The first place where two answers differ, apart from times and identities."""
    if ours == theirs:
        return None
    if isinstance(ours, list) and isinstance(theirs, list) and len(ours) == len(theirs):
        ours, theirs = dict(enumerate(ours)), dict(enumerate(theirs))
    if not (isinstance(ours, dict) and isinstance(theirs, dict)):
        return f"{path or 'answer'}: {ours!r:.70} against {theirs!r:.70}"
    found = (difference(ours.get(key), theirs.get(key), f"{path}.{key}")
             for key in ours | theirs if key not in UNSTABLE)
    return next(filter(None, found), None)


@dataclass
class Row:
    """Costs are CPU milliseconds per operation."""

    section: str
    name: str
    size: int
    everything: float
    server: float
    upstream: float
    # Whether the ratio counts all of Martlet's processes, and not its server alone.
    whole: bool = False
    misses: list[str] = field(default_factory=list)

    @property
    def cost(self) -> float:
        return self.everything if self.whole else self.server

    @property
    def ratio(self) -> float:
        return self.upstream / self.cost

    def __str__(self) -> str:
        return (f"{self.name:50}{self.size:6}{self.everything:10.2f}{self.server:10.2f}"
                f"{self.upstream:10.2f}{self.ratio:8.2f}x  {'; '.join(self.misses)}").rstrip()


@dataclass
class Results:
    rows: list[Row] = field(default_factory=list)
    # Private MiB of Martlet and of upstream at the end.
    memory: list[float] = field(default_factory=list)

    def add(self, row: Row, answers: list[Any], grows: bool) -> None:
        """Notes the row's misses. `grows` says that an operation does more at the larger size."""
        self.rows.append(row)
        growth = row.cost / next(one.cost for one in self.rows if one.name == row.name)
        if row.ratio < LEAST_RATIO:
            row.misses.append(f"UNDER {LEAST_RATIO}x")
        if growth > (20 if grows else 3):
            row.misses.append(f"GROWS {growth:.0f}x")
        if place := difference(*answers):
            row.misses.append(f"DIFFERS {place}")

    @property
    def median(self) -> float:
        return statistics.median(row.ratio for row in self.rows)

    @property
    def worst(self) -> Row:
        return min(self.rows, key=lambda row: row.ratio)

    def summary(self) -> str:
        def under(limit: int) -> str:
            return f"{sum(row.ratio < limit for row in self.rows)} under {limit}x"

        differing = sum(any(miss.startswith("DIFFERS") for miss in row.misses) for row in self.rows)
        warning = f"\nThe two systems' answers differ in {differing} of the rows." * bool(differing)
        return (f"Of {len(self.rows)} rows, the median is {self.median:.1f}x and the worst "
                f"{self.worst.ratio:.2f}x, with {under(LEAST_RATIO)} and {under(1)}.\n"
                f"Private memory at the end is {self.memory[0]:,.0f} MiB, against upstream's "
                f"{self.memory[1]:,.0f} MiB.{warning}")


def save_results(path: Path, results: Results, peers: str) -> None:
    path.write_text(json.dumps(asdict(results) | {"peers": peers}))


def read_results(path: Path) -> tuple[Results, str]:
    """Returns what `save_results` was given."""
    saved = json.loads(path.read_text())
    return Results([Row(**row) for row in saved["rows"]], saved["memory"]), saved["peers"]
