"""Saves the figures of `tools/bench scale` in the manual."""

import os
import shlex
from dataclasses import dataclass, field
from pathlib import Path

from cluster import BINARIES
from headline import MEASURED, git
from real_record import put_block

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/performance/kubernetes.md"


def source_of(programs: Path = BINARIES) -> str:
    """Names the commit only for this tree's optimized build, and only if the tree is clean."""
    is_own = programs == ROOT / ".build/optimized/release" and (ROOT / ".git").exists()
    if not is_own or git("status", "--porcelain", "--", *MEASURED):
        return "programs of an unknown commit"
    return "commit " + git("rev-parse", "--short=8", "HEAD")


@dataclass
class Recorder:
    page: Path
    arguments: list[str]
    # It is read before the run, during which the tree may move on.
    source: str = field(default_factory=source_of)

    def rates(self, rows: dict[str, dict[str, str]], peers: str) -> None:
        self.put("rates", grid(rows), peers)

    def capacities(self, rows: dict[str, dict[str, str]]) -> None:
        self.put("capacity", [list(line) for line in zip(*grid(rows), strict=True)])

    def put(self, name: str, cells: list[list[str]], peers: str = "") -> None:
        """Replaces a whole table, so that all its figures are from one run."""
        origin = [f"`tools/bench scale {shlex.join(self.arguments)}`",
                  self.source, f"{os.cpu_count()} cores", peers]
        lines = ["| " + " | ".join(line) + " |" for line in cells]
        lines.insert(1, "|---" * len(cells[0]) + "|")
        put_block(self.page, f"tools/bench scale: {name}",
                  ", ".join(filter(None, origin)) + ":\n\n" + "\n".join(lines))


def grid(rows: dict[str, dict[str, str]]) -> list[list[str]]:
    """A heading, and a line for each row of the benchmark. A figure that it lacks stays empty."""
    names = list(dict.fromkeys(name for figures in rows.values() for name in figures))
    return [["row", *names], *([f"`{row}`", *(figures.get(name, "") for name in names)]
                               for row, figures in rows.items())]
