"""The objects of the sustained rows, and the requests that Kubernetes' own programs send for them.

A life is the list of all requests for one object, from its creation on."""

import random
import uuid
from collections.abc import Callable
from typing import NamedTuple

from real_objects import Object, pod

HEX = "0123456789abcdef"
# Kubernetes makes the random parts of names from these.
NAME_LETTERS = "bcdfghjklmnpqrstvwxz2456789"
WORDS = ("api auth batch billing broker bucket cache cart catalog client cluster database export "
         "feature gateway index ledger log mail metrics order payment pool proxy queue region "
         "replica report retry search session shard storage stream tenant token trace user").split()


class Token(NamedTuple):
    """Text of which every object, or every workload, has its own."""

    text: str
    alphabet: str
    is_shared: bool = False


class Request(NamedTuple):
    # The field manager, whose name the server puts into the object.
    manager: str
    method: str
    path: str
    body: Object | None = None


class Life(NamedTuple):
    key: str
    requests: list[Request]
    tokens: list[Token]


class Author:
    """Makes up the text of one object, and keeps the tokens in it."""

    def __init__(self, seed: int) -> None:
        self.draw: random.Random = random.Random(seed)
        self.tokens: list[Token] = []

    def token(self, length: int, alphabet: str = HEX, is_shared: bool = False) -> str:
        self.tokens.append(Token("".join(self.draw.choices(alphabet, k=length)), alphabet,
                                 is_shared))
        return self.tokens[-1].text

    def workload_name(self) -> str:
        return f"{self.draw.choice(WORDS)}-{self.token(10, NAME_LETTERS, is_shared=True)}"

    def workload_uid(self) -> str:
        text = str(uuid.UUID(int=self.draw.getrandbits(128), version=4))
        self.tokens.append(Token(text, HEX, is_shared=True))
        return text

    def variables(self, count: int) -> list[Object]:
        """A container's environment: addresses, IDs, paths, numbers and switches."""
        def word() -> str:
            return self.draw.choice(WORDS)

        values: list[Callable[[], str]] = [
            lambda: f"https://{self.workload_name()}.{word()}.svc:{self.draw.randint(80, 9999)}",
            lambda: self.token(24, is_shared=True),
            lambda: f"/var/lib/{word()}/{word()}",
            lambda: str(self.draw.randint(1, 100_000)),
            lambda: self.draw.choice(("true", "false"))]
        return [{"name": f"{word()}_{word()}_{number}".upper(),
                 "value": values[number % len(values)]()} for number in range(count)]


def moment(step: int) -> str:
    return f"2026-01-01T00:{step:02}:00Z"


def pod_life(seed: int, variables: int) -> Life:
    """A pod is created, scheduled, started, restarted after a crash, and deleted."""
    author = Author(seed)
    owner = author.workload_name()
    name = f"{owner}-{author.token(8, NAME_LETTERS)}"
    created = pod(name, variables=0)
    created["metadata"]["labels"] = {"app": "shop", "app.kubernetes.io/instance": owner}
    created["metadata"]["ownerReferences"] = [{
        "apiVersion": "apps/v1", "kind": "ReplicaSet", "name": owner, "controller": True,
        "uid": author.workload_uid(), "blockOwnerDeletion": True}]
    containers = created["spec"]["containers"]
    containers[0]["env"] = author.variables(variables)
    digests = [author.token(64, is_shared=True) for _ in containers]
    host, address = (f"fd00:{net}::{author.token(4)}:{author.token(4)}" for net in (10, 244))
    # Four digits could also occur elsewhere, so each address is one token.
    author.tokens[-4:] = [Token(text[-9:], HEX) for text in (host, address)]

    def run(step: int) -> Object:
        return {"containerID": f"containerd://{author.token(64)}", "startedAt": moment(step)}

    def running(current: Object, is_ready: bool, **more: object) -> Object:
        return {"state": {"running": {"startedAt": current["startedAt"]}}, "started": True,
                "containerID": current["containerID"], "ready": is_ready, **more}

    def ended(current: Object, step: int, code: int) -> Object:
        return {"terminated": {**current, "finishedAt": moment(step), "exitCode": code,
                               "reason": "Error" if code else "Completed"}}

    def status(phase: str, ready_since: int, states: list[Object]) -> Request:
        has_started, is_ready = phase != "Pending", all(state.get("ready") for state in states)
        conditions = [("PodReadyToStartContainers", phase == "Running", 3 if has_started else 2),
                      ("Initialized", True, 2), ("Ready", is_ready, ready_since),
                      ("ContainersReady", is_ready, ready_since), ("PodScheduled", True, 1)]
        return Request("kubelet", "PATCH", f"{path}/status", {"status": {
            "phase": phase, "hostIP": host, "hostIPs": [{"ip": host}], "startTime": moment(2),
            **({"podIP": address, "podIPs": [{"ip": address}]} if has_started else {}),
            "conditions": [{"type": kind, "status": str(holds), "lastTransitionTime": moment(since)}
                           for kind, holds, since in conditions],
            "containerStatuses": [{
                "name": container["name"], "image": container["image"], "restartCount": 0,
                "imageID": f"{container['image']}@sha256:{digest}" if has_started else "", **state,
            } for container, digest, state in zip(containers, digests, states, strict=True)]}})

    pods = "/api/v1/namespaces/default/pods"
    path = f"{pods}/{name}"
    first, second, sidecar = run(3), run(5), run(3)
    crash = {"restartCount": 1, "lastState": ended(first, 5, 1)}
    return Life(f"/registry/pods/default/{name}", [
        Request("kube-controller-manager", "POST", pods, created),
        Request("kube-scheduler", "POST", f"{path}/binding", {
            "metadata": {"name": name},
            "target": {"kind": "Node", "name": f"node-{author.token(8, NAME_LETTERS)}"}}),
        status("Pending", 2, 2 * [{"state": {"waiting": {"reason": "ContainerCreating"}}}]),
        status("Running", 2, [running(first, False), running(sidecar, False)]),
        status("Running", 4, [running(first, True), running(sidecar, True)]),
        status("Running", 5, [running(second, False, **crash), running(sidecar, True)]),
        status("Running", 6, [running(second, True, **crash), running(sidecar, True)]),
        Request("kube-controller-manager", "DELETE", path),
        status("Succeeded", 8, [
            {"state": ended(last, 8, 0), "containerID": last["containerID"], **more}
            for last, more in ((second, crash), (sidecar, {}))]),
    ], author.tokens)


