"""Memory that `kubectl cp` of a large file adds to each process, into a pod and back."""

import argparse
import concurrent.futures
import contextlib
import filecmp
import pathlib
import time

from cluster import Cluster
from images import BUSYBOX


def private_megabytes(pid: int) -> float:
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    return int(status.split("RssAnon:")[1].split()[0]) * 1024 / 1e6


def measure(cluster: Cluster, pids: dict[str, int], source: str, target: str) -> dict[str, float]:
    """The highest private memory of each process during one copy."""
    peak = dict.fromkeys(pids, 0.0)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        copying = pool.submit(cluster.kubectl, "cp", source, target, timeout=900)
        while not copying.done():
            peak = {name: max(peak[name], private_megabytes(pid)) for name, pid in pids.items()}
            time.sleep(0.02)
        copying.result()
    return peak


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench copy", description=__doc__)
    parser.add_argument("--megabytes", type=int, default=1000)
    parser.add_argument("--runtime", choices=["containerd", "process"], default="containerd")
    options = parser.parse_args(arguments)
    with contextlib.closing(Cluster(replicas=1, flags=["--runtime", options.runtime])) as cluster:
        cluster.up()
        cluster.kubectl("run", "sink", "--image", BUSYBOX, "--command", "--", "sleep", "3600")
        cluster.kubectl("wait", "--for=condition=Ready", "pod/sink", "--timeout=60s")
        pids = {"server": cluster.pid("replica-1"), "agent": cluster.pid("node-1")}
        if options.runtime == "containerd":
            pids["containerd"] = int(
                pathlib.Path(cluster.directory, "node-1/containerd/pid").read_text())
        sent, back = f"{cluster.scratch}/sent", f"{cluster.scratch}/back"
        with open(sent, "wb") as file:
            file.truncate(options.megabytes * 1_000_000)
        before = {name: private_megabytes(pid) for name, pid in pids.items()}
        for label, source, target in [("to the pod", sent, "sink:/file"),
                                      ("from the pod", "sink:/file", back)]:
            start = time.monotonic()
            peak = measure(cluster, pids, source, target)
            added = ", ".join(f"{name} {peak[name] - before[name]:.1f} MB" for name in pids)
            print(f"{options.megabytes} MB {label} in {time.monotonic() - start:.1f} s;"
                  f" added: {added} (target: under 50 MB)")
        if not filecmp.cmp(sent, back, shallow=False):
            print("the file changed on the way")
            return 1
    return 0
