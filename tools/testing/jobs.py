"""A job is what the scheduler starts: a campaign, a comparison or an end-to-end module."""

import re
from dataclasses import dataclass


@dataclass(frozen=True)
class Cost:
    """The seconds that a job takes when it has the processor time that it asks for."""
    wall: float
    cpu: float


# A job that has no row in the table yet is given a core for a minute.
UNMEASURED = Cost(60, 60)


@dataclass(frozen=True)
class Job:
    # The name of its row in the table.
    name: str
    command: tuple[str, ...] = ()
    # The stage of tools/test that it counts towards.
    stage: str = ""
    cost: Cost = UNMEASURED
    # After this many seconds it is ended, and fails.
    limit: float = 900
    # How many tests count as skipped if it does not run.
    tests: int = 1
    runs_alone: bool = False
    # An optional job starts only if it is expected to end before the deadline.
    is_optional: bool = False
    # Such a job gets a file as its last argument, and fails unless it writes its counts there.
    writes_report: bool = False
    # Why this host cannot run it; empty if it can.
    obstacle: str = ""


@dataclass
class Counts:
    passed: int = 0
    failed: int = 0
    skipped: int = 0

    def __add__(self, other: "Counts") -> "Counts":
        return Counts(self.passed + other.passed, self.failed + other.failed,
                      self.skipped + other.skipped)

    def __str__(self) -> str:
        return f"{self.passed} passed, {self.failed} failed, {self.skipped} skipped"


@dataclass(frozen=True)
class Result:
    job: Job
    cost: Cost
    counts: Counts
    output: str
    # What is worth repeating at the end of the run: failures, and the reasons for skips.
    notes: list[str]


def judge(job: Job, cost: Cost, output: str, report: str, problem: str) -> Result:
    """Counts a job as one test, unless it ends with its own counts. `problem` says how it ended if
    that was not with exit code 0, and then it has failed whatever it says."""
    lines = (report if job.writes_report else output).splitlines()
    told = re.fullmatch(r"(\d+) passed, (\d+) failed, (\d+) skipped", "".join(lines[-1:]))
    if job.writes_report and not told:
        problem = problem or "ended without a report"
    counts = Counts(*map(int, told.groups())) if told else Counts(passed=int(not problem))
    notes = lines[:-1] if job.writes_report else [
        line for line in lines if re.search(r"^(skipped|retried): |^FAILED [^(]|✘", line)]
    if problem or counts.failed and not job.writes_report:
        counts.failed = max(1, counts.failed)
        notes += [f"FAILED {job.name}: {line[:500]}"
                  for line in [*output.splitlines()[-12:], problem] if line]
    return Result(job, cost, counts, output + problem, notes)
