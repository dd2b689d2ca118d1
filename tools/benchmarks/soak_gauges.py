"""What `tools/bench soak` measures after each round. It sees only its own namespaces."""

import contextlib
import json
import os
import re
from collections import Counter
from pathlib import Path

import processes
from cluster import run
from soak_cluster import SoakCluster

# By a pattern for the gauge's name: the rise that is noise.
SLACK: dict[str, int] = {
    r"containerd private KiB": 2048, r".* private KiB": 128, r".* threads": 1, r".* mappings": 4,
    r"KiB in .*": 8}
# Likewise: the size at which Martlet cuts a file back, which few runs reach.
LIMITS: dict[str, int] = {
    # A text log is rotated at 10 MiB, and has four older files.
    r"KiB in DATA/.*\.log": 10 << 10, r"KiB in DATA/.*\.log\.N": 41 << 10,
    r"files in DATA/.*\.log\.N": 4,
    # A snapshot follows 128 MiB of log, and a third segment is open by then.
    r"KiB in DATA/replica-N/log": 193 << 10, r"files in DATA/replica-N/log": 5,
    # Each file is written anew once 1 MiB has been appended.
    r"KiB in DATA/.*/last-known, the largest file": 1100}
# Likewise, for one round: containerd keeps the name of each image layer that it has collected.
KNOWN_GROWTH: dict[str, int] = {r"KiB in DATA/node-N/containerd, its database": 1}
# tools/isolated gives each run its own.
HOST_FOLDERS: list[str] = ["/run/martlet", "/run/netns", "/var/log", "/var/lib/kubelet"]


def look_up(table: dict[str, int], gauge: str) -> int | None:
    return next((value for pattern, value in table.items() if re.fullmatch(pattern, gauge)), None)


def of_processes() -> Counter[str]:
    gauges: Counter[str] = Counter(zombies=0)
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            status = dict(re.findall(r"(\w+):[ \t]+(\S+)", (process / "status").read_text()))
            gauges["zombies" if status["State"] == "Z" else "processes"] += 1
            words = processes.arguments(int(process.name))
            is_martlet = len(words) > 1 and Path(words[0]).name == "martlet"
            if "RssAnon" in status and (is_martlet or status["Name"] == "containerd"):
                role = words[1].removesuffix("-process") if is_martlet else "containerd"
                gauges[role + " private KiB"] += int(status["RssAnon"]) + int(status["VmSwap"])
                gauges[role + " threads"] += int(status["Threads"])
                gauges[role + " descriptors"] += len(os.listdir(process / "fd"))
                gauges[role + " mappings"] += (process / "maps").read_text().count("\n")
                gauges[role + " mounts"] += (process / "mountinfo").read_text().count("\n")
    return gauges


def of_kernel(cluster: SoakCluster) -> dict[str, int]:
    identity = json.loads(Path(cluster.directory, "cluster.json").read_text())["clusterID"]
    return {"cgroups": sum(identity in folder for folder, _, _ in os.walk("/sys/fs/cgroup")),
            "links": run(["ip", "-o", "link"]).out.count("\n"),
            "network namespaces": run(["ip", "netns", "list-id"]).out.count("\n"),
            "nftables words": len(run(["nft", "--stateless", "list", "ruleset"]).out.split())}


def of_containerd(cluster: SoakCluster) -> dict[str, int]:
    """Counts its records, because the size of its databases shows a leak only late."""
    ctr = ["ctr", "--address", f"{cluster.directory}/node-1/containerd.sock", "--namespace=k8s.io"]
    return {f"containerd {kind}": run([*ctr, kind, "list"]).out.count("\n") - 1
            for kind in ("containers", "content", "images", "leases", "snapshots")}


def of_files(top: str, label: str) -> Counter[str]:
    """Grouped by the first two levels, with N for numbers and identifiers."""
    gauges: Counter[str] = Counter()
    for folder, folders, files in os.walk(top):
        folders[:] = [name for name in folders if not os.path.ismount(f"{folder}/{name}")]
        for path in (Path(folder, name) for name in folders + files):
            group = re.sub(r"[0-9a-f-]{8,}|\d+", "N", "/".join(path.relative_to(top).parts[:2]))
            with contextlib.suppress(FileNotFoundError):
                size = path.lstat().st_blocks // 2
                if group.endswith("/last-known"):
                    largest = f"KiB in {label}/{group}, the largest file"
                    gauges[largest] = max(gauges[largest], size)
                elif path.match("io.containerd.metadata.v1.bolt/meta.db"):
                    gauges[f"KiB in {label}/{group}, its database"] += size
                else:
                    gauges[f"KiB in {label}/{group}"] += size
                gauges[f"files in {label}/{group}"] += 1
    return gauges


def request_kinds(cluster: SoakCluster) -> set[str]:
    """The labels under which the API counts requests, which explain a step in its series."""
    metrics = cluster.read("/metrics").decode()
    return set(re.findall(r"(?m)^apiserver_request_total\{(.*)\}", metrics))


def measure(cluster: SoakCluster) -> Counter[str]:
    gauges = of_processes()
    metrics = {"API": "/metrics"}
    if cluster.has_containers:
        gauges.update(of_kernel(cluster))
        gauges.update(of_containerd(cluster))
        metrics["node"] = "/api/v1/nodes/node-1/proxy/metrics"
        for folder in HOST_FOLDERS:
            gauges.update(of_files(folder, folder))
    for name, path in metrics.items():
        gauges[name + " metric series"] = len(re.findall(rb"(?m)^\w", cluster.read(path)))
    for key in cluster.store("get", "--prefix", "--keys-only", "/").out.split():
        gauges["keys in " + re.sub(r"\d+", "N", "/".join(key.split("/")[:3]))] += 1
    gauges.update(of_files(cluster.directory, "DATA"))
    gauges.update(of_files(str(cluster.temporary), "TMPDIR"))
    return gauges
