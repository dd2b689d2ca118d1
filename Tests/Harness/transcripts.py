"""Reads the `console` blocks of a page, and types them into a shell.

docs/internals/testing.md, "Tutorials", describes how such a block is written.
"""

import contextlib
import os
import re
import shutil
import signal
import tempfile
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from cluster import BINARIES, ETCDCTL, KUBECTL, MARTLET, ROOT, Result, is_gone, run, wait_for

CLUSTERS: str = ".local/share/martlet/clusters"
OMITTED: str = "…"
BLOCK: str = r"(?m)((?:^<!-- .* -->\n)*)^ *```(.*)\n((?:.*\n)*?) *```$"
# The host, the command with its continued lines or its here-document, and then its output.
STEP: str = r"(\w*)\$ (.*<<'?END'?\n(?:.*\n)*?END|(?:.*\\\n)*.*)\n((?:(?!\w*\$ ).*\n)*)"


def normal_lines(text: str) -> list[str]:
    """Without empty lines and padding, because a column is as wide as its longest value."""
    return [" ".join(line.split()) for line in text.splitlines() if line.strip()]


@dataclass
class Step:
    # The name in the prompt; empty in a story of one machine.
    host: str
    command: str
    output: str
    # Text of `output` that matches one of these patterns stands for any other match of it.
    varying: list[str]
    waits: bool
    code: int
    # The command does not return, and `output` is what it prints at its start.
    keeps_running: bool
    heading: str

    def accepts(self, code: int, output: str) -> bool:
        """Whether the page shows this result, from its first line to its last."""
        pattern = "".join(r"(?:.*\n)*" if line == OMITTED else self.pattern(line) + "\n"
                          for line in normal_lines(self.output))
        text = "".join(line + "\n" for line in normal_lines(output))
        return code == self.code and re.fullmatch(pattern, text) is not None

    def pattern(self, line: str) -> str:
        marks = [OMITTED, *self.varying]
        result, end = "", 0
        for found in re.finditer("|".join(marks), line):
            mark = next(mark for mark in marks if re.compile(mark).match(line, found.start()))
            result += re.escape(line[end:found.start()])
            result += ".*" if mark == OMITTED else f"(?:{mark})"
            end = found.end()
        return result + re.escape(line[end:])


def steps(page: str) -> list[Step]:
    """Every command of a page. Raises ValueError for a block or a mark that would be ignored."""
    if "<!--" in re.sub(BLOCK, "", page):
        raise ValueError("a mark must stand directly above its block")
    found, heading = [], ""
    for marks, language, block, title in re.findall(BLOCK + r"|^#+ (.*)", page):
        heading = title or heading
        if title or language != "console" and marks.startswith("<!-- not typed: "):
            continue
        if language != "console" or not re.match(STEP, block):
            raise ValueError(f"a block that would not be run:\n{block}")
        varying, waits, code, keeps_running = [], False, 0, False
        for mark in re.findall("<!-- (.*) -->", marks):
            match mark.split(": ", 1):
                case ["varies", pattern]:
                    varying.append(pattern)
                case ["waits"]:
                    waits = True
                case ["keeps running"]:
                    keeps_running = True
                case ["exits", number]:
                    code = int(number)
                case _:
                    raise ValueError(f"unknown mark: {mark}")
        found += [Step(host, command, output, varying, waits, code, keeps_running, heading)
                  for host, command, output in re.findall(STEP, block)]
    return found


