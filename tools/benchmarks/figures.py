"""The file in which a benchmark hands its figures to `tools/bench headline`."""

import argparse
import json
from dataclasses import asdict, dataclass
from pathlib import Path


@dataclass(frozen=True)
class Figure:
    figure: str
    unit: str
    martlet: float
    # A benchmark without a peer leaves this out.
    upstream: float | None = None


@dataclass(frozen=True)
class Figures:
    peers: str
    rows: list[Figure]

    def save(self, path: Path | None) -> None:
        """Does nothing without a path."""
        if path:
            path.write_text(json.dumps(asdict(self)))

    @classmethod
    def read(cls, path: Path) -> "Figures":
        saved = json.loads(path.read_text())
        return cls(saved["peers"], [Figure(**row) for row in saved["rows"]])


def add_json_option(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--json", type=Path, metavar="FILE", help="also write the figures there")
