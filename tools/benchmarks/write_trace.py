"""Records the writes of one ext4 file system in a trace buffer of its own. Needs root."""

import os
import re
import tempfile
from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from cluster import run
from write_causes import EVENTS, Charge, charges


def inodes(folder: str) -> Iterator[tuple[int, str]]:
    """The folder and all below it. os.walk would update each folder's access time, and so add
    writes of its own to the disk that is measured."""
    with suppress(FileNotFoundError), ExitStack() as stack:
        descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_NOATIME)
        stack.callback(os.close, descriptor)
        yield os.fstat(descriptor).st_ino, folder
        for entry in list(os.scandir(descriptor)):
            path = os.path.join(folder, entry.name)
            if entry.is_dir(follow_symlinks=False):
                yield from inodes(path)
            else:
                yield entry.inode(), path


class WriteTrace:
    def __init__(self, disk: str, instance: Path) -> None:
        self.disk: str = disk
        self.instance: Path = instance
        self.paths: dict[int, str] = {}
        self.found: Counter[Charge] = Counter()

    def collect(self) -> None:
        """Charges the writes since the last call. Call it often, to name short-lived files."""
        for inode, path in inodes(self.disk):
            self.paths[inode] = os.path.relpath(path, self.disk)
        text = b""
        with open(self.instance / "trace_pipe", "rb", buffering=0) as pipe:
            os.set_blocking(pipe.fileno(), False)
            while part := pipe.read(1 << 20):
                text += part
        if re.search(rb"LOST \d+ EVENTS", text):
            raise RuntimeError("the trace of the disk's writes has overflowed")
        self.found += charges(text.decode(errors="replace").splitlines(), self.paths)


@contextmanager
def traced(disk: str) -> Iterator[WriteTrace]:
    """Raises OSError if the kernel lacks one of the tracepoints."""
    device = os.stat(disk).st_dev
    with ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="martlet-trace-"))
        run(["mount", "-t", "tracefs", "tracefs", folder])
        stack.callback(run, ["umount", folder])
        instance = Path(folder, "instances", os.path.basename(folder))
        instance.mkdir()
        stack.callback(instance.rmdir)
        (instance / "buffer_size_kb").write_text("16384")
        for event in EVENTS:
            (instance / "events" / event / "filter").write_text(
                f"dev == {os.major(device) << 20 | os.minor(device)}")
            (instance / "events" / event / "enable").write_text("1")
        yield WriteTrace(disk, instance)
