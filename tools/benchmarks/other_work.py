"""Measures what else the machine does, in cores."""

import os
import time
from pathlib import Path

TICKS = os.sysconf("SC_CLK_TCK")
KERNEL_THREAD = 0x00200000


def busy_cores(seconds: float) -> float:
    """Watches the whole machine for that long. Time that a hypervisor takes counts as busy."""
    def busy() -> int:
        user, nice, system, _, _, *rest = map(int, Path("/proc/stat").read_text().split()[1:9])
        return user + nice + system + sum(rest)

    before = busy()
    time.sleep(seconds)
    return (busy() - before) / TICKS / seconds


def others_seconds(proc: Path = Path("/proc")) -> float:
    """The CPU time of all visible programs but this one, with that of their ended children.

    Call it while this process has no children. The kernel's threads are left out, because they
    do a benchmark's own writeback."""
    ticks = 0
    for process in proc.glob("[0-9]*"):
        try:
            fields = (process / "stat").read_bytes().rpartition(b")")[2].split()
        except (FileNotFoundError, ProcessLookupError):
            continue
        if int(process.name) != os.getpid() and not int(fields[6]) & KERNEL_THREAD:
            ticks += sum(map(int, fields[11:15]))
    return ticks / TICKS
