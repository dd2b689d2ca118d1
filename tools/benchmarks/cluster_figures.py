"""The arithmetic of tools/bench cluster. No IO."""

import os
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import pairwise
from typing import TypedDict

DAY_SECONDS: int = 86_400
SHORT_LIVED: str = "short-lived processes"


@dataclass(frozen=True)
class Process:
    name: str
    cpu_seconds: float
    pss_bytes: int
    # The part of the PSS that is in no file, and that the kernel therefore cannot drop.
    anonymous_bytes: int


@dataclass(frozen=True)
class Sample:
    """A host at one instant. The CPU times and the written bytes only grow."""

    seconds: float
    # The processes outside the pods, by id.
    processes: Mapping[int, Process]
    # These two come from cgroups, so they include processes that have ended.
    host_cpu_seconds: float
    pods_cpu_seconds: float
    in_pods: Sequence[Process]
    written_bytes: int


@dataclass
class Cost:
    megabytes: float = 0
    core_percent: float = 0
    anonymous_megabytes: float = 0


@dataclass(frozen=True)
class Rest:
    """What a host costs at rest. The shares add up to `system`, which leaves out the pods."""

    system: Cost
    shares: Mapping[str, Cost]
    pods: Cost
    gigabytes_a_day: float


@dataclass(frozen=True)
class Figures:
    first_answer_seconds: float
    reboot_seconds: float
    rollout_seconds: float
    rest: Rest
    rest_without_cron_job: Rest


class Row(TypedDict):
    figure: str
    unit: str
    martlet: float
    upstream: float


def process_name(words: Sequence[str]) -> str:
    """The name under which the process with this command line is listed."""
    program = os.path.basename(words[0])
    if program != "martlet":
        return program
    if "--cluster-init" in words:
        return "martlet supervisor"
    return " ".join([program, *words[1:2]]).removesuffix("-process")


def at_rest(samples: Sequence[Sample]) -> Rest:
    """The mean memory of two or more samples, and the rates from the first to the last."""
    first, last = samples[0], samples[-1]
    seconds = last.seconds - first.seconds
    shares: dict[str, Cost] = defaultdict(Cost)
    system, pods = Cost(), Cost()

    def add_memory(process: Process, *costs: Cost) -> None:
        for cost in costs:
            cost.megabytes += process.pss_bytes / 1e6 / len(samples)
            cost.anonymous_megabytes += process.anonymous_bytes / 1e6 / len(samples)

    for sample in samples:
        for process in sample.processes.values():
            add_memory(process, shares[process.name], system)
        for process in sample.in_pods:
            add_memory(process, pods)
    for before, after in pairwise(samples):
        for pid in before.processes.keys() & after.processes.keys():
            used = after.processes[pid].cpu_seconds - before.processes[pid].cpu_seconds
            shares[after.processes[pid].name].core_percent += 100 * used / seconds
    pods.core_percent = 100 * (last.pods_cpu_seconds - first.pods_cpu_seconds) / seconds
    host_percent = 100 * (last.host_cpu_seconds - first.host_cpu_seconds) / seconds
    system.core_percent = host_percent - pods.core_percent
    shares[SHORT_LIVED] = Cost(
        0, system.core_percent - sum(cost.core_percent for cost in shares.values()))
    written = last.written_bytes - first.written_bytes
    return Rest(system, dict(shares), pods, written / seconds * DAY_SECONDS / 1e9)


def labelled(figures: Figures, pods: int) -> list[tuple[str, str, float]]:
    """Each figure with its name and its unit. Lower is better."""
    return [("empty disk to the application's first answer", "s", figures.first_answer_seconds),
            ("reboot to its first answer", "s", figures.reboot_seconds),
            (f"rollout of {pods} pods", "s", figures.rollout_seconds),
            ("memory at rest", "MB", figures.rest.system.megabytes),
            ("CPU at rest", "% of a core", figures.rest.system.core_percent),
            ("disk writes at rest, with a CronJob", "GB a day", figures.rest.gigabytes_a_day),
            ("disk writes at rest, without it", "GB a day",
             figures.rest_without_cron_job.gigabytes_a_day)]


def rows(martlet: Figures, upstream: Figures, pods: int) -> list[Row]:
    pairs = zip(labelled(martlet, pods), labelled(upstream, pods), strict=True)
    return [Row(figure=figure, unit=unit, martlet=round(ours, 2), upstream=round(theirs, 2))
            for (figure, unit, ours), (_, _, theirs) in pairs]


def share_lines(rest: Rest) -> list[str]:
    """A table of the processes, the largest first."""
    costs = sorted(rest.shares.items(), key=lambda item: -item[1].megabytes)
    costs += [("all of these", rest.system), ("the pods, not counted", rest.pods)]
    return [f"  {name:26}{cost.megabytes:7.1f} MB ({cost.anonymous_megabytes:5.1f} anonymous)"
            f"{cost.core_percent:7.2f} % of a core" for name, cost in costs]
