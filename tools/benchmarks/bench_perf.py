"""Lets perf follow the members of a store. Needs root, and a mount namespace for tracefs."""

import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import NamedTuple, TypeVar

from bench_peer import Peer

TRACING = "/sys/kernel/tracing"
Title = TypeVar("Title")


class Event(NamedTuple):
    name: str
    # A filter on the fields of a tracepoint.
    condition: str = ""


SYSTEM_CALLS = Event("raw_syscalls:sys_enter")
CONTEXT_SWITCHES = Event("context-switches")
# The two lowest bits are the states of a thread that waits. A preempted thread has neither.
SLEEPS = Event("sched:sched_switch", "prev_state & 3")


@contextmanager
def perf(peer: Peer, *arguments: str) -> Iterator[None]:
    """Has perf follow the servers meanwhile."""
    with subprocess.Popen(["perf", *arguments, "-p", ",".join(map(str, peer.pids()))],
                          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            time.sleep(0.5)
            yield
        finally:
            process.send_signal(signal.SIGINT)


@contextmanager
def counting(peer: Peer, events: Mapping[Title, Event],
             counts: dict[Title, float]) -> Iterator[None]:
    """Counts the events of all members meanwhile, and puts them into `counts` by their titles."""
    if not os.path.ismount(TRACING):
        subprocess.run(["mount", "-t", "tracefs", "tracefs", TRACING], check=True)
    flags: list[str] = []
    for event in events.values():
        flags += ["-e", event.name, *(["--filter", event.condition] if event.condition else [])]
    with tempfile.NamedTemporaryFile("r") as file:
        with perf(peer, "stat", "-x", ";", "-o", file.name, *flags):
            yield
        found = {name: int(number) for number, name
                 in re.findall(r"^(\d+);;([^;]+);", file.read(), re.MULTILINE)}
    if missing := {event.name for event in events.values()} - found.keys():
        sys.exit(f"perf cannot count {', '.join(sorted(missing))}")
    counts.update({title: found[event.name] for title, event in events.items()})
