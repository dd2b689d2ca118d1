"""A type that opts out of the compiler's `Sendable` check must assert who owns it."""

import re
from collections.abc import Iterator
from pathlib import Path

STRING_OR_COMMENT = re.compile(r'"""[\s\S]*?"""|"(?:[^"\\\n]|\\.)*"|//.*|/\*[\s\S]*?\*/')
UNCHECKED_TYPE = re.compile(
    r"\b(?:class|struct|enum|extension) ([\w.]+)[^{}]*@unchecked\s+Sendable[^{]*\{")
ASSERTION = re.compile(
    r"\bassertOwner\((?!\s*true\s*\))|\.assert(?:Current|Begun)\(\)|\buse\.begin\(\)"
    r"|\bdispatchPrecondition\(")
EXCLUSIVE_USE = re.compile(r"\blet (\w+)(?::| =) ExclusiveUse\b")
MUTABLE_FIELD = re.compile(r"nonisolated\(unsafe\)(?: \w+)* var (?!active: \w*Mutant\?)")


def block_end(text: str, start: int) -> int:
    """The position after the brace that closes the block whose content begins at `start`."""
    depth = 1
    for brace in re.finditer("[{}]", text[start:]):
        depth += 1 if brace[0] == "{" else -1
        if depth == 0:
            return start + brace.end()
    return len(text)


def own_body(text: str, start: int) -> str:
    """A type's body without the unchecked types in it, whose assertions are their own."""
    body = text[start:block_end(text, start)]
    while inner := UNCHECKED_TYPE.search(body):
        body = body[:inner.start()] + body[block_end(body, inner.end()):]
    return body


def unasserted_owners(path: Path) -> Iterator[str]:
    text = STRING_OR_COMMENT.sub("", path.read_text())
    for match in UNCHECKED_TYPE.finditer(text):
        body = own_body(text, match.end())
        # A pool may begin the use of what it lends out.
        is_begun = any(f"{name}.begin()" in text for name in EXCLUSIVE_USE.findall(body))
        if not is_begun and not ASSERTION.search(body):
            yield (f"{path}: {match[1]} is @unchecked Sendable, but does not assert its owner;"
                   " see docs/internals/threads.md")
    if MUTABLE_FIELD.search(text):
        yield f"{path}: a nonisolated(unsafe) variable has no owner; use Locked or Atomic"
