"""A type that opts out of the compiler's `Sendable` check must assert who owns it."""

import re
from collections.abc import Iterator
from pathlib import Path

UNCHECKED_TYPE = re.compile(
    r"^( *)[^\n/]*\b(?:class|struct|enum|extension) ([\w.]+)[^{\n]*(?:\n[^{\n]*)?"
    r"@unchecked Sendable[^{]*\{(?: *\}|.*?^\1\})", re.MULTILINE | re.DOTALL)
ASSERTION = re.compile(r"\bassert\w*\(|\b(?:use|holder)\.begin\(\)|: ExclusiveUse = ")
MUTABLE_FIELD = re.compile(r"nonisolated\(unsafe\)(?: \w+)* var (?!active: \w*Mutant\?)")


def unasserted_owners(path: Path) -> Iterator[str]:
    text = re.sub(r"//.*", "", path.read_text())
    position = 0
    while match := UNCHECKED_TYPE.search(text, position):
        if not ASSERTION.search(match[0]):
            yield (f"{path}: {match[2]} is @unchecked Sendable, but does not assert its owner;"
                   " see docs/internals/threads.md")
        # Types may be nested.
        position = match.end(2)
    if MUTABLE_FIELD.search(text):
        yield f"{path}: a nonisolated(unsafe) variable has no owner; use Locked or Atomic"
