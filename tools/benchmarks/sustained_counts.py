"""Builds sustained_counts.c, and reads what it has counted in a running process."""

import os
import struct
import subprocess
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

# One thread's `struct counts`.
THREAD = struct.Struct("QQ48x")


class Counts(NamedTuple):
    allocations: int
    copied_bytes: int


def build_library(folder: Path) -> Path:
    """Returns the path for LD_PRELOAD."""
    library = folder / "counts.so"
    subprocess.run(["cc", "-O2", "-fno-builtin", "-shared", "-fPIC", "-o", library,
                    Path(__file__).with_suffix(".c")], check=True)
    return library


def read_counts(pid: int) -> Counts:
    """The sums of all threads that the process has had."""
    for descriptor in Path(f"/proc/{pid}/fd").iterdir():
        # The process may close other descriptors meanwhile.
        with suppress(FileNotFoundError):
            if os.readlink(descriptor).startswith("/memfd:martlet-counts"):
                threads = THREAD.iter_unpack(descriptor.read_bytes())
                return Counts(*map(sum, zip(*threads, strict=True)))
    raise RuntimeError(f"process {pid} counts nothing; a static program cannot preload a library")
