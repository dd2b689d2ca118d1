"""Gives both systems of `tools/bench real` the same work in turn, and measures it."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from typing import Any, NamedTuple

from real_client import JSON, Side
from real_objects import named
from real_results import Results, Row
from real_servers import Server
from real_webhook import Webhook

SCALES = (1, 10)
CLIENTS = 4
Operation = Callable[[Side, int], Any]


class Measurement(NamedTuple):
    """Costs are CPU milliseconds per operation. The lists have an entry for each side."""

    everything: float
    server: float
    upstream: float
    answers: list[Any]
    converted: list[int]


class Bench:
    def __init__(self, martlet: Server, upstream: Server, results: Results,
                 stack: ExitStack) -> None:
        self.sides: list[Side] = [Side("Martlet", martlet), Side("kube-apiserver", upstream)]
        self.results: Results = results
        self.stack: ExitStack = stack
        self.pool: ThreadPoolExecutor = stack.enter_context(ThreadPoolExecutor(CLIENTS))
        self.section: str = ""

    def namespace(self, name: str) -> str:
        """Creates it, and returns its part of a path."""
        for side in self.sides:
            side.create("/api/v1/namespaces", named(name))
        return f"/namespaces/{name}"

    def concurrently(self, count: int, operation: Operation, side: Side) -> Any:
        """Returns the answer of the first operation."""
        return list(self.pool.map(partial(operation, side), range(count)))[0]

    def prepare(self, count: int, operation: Operation) -> None:
        """Makes operations that are not measured."""
        for side in self.sides:
            self.concurrently(count, operation, side)

    def measure(self, count: int, work: Callable[[Side], Any]) -> Measurement:
        """`work` makes `count` operations, and returns what must be equal on both sides."""
        costs, answers, converted = [], [], []
        for side in self.sides:
            side.settle()
            Webhook.converted.clear()
            before = side.cpu_seconds()
            answers.append(work(side))
            side.settle()
            costs.append([1000 * (end - start) / count
                          for start, end in zip(before, side.cpu_seconds(), strict=True)])
            converted.append(sum(Webhook.converted))
        (everything, server), (upstream, _) = costs
        return Measurement(everything, server, upstream, answers, converted)

    def add(self, name: str, size: int, *parts: Measurement, grows: bool = False,
            whole: bool = False) -> None:
        """A row of what the parts cost together. It compares the answers of the last one."""
        row = Row(self.section, name, size, sum(part.everything for part in parts),
                  sum(part.server for part in parts), sum(part.upstream for part in parts), whole)
        self.results.add(row, parts[-1].answers, grows)
        converted = parts[-1].converted
        print(f"{row}  objects converted: {converted}" if any(converted) else row, flush=True)

    def row(self, name: str, size: int, count: int, work: Callable[[Side], Any],
            grows: bool = False, whole: bool = False) -> Measurement:
        measured = self.measure(count, work)
        self.add(name, size, measured, grows=grows, whole=whole)
        return measured

    def repeat(self, name: str, size: int, count: int, operation: Operation,
               grows: bool = False, whole: bool = False) -> None:
        """A row of numbered operations from several clients."""
        self.row(name, size, count, partial(self.concurrently, count, operation), grows, whole)

    def reads(self, name: str, size: int, count: int, path: str, accept: str = JSON,
              digest: Callable[[bytes], Any] = bool, grows: bool = True) -> Measurement:
        """A row of equal requests from one client. The digests of the first must be equal."""
        def work(side: Side) -> Any:
            first = side.get(path, accept)
            for _ in range(count - 1):
                side.get(path, accept)
            return digest(first)

        return self.row(name, size, count, work, grows)
