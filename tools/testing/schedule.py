"""Decides which job starts next, as a pure function of the jobs' costs and the time."""

import math
from collections.abc import Sequence
from dataclasses import dataclass, field

from testing.jobs import Job

# A job that mostly waits still works in bursts, so none counts as less than this part of a core.
LEAST_LOAD = 0.3
# An optional job must fit even if it takes this much longer than expected.
MARGIN = 1.25
# The host counts as being as fast as the table's until about this many seconds say otherwise.
TRUST_SECONDS = 120


@dataclass
class Schedule:
    """The loads of the running jobs never add up to more than `cores`."""
    # In the order of priority.
    waiting: list[Job]
    cores: int
    # In seconds from the start, like all times here.
    deadline: float = math.inf
    most_at_once: int = 8
    # Each job with the time of its start.
    running: list[tuple[Job, float]] = field(default_factory=list)
    # The sums of the finished jobs' wall times, by the table and in this run.
    expected: float = TRUST_SECONDS
    taken: float = TRUST_SECONDS

    def load(self, job: Job) -> int:
        """What the job keeps busy, in hundredths of a core."""
        cores = math.inf if job.runs_alone else job.cost.cpu / max(job.cost.wall, 1)
        return math.ceil(100 * min(self.cores, max(LEAST_LOAD, cores)))

    def duration(self, job: Job) -> float:
        return job.cost.wall * max(1, self.taken / self.expected)

    def is_in_time(self, job: Job, start: float) -> bool:
        return not job.is_optional or start + MARGIN * self.duration(job) <= self.deadline

    def room(self, job: Job, now: float) -> tuple[float, int]:
        """When enough running jobs should have ended for this one, and what is then to spare."""
        ends = sorted((max(now, start + self.duration(one)), self.load(one))
                      for one, start in self.running)
        time, spare = now, 100 * self.cores - self.load(job) - sum(load for _, load in ends)
        while spare < 0:
            time, freed = ends.pop(0)
            spare += freed
        return time, spare

    def start_next(self, now: float) -> Job | None:
        """Takes the first waiting job if there is room for it, or else a later one that does not
        delay it. Returns None if nothing can start until a running job ends."""
        if len(self.running) >= self.most_at_once:
            return None
        free = 100 * self.cores - sum(self.load(job) for job, _ in self.running)
        reserved: tuple[float, int] | None = None
        for index, job in enumerate(self.waiting):
            if not self.is_in_time(job, now):
                continue
            if self.load(job) > free:
                if reserved is None and self.is_in_time(job, (room := self.room(job, now))[0]):
                    reserved = room
            elif (reserved is None or now + self.duration(job) <= reserved[0]
                  or self.load(job) <= reserved[1]):
                self.running.append((self.waiting.pop(index), now))
                return job
        return None

    def finish(self, job: Job, now: float) -> None:
        _, start = self.running.pop([one for one, _ in self.running].index(job))
        self.expected += job.cost.wall
        self.taken += now - start


def packed(jobs: Sequence[Job]) -> list[Job]:
    """An order for jobs that all have to run, in which the cores are seldom idle."""
    return sorted(jobs, key=lambda job: (not job.runs_alone, -job.cost.wall))


def forecast(schedule: Schedule, slowness: float = 1) -> list[tuple[Job, float, float]]:
    """Plays the schedule to its end, and returns each job that ran with its start and end."""
    now = 0.0
    played: list[tuple[Job, float, float]] = []
    while True:
        while job := schedule.start_next(now):
            played.append((job, now, now + slowness * job.cost.wall))
        if not schedule.running:
            return played
        now, job = min(((start + slowness * one.cost.wall, one) for one, start in schedule.running),
                       key=lambda pair: pair[0])
        schedule.finish(job, now)
