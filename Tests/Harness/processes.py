"""Finds processes in /proc, where any process or thread may end between two reads."""

import os
from contextlib import suppress
from pathlib import Path


def arguments(pid: int) -> list[str]:
    """The program and its arguments, or nothing if the process has ended."""
    with suppress(FileNotFoundError, ProcessLookupError):
        return os.fsdecode(Path(f"/proc/{pid}/cmdline").read_bytes()).split("\0")[:-1]
    return []


def ending_with(*words: str) -> list[int]:
    """The processes whose command line ends with these words."""
    return [int(name) for name in os.listdir("/proc")
            if name.isdigit() and tuple(arguments(int(name))[-len(words):]) == words]


def children(pid: int) -> list[int]:
    """The children of all its threads."""
    found: list[int] = []
    with suppress(FileNotFoundError, ProcessLookupError):
        for task in os.listdir(f"/proc/{pid}/task"):
            with suppress(FileNotFoundError, ProcessLookupError):
                found += map(int, Path(f"/proc/{pid}/task/{task}/children").read_text().split())
    return found


def family(pid: int) -> list[int]:
    """A process and the descendants that run its program, without helpers such as nft."""
    found, own = [pid], arguments(pid)
    for child in children(pid):
        # A child looks like its parent until it starts its program, so the arguments come first.
        with suppress(FileNotFoundError, ProcessLookupError):
            if arguments(child) != own and Path(f"/proc/{child}/exe").samefile(f"/proc/{pid}/exe"):
                found += family(child)
    return found
