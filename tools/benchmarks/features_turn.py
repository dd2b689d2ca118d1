"""What a feature of `tools/bench features` is, and the one call of it that a turn measures."""

import enum
import json
import re
import resource
import shlex
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any, NamedTuple

import wire
from api_client import Client
from cluster import KUBECTL, MARTLET, Cluster, run
from features_data import GROWTH, Application, Object
from features_meter import Cost, metered
from features_site import MERGE, PATIENCE_SECONDS, Site, ask, edit, revision

PROGRAMS: dict[str, str] = {"martlet": MARTLET, "kubectl": KUBECTL}


class Scope(enum.Enum):
    """What a feature is about. The value is how much more the large cluster has of that."""

    PART = 1
    WHOLE = GROWTH


class Edit(NamedTuple):
    """Two revisions. A write through the API may take more than one."""

    before: int
    after: int


def expect(is_right: object, answer: object) -> None:
    """Raises AssertionError with the beginning of a wrong answer."""
    if not is_right:
        raise AssertionError(f"wrong answer: {str(answer)[:600]}")


class Turn:
    """Both sizes get turns with the same numbers, and so ask about the same objects."""

    def __init__(self, site: Site, number: int, stack: ExitStack) -> None:
        self.site: Site = site
        self.number: int = number
        self.stack: ExitStack = stack
        self.cost: Cost | None = None
        # No other turn has this name or this path.
        self.fresh: str = f"turn-{number}"
        self.file: Path = site.folder / self.fresh
        place = number % len(site.quiet.applications)
        self.quiet: Application = site.quiet.applications[place]
        self.busy: Application = site.busy.applications[place]

    @cached_property
    def api(self) -> Client:
        """A connection whose handshake and authentication are over."""
        api = Client(self.site.cluster, admin=True)
        ask(api, "GET", "/version")
        return api

    @cached_property
    def store(self) -> wire.Connection:
        return self.stack.enter_context(closing(wire.Connection(self.site.store.store_port)))

    @cached_property
    def edit(self) -> Edit:
        """The first use of this edits the busy application's ConfigMap."""
        return Edit(revision(self.api),
                    edit(self.api, self.site.busy.name, self.busy.name, self.fresh))

    def fill_in(self, text: str) -> str:
        """The text may name this turn's attributes as `{t.fresh}`, and the site's as `{s.pods}`."""
        return text.format(t=self, s=self.site)

    @contextmanager
    def measuring(self, servers: Cluster | None) -> Iterator[Cost]:
        assert self.cost is None, "a turn measures one call"
        with metered([servers.process.pid] if servers and servers.process else []) as self.cost:
            yield self.cost

    @contextmanager
    def requesting(self, servers: Cluster) -> Iterator[None]:
        """The client is this thread."""
        with self.measuring(servers) as cost:
            before = time.thread_time()
            yield
            cost.client_cpu_ms = 1000 * (time.thread_time() - before)

    def program(self, words: list[str], servers: Cluster | None, input: str = "",
                codes: tuple[int, ...] = (0,)) -> str:
        """Measures a program, and returns what it has printed."""
        def children_seconds() -> float:
            return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])

        # A child of this process would count this process's memory in its own peak.
        report = self.site.folder / "peak"
        with self.measuring(servers) as cost:
            before = children_seconds()
            done = run(["time", "--quiet", "--format=%M", f"--output={report}", *words],
                       input=input, env=self.site.environment, check=False,
                       timeout=PATIENCE_SECONDS)
            cost.client_cpu_ms = 1000 * (children_seconds() - before)
        expect(done.code in codes, f"exit {done.code}: {done.err}{done.out}")
        cost.client_peak_mb = int(report.read_text()) * 1024 / 1e6
        return str(done.out + done.err)

    def command(self, line: str, input: str = "", codes: tuple[int, ...] = (0,)) -> str:
        """Measures `martlet` or `kubectl` on the cluster."""
        program, *words = shlex.split(self.fill_in(line))
        return self.program([PROGRAMS[program], *words], self.site.cluster, input, codes)

    def send(self, method: str, path: str, body: Any, headers: dict[str, str]) -> Any:
        """Returns the response, which is still to be read."""
        kind = MERGE if method == "PATCH" else {"Content-Type": "application/json"}
        self.api.connection.request(method, path, body, kind | headers)
        return self.api.connection.getresponse()

    def request(self, line: str, body: Any = None, headers: dict[str, str] | None = None) -> str:
        """Measures a request such as `GET /version`, and returns the answer's body."""
        _ = self.api
        method, path = self.fill_in(line).split()
        data = None if body is None else json.dumps(body).encode()
        with self.requesting(self.site.cluster):
            response = self.send(method, path, data, headers or {})
            answer: bytes = response.read()
        expect(response.status < 300, answer)
        return answer.decode()

    def watch(self, path: str, since: int | str, is_done: Callable[[Object], bool]) -> None:
        """Reads events until one of them is the last. It measures nothing by itself."""
        query = f"watch=true&resourceVersion={since}&timeoutSeconds={PATIENCE_SECONDS}"
        with closing(self.send("GET", f"{path}&{query}", None, {})) as events:
            expect(any(is_done(json.loads(line)) for line in events), f"{path} has ended")
        self.api.connection.close()


Action = Callable[[Turn], None]


@dataclass(frozen=True)
class Feature:
    interface: str
    name: str
    scope: Scope
    # It prepares, measures one call, and raises AssertionError if the answer is wrong.
    action: Action

    @property
    def title(self) -> str:
        return f"{self.interface}: {self.name}"


def question(line: str, pattern: str, count: str | None = None) -> Action:
    """A command or a request whose answer matches the pattern, that many times if a count is given.

    All three texts are filled in for the turn."""
    def action(turn: Turn) -> None:
        answer = turn.command(line) if line.split()[0] in PROGRAMS else turn.request(line)
        found = len(re.findall(turn.fill_in(pattern), answer, re.MULTILINE))
        expect(found == int(turn.fill_in(count)) if count else found,
               f"{found} matches of {turn.fill_in(pattern)} in {answer}")

    return action


def features(interface: str, scope: Scope, actions: dict[str, Action]) -> list[Feature]:
    return [Feature(interface, name, scope, action) for name, action in actions.items()]
