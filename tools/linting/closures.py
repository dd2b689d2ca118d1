"""Finds two uses of closures that Swift 6.3 compiles wrongly."""

import re
from collections.abc import Iterator
from pathlib import Path

from linting.owners import STRING_OR_COMMENT, block_end

PAGE = "docs/internals/decisions/0012-compiler-flags.md"
FUNCTION = re.compile(r"(?m)^( *@inline\(never\)\n)?( *)[\w @]*\bfunc (\w+)(?:[^{}]|= \{.*\})*\{$")
CLOSURE_TYPE = r"\(?(?:@Sendable )?\([^<>\n]*\) [\w() ]*->"
RETURNED_CLOSURE = re.compile(r"\breturn \{(?: \[(.*?)\])?")


def captured_variables(body: str, indent: str) -> int:
    """The most of a function's own variables that one of its returned closures may share."""
    declared = re.findall(rf"(?m)^{indent}var (\(.*?\)|\w+)", body)
    names = set(re.findall(r"\w+", " ".join(declared)))
    # A closure also shares what the nested functions use.
    nested = body[body.index(" func "):] if " func " in body else ""
    counts = [0]
    for closure in RETURNED_CLOSURE.finditer(body):
        used = re.findall(r"\w+", body[closure.end():block_end(body, closure.end())] + nested)
        copied = re.findall(r"\w+", closure[1] or "")
        counts.append(len(names.intersection(used).difference(copied)) + copied.count("weak"))
    return max(counts)


def miscompiled_closures(path: Path) -> Iterator[str]:
    text = STRING_OR_COMMENT.sub("", path.read_text())
    for function in FUNCTION.finditer(text) if "return {" in text else ():
        body = text[function.end():block_end(text, function.end())]
        if not function[1] and captured_variables(body, function[2] + "    ") > 1:
            yield (f"{path}: {function[3]} returns a closure over several variables, and needs"
                   f" @inline(never); see {PAGE}")
    aliases = re.findall(r"typealias (\w+) =.*->", text)
    closure = "|".join([CLOSURE_TYPE, *(rf"{alias}\b" for alias in aliases)])
    if re.search(rf"\b(?:Locked|Monitor|Mutex|Watched)<(?:{closure})", text):
        yield f"{path}: a lock holds a bare closure, which needs a struct around it; see {PAGE}"
