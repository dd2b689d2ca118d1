"""Server CPU per store put and get, or per API create and get, beside another build of Martlet.

Both builds run at once, and take short turns in alternating order. A row gives the median ratio of
two neighboring turns and its 95 % interval. Servers are started anew for each round."""

import argparse
import math
import shutil
import statistics
import subprocess
import tempfile
from collections.abc import Callable
from contextlib import ExitStack, closing, suppress
from itertools import count
from pathlib import Path

from api import System, Work, threaded
from bench_load import h2load
from bench_peer import Peer
from cluster import MARTLET, free_ports, wait_for
from scale_systems import Server, cpu_seconds
from wire import field, put

# Each takes one turn, and returns CPU microseconds per request.
Loads = dict[str, Callable[[], float]]
TURNS, CLIENTS, PODS = 8, 16, 300


class Store(Peer):
    """One replica, with an exact clock."""

    def leader(self) -> int:
        return 0

    def cpu_seconds(self) -> float:
        return sum(map(cpu_seconds, self.pids()))


def store_loads(program: Path, stack: ExitStack) -> Loads:
    store, key = stack.enter_context(closing(Store("martlet", 1, program))), b"/bench/000000000"
    return {"put": lambda: 1000 * h2load(store, "Put", put(key, b"v" * 256), 10_000)["cpu"],
            "get": lambda: 1000 * h2load(store, "Range", field(1, key), 10_000)["cpu"]}


def start_api(program: Path, stack: ExitStack) -> Server:
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="martlet-cpu-")))
    port = free_ports(10)
    process = stack.enter_context(subprocess.Popen(
        [program, "up", f"--data-dir={folder}", "--replicas=1", "--nodes=0", f"--store-port={port}",
         f"--api-port={port + 3}", "--runtime=process",
         "--disable=proxy,dns,ingress,scheduler,controllers"],
        stdout=subprocess.DEVNULL))
    stack.callback(process.terminate)

    def ready() -> Server | None:
        with suppress(OSError):
            server = Server(port + 3, folder / "pki", process.pid)
            stack.callback(server.connection.close)
            if server.send("GET", "/readyz").code == 200:
                return server
        return None

    server: Server = wait_for(str(program), ready)
    return server


def api_loads(program: Path, stack: ExitStack) -> Loads:
    """The rows of `tools/bench api`. A turn of gets reads each of the newest pods once."""
    system = System(start_api(program, stack),
                    argparse.Namespace(pods=PODS, watches=500, clients=CLIENTS), stack)
    # This starts the cache of pods, as in a running cluster.
    system.count("id%3D0")
    system.turn(threaded(System.create), range(PODS), CLIENTS)
    system.sample_protobuf()

    def load(work: Work) -> Callable[[], float]:
        starts = count(PODS, PODS)

        def turn() -> float:
            first, before = next(starts), system.cpu_seconds()
            work(system, range(first, first + PODS), CLIENTS)
            return 1e6 * (system.cpu_seconds() - before) / PODS

        return turn

    return {"create a pod": load(threaded(System.create)), "get a pod": load(threaded(System.get)),
            "get a pod, protobuf": load(System.get_protobuf),
            "create a pod, protobuf": load(System.create_protobuf)}


def median_interval(values: list[float]) -> tuple[float, float]:
    """The 95 % interval of the sign test, which assumes no distribution."""
    ordered = sorted(values)
    outside = max(0, math.floor((len(values) - 1 - 1.96 * math.sqrt(len(values))) / 2))
    return ordered[outside], ordered[-1 - outside]


def main(arguments: list[str]) -> int:
    parts = {"store": store_loads, "api": api_loads}
    parser = argparse.ArgumentParser(prog="tools/bench cpu", description=__doc__)
    parser.add_argument("part", choices=parts)
    parser.add_argument("folder", type=Path, help="the programs of the other build")
    parser.add_argument("--rounds", type=int, default=6,
                        help=f"of {TURNS} turns each (default: %(default)s)")
    options = parser.parse_args(arguments)
    programs = [Path(MARTLET), options.folder.absolute() / "martlet"]
    if not programs[1].is_file():
        parser.error(f"{programs[1]} does not exist")
    if options.rounds < 1:
        parser.error("--rounds must be positive")
    if not shutil.which("h2load") or not shutil.which("curl"):
        parser.error("it needs h2load and curl: apt-get install nghttp2-client curl")
    costs: dict[str, tuple[list[float], list[float]]] = {}
    for number in range(options.rounds):
        with ExitStack() as stack:
            order = [number % 2, 1 - number % 2]
            loads = {side: parts[options.part](programs[side], stack) for side in order}
            for _ in range(TURNS):
                for name in loads[0]:
                    for side in order:
                        costs.setdefault(name, ([], []))[side].append(loads[side][name]())
                order.reverse()
    for name, (ours, theirs) in costs.items():
        ratios = [one / other for one, other in zip(ours, theirs, strict=True)]
        low, high = median_interval(ratios)
        print(f"{name}: this build {statistics.mean(ours):.1f} us on average, the other "
              f"{statistics.mean(theirs):.1f} us; median {statistics.median(ratios):.3f}x "
              f"({low:.3f} to {high:.3f})")
    return 0
