"""Shows whether a member writes its log through io_uring, and takes io_uring away from it.

As a program, it runs the command in its arguments without io_uring."""

import contextlib
import ctypes
import os
import re
import struct
import sys
import unittest
from pathlib import Path

# The same on amd64 and arm64.
IO_URING_SETUP = 425
SINGLE_ISSUER, DEFER_TASKRUN = 1 << 12, 1 << 13
SET_SECCOMP, SET_NO_NEW_PRIVS, MODE_FILTER = 22, 38, 2
LOAD, JUMP_IF_EQUAL, RETURN = 0x20, 0x15, 0x06
ALLOW, FAIL_WITH_EPERM = 0x7FFF0000, 0x00050001
WITHOUT_IO_URING: list[str] = [sys.executable, __file__]


def require_io_uring() -> None:
    parameters = ctypes.create_string_buffer(
        struct.pack("8xI", SINGLE_ISSUER | DEFER_TASKRUN), 120)
    ring = ctypes.CDLL(None).syscall(IO_URING_SETUP, 1, parameters)
    if ring < 0:
        raise unittest.SkipTest("needs the io_uring of Linux 6.1")
    os.close(ring)


def refuse_io_uring() -> None:
    """Installs a seccomp filter that answers as Docker's default profile does."""
    steps = [(LOAD, 0, 0, 0), (JUMP_IF_EQUAL, 0, 1, IO_URING_SETUP),
             (RETURN, 0, 0, FAIL_WITH_EPERM), (RETURN, 0, 0, ALLOW)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    program = ctypes.create_string_buffer(struct.pack("HP", len(steps), ctypes.addressof(code)))
    prctl = ctypes.CDLL(None).prctl
    prctl.argtypes = [ctypes.c_long] * 5
    assert prctl(SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0
    assert prctl(SET_SECCOMP, MODE_FILTER, ctypes.addressof(program), 0, 0) == 0


def ring_writes(pid: int) -> tuple[int, int]:
    """How many writes the process has submitted, and how many of them have completed."""
    for path in Path(f"/proc/{pid}/fdinfo").iterdir():
        with contextlib.suppress(FileNotFoundError):
            if tails := re.findall(r"^[SC]qTail:\s+(\d+)", path.read_text(), re.MULTILINE):
                return int(tails[0]), int(tails[1])
    return 0, 0


if __name__ == "__main__":
    refuse_io_uring()
    os.execvp(sys.argv[1], sys.argv[1:])
