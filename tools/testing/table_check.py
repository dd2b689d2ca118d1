"""Checks that the table of jobs is complete, and that what always runs stays short."""

from collections.abc import Iterator

from testing import areas, catalogue, modules
from testing.jobs import Job
from testing.table import Table, with_costs

ALWAYS_MINUTES = 20
# The table was measured on this many.
CORES = 2
TESTS_INPUTS = ("Tests/EndToEnd/", "Tests/Harness/", "Tests/Releases/", "tools/comparisons/")


def problems(jobs: list[Job], table: Table, files: list[str]) -> Iterator[str]:
    """`jobs` are those of a run with a budget, and `files` all of the project's."""
    def exists(start: str) -> bool:
        return any(path.startswith(start) for path in files)

    place = "tools/testing/jobs.tsv"
    for job in jobs:
        if job.name not in table:
            yield f"{place}: {job.name} is missing; run tools/test --record '{job.name}'"
        elif job.is_optional and not table[job.name].covers:
            yield f"{place}: {job.name} needs paths or areas: {' '.join(areas.AREAS)}"
    for name in sorted((table.keys() | modules.ALWAYS) - {job.name for job in jobs}):
        yield f"{place}: there is no job {name}"
    for name, row in table.items():
        yield from (f"{place}: {name} covers {word}, which is no area and no path"
                    for word in row.covers if word not in areas.AREAS and not exists(word))
    covered = tuple(start for starts in catalogue.coverage(jobs, table).values()
                    for start in starts)
    yield from (f"{place}: no job covers {path}" for path in files
                if path.startswith(TESTS_INPUTS) and not path.startswith(covered))
    minutes = catalogue.required_seconds(with_costs(jobs, table), CORES) / 60
    if minutes > ALWAYS_MINUTES:
        yield (f"{place}: what always runs takes {minutes:.1f} minutes on {CORES} cores, and may"
               f" take {ALWAYS_MINUTES}")

    place, starts = "tools/testing/areas.py", areas.prefixes(tuple(areas.AREAS))
    yield from (f"{place}: there is no {start}" for start in starts if not exists(start))
    for folder in sorted({path.rpartition("/")[0] for path in files
                          if path.startswith("Sources/") and not path.startswith(starts)}):
        yield f"{place}: {folder} is in no area"
