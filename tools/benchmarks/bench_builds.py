"""Martlet beside itself: two builds, and one build with and without authentication."""

import json
import statistics
import subprocess
import tempfile
import time
import urllib.request

import bench_store
from bench_load import filled, h2load, load
from bench_peer import BINARIES, Peer
from wire import field, put


def saved(peer, keys):
    """Servers' CPU milliseconds to write a snapshot of so many keys and send it to a client."""
    filled(peer, keys)
    with tempfile.TemporaryDirectory() as folder:
        servers = peer.cpu_seconds()
        subprocess.run(
            [peer.binary, "store", "snapshot", "save", f"{folder}/all", "--endpoints",
             peer.endpoint()], check=True, stdout=subprocess.DEVNULL)
        return 1000 * (peer.cpu_seconds() - servers)


def against(arguments):
    """This build beside another one of Martlet."""
    kinds = {"this build": BINARIES / "martlet", "the other": arguments.binary}
    figures = {}

    def note(kind, name, value):
        figures.setdefault(name, {}).setdefault(kind, []).append(value)

    key, time_up = b"/bench/000000000", {"milliseconds": arguments.milliseconds}
    for _ in range(arguments.rounds):
        for kind, binary in kinds.items():
            peer = Peer("martlet", arguments.replicas, binary)
            try:
                time.sleep(1)
                note(kind, "private MB idle", peer.private_mb())
                for name, path, message in (("put", "Put", put(key, b"v" * 256)),
                                            ("get", "Range", field(1, key))):
                    note(kind, f"CPU us a {name}", 1000 * h2load(peer, path, message, 60_000)["cpu"])
                for name, workload, streams in (
                        ("put of a random key", "put", 20), ("transaction", "transaction", 2)):
                    report = load(peer, workload, 50, streams, **time_up)
                    note(kind, f"CPU us a {name}", 1000 * report["cpu"])
                    note(kind, f"{name}: requests/s", report["per_second"])
                note(kind, "private MB after the load", peer.private_mb())
                note(kind, "CPU ms a snapshot of 200,000 keys and what else there is",
                     saved(peer, 200_000))
            finally:
                peer.close()
    for name, both in figures.items():
        ours, theirs = (statistics.median(both[kind]) for kind in kinds)
        print(f"{name}: this build {ours:.1f}, the other {theirs:.1f}, {ours / theirs:.2f}x")


def login(endpoint, name, password):
    body = json.dumps({"name": name, "password": password}).encode()
    with urllib.request.urlopen(f"http://{endpoint}/v3/auth/authenticate", body) as answer:
        return json.load(answer)["token"]


def authenticated(arguments):
    """Puts with a token of a user who may, and puts of the same store while it is open to all."""
    peer = Peer("martlet", arguments.replicas)
    kinds = ("warm", "open", "authenticated")
    rates, cpu = {kind: [] for kind in kinds}, {kind: [] for kind in kinds}

    def measure(kind, **flags):
        report = load(peer, "put", milliseconds=arguments.milliseconds, **flags)
        rates[kind].append(report["per_second"])
        cpu[kind].append(report["cpu"])

    try:
        for line in ("user add root:pw", "user grant-role root root", "role add benches",
                     "role grant-permission benches readwrite /bench/ --prefix=true",
                     "user add bench:pw", "user grant-role bench benches"):
            peer.etcdctl(*line.split())
        measure("warm")
        for number in range(arguments.rounds):
            # Each is the first as often: a snapshot that one began may go on beside the other.
            if number % 2 == 0:
                measure("open")
            peer.etcdctl("auth", "enable")
            peer.user = "root:pw"
            measure("authenticated", token=login(peer.endpoint(), "bench", "pw"))
            peer.etcdctl("auth", "disable")
            peer.user = None
            if number % 2 == 1:
                measure("open")
    finally:
        peer.close()
    for name, figures, digits in (("requests/s", rates, 0), ("server CPU ms", cpu, 4)):
        ours, theirs = (statistics.median(figures[kind]) for kind in ("authenticated", "open"))
        verdict = ""
        if figures is rates:
            verdict = f" (goal >= 0.95x {'met' if ours >= 0.95 * theirs else 'MISSED'})"
        bench_store.say(f"put 256 B, random keys 50x20, {name}: with a token {ours:.{digits}f},"
                        f" open {theirs:.{digits}f}, {ours / theirs:.2f}x{verdict}")
    if arguments.record:
        bench_store.record()


def add_command(commands):
    command = commands.add_parser("against")
    command.add_argument("binary")
    command.add_argument("--rounds", type=int, default=5)
    command.add_argument("--replicas", type=int, default=1)
    command.add_argument("--milliseconds", type=int, default=3000)
    command.set_defaults(run=against)
    command = commands.add_parser("auth")
    command.add_argument("--rounds", type=int, default=5)
    command.add_argument("--replicas", type=int, default=3)
    command.add_argument("--milliseconds", type=int, default=2000)
    command.add_argument("--record", action="store_true")
    command.set_defaults(run=authenticated)
