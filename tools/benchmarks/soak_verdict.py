"""Decides from a gauge's samples, one after each round, whether it levels off. It does no IO."""

import enum
from collections.abc import Sequence
from statistics import median

ROUNDS_MIN: int = 12


class Verdict(enum.Enum):
    GROWS = "grows"
    NOT_KNOWN = "not known"
    CONTAINERD = "containerd's known growth"
    BELOW_LIMIT = "below its limit"
    LEVEL = "level"

    @property
    def passes(self) -> bool:
        return self in (Verdict.LEVEL, Verdict.BELOW_LIMIT, Verdict.CONTAINERD)


def thirds(samples: Sequence[int]) -> tuple[Sequence[int], Sequence[int], Sequence[int]]:
    """The first, which warms the cluster up, also takes the remainder. It needs three samples."""
    length = len(samples) // 3
    return samples[:-2 * length], samples[-2 * length:-length], samples[-length:]


def growth(samples: Sequence[int]) -> float:
    """The change in one round, from the middle third to the last."""
    _, middle, last = thirds(samples)
    return (median(last) - median(middle)) / len(last)


def judge(samples: Sequence[int], slack: int = 0, limit: int | None = None,
          known_growth: int | None = None) -> Verdict:
    """A rise of up to `slack` is noise. `limit` is where the product cuts the gauge back, and
    `known_growth` is the most that a known leak of containerd's adds in a round."""
    if len(samples) < ROUNDS_MIN:
        return Verdict.NOT_KNOWN
    first, middle, last = thirds(samples)
    has_new_high = max(median(last), min(last[-2:])) > max(middle) + slack
    # One spike in the middle must not hide a rise.
    has_new_floor = min(last) > median(middle) + slack
    # Nor must noise, which spreads both thirds.
    rises = sum(late > early + slack for late in last for early in middle)
    if not has_new_high and not has_new_floor and rises < 0.75 * len(last) * len(middle):
        return Verdict.LEVEL
    if limit is not None and max(samples) <= limit:
        return Verdict.BELOW_LIMIT
    if known_growth is not None and max(last) - min(middle) <= known_growth * 2 * len(last):
        return Verdict.CONTAINERD
    # A single step may be a table that has doubled, or the first of many.
    is_steady = median(first) < median(middle) < median(last)
    return Verdict.GROWS if is_steady else Verdict.NOT_KNOWN
