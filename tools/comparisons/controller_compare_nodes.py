"""Scripted nodes for controller-compare: they renew leases, and start and stop pods."""

import ipaddress
import itertools
import queue
import time
from datetime import datetime, timezone

from controller_compare_planes import Json, Plane, path_of

LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
MERGE, STRATEGIC = "merge-patch+json", "strategic-merge-patch+json"
HEARTBEAT_SECONDS = 15
# Upstream's DaemonSet controller reads the pods once to create the missing ones, and again to prune
# its history unless that failed. If pods vanish between the two reads, it prunes by chance.
DAEMON_STOP_SECONDS = 0.5


def timestamp(seconds_ago: float = 0, form: str = "%Y-%m-%dT%H:%M:%SZ") -> str:
    return datetime.fromtimestamp(time.time() - seconds_ago, timezone.utc).strftime(form)


def condition_of(item: Json, name: str) -> Json:
    conditions = item.get("status", {}).get("conditions") or []
    return next((one for one in conditions if one["type"] == name), {})


def is_ready(item: Json) -> bool:
    return condition_of(item, "Ready").get("status") == "True"


def has_ended(pod: Json) -> bool:
    return pod["status"]["phase"] in ("Succeeded", "Failed")


def image_of(template: Json) -> str:
    return str(template["spec"]["containers"][0]["image"])


class Nodes:
    """A pod whose image starts with `broken` runs, but never becomes ready."""

    def __init__(self, plane: Plane) -> None:
        self.plane = plane
        self.live: set[str] = set()
        # The UIDs of pods that fail their probe, and of pods that do not stop.
        self.unready: set[str] = set()
        self.stuck: set[str] = set()
        self.numbers = itertools.count(1)
        self.pods: queue.Queue[Json] = queue.Queue()
        self.stopping: queue.Queue[tuple[float, Json]] = queue.Queue()
        plane.on_pod = self.notice
        plane.spawn(self.delay_stops)
        plane.spawn(self.tend_pods)
        plane.spawn(self.beat)

    def register(self, name: str, labels: dict[str, str]) -> None:
        room = {"cpu": "100000", "memory": "1000Ti", "pods": "10000"}
        pods = ipaddress.ip_address("10.0.0.0") + 256 * next(self.numbers)
        self.plane.send("POST", path_of("nodes", ""), {
            "metadata": {"name": name, "labels": labels}, "spec": {"podCIDR": f"{pods}/24"},
            "status": {"capacity": room, "allocatable": room, "conditions": self.conditions()}})
        self.plane.send("POST", LEASES, {"metadata": {"name": name}, "spec": self.lease(name)})
        self.live.add(name)

    def conditions(self, pressure: str = "") -> list[Json]:
        return [{"type": name, "status": str(name in ("Ready", pressure)), "reason": "Scripted",
                 "lastHeartbeatTime": timestamp(), "lastTransitionTime": timestamp()}
                for name in ("Ready", "MemoryPressure", "DiskPressure", "PIDPressure")]

    def report(self, name: str, pressure: str = "") -> None:
        self.plane.send("PATCH", path_of("nodes", "", name) + "/status",
                        {"status": {"conditions": self.conditions(pressure)}}, MERGE)
        self.renew(name)

    def lease(self, name: str) -> Json:
        return {"holderIdentity": name, "leaseDurationSeconds": 40,
                "renewTime": timestamp(form="%Y-%m-%dT%H:%M:%S.%fZ")}

    def renew(self, name: str) -> None:
        self.plane.send("PATCH", f"{LEASES}/{name}", {"spec": self.lease(name)}, MERGE)

    def beat(self) -> None:
        while True:
            end = time.monotonic() + HEARTBEAT_SECONDS
            for name in sorted(self.live.copy()):
                node = self.plane.objects(name.partition(".")[0])["nodes"].get(name)
                if name not in self.live:
                    continue
                if node and not is_ready(node):
                    self.report(name)
                else:
                    self.renew(name)
            time.sleep(max(0, end - time.monotonic()))

    def duty(self, pod: Json) -> str | None:
        """What the pod's node has yet to do about it."""
        metadata = pod["metadata"]
        if pod["spec"].get("nodeName") not in self.live:
            return None
        if "deletionTimestamp" in metadata:
            is_done = metadata["deletionGracePeriodSeconds"] == 0 or metadata["uid"] in self.stuck
            return None if is_done else "stop"
        if has_ended(pod):
            return None
        is_stale = pod["status"]["phase"] == "Pending" or is_ready(pod) != self.is_healthy(pod)
        return "run" if is_stale else None

    def is_healthy(self, pod: Json) -> bool:
        return not image_of(pod).startswith("broken") and pod["metadata"]["uid"] not in self.unready

    def notice(self, pod: Json) -> None:
        metadata = pod["metadata"]
        if "deletionTimestamp" in metadata and "pod-template-generation" in metadata["labels"]:
            self.stopping.put((time.monotonic() + DAEMON_STOP_SECONDS, pod))
        else:
            self.pods.put(pod)

    def delay_stops(self) -> None:
        while True:
            due, pod = self.stopping.get()
            time.sleep(max(0, due - time.monotonic()))
            self.pods.put(pod)

    def tend_pods(self) -> None:
        while True:
            pod = self.pods.get()
            metadata = pod["metadata"]
            latest = self.plane.objects(metadata["namespace"])["pods"].get(metadata["name"])
            duty = self.duty(pod) if latest is pod else None
            if duty == "run":
                self.run(pod)
            elif duty == "stop":
                if metadata.get("finalizers") and not has_ended(pod):
                    self.end(pod, 143)
                self.plane.send(
                    "DELETE", path_of("pods", metadata["namespace"], metadata["name"]),
                    {"gracePeriodSeconds": 0, "preconditions": {"uid": metadata["uid"]}})

    def run(self, pod: Json, restarts: int = 0) -> None:
        address = pod["status"].get("podIP") or str(
            ipaddress.ip_address("172.16.0.0") + next(self.numbers))
        self.set_status(
            pod, self.is_healthy(pod), {"running": {"startedAt": timestamp()}}, restarts,
            {"phase": "Running", "podIP": address, "podIPs": [{"ip": address}]})

    def end(self, pod: Json, code: int) -> None:
        """The exit is dated back, so that no Job waits for its back-off."""
        state = {"terminated": {"exitCode": code, "finishedAt": timestamp(seconds_ago=3600)}}
        self.set_status(pod, False, state, 0, {"phase": "Failed" if code else "Succeeded"})

    def set_status(self, pod: Json, ready: bool, state: Json, restarts: int, rest: Json) -> None:
        metadata = pod["metadata"]
        container = {"name": "main", "image": image_of(pod), "imageID": "", "ready": ready,
                     "restartCount": restarts, "state": state}
        condition = {"type": "Ready", "status": str(ready), "lastTransitionTime": timestamp()}
        # The UID keeps the patch from a successor of the same name.
        self.plane.send(
            "PATCH", path_of("pods", metadata["namespace"], metadata["name"]) + "/status",
            {"metadata": {"uid": metadata["uid"]},
             "status": {**rest, "conditions": [condition], "containerStatuses": [container]}},
            STRATEGIC)
