"""What an idle cluster costs: the CPU time and wake-ups of three replicas and one node, and the
bytes that one replica and one node write to disk. Nothing else may write to that disk meanwhile."""

import argparse
import collections
import contextlib
import os
import pathlib
import sys
import time
from collections.abc import Iterator

from bench_store import TICKS
from cluster import Cluster

DAY_SECONDS = 86_400


@contextlib.contextmanager
def idle_cluster(replicas: int, settle_seconds: int) -> Iterator[Cluster]:
    with contextlib.closing(Cluster(replicas=replicas)) as cluster:
        cluster.up()
        time.sleep(settle_seconds)
        yield cluster


def processes(directory: str) -> Iterator[tuple[pathlib.Path, str]]:
    """The cluster's folders in /proc, each with its subcommand."""
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            words = (process / "cmdline").read_text(errors="replace").split("\0")
        except OSError:
            continue  # It has ended.
        if words[0].endswith("martlet") and any(directory in word for word in words):
            yield process, words[1]


def usage(directory: str) -> tuple[dict[str, float], dict[str, float]]:
    """CPU seconds, with those of ended children, and wake-ups of the cluster's processes, summed
    by subcommand."""
    seconds: dict[str, float] = collections.defaultdict(float)
    wakeups: dict[str, float] = collections.defaultdict(float)
    for process, name in processes(directory):
        try:
            # Linux's id of another process's CPU clock, as clock_getcpuclockid makes it.
            seconds[name] += time.clock_gettime(~int(process.name) << 3 | 2)
            fields = (process / "stat").read_text().rsplit(")", 1)[1].split()
            seconds[name] += (int(fields[13]) + int(fields[14])) / TICKS
            for thread in (process / "task").iterdir():
                status = (thread / "status").read_text()
                wakeups[name] += int(status.split("\nvoluntary_ctxt_switches:")[1].split()[0])
        except OSError:
            continue  # The process or thread has ended.
    return seconds, wakeups


def measure_cpu(options: argparse.Namespace) -> None:
    with idle_cluster(3, options.settle_seconds) as cluster:
        (seconds, wakeups), start = usage(cluster.directory), time.monotonic()
        time.sleep(options.cpu_seconds)
        (used, woken), passed = usage(cluster.directory), time.monotonic() - start
    rows = [(name, used[name] - seconds[name], woken[name] - wakeups[name])
            for name in sorted({*used, *seconds})]
    total = ("all processes", sum(row[1] for row in rows), sum(row[2] for row in rows))
    for name, cpu, count in [*rows, total]:
        print(f"three replicas, {name}: {100 * cpu / passed:.2f} % of a core,"
              f" {count / passed:.0f} wake-ups a second")


def written_bytes(directory: str) -> int:
    """At the block device, so that the file system's journal counts."""
    device = os.stat(directory).st_dev
    path = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
    if not path.exists():
        sys.exit(f"{directory} is not on a block device: set TMPDIR to a folder that is")
    return 512 * int(path.read_text().split()[6])


def charged_bytes(directory: str) -> int:
    """By /proc/PID/io: clean pages that the processes changed, without the file system's own."""
    return sum(int((process / "io").read_text().split("\nwrite_bytes:")[1].split()[0])
               for process, _ in processes(directory))


def measure_disk(options: argparse.Namespace) -> None:
    expiry = int(pathlib.Path("/proc/sys/vm/dirty_expire_centisecs").read_text()) / 100
    with idle_cluster(1, options.settle_seconds) as cluster:
        os.sync()
        before, start = written_bytes(cluster.directory), time.monotonic()
        charged = -charged_bytes(cluster.directory)
        time.sleep(options.disk_seconds)
        charged += charged_bytes(cluster.directory)
        during, passed = written_bytes(cluster.directory) - before, time.monotonic() - start
        os.sync()
        cached = written_bytes(cluster.directory) - before - during
    # The kernel writes a changed page back once per expiry, however often it changes.
    daily = (during / passed + cached / max(passed, expiry)) * DAY_SECONDS
    print(f"one replica: {daily / 1e6:.0f} MB a day ({during / 1e3:.0f} kB in {passed:.0f} s, and"
          f" {cached / 1e3:.0f} kB in the page cache, which is written back every {expiry:.0f} s)")
    print(f"one replica, by /proc/PID/io: {charged / 1e3:.0f} kB in {passed:.0f} s, the page cache"
          " included")


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench idle", description=__doc__)
    parser.add_argument("--settle-seconds", type=int, default=12)
    parser.add_argument("--cpu-seconds", type=int, default=20, help="0 leaves the CPU out")
    parser.add_argument("--disk-seconds", type=int, default=600, help="0 leaves the disk out")
    options = parser.parse_args(arguments)
    if options.cpu_seconds > 0:
        measure_cpu(options)
    if options.disk_seconds > 0:
        measure_disk(options)
    return 0
