"""What an idle cluster costs: the CPU time and wake-ups of one node with one replica or three,
and the bytes that one replica and one node write to disk. Nothing else may write to that disk
meanwhile. Only Martlet's processes count, not containerd."""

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
def idle_cluster(replicas: int, settle_seconds: int, *flags: str) -> Iterator[Cluster]:
    with contextlib.closing(Cluster(replicas=replicas, flags=flags)) as cluster:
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
            yield process, words[1].removesuffix("-process")


def usage(directory: str) -> tuple[dict[str, float], dict[tuple[str, str], int]]:
    """CPU seconds, with those of ended children, by subcommand; and wake-ups by subcommand and
    thread."""
    seconds: dict[str, float] = collections.defaultdict(float)
    wakeups: dict[tuple[str, str], int] = {}
    for process, name in processes(directory):
        try:
            # Linux's id of another process's CPU clock, as clock_getcpuclockid makes it.
            seconds[name] += time.clock_gettime(~int(process.name) << 3 | 2)
            fields = (process / "stat").read_text().rsplit(")", 1)[1].split()
            seconds[name] += (int(fields[13]) + int(fields[14])) / TICKS
            for thread in (process / "task").iterdir():
                with contextlib.suppress(OSError):
                    status = (thread / "status").read_text().split("\nvoluntary_ctxt_switches:")
                    wakeups[name, thread.name] = int(status[1].split()[0])
        except OSError:
            continue  # The process has ended.
    return seconds, wakeups


def measure_cpu(options: argparse.Namespace, replicas: int, label: str) -> None:
    with idle_cluster(replicas, options.settle_seconds, "--runtime", options.runtime) as cluster:
        (seconds, wakeups), start = usage(cluster.directory), time.monotonic()
        # A thread takes its count with it when it ends, so the counts are read again and again.
        used, woken = seconds, dict(wakeups)
        while (passed := time.monotonic() - start) < options.cpu_seconds:
            time.sleep(1)
            used, latest = usage(cluster.directory)
            woken.update(latest)
    rows = [(name, used[name] - seconds[name],
             sum(count - wakeups.get(key, 0) for key, count in woken.items() if key[0] == name))
            for name in sorted({*used, *seconds})]
    total = ("all processes", sum(row[1] for row in rows), sum(row[2] for row in rows))
    for name, cpu, count in [*rows, total]:
        print(f"{label}, {name}: {100 * cpu / passed:.2f} % of a core,"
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
    parser.add_argument("--runtime", choices=["containerd", "process"],
                        default="containerd" if os.geteuid() == 0 else "process",
                        help="the node's, for the CPU time and the wake-ups")
    options = parser.parse_args(arguments)
    if options.cpu_seconds > 0:
        measure_cpu(options, 1, "one replica")
        measure_cpu(options, 3, "three replicas")
    if options.disk_seconds > 0:
        measure_disk(options)
    return 0
