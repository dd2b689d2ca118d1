"""The figures of the sustained rows: their names and goals, their lines, and their tables."""

import statistics
from collections.abc import Mapping
from typing import NamedTuple

from bench_table import KINDS, Row, Table
from figure_text import amount
from figure_text import table as markdown_table


class Column(NamedTuple):
    title: str
    better: str = "less"


RATE = Column("writes/s", "more")
P99 = Column("p99 ms")
CPU = Column("CPU µs per write")
WRITTEN = Column("KB written per write")
DISK = Column("MB on disk")
SYSTEM_CALLS = Column("system calls per write")
SLEEPS = Column("thread sleeps per write")
FAULTS = Column("page faults per write")
ALLOCATIONS = Column("allocations per write")
COPIED = Column("KB copied per write")
WRITES = Column("writes")
SECONDS = Column("seconds")
COMPACTIONS = Column("compactions")
SNAPSHOTS = Column("snapshots per member")

RESULTS = (RATE, P99, CPU, WRITTEN, DISK)
COUNTS = (SYSTEM_CALLS, SLEEPS, FAULTS, ALLOCATIONS, COPIED)
# These say what a run has covered. Neither more nor less of them is better.
EXTENT = (WRITES, SECONDS, COMPACTIONS, SNAPSHOTS)

API_SERVER = "kube-apiserver"
# Each goal is Martlet's figure divided by etcd's. The API server limits the rate of its own row.
GOALS = {RATE: 2, P99: 0.5, DISK: 1}
API_SERVER_GOALS = {CPU: 0.25, P99: 0.5, DISK: 1}
MEDIAN_RATE_GOAL = 5


def figure_name(section: str, load: str, column: Column) -> str:
    return f"{section}: {load}: {column.title}"


def add(table: Table, kind: str, load: str, figures: Mapping[Column, float],
        has_goals: bool) -> None:
    goals = API_SERVER_GOALS if load == API_SERVER else GOALS
    for column, value in figures.items():
        table.add(kind, figure_name(table.section, load, column), value, column.better,
                  goals.get(column) if has_goals else None)


def loads(table: Table, section: str) -> list[str]:
    names = dict.fromkeys(name.split(": ")[1] for name in table.of(section))
    return sorted(names, key=lambda name: name == API_SERVER)


def figures(table: Table, section: str, kind: str, load: str) -> dict[Column, float]:
    """Leaves out what is not counted for that kind."""
    medians = {column: table.rows[figure_name(section, load, column)].median(kind)
               for column in (*RESULTS, *COUNTS, *EXTENT)}
    return {column: value for column, value in medians.items() if value is not None}


def comparison(row: Row, column: Column) -> str:
    """Martlet's figure, etcd's, and their ratio if it has a meaning."""
    ours, theirs = (row.median(kind) for kind in KINDS)
    ratio = f" ({row.ratio():.2f}x)" if theirs and column not in EXTENT else ""
    return f"{amount(ours)} / {'not counted' if theirs is None else amount(theirs)}{ratio}"


def load_lines(table: Table, section: str, load: str) -> list[str]:
    found = [f"{load}, Martlet / etcd:"]
    for column in *RESULTS, *COUNTS, *EXTENT:
        row = table.rows[figure_name(section, load, column)]
        found.append(f"  {column.title}: {comparison(row, column)}{row.verdict()}")
    return found


def lines(table: Table, section: str, with_goal: bool = True) -> list[str]:
    """Sums up the rates. Each row has been printed when it was measured."""
    rows = [table.rows[figure_name(section, load, RATE)]
            for load in loads(table, section) if load != API_SERVER]
    if not rows:
        return []
    ratios = [row.ratio() for row in rows]
    median = statistics.median(ratios)
    verdict = f" (goal >= {MEDIAN_RATE_GOAL}x {'met' if median >= MEDIAN_RATE_GOAL else 'MISSED'})"
    return [f"rows: {len(rows)}; median rate: {median:.2f}x"
            f"{verdict if with_goal and rows[0].goal else ''}; worst rate: {min(ratios):.2f}x"]


def markdown(table: Table, section: str) -> str:
    def part(columns: tuple[Column, ...]) -> str:
        return markdown_table(["Martlet / etcd", *(column.title for column in columns)], [
            [load, *(comparison(table.rows[figure_name(section, load, column)], column)
                     for column in columns)] for load in loads(table, section)])

    summary = lines(table, section, with_goal=False)
    return "\n\n".join([part(RESULTS), *summary, part(COUNTS), part(EXTENT)]) + "\n"


def is_behind(row: Row) -> bool:
    return bool(row.ratio() < 1 if row.better == "more" else row.ratio() > 1)


def summary(table: Table, section: str, peer: str) -> str:
    """The README's table: the median and the worst rate, the real API server, and every figure in
    which etcd is ahead."""
    def row(load: str, column: Column) -> Row:
        found: Row = table.rows[figure_name(section, load, column)]
        return found

    def line(title: str, load: str, column: Column) -> list[str]:
        return [title, *(amount(row(load, column).median(kind)) for kind in KINDS)]

    names = loads(table, section)
    ranked = sorted((load for load in names if load != API_SERVER),
                    key=lambda load: row(load, RATE).ratio())
    chosen = {"median": ranked[(len(ranked) - 1) // 2], "worst": ranked[0]} if ranked else {}
    found = [line(f"updates a second: {load} ({rank} of {len(ranked)} loads)", load, RATE)
             for rank, load in chosen.items()]
    if API_SERVER in names:
        found.append(line("the store's CPU µs for a write of kube-apiserver", API_SERVER, CPU))
    found += [line(f"{column.title}: {load} (etcd is ahead)", load, column)
              for load in names for column in RESULTS
              if is_behind(row(load, column))]
    return markdown_table(["sustained load on a store of 1 GB", "Martlet", peer], found)
