"""Reads and writes jobs.tsv, the table of what each job costs and covers."""

import math
from dataclasses import dataclass, replace
from pathlib import Path

from testing.jobs import UNMEASURED, Cost, Job, Result

FILE = Path(__file__).with_name("jobs.tsv")
HEADER = "job\twall seconds\tCPU seconds\tareas and paths that it covers\n"


@dataclass(frozen=True)
class Row:
    cost: Cost = UNMEASURED
    covers: tuple[str, ...] = ()


Table = dict[str, Row]


def read(file: Path = FILE) -> Table:
    """Ends the program with the file and line of a row that cannot be read."""
    table: Table = {}
    for number, line in enumerate(file.read_text().splitlines()[1:], 2):
        if not line.strip():
            continue
        name, *rest = line.split("\t")
        if len(rest) not in (2, 3) or not (rest[0].isdecimal() and rest[1].isdecimal()):
            raise SystemExit(f"{file}:{number}: expected a name, two whole numbers of seconds and"
                             " what the job covers, with tabs between them")
        if name in table:
            raise SystemExit(f"{file}:{number}: {name} has a row already")
        table[name] = Row(Cost(int(rest[0]), int(rest[1])), tuple("".join(rest[2:]).split()))
    return table


def with_costs(jobs: list[Job], table: Table) -> list[Job]:
    return [replace(job, cost=table.get(job.name, Row()).cost) for job in jobs]


def record(result: Result, file: Path = FILE) -> None:
    """Stores a job's times, unless it failed, or skipped everything and has a row already."""
    table, name = read(file), result.job.name
    if result.counts.failed or not result.counts.passed and name in table:
        return
    table[name] = replace(table.get(name, Row()), cost=result.cost)
    file.write_text(HEADER + "".join(
        f"{name}\t{math.ceil(row.cost.wall)}\t{round(row.cost.cpu)}\t{' '.join(row.covers)}\n"
        for name, row in sorted(table.items())))
