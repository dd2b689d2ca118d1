"""Saves the figures of `tools/bench scale` in the manual."""

import os
import shlex
import subprocess
from dataclasses import dataclass
from pathlib import Path

from real_record import put_block

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/performance/kubernetes.md"


@dataclass
class Recorder:
    page: Path
    arguments: list[str]

    def rates(self, rows: dict[str, dict[str, str]], peers: str) -> None:
        self.put("rates", grid(rows), peers)

    def capacities(self, rows: dict[str, dict[str, str]]) -> None:
        self.put("capacity", [list(line) for line in zip(*grid(rows), strict=True)])

    def put(self, name: str, cells: list[list[str]], peers: str = "") -> None:
        """Replaces a whole table, so that all its figures are from one run."""
        commit = subprocess.run(["git", "-C", ROOT, "rev-parse", "--short", "HEAD"],
                                capture_output=True, text=True, check=False).stdout.strip()
        origin = [f"`tools/bench scale {shlex.join(self.arguments)}`",
                  commit and f"commit {commit}", f"{os.cpu_count()} cores", peers]
        lines = ["| " + " | ".join(line) + " |" for line in cells]
        lines.insert(1, "|---" * len(cells[0]) + "|")
        put_block(self.page, f"tools/bench scale: {name}",
                  ", ".join(filter(None, origin)) + ":\n\n" + "\n".join(lines))


def grid(rows: dict[str, dict[str, str]]) -> list[list[str]]:
    """A heading, and a line for each row of the benchmark. A figure that it lacks stays empty."""
    names = list(dict.fromkeys(name for figures in rows.values() for name in figures))
    return [["row", *names], *([f"`{row}`", *(figures.get(name, "") for name in names)]
                               for row, figures in rows.items())]
