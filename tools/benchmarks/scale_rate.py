"""Pods created and bound per second, for `tools/bench scale`."""

import time
from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from typing import Any

from cluster import wait_for
from crd import create
from scale_pods import mean_size
from scale_systems import ControlPlane, create_namespace, deployment, node

PODS = "/api/v1/namespaces/bench/pods"


@dataclass
class Rate:
    wanted: int
    bound: int
    seconds: float
    cpu_seconds: float
    pod_size: str

    @property
    def per_second(self) -> float:
        return self.bound / self.seconds

    @property
    def figure(self) -> str:
        return (f"{self.per_second:,.0f}" if self.bound == self.wanted
                else f"only {self.bound:,} bound in {self.seconds:.0f} s")

    def __str__(self) -> str:
        partial = "" if self.bound == self.wanted else f"only {self.bound:,} bound, "
        return (f"{self.per_second:,.0f} pods/s ({partial}{self.seconds:.1f} s, "
                f"{self.cpu_seconds:.1f} s of CPU, pods of {self.pod_size})")


def check_placement(pods: list[Any], rule: str, nodes: int) -> None:
    places: dict[str, list[int]] = {}
    for pod in pods:
        places.setdefault(pod["metadata"]["labels"]["app"], []).append(
            int(pod["spec"]["nodeName"].removeprefix("node-")))
    for app, numbers in places.items():
        zones = Counter(number % 5 for number in numbers)
        counts = [zones[zone] for zone in range(min(5, nodes))]
        if (rule == "spread" and max(counts) - min(counts) > 1
                or rule == "anti-affinity" and len(set(numbers)) < len(numbers)):
            raise SystemExit(f"the pods of {app} break their {rule} rule: nodes {numbers}")


def measure_rate(start: Callable[[ExitStack], ControlPlane], nodes: int, pods: int, replicas: int,
                 rule: str, limit: float) -> Rate:
    with ExitStack() as stack:
        plane = start(stack)
        plane.create_all([node(number) for number in range(nodes)])
        server = plane.connect(stack)
        for name in ("warm-up", "bench"):
            create_namespace(server, name)
        create(server, *deployment("warm-up", "first", 1, rule))
        wait_for("the first pod", plane.scheduled, seconds=120)
        plane.settle()
        workloads = [deployment("bench", f"app-{first}", min(replicas, pods - first), rule)
                     for first in range(0, pods, replicas)]
        began, cpu = time.monotonic(), plane.cpu_seconds()
        plane.create_all(workloads)
        server.connection.close()
        # A scheduler may count a pod before its binding is stored.
        while time.monotonic() - began < limit and (plane.scheduled() <= pods or server.send(
                "GET", PODS + "?limit=1&fieldSelector=spec.nodeName%3D").body["items"]):
            time.sleep(max(0.02, (time.monotonic() - began) / 100))
        version = server.send("GET", PODS + "?limit=1").body["metadata"]["resourceVersion"]
        seconds, cpu = time.monotonic() - began, plane.cpu_seconds() - cpu
        stored = server.send("GET", f"{PODS}?resourceVersion={version}&resourceVersionMatch=Exact")
        bound = [pod for pod in stored.body["items"] if pod["spec"].get("nodeName")]
        if len(bound) == pods:
            check_placement(bound, rule, nodes)
        return Rate(pods, len(bound), seconds, cpu, mean_size(bound))
