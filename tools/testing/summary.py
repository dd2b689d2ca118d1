"""What a run prints about its jobs."""

import collections
import textwrap
from collections.abc import Sequence

from testing.jobs import Counts, Job, Result


def line(result: Result) -> str:
    counts = result.counts
    skipped = f", {counts.skipped} skipped" if counts.skipped else ""
    failed = f", {counts.failed} FAILED" if counts.failed else ""
    return (f"{result.cost.wall:5.0f} s {result.cost.cpu:4.0f} s of CPU  {result.job.name}: "
            f"{counts.passed} ok{skipped}{failed}")


def show(result: Result) -> None:
    print(f"-- {result.job.name}\n{result.output.rstrip()}\n{line(result)}\n", flush=True)


def summary(results: Sequence[Result], left_out: Sequence[Job] = ()) -> str:
    """The times, the skips and the failures, and as its last line the counts. The failures are
    repeated here because a CI log may keep only its end."""
    lines = [line(result)
             for result in sorted(results, key=lambda one: (one.counts.failed, one.cost.wall))]
    notes = [note for result in results for note in result.notes]
    reasons = collections.Counter(note for note in notes if note.startswith("skipped: "))
    for job in left_out:
        if job.obstacle:
            reasons[f"skipped: {job.obstacle}"] += job.tests
    lines += [f"{reason} ({count})" for reason, count in reasons.most_common()]
    unstarted = "; ".join(sorted(job.name for job in left_out if not job.obstacle))
    lines += [f"skipped: outside the budget: {names}" for names in textwrap.wrap(unstarted, 100)]
    lines += [note for note in notes if note not in reasons]
    counts = sum((result.counts for result in results),
                 Counts(skipped=sum(job.tests for job in left_out)))
    return "\n".join([*lines, str(counts)])
