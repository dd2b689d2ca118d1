"""Charges each write of an ext4 device to a file and a cause, from the kernel's trace. No IO."""

import re
from collections import Counter
from collections.abc import Iterable, Mapping
from typing import NamedTuple

EVENTS = ("block/block_bio_queue", "ext4/ext4_sync_file_enter", "ext4/ext4_sync_file_exit",
          "ext4/ext4_writepages", "iomap/iomap_dio_rw_begin", "jbd2/jbd2_start_commit")
LINE = re.compile(r"\s*(?P<thread>.*)-(?P<id>\d+) +\[\d+\].*?: (?P<event>\w+): (?P<text>.*)")
FILE_SYSTEM = "the file system"
SHOWN = 15


class Charge(NamedTuple):
    file: str
    cause: str


def general(path: str) -> str:
    """The path with a star for each id and counter, so that files of one kind add up."""
    return re.sub(r"[0-9a-f][0-9a-f-]{7,}|(?<=/)\d+(?=/|$)", "*", path)


def charges(trace: Iterable[str], paths: Mapping[int, str]) -> Counter[Charge]:
    """Bytes by charge, which add up to all writes in the trace. `paths` names the inodes.

    A commit of the journal is charged to the sync that began last, if one is under way."""
    found: Counter[Charge] = Counter()
    # By thread: the file whose pages it writes, and the file that it syncs.
    writing: dict[str, str] = {}
    syncing: dict[str, str] = {}
    timer = commit = Charge(FILE_SYSTEM, "journal")
    for line in filter(None, map(LINE.match, trace)):
        thread, event, words = line["id"], line["event"], line["text"].split()
        if event == "jbd2_start_commit":
            commit = Charge(list(syncing.values())[-1], "journal, by a sync") if syncing else timer
        elif event == "ext4_sync_file_exit":
            syncing.pop(thread, None)
        elif event != "block_bio_queue":
            inode = int(words[words.index("ino") + 1], 0)
            writing[thread] = general(paths.get(inode, f"a short-lived file of {line['thread']}"))
            if event == "ext4_sync_file_enter":
                syncing[thread] = writing[thread]
        elif "W" in words[1] and (size := 512 * int(words[4])):
            if line["thread"].startswith("jbd2/") and "M" in words[1]:
                found[commit] += size
            elif "M" in words[1] or thread not in writing:
                found[Charge(FILE_SYSTEM, "metadata")] += size
            else:
                is_background = line["thread"].startswith(("kworker/", "jbd2/"))
                found[Charge(writing[thread], "writeback" if is_background else "sync")] += size
    return found


def charge_lines(found: Counter[Charge], gigabytes_a_day: float) -> list[str]:
    """A table of the largest charges, as their shares of the device's writes."""
    rows = [(f"{cause:20}{file}", size) for (file, cause), size in found.most_common(SHOWN)]
    rows.append(("all others", found.total() - sum(size for _, size in rows)))
    return [f"  {gigabytes_a_day * size / found.total():6.2f} GB a day  {name}"
            for name, size in rows if size]
