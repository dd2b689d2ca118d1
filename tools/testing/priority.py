"""Orders the optional jobs of a run with a budget, as a pure function of the project's history."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

# Changes before the newest get at most this part of the time, so that the rotation goes on.
CHANGES_SHARE = 2 / 3
# The golden ratio's part of 2**32. Steps of it spread evenly around a ring, however few they are.
STEP = 2654435769


@dataclass(frozen=True)
class Candidate:
    # How the paths of the files begin that it covers.
    prefixes: tuple[str, ...]
    # How long it would take the whole host.
    seconds: float


def rotation(names: Sequence[str], turn: int) -> list[str]:
    """The names in a ring, from a place that follows from the turn. Each name is the first at least
    once in any run of three times as many turns as there are names."""
    ring = sorted(names)
    first = (turn * STEP) % 2**32 * len(ring) // 2**32
    return ring[first:] + ring[:first]


def order(candidates: Mapping[str, Candidate], changes: Sequence[Sequence[str]], turn: int,
          seconds: float) -> list[str]:
    """Returns every name once: first those that cover the changes, which are lists of paths with
    the newest first, and then the rotation. Within a change, a path that few jobs cover comes
    before one that many do. `seconds` is the time that there is for all of them."""
    ring = rotation(list(candidates), turn)
    chosen: list[str] = []
    left = CHANGES_SHARE * seconds
    for paths in changes:
        is_newest = not chosen
        groups = [[name for name in ring if path.startswith(candidates[name].prefixes)]
                  for path in sorted(paths)]
        for group in sorted(groups, key=len):
            for name in group:
                if name not in chosen and (is_newest or candidates[name].seconds <= left):
                    chosen.append(name)
                    left -= candidates[name].seconds
    return chosen + [name for name in ring if name not in chosen]
