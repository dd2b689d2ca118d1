"""Reads what the members of a store use during a sustained row, all of them together."""

import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import sustained_report as report
from bench_peer import Peer, sampling
from idle import written_bytes
from sustained_counts import read_counts
from sustained_report import Column

DISK_SAMPLE_SECONDS = 0.5


def page_faults(pid: int) -> int:
    """The minor and the major ones, also of threads that have ended."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return int(fields[7]) + int(fields[9])


def allocated_bytes(folder: Path) -> int:
    """The holes of sparse files do not count."""
    total = 0
    for parent, _, names in os.walk(folder):
        for name in names:
            # The store may delete a file meanwhile.
            with suppress(FileNotFoundError):
                total += 512 * Path(parent, name).lstat().st_blocks
    return total


def counters(peer: Peer, quiet_seconds: float) -> dict[Column, float]:
    """The totals so far, once the members are at rest and their data has reached the disk."""
    found = {report.CPU: 1e6 * peer.settled_cpu_seconds(quiet_seconds)}
    subprocess.run(["sync", "--file-system", peer.directory], check=True)
    found[report.WRITTEN] = written_bytes(peer.directory) / 1000
    found[report.FAULTS] = sum(map(page_faults, peer.pids()))
    if peer.kind == "etcd":
        # Go's runtime counts allocations, and copies memory without the C library.
        found[report.ALLOCATIONS] = sum(peer.metric("go_memstats_mallocs_total"))
    else:
        counts = [read_counts(pid) for pid in peer.pids()]
        found[report.ALLOCATIONS] = sum(member.allocations for member in counts)
        found[report.COPIED] = sum(member.copied_bytes for member in counts) / 1000
    return found


def snapshots(peer: Peer) -> float:
    """The mean of the members."""
    return float(sum(peer.metric("etcd_debugging_snap_save_total_duration_seconds_count"))
                 / peer.replicas)


class Meter:
    def __init__(self, peer: Peer, quiet_seconds: float) -> None:
        """The members are at rest when they have been nearly idle for `quiet_seconds`."""
        self.peer: Peer = peer
        self.quiet_seconds: float = quiet_seconds
        self.used: dict[Column, float] = {}
        self.others: dict[Column, float] = {}

    @contextmanager
    def measuring(self) -> Iterator[None]:
        """Includes the work that the load leaves behind, and none that was left before it."""
        before, saved = counters(self.peer, self.quiet_seconds), snapshots(self.peer)
        with sampling(lambda: max(map(allocated_bytes, self.peer.member_directories())),
                      DISK_SAMPLE_SECONDS) as disk:
            yield
            after = counters(self.peer, self.quiet_seconds)
        self.used = {column: after[column] - before[column] for column in after}
        self.others = {report.DISK: max(disk) / 1e6,
                       report.SNAPSHOTS: snapshots(self.peer) - saved}

    def figures(self, writes: int) -> dict[Column, float]:
        return {column: total / writes for column, total in self.used.items()} | self.others
