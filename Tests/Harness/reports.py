"""Reads what a quick or debug build reports to the file in MARTLET_BLOCKING_CALLS: its failed
assertions, and the calls that block a task or an event loop (docs/internals/threads.md)."""

import collections
import re

from cluster import MARTLET, run

# swift-nio waits for each thread that it starts, once. The optimizer inlines the second function
# into the group's initializer.
THREAD_START = re.compile(
    r"NIOThreadPool\._start|EventLoopGroup\.(setupThreadAndEventLoop|init\(threadInitializers:)")
FRAMES = 10


def function_names(offsets):
    names = run(["addr2line", "-f", "-e", MARTLET, *offsets], timeout=300).out.splitlines()[::2]
    plain = run(["swift", "demangle", "--simplified"], input="\n".join(names)).out.splitlines()
    return dict(zip(offsets, plain, strict=True))


def faults(text):
    """Each distinct report with its stack. A command's main task may block: it does so while its
    process starts or stops, or has nothing else to do."""
    rows = [tuple(line.split("\t")[:2 + FRAMES]) for line in text.splitlines()]
    counts = collections.Counter(row for row in rows if row[1] != "main task")
    offsets = sorted({offset for row in counts for offset in row[2:]})
    names = function_names(offsets) if offsets else {}
    found = []
    for (call, kind, *frames), count in counts.items():
        stack = "".join(f"\n    {names[offset][:150]}" for offset in frames)
        if kind == "trap":
            found.append(f"{call}, {count} times:{stack}")
        elif not THREAD_START.search(stack):
            found.append(f"{call} on {kind}, {count} times:{stack}")
    return found
