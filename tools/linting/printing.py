"""Checks that nothing below the command line prints, or puts advice into an error's message."""

import re
from collections.abc import Iterator
from pathlib import Path

from linting.owners import STRING_OR_COMMENT

PAGE = "docs/internals/decisions/0030-only-the-cli-prints.md"
# The two command lines, and the two files that give a Logger its output.
MAY_PRINT = ("Sources/Programs/CLI", "Sources/Programs/Inspection",
             "Sources/Support/Processes/ProcessLog.swift",
             "Sources/Storage/PluginCore/PluginLink.swift")
PRINTING = re.compile(
    r"(?<![\w.])(?<!func )(?:Swift\.|Glibc\.)?(?:print|debugPrint|say|puts|fputs|perror)\("
    r"|\b(?:write\(\s*|to: )STD(?:OUT|ERR)_FILENO|\bStandardOutput\b|\bFileHandle\.standard[OE]")
FOR_THE_USER = re.compile(r"\b(?:Host|Flag)Error\(|(?<![\w)])\.(?:progress|note|warning)\(")
# `up`, `server` and `agent` also name kinds of hosts, which is a fact and no advice.
COMMAND = re.compile(r"`(?:kubectl|martlet(?! (?:up|server|agent)`)) ")


def call_end(code: str, start: int) -> int:
    """Where the call ends whose arguments begin at `start`."""
    depth = 1
    for index in range(start, len(code)):
        depth += {"(": 1, ")": -1}.get(code[index], 0)
        if depth == 0:
            return index
    return len(code)


def printing_below_the_cli(path: Path) -> Iterator[str]:
    if any(map(path.is_relative_to, MAY_PRINT)):
        return
    text = path.read_text()
    # Blanks keep every position, so that a place in the code is the same place in the text.
    code = STRING_OR_COMMENT.sub(lambda found: " " * len(found[0]), text)

    def problem(position: int, what: str) -> str:
        line = text.count("\n", 0, position) + 1
        return f"{path}:{line}: {what}; see {PAGE}"

    for found in PRINTING.finditer(code):
        yield problem(found.start(), "only the CLI prints, so pass on a Notice or use a Logger")
    for found in FOR_THE_USER.finditer(code):
        if COMMAND.search(text, found.end(), call_end(code, found.end())):
            yield problem(found.start(), "only the CLI words a command, so give a Remedy")
