"""The loads of the sustained rows: how they fill a store, and how they keep writing to it."""

import json
import math
import statistics
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from itertools import count
from typing import Any, NamedTuple

from bench_kubernetes import API_CLIENTS, api_server, checked_writes
from bench_load import load
from bench_peer import Peer

STORE_BYTES = 1_000_000_000
KEYS_MIN = 50_000
# The writes between two compactions add this share of the store's size, unless they would be more
# than so many: with one request in flight, and with more.
INTERVAL_SHARE = 0.125
SERIAL_INTERVAL_WRITES_MAX = 5000
INTERVAL_WRITES_MAX = 20_000
API_SERVER_INTERVAL_SECONDS = 15
# The clients of kube-apiserver get their pods in batches, between which they look at the clock.
API_SERVER_BATCH_PODS = 400
COMPACTIONS_MIN = 3
FILL_IN_FLIGHT = 64
# The number of writes ends a run. This only ends one that hangs.
LIMIT_MILLISECONDS = 6 * 3_600_000


@dataclass(frozen=True)
class Values:
    """One source of values in store-bench."""

    size: int
    mean_bytes: float
    flags: dict[str, Any]


class Outcome(NamedTuple):
    writes: int
    seconds: float
    p99_ms: float
    compactions: int
    # Every member must have compacted this far at least.
    compact_revision: int


# Writes for so many compaction intervals, and enters the context for just that time. The last
# argument is the number of compactions that the caller needs.
Writer = Callable[[int, AbstractContextManager[None], int], Outcome]


def population(mean_bytes: float, filler_bytes: float, scale: float) -> tuple[int, int]:
    """The number of objects that are updated, and of small ones that only add the missing keys."""
    store_bytes, keys = scale * STORE_BYTES, math.ceil(scale * KEYS_MIN)
    objects = math.ceil(store_bytes / mean_bytes)
    if objects < keys:
        objects = math.ceil((store_bytes - keys * filler_bytes) / (mean_bytes - filler_bytes))
    objects = max(objects, FILL_IN_FLIGHT)
    return objects, max(0, keys - objects)


def interval_writes(mean_bytes: float, in_flight: int, scale: float) -> int:
    most = SERIAL_INTERVAL_WRITES_MAX if in_flight == 1 else INTERVAL_WRITES_MAX
    return math.ceil(scale * min(most, STORE_BYTES * INTERVAL_SHARE / mean_bytes))


def fill(peer: Peer, values: Values, filler: Values, scale: float) -> int:
    """Returns the number of objects with these values."""
    objects, fillers = population(values.mean_bytes, filler.mean_bytes, scale)
    for source, keys in (filler, fillers), (values, objects):
        if keys:
            load(peer, "kubernetes", 1, min(keys, FILL_IN_FLIGHT), LIMIT_MILLISECONDS, keys=keys,
                 requests=keys, value_bytes=source.size, **source.flags)
    return objects


@contextmanager
def updates(peer: Peer, values: Values, objects: int, in_flight: int, scale: float,
            seeds: Iterator[int]) -> Iterator[Writer]:
    """Guarded updates with watches, lists and compactions, from store-bench."""
    interval = interval_writes(values.mean_bytes, in_flight, scale)

    def write(intervals: int, around: AbstractContextManager[None], _: int) -> Outcome:
        report = load(peer, "kubernetes", 1, in_flight, LIMIT_MILLISECONDS, around=around,
                      keys=objects, requests=intervals * interval, compaction_writes=interval,
                      seed=next(seeds), value_bytes=values.size, **values.flags)
        if (report["writes"], report["compactions"]) != (intervals * interval, intervals - 1):
            raise RuntimeError(f"{peer.kind} has not finished {intervals} intervals of {interval}"
                               f" writes: {report}")
        return Outcome(report["writes"], report["seconds"], report["p99_ms"],
                       report["compactions"], report["compact_revision"])

    yield write


def api_server_compactions(peer: Peer) -> int:
    """kube-apiserver writes this key in each round, and compacts in all but the first."""
    answer = json.loads(peer.etcdctl("get", "compact_rev_key", "-w", "json").stdout)
    return sum(found["version"] - 1 for found in answer.get("kvs", []))


@contextmanager
def api_server_pods(peer: Peer, scale: float) -> Iterator[Writer]:
    """Pods that come and go through the real kube-apiserver, which compacts by the clock."""
    seconds = math.ceil(scale * API_SERVER_INTERVAL_SECONDS)
    pods = max(API_CLIENTS, math.ceil(scale * API_SERVER_BATCH_PODS))
    batches = (range(first, first + pods) for first in count(0, pods))

    def write(intervals: int, around: AbstractContextManager[None], compactions: int) -> Outcome:
        before, revision = api_server_compactions(peer), peer.revision()
        durations: list[float] = []
        with around:
            start, sent = time.monotonic(), 0
            # A short run goes on until the API server has had time for its compactions.
            end = start + (compactions + 2) * seconds if compactions else start
            while sent < intervals or time.monotonic() < end:
                durations += server.run_clients(next(batches))
                sent += 1
            elapsed = time.monotonic() - start
            made = api_server_compactions(peer) - before
        return Outcome(checked_writes(peer, revision, sent * pods), elapsed,
                       1000 * statistics.quantiles(durations, n=100, method="inclusive")[-1], made,
                       revision + 1)

    with api_server(peer, f"--etcd-compaction-interval={seconds}s") as server:
        yield write


def check_compactions(peer: Peer, outcome: Outcome) -> None:
    if outcome.compactions < COMPACTIONS_MIN:
        raise RuntimeError(f"{peer.kind} saw {outcome.compactions} compactions, and a row needs"
                           f" {COMPACTIONS_MIN}")
    reached = min(peer.metric("etcd_debugging_mvcc_compact_revision"))
    if reached < outcome.compact_revision:
        raise RuntimeError(f"a member of {peer.kind} has compacted to revision {reached:.0f}, not"
                           f" to {outcome.compact_revision}")
