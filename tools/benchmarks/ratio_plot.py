"""Draws benchmark ratios and their targets as an SVG bar chart."""

import math
from html import escape
from pathlib import Path
from typing import NamedTuple

LEFT, WIDTH, TOP, ROW = 380, 460, 62, 30


class Ratio(NamedTuple):
    subject: str
    value: float
    target: float


def plot(path: Path, title: str, ratios: list[Ratio]) -> None:
    """The axis is logarithmic. Bars start at 1, where both systems are equal."""
    values = [1, 2, *(value for one in ratios for value in (one.value, one.target))]
    low, high = math.floor(math.log2(min(values))), math.ceil(math.log2(max(values)))
    bottom = TOP + ROW * len(ratios)

    def x(value: float) -> int:
        return round(LEFT + WIDTH * (math.log2(value) - low) / (high - low))

    def text(left: int, top: int, anchor: str, words: str) -> str:
        return f'<text x="{left}" y="{top}" text-anchor="{anchor}">{escape(words)}</text>'

    def box(left: int, top: int, width: int, height: int, color: str) -> str:
        return f'<rect x="{left}" y="{top}" width="{width}" height="{height}" fill="{color}"/>'

    width, height = LEFT + WIDTH + 70, bottom + 32
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" '
             f'viewBox="0 0 {width} {height}" font-family="sans-serif" font-size="13">',
             box(0, 0, width, height, "white"), text(width // 2, 24, "middle", title),
             text(width // 2, 44, "middle", "Longer is better. Red marks are targets.")]
    for tick in (2.0 ** power for power in range(low, high + 1)):
        parts += [box(x(tick), TOP, 1, bottom - TOP, "black" if tick == 1 else "#ddd"),
                  text(x(tick), bottom + 18, "middle", f"{tick:g}x")]
    for number, (subject, value, target) in enumerate(ratios):
        top = TOP + ROW * number
        parts += [text(LEFT - 10, top + 20, "end", subject),
                  box(min(x(1), x(value)), top + 6, abs(x(value) - x(1)), 18, "#7095b8"),
                  box(x(target) - 1, top + 3, 3, 24, "#c0392b"),
                  text(width - 10, top + 20, "end", f"{value:.1f}x")]
    path.write_text("\n".join([*parts, "</svg>\n"]))
