"""Turns the costs of `tools/bench features` into ratios, a table and the manual's record."""

import csv
import statistics
from dataclasses import astuple, dataclass, fields
from pathlib import Path

from features_meter import Cost
from features_turn import Feature, Scope
from figure_text import amount, table
from real_record import put_block

COMMAND: str = "tools/bench features"
GAP_GOAL: int = 2
RECORDED_ROWS: int = 10


def typical(costs: list[Cost]) -> Cost:
    """The median of each time, and the most of each kind of memory."""
    return Cost(**{one.name: (statistics.median if one.name.endswith("_ms") else max)(
        [getattr(cost, one.name) for cost in costs]) for one in fields(Cost)})


@dataclass(frozen=True)
class Row:
    feature: Feature
    small: list[Cost]
    large: list[Cost]

    def pair(self, figure: str) -> tuple[float, float]:
        return getattr(typical(self.small), figure), getattr(typical(self.large), figure)

    def ratio(self, figure: str) -> float:
        small, large = self.pair(figure)
        return large / small

    @property
    def gap(self) -> float:
        """How much faster the CPU time grows than what the feature is about."""
        return self.ratio("cpu_ms") / self.feature.scope.value

    def cells(self) -> list[str]:
        figures = [" / ".join(map(amount, self.pair(name))) + f" = {self.ratio(name):.1f}x"
                   for name in ("cpu_ms", "wall_ms", "peak_mb")]
        return [self.feature.title, self.feature.scope.name.lower(), f"{self.gap:.1f}", *figures,
                " / ".join(map(amount, self.pair("added_mb")))]


def worst_first(rows: list[Row]) -> list[Row]:
    return sorted(rows, key=lambda row: -row.gap)


def rows_table(rows: list[Row]) -> str:
    return table(["feature, small / large", "about", "gap", "CPU, ms", "wall time, ms",
                  "peak memory, MB", "of that added, MB"], [row.cells() for row in rows])


def summary(rows: list[Row]) -> str:
    sentences = []
    for scope, subject in (Scope.PART, "one part"), (Scope.WHOLE, "the whole cluster"):
        if ratios := [row.ratio("cpu_ms") for row in rows if row.feature.scope is scope]:
            sentences.append(
                f"The {len(ratios)} features about {subject} take {statistics.median(ratios):.1f}"
                f" times the CPU in the large cluster at the median, and {max(ratios):.1f} times at"
                " most.")
    missed = sum(row.gap > GAP_GOAL for row in rows)
    return "\n".join([*sentences, f"Features with a gap above {GAP_GOAL}: {missed}."])


def record(rows: list[Row], conditions: str, folder: Path) -> None:
    """The CSV file has each size's typical cost, and the CPU time of its first call."""
    rows = worst_first(rows)
    with open(folder / "features.csv", "w", newline="") as file:
        writer = csv.writer(file, lineterminator="\n")
        writer.writerow(["interface", "feature", "about", "size", "calls",
                         *(one.name for one in fields(Cost)), "first_cpu_ms"])
        for row in rows:
            for size, costs in ("small", row.small), ("large", row.large):
                figures = (*astuple(typical(costs)), costs[0].cpu_ms)
                writer.writerow([
                    row.feature.interface, row.feature.name, row.feature.scope.name.lower(), size,
                    len(costs), *(f"{figure:.3f}" for figure in figures)])
    put_block(folder / "features.md", COMMAND, "\n\n".join([
        conditions, summary(rows),
        "These have the largest gaps. [The CSV file](features.csv) has all features.",
        rows_table(rows[:RECORDED_ROWS])]))
