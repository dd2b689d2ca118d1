"""Pod start with a cached image, against the bare CRI calls on the same containerd.

Martlet: from sending the Pod to seeing it Ready on a watch, scheduling included.
Bare: RunPodSandbox, CreateContainer and StartContainer. The two take turns.
"""

import argparse
import contextlib
import json
import os
import pathlib
import statistics
import time

from cluster import Cluster
from images import BUSYBOX
from wire import Connection, field, fields

from service_load import Client

PODS = "/api/v1/namespaces/default/pods"


def call(runtime: Connection, method: str, request: bytes) -> bytes:
    """Returns the id in the response, if it has one."""
    response = bytearray()
    runtime.call(f"/runtime.v1.RuntimeService/{method}", request,
                 lambda _, part: response.extend(part))
    return bytes(fields(response[5:]).get(1, [b""])[0])


def bare_start(runtime: Connection, name: bytes, directory: pathlib.Path,
               cleanup: contextlib.ExitStack) -> float:
    # The same cgroup parent and namespaces as the agent asks for; see cri.proto for the numbers.
    identity = json.loads((directory / "cluster.json").read_text())["clusterID"]
    root = "/" if os.path.exists("/sys/fs/cgroup/cgroup.controllers") else ""
    parent, logs = f"{root}martlet-{identity}-node-1".encode(), directory.parent
    own_pids = field(2, 1)
    sandbox = (field(1, field(1, name) + field(2, name) + field(3, b"bare")) + field(2, name)
               + field(3, bytes(logs)) + field(8, field(1, parent) + field(2, field(1, own_pids))))
    container = (field(1, field(1, b"main")) + field(2, field(1, BUSYBOX.encode()))
                 + field(3, b"sleep") + field(3, b"600") + field(11, name + b".log")
                 + field(15, field(2, field(3, own_pids))))
    start = time.monotonic()
    pod = field(1, call(runtime, "RunPodSandbox", field(1, sandbox)))
    cleanup.callback(call, runtime, "RemovePodSandbox", pod)
    created = call(runtime, "CreateContainer", pod + field(2, container) + field(3, sandbox))
    call(runtime, "StartContainer", field(1, created))
    return time.monotonic() - start


def martlet_start(writer: Client, watcher: Client, name: str) -> float:
    container = {"name": "main", "image": BUSYBOX, "command": ["sleep", "600"]}
    with contextlib.closing(watcher.connection):
        watcher.connection.request(
            "GET", f"{PODS}?watch=1&timeoutSeconds=30&fieldSelector=metadata.name%3D{name}")
        events = watcher.connection.getresponse()
        start = time.monotonic()
        writer.send("POST", PODS, {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name},
                                   "spec": {"containers": [container]}})
        for line in events:
            conditions = json.loads(line)["object"]["status"].get("conditions", [])
            if any(one["type"] == "Ready" and one["status"] == "True" for one in conditions):
                return time.monotonic() - start
    raise RuntimeError(f"{name} did not become ready")


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench pod-start", description=__doc__)
    parser.add_argument("--pods", type=int, default=15, choices=range(1, 101), metavar="1..100")
    parser.add_argument("--replicas", type=int, default=3)
    options = parser.parse_args(arguments)
    bare: list[float] = []
    martlet: list[float] = []
    with contextlib.ExitStack() as cleanup:
        cluster = Cluster(replicas=options.replicas, flags=["--runtime=containerd"])
        cleanup.callback(cluster.close)
        start = time.monotonic()
        cluster.up()
        print(f"new cluster with containerd ready in {time.monotonic() - start:.2f} s")
        directory = pathlib.Path(cluster.directory)
        runtime = Connection(os.readlink(directory / "node-1/containerd.sock"))
        cleanup.callback(runtime.close)
        writer, watcher = (Client(directory, cluster.api_port) for _ in range(2))
        for number in range(options.pods + 1):
            bare.append(bare_start(runtime, b"bare-%d" % number, directory, cleanup))
            martlet.append(martlet_start(writer, watcher, f"pod-{number}"))
    # The first round warms up.
    del bare[0], martlet[0]
    for label, times in (("bare CRI", bare), ("martlet", martlet)):
        print(f"{label:9} median {statistics.median(times) * 1000:4.0f} ms,"
              f" maximum {max(times) * 1000:4.0f} ms, {len(times)} pods")
    print(f"ratio {statistics.median(martlet) / statistics.median(bare):.2f} (target: at most 1.3)")
    return 0
