"""The node agent's three targets, for this build and optionally another, in turns.

Each turn is a new cluster. It measures the idle agent's memory, pod start against the bare CRI
calls, and the same while other pods wait for a mount.nfs that never answers. Needs root.
"""

import argparse
import contextlib
import fcntl
import json
import os
import pathlib
import statistics
import subprocess
import sys
import time

from cluster import BINARIES, Cluster, wait_for
from images import BUSYBOX
from wire import Connection

from pod_start import PODS, bare_start, martlet_start
from service_load import Client

ROWS = {
    "memory": "idle agent, MiB private",
    "bare": "bare CRI calls, ms",
    "start": "pod start, ms",
    "ratio": "  against the bare calls (target: 1.3)",
    "stuck": "pod start beside stuck pods, ms",
    "slowdown": "  against its usual time (target: 1.5)",
    "mounts": "  mounts that were waiting",
}


def stuck_pod(number: int) -> dict[str, object]:
    main = {"name": "main", "image": BUSYBOX, "command": ["sleep", "600"],
            "volumeMounts": [{"name": "share", "mountPath": "/share"}]}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"stuck-{number}"},
            "spec": {"nodeName": "node-1", "containers": [main],
                     "volumes": [{"name": "share", "nfs": {"server": "localhost", "path": "/x"}}]}}


def turn(pods: int, stuck: int) -> dict[str, float]:
    """A start beside the stuck pods that takes over 30 s counts as infinite."""
    with contextlib.ExitStack() as cleanup:
        cluster = Cluster(replicas=1, flags=[
            "--runtime=containerd", f"--kubelet-arg=max-pods={stuck + 2 * pods + 1}"])
        cleanup.callback(cluster.close)
        directory = pathlib.Path(cluster.directory)
        scratch = directory.parent
        mounts, mock = scratch / "mounts", scratch / "mount.nfs"
        mounts.touch()
        mock.write_text(f"#!/bin/sh\necho >>{mounts}\nexec flock -s {scratch}/lock false\n")
        mock.chmod(0o755)
        lock = cleanup.enter_context((scratch / "lock").open("w"))
        fcntl.flock(lock, fcntl.LOCK_EX)
        cluster.up(env={"PATH": f"{scratch}:{os.environ['PATH']}"})
        # The allocator returns free memory after a second.
        time.sleep(3)
        words = pathlib.Path(f"/proc/{cluster.pid('node-1')}/status").read_text().split()
        memory = int(words[words.index("RssAnon:") + 1]) / 1024
        runtime = Connection(os.readlink(directory / "node-1/containerd.sock"))
        cleanup.callback(runtime.close)
        writer, watcher = (Client(directory, cluster.api_port) for _ in range(2))
        # The first pair warms up.
        pairs = [(bare_start(runtime, b"bare-%d" % number, directory, cleanup),
                  martlet_start(writer, watcher, f"pod-{number}"))
                 for number in range(pods + 1)][1:]
        bare, start = (statistics.median(times) for times in zip(*pairs, strict=True))
        for number in range(stuck):
            writer.send("POST", PODS, stuck_pod(number))
        # An agent that stalls never begins them all.
        with contextlib.suppress(AssertionError):
            wait_for("the mounts", lambda: mounts.stat().st_size >= stuck, seconds=10)
        waiting = mounts.stat().st_size
        try:
            beside = statistics.median(
                [martlet_start(writer, watcher, f"other-{number}") for number in range(pods)])
        except RuntimeError:
            beside = float("inf")
        return {"memory": memory, "bare": 1000 * bare, "start": 1000 * start,
                "ratio": start / bare, "stuck": 1000 * beside, "slowdown": beside / start,
                "mounts": waiting}


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench node-targets", description=__doc__)
    parser.add_argument("--against", metavar="FOLDER", help="the programs of another build")
    parser.add_argument("--rounds", type=int, default=1, choices=range(1, 21), metavar="1..20")
    parser.add_argument("--pods", type=int, default=9, choices=range(1, 51), metavar="1..50")
    parser.add_argument("--stuck", type=int, default=100, choices=range(1, 141), metavar="1..140")
    parser.add_argument("--turn", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args(arguments)
    if options.turn:
        print(json.dumps(turn(options.pods, options.stuck)))
        return 0
    builds = {"this": str(BINARIES), **({"other": options.against} if options.against else {})}
    results: dict[str, list[dict[str, float]]] = {name: [] for name in builds}
    loads = [os.getloadavg()[0]]
    for number in range(options.rounds):
        for name in sorted(builds, reverse=number % 2 == 0):
            began = time.monotonic()
            output = subprocess.check_output(
                [str(pathlib.Path(__file__).parents[1] / "isolated"), sys.executable, sys.argv[0],
                 "node-targets", "--turn", *arguments],
                env={**os.environ, "MARTLET_TEST_BINARIES": builds[name]})
            results[name].append(json.loads(output.splitlines()[-1]))
            print(f"round {number + 1} of {name} took {time.monotonic() - began:.0f} s", flush=True)
    loads.append(os.getloadavg()[0])
    print(f"{'each round':40}" + "".join(f"{name:>{10 * options.rounds}}" for name in builds))
    for key, label in ROWS.items():
        print(f"{label:40}" + "".join(
            f"{one[key]:10.2f}" for name in builds for one in results[name]))
    print(f"load average: {loads[0]:.1f} before, {loads[1]:.1f} after")
    return 0
