"""The known differences from Kubernetes' controllers. The docs list them."""

import re
from collections.abc import Callable
from typing import Any, NamedTuple

from controller_compare_nodes import is_ready
from controller_compare_planes import Objects


class Known(NamedTuple):
    """`key` matches a whole key of a summary. `applies` gets upstream's objects, and the values of
    upstream and Martlet, which are None where absent."""

    reason: str
    key: str
    applies: Callable[[Objects, Any, Any], bool] = lambda objects, theirs, ours: True


def only_upstream(objects: Objects, theirs: Any, ours: Any) -> bool:
    return ours is None


def by_terminating_pods(objects: Objects, more: int | None, fewer: int | None) -> bool:
    count = sum("deletionTimestamp" in pod["metadata"] and is_ready(pod)
                for pod in objects["pods"].values())
    return 0 < (more or 0) - (fewer or 0) <= count


def updates_on_delete(objects: Objects) -> bool:
    return any(item["spec"]["updateStrategy"]["type"] == "OnDelete"
               for item in objects["statefulsets"].values())


UNDER_WAY = {"True NewReplicaSetCreated", "True FoundNewReplicaSet", "True ReplicaSetUpdated"}

# These also differ between two runs of one control plane.
TIMING = [
    Known("upstream retries a write that was based on a stale cache",
          "events: (Service FailedToUpdateEndpointSlices|Endpoints FailedTo(Create|Update)Endpoint"
          "|CronJob UnexpectedJob|StatefulSet Failed(Create|Delete|Update))", only_upstream),
    Known("upstream may see a Job that it has deleted still listed as active",
          "events: CronJob MissingJob",
          lambda objects, theirs, ours: ours is None
          and "CronJob SuccessfulDelete" in objects["events"]),
    Known("a DaemonSet and the taint controller race to delete a pod",
          "events: (DaemonSet SuccessfulDelete|Pod TaintManagerEviction)",
          lambda objects, theirs, ours: bool(objects["daemonsets"]) and any(
              taint["key"] == "test" and taint["effect"] == "NoExecute"
              for node in objects["nodes"].values() for taint in node["spec"].get("taints", []))),
    Known("a pod or claim may have to wait for a moment",
          "events: (Pod FailedScheduling|PersistentVolumeClaim FailedBinding)"),
    Known("a budget may see its pods and their owners change in either order",
          "events: PodDisruptionBudget (CalculateExpectedPodCountFailed|UnmanagedPods)"),
    Known("a quota may be full for a moment; a lasting refusal shows in the pods and conditions",
          r"events: \w+ FailedCreate",
          lambda objects, theirs, ours: bool(objects["resourcequotas"])
          or not objects["namespaces"]),
    Known("the last step of a stuck rollout may or may not count as progress",
          "deployments/w: condition Progressing",
          lambda objects, theirs, ours: {theirs, ours} <= UNDER_WAY),
    Known("any nodes may get the pods that a quota allows", "daemons: nodes",
          lambda objects, theirs, ours: bool(objects["resourcequotas"])),
]

DELIBERATE = [
    Known("a terminating pod of a StatefulSet or DaemonSet is neither ready nor available",
          "statefulsets/w: (ready|available)Replicas|daemonsets/w: number(Ready|Available)",
          by_terminating_pods),
    Known("a terminating pod of a DaemonSet is unavailable", "daemonsets/w: numberUnavailable",
          lambda objects, theirs, ours: by_terminating_pods(objects, ours, theirs)),
    Known("a budget whose pods' owner has no scale still counts the healthy ones",
          "poddisruptionbudgets/b: currentHealthy",
          lambda objects, theirs, ours: "SyncFailed" in str(objects["poddisruptionbudgets"])),
    Known("an OnDelete StatefulSet completes its rollout too",
          "statefulsets/w: current(Revision|Replicas)",
          lambda objects, theirs, ours: updates_on_delete(objects)),
    Known("an OnDelete StatefulSet can therefore prune its first revision", r"revision \d+: \w+",
          lambda objects, theirs, ours: ours is None and updates_on_delete(objects)),
    Known("a StatefulSet that is being deleted does not create its revision again",
          r"revision \d+: \w+|statefulsets/w: (current|update)Revision",
          lambda objects, theirs, ours: ours in (None, "unknown") and any(
              "deletionTimestamp" in item["metadata"]
              for item in objects["statefulsets"].values())),
    Known("a StatefulSet reports that another pod has a member's name",
          "events: StatefulSet FailedCreate",
          lambda objects, theirs, ours: theirs is None and any(
              pod["metadata"]["labels"]["app"] == "stray" for pod in objects["pods"].values())),
    Known("a CronJob that keeps no history still reports its finished Jobs",
          "events: CronJob SawCompletedJob",
          lambda objects, theirs, ours: theirs is None and any(
              item["spec"]["successfulJobsHistoryLimit"] == 0
              for item in objects["cronjobs"].values())),
]

PECULIAR_TO_THE_PEER = [
    Known("the 1.34 peer keeps the start time of a suspended Job", "jobs/w: startTime",
          lambda objects, theirs, ours: ours is None and objects["jobs"]["w"]["spec"]["suspend"]),
]

EXPLAINED = [*TIMING, *DELIBERATE, *PECULIAR_TO_THE_PEER]


def explanation(key: str, objects: Objects, theirs: Any, ours: Any) -> str | None:
    return next((known.reason for known in EXPLAINED
                 if re.fullmatch(known.key, key) and known.applies(objects, theirs, ours)), None)
