"""Measures what one call costs its client and a cluster's processes."""

import re
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from other_work import TICKS
from processes import children
from scale_systems import cpu_seconds

SAMPLE_SECONDS: float = 0.01
SETTLE_SAMPLES: int = 300


@dataclass
class Cost:
    wall_ms: float = 0
    client_cpu_ms: float = 0
    server_cpu_ms: float = 0
    client_peak_mb: float = 0
    # These two include the processes that the servers start for the call.
    server_peak_mb: float = 0
    server_added_mb: float = 0

    @property
    def cpu_ms(self) -> float:
        return self.client_cpu_ms + self.server_cpu_ms

    @property
    def peak_mb(self) -> float:
        return self.client_peak_mb + self.server_peak_mb

    @property
    def added_mb(self) -> float:
        return self.client_peak_mb + self.server_added_mb


def descendants(roots: list[int]) -> list[int]:
    """These processes and all below them."""
    return [pid for root in roots for pid in (root, *descendants(children(root)))]


def used_seconds(pids: list[int]) -> float:
    """Their CPU time, with that of their ended children."""
    total: float = 0
    for pid in pids:
        # The process may have ended.
        with suppress(OSError):
            fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
            total += cpu_seconds(pid) + (int(fields[13]) + int(fields[14])) / TICKS
    return total


def peaks(pids: list[int]) -> dict[int, float]:
    """The peak resident megabytes of those that still run, without their mapped files."""
    found: dict[int, float] = {}
    for pid in pids:
        with suppress(OSError):
            status = Path(f"/proc/{pid}/status").read_text()
            if sizes := re.search(r"(?s)VmHWM:\s*(\d+).*RssFile:\s*(\d+)", status):
                found[pid] = (int(sizes[1]) - int(sizes[2])) * 1024 / 1e6
    return found


def settle(pids: list[int]) -> None:
    """Waits some seconds at most for the processes to finish earlier work."""
    for _ in range(SETTLE_SAMPLES):
        before = used_seconds(pids)
        time.sleep(SAMPLE_SECONDS)
        if used_seconds(pids) - before < SAMPLE_SECONDS / 10:
            return


@contextmanager
def metered(roots: list[int]) -> Iterator[Cost]:
    """The servers are these processes and their descendants. The caller sets the client's part.

    The kernel keeps each process's peak. Samples are needed only for those that end meanwhile."""
    settle(descendants(roots))
    pids = descendants(roots)
    for pid in pids:
        with suppress(FileNotFoundError, ProcessLookupError):
            Path(f"/proc/{pid}/clear_refs").write_text("5")
    cost, highest, has_ended = Cost(), peaks(pids), threading.Event()
    resident = sum(highest.values())

    def sample() -> None:
        while not has_ended.wait(2 * SAMPLE_SECONDS):
            highest.update(peaks(descendants(roots)))

    sampler = threading.Thread(target=sample)
    sampler.start()
    try:
        used, start = used_seconds(pids), time.perf_counter()
        yield cost
        cost.wall_ms = 1000 * (time.perf_counter() - start)
        pids = descendants(roots)
        cost.server_cpu_ms = 1000 * (used_seconds(pids) - used)
    finally:
        has_ended.set()
        sampler.join()
    cost.server_peak_mb = sum((highest | peaks(pids)).values())
    cost.server_added_mb = max(0, cost.server_peak_mb - resident)