def deployment_life(seed: int, variables: int) -> Life:
    """A Deployment is created, becomes available, rolls out a new image, and is scaled."""
    author = Author(seed)
    name = f"{author.draw.choice(WORDS)}-{author.token(10, NAME_LETTERS)}"
    environment = author.variables(variables)
    deployments = "/apis/apps/v1/namespaces/default/deployments"
    path = f"{deployments}/{name}"

    def template() -> Object:
        image = f"registry.example.com/shop:{author.token(12)}"
        return {"metadata": {"labels": {"app": name}},
                "spec": {"containers": [{"name": "app", "image": image, "env": environment}]}}

    def status(step: int, revision: int, generation: int, replicas: int, updated: int,
               ready: int) -> Request:
        is_done = replicas == updated == ready
        times = {"lastUpdateTime": moment(step), "lastTransitionTime": moment(1)}
        return Request("kube-controller-manager", "PATCH", f"{path}/status", {
            "metadata": {"annotations": {"deployment.kubernetes.io/revision": str(revision)}},
            "status": {
                "observedGeneration": generation, "replicas": replicas, "updatedReplicas": updated,
                "readyReplicas": ready, "availableReplicas": ready,
                "conditions": [
                    {"type": "Available", "status": str(ready > 0),
                     "reason": f"MinimumReplicas{'Available' if ready else 'Unavailable'}",
                     "message": f"Deployment {'has' if ready else 'does not have'} minimum"
                                " availability.",
                     **dict.fromkeys(times, moment(2 if ready else 1))},
                    {"type": "Progressing", "status": "True", **times,
                     "reason": "NewReplicaSetAvailable" if is_done else "ReplicaSetUpdated",
                     "message": f'ReplicaSet "{name}-{hashes[revision - 1]}" '
                                + ("has successfully progressed." if is_done
                                   else "is progressing.")}]}})

    hashes = [author.token(10, NAME_LETTERS) for _ in range(2)]
    return Life(f"/registry/deployments/default/{name}", [
        Request("helm", "POST", deployments, {"metadata": {"name": name}, "spec": {
            "replicas": 2, "selector": {"matchLabels": {"app": name}}, "template": template()}}),
        status(1, revision=1, generation=1, replicas=2, updated=2, ready=0),
        status(2, revision=1, generation=1, replicas=2, updated=2, ready=2),
        Request("helm", "PATCH", path, {"spec": {"template": template()}}),
        status(4, revision=2, generation=2, replicas=3, updated=1, ready=2),
        status(5, revision=2, generation=2, replicas=3, updated=2, ready=2),
        status(6, revision=2, generation=2, replicas=2, updated=2, ready=2),
        Request("helm", "PATCH", path, {"spec": {"replicas": 3}}),
        status(6, revision=2, generation=3, replicas=3, updated=3, ready=3),
    ], author.tokens)
