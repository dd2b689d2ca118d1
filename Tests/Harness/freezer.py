"""Makes a process, some of its threads or its disk hang, without a signal."""

import contextlib
import ctypes
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

SEIZE, INTERRUPT, ALL_CHILDREN = 0x4206, 0x4207, 0x40000000
SYNCS = "fsync,fdatasync,syncfs"


@contextlib.contextmanager
def frozen(pid, thread=""):
    """Meanwhile a tracer holds all threads of the process, or those with this name."""
    with subprocess.Popen([sys.executable, __file__, str(pid), thread],
                          stdout=subprocess.PIPE) as tracer:
        try:
            assert tracer.stdout.readline() == b"held\n", f"cannot hold process {pid}"
            yield
        finally:
            tracer.kill()


@contextlib.contextmanager
def delayed_syncs(pids, seconds=3600):
    """Meanwhile each sync of these processes takes that long. A write through io_uring cannot be
    delayed, so it is refused, and the member syncs its log with system calls from then on."""
    with subprocess.Popen(
            ["strace", "-f", "-qq", "-o", os.devnull, "-e", f"trace={SYNCS},io_uring_enter",
             "-e", f"inject={SYNCS}:delay_exit={seconds}s",
             "-e", "inject=io_uring_enter:error=EPERM", *(f"--attach={pid}" for pid in pids)],
            stderr=subprocess.DEVNULL) as tracer:
        try:
            yield
            assert tracer.poll() is None, "strace has ended early"
        finally:
            tracer.kill()


@contextlib.contextmanager
def own_disk(folder, image_folder=None):
    """Meanwhile a new file system is mounted at this folder. Its device hangs while the file
    system of `image_folder` is frozen."""
    os.makedirs(folder, exist_ok=True)
    with tempfile.NamedTemporaryFile(dir=image_folder) as image:
        image.truncate(2 << 30)
        subprocess.run(["mkfs.ext4", "-q", image.name], check=True)
        if subprocess.run(["mount", "-o", "loop", image.name, folder], check=False).returncode:
            raise unittest.SkipTest("needs loop devices")
        try:
            yield
        finally:
            subprocess.run(["umount", "-l", folder], check=True)


@contextlib.contextmanager
def frozen_disk(folder):
    """Meanwhile every write to this `own_disk` waits in the kernel, also one through a mapping."""
    assert os.path.ismount(folder), folder
    # No signal ends a process that waits for it, so it also thaws if this one is killed.
    with subprocess.Popen(
            ["sh", "-c", 'fsfreeze -f "$0" && echo frozen && { cat; fsfreeze -u "$0"; }', folder],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True) as holder:
        assert holder.stdout.readline() == b"frozen\n"
        yield


def hold(pid, name):
    trace = ctypes.CDLL(None).ptrace
    trace.argtypes = [ctypes.c_long] * 4
    tasks, seen, held = pathlib.Path(f"/proc/{pid}/task"), set(), 0
    while new := set(tasks.iterdir()) - seen:
        seen |= new
        for task in new:
            with contextlib.suppress(OSError):
                if name in ("", (task / "comm").read_text().strip()):
                    held += not (trace(SEIZE, int(task.name), 0, 0)
                                 or trace(INTERRUPT, int(task.name), 0, 0))
    print("held" if held else "failed", flush=True)
    # A killed process ends only when its tracer has waited for each thread.
    with contextlib.suppress(ChildProcessError):
        while True:
            os.waitpid(-1, ALL_CHILDREN)


if __name__ == "__main__":
    hold(*sys.argv[1:])