class Terminal:
    """A reader's shell in an empty home. It keeps its folder and variables between commands."""

    def __init__(self, enter: Sequence[str] = ()) -> None:
        """`enter` is a command that runs its arguments on another machine."""
        self.enter: Sequence[str] = enter
        self.started: list[int] = []
        self.home: Path = Path(tempfile.mkdtemp(prefix="martlet-e2e-"))
        (self.home / "bin").mkdir()
        (self.home / ".session").write_text("cd")
        helm = os.environ.get("MARTLET_TEST_HELM", "helm")
        for name, program in ("kubectl", KUBECTL), ("etcdctl", ETCDCTL), ("helm", helm):
            if path := shutil.which(program):
                (self.home / "bin" / name).symlink_to(path)
        # Nothing else is inherited, so no variable can lead a client to a real cluster.
        self.environment: dict[str, str] = {
            **{name: value for name, value in os.environ.items()
               if name.startswith(("MARTLET_", "SWIFT_"))},
            "HOME": str(self.home), "PATH": f"{self.home}/bin:{BINARIES}:{os.environ['PATH']}"}

    def provide(self, name: str, script: str) -> None:
        """Puts a shell script in the place of a program."""
        path = self.home / "bin" / name
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o755)

    def provide_checkout(self, name: str) -> None:
        """Makes a folder of the home a clone that is already built, with the real `tools/up`."""
        clone = self.home / name
        shutil.copytree(ROOT / "tools", clone / "tools")
        # It succeeds only for a program that is already there.
        (clone / "tools/build").write_text('#!/bin/sh\n[ "$1" = --product ] &&'
                                           ' test -x "$(dirname "$0")/../.build/release/$2"\n')
        (clone / "Sources").mkdir()
        shutil.copy(ROOT / "Package.swift", clone)
        (clone / "examples").symlink_to(ROOT / "examples")
        (clone / ".build/release").mkdir(parents=True)
        for program in "martlet", "martlet-shim", "raft-fuzz":
            (clone / ".build/release" / program).symlink_to(BINARIES / program)
        (clone / ".build/release/up.stamp").touch()

    def run(self, command: str) -> Result:
        """The result's `out` has both streams. A failure in any part of a pipe counts."""
        script = ("exec 2>&1; source ~/.session; set -aeo pipefail\n"
                  f"{command}\n"
                  # `set -e` alone passes over a failure before `&&`.
                  '(exit $?); { export -p; printf "cd %q" "$PWD"; } >~/.session')
        return run([*self.enter, "bash", "-c", script], check=False, input="", cwd=self.home,
                   env=self.environment, timeout=300)

    def start(self, command: str) -> Path:
        """Runs a command until `close`, as in a second terminal. Returns the file of its output."""
        log = self.home / f".output-{len(self.started)}"
        log.touch()
        self.started.append(int(self.run(f"setsid {command} >>{log} 2>&1 & echo $!").out))
        return log

    def type(self, step: Step) -> None:
        """Raises AssertionError unless the command answers as its page says."""
        command = f"cat {self.start(step.command)}" if step.keeps_running else step.command

        def attempt() -> bool:
            done = self.run(command)
            print(f"{step.host}$ {step.command}\n{done.out}", end="")
            if not step.accepts(done.code, done.out):
                raise AssertionError(f"{step.host}$ {step.command}\n{done}"
                                     f"but the page has exit {step.code}\n{step.output}")
            return True

        if step.waits or step.keeps_running:
            wait_for("the page's output", attempt, seconds=180)
        else:
            attempt()

    def close(self) -> None:
        """Also stops the clusters that a failed story has left running."""
        for pid in self.started:
            # The folder tells the process from a later one with the same id.
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                if Path(f"/proc/{pid}/cwd").readlink().is_relative_to(self.home):
                    os.kill(pid, signal.SIGTERM)
                    wait_for("it ends", partial(is_gone, pid))
        for log in *self.home.glob("*/*/up.log"), *self.home.glob(f"{CLUSTERS}/*/up.log"):
            run([MARTLET, "stop", "--now", "--data-dir", str(log.parent)], check=False, timeout=150)
        shutil.rmtree(self.home, ignore_errors=True)


def page(name: str, *headings: str) -> list[Step]:
    """The commands of a page below docs, or only those under some of its headings."""
    found = steps((ROOT / "docs" / name).read_text())
    if missing := set(headings) - {step.heading for step in found}:
        raise ValueError(f"{name} has no commands under {missing}")
    return [step for step in found if not headings or step.heading in headings]


def follow(commands: Sequence[Step], terminals: Mapping[str, Terminal],
           before: Mapping[str, Callable[[], object]] | None = None) -> None:
    """Types each command on its host. `before` has, by heading, what happens ahead of a section."""
    pending = dict(before or {})
    for step in commands:
        if step.heading in pending:
            pending.pop(step.heading)()
        terminals[step.host].type(step)
    if pending or not commands:
        raise ValueError(f"no commands, or none under {list(pending)}")
