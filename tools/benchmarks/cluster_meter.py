"""Reads what a host of tools/bench cluster uses, from its cgroups, /proc and its block device."""

import os
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from cluster import run
from cluster_figures import Process, Sample, process_name
from idle import written_bytes
from wear import WRITEBACK_SECONDS

SAMPLES_PER_PERIOD: int = 3


def members(cgroup: Path) -> set[int]:
    """The processes in it and below it."""
    pids: set[int] = set()
    for folder, _, _ in os.walk(cgroup):
        # A finished pod's cgroup may go meanwhile.
        with suppress(OSError):
            pids.update(map(int, Path(folder, "cgroup.procs").read_text().split()))
    return pids


def cpu_seconds(cgroup: Path) -> float:
    if (cgroup / "cpuacct.usage").exists():
        return int((cgroup / "cpuacct.usage").read_text()) / 1e9
    return int((cgroup / "cpu.stat").read_text().split("usage_usec")[1].split()[0]) / 1e6


def read_processes(pids: set[int]) -> dict[int, Process]:
    """Leaves out those that end meanwhile."""
    found: dict[int, Process] = {}
    for pid in pids:
        with suppress(FileNotFoundError, ProcessLookupError):
            words = Path(f"/proc/{pid}/cmdline").read_text(errors="replace").split("\0")
            memory = Path(f"/proc/{pid}/smaps_rollup").read_text()
            pss, anonymous = (1024 * int(memory.split(f"\n{field}:")[1].split()[0])
                              for field in ("Pss", "Pss_Anon"))
            # Linux's id of another process's CPU clock is invalid once that process has ended.
            with suppress(OSError):
                found[pid] = Process(
                    process_name(words), time.clock_gettime(~pid << 3 | 2), pss, anonymous)
    return found


class Meter:
    def __init__(self, pid: int, disk: str) -> None:
        """`pid` is a process in the host's cgroup namespace."""
        root = Path(f"/proc/{pid}/root/sys/fs/cgroup")
        self.disk: str = disk
        self.host: Path = root / "cpuacct" if (root / "cpuacct").exists() else root
        (pods,) = [*self.host.glob("kubepods"), *self.host.glob("martlet-*")]
        self.pods: Path = pods

    def in_pods(self) -> list[Process]:
        return list(read_processes(members(self.pods)).values())

    def sample(self) -> Sample:
        return Sample(
            time.monotonic(), read_processes(members(self.host) - members(self.pods)),
            cpu_seconds(self.host), cpu_seconds(self.pods), self.in_pods(),
            written_bytes(self.disk))

    def watch(self, minutes: int, after_sample: Callable[[], None]) -> list[Sample]:
        """Writes the disk's cache back before the first sample, the last, and every period."""
        samples: list[Sample] = []
        run(["sync", "--file-system", self.disk])
        start, step = time.monotonic(), WRITEBACK_SECONDS // SAMPLES_PER_PERIOD
        for second in range(0, 60 * minutes + 1, step):
            time.sleep(max(0, start + second - time.monotonic()))
            if second and second % WRITEBACK_SECONDS == 0:
                run(["sync", "--file-system", self.disk])
            samples.append(self.sample())
            after_sample()
        return samples
