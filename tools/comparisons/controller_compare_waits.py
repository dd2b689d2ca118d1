"""Tells when a control plane that looks quiet still has a timer running."""

from collections.abc import Iterator

from controller_compare_nodes import Nodes, condition_of, has_ended, is_ready
from controller_compare_planes import Json, Objects
from controller_compare_summary import WORKLOADS


def index_count(text: str) -> int:
    """Of a list such as `1,3-5`."""
    bounds = [[int(bound) for bound in part.split("-")] for part in text.split(",") if part]
    return sum(one[-1] - one[0] + 1 for one in bounds)


def job_waits(job: Json, is_full: bool) -> bool:
    spec, status = job["spec"], job.get("status", {})
    verdicts = ("FailureTarget", "SuccessCriteriaMet")
    if spec["suspend"] or "deletionTimestamp" in job["metadata"] or any(
            condition_of(job, name) for name in verdicts):
        return False
    wanted, done = spec["parallelism"], status.get("succeeded", 0)
    if "completions" in spec:
        lost = index_count(status.get("failedIndexes", ""))
        wanted = min(wanted, spec["completions"] - done - lost)
    elif done:
        wanted = 0
    if spec["podReplacementPolicy"] == "Failed":
        wanted -= status.get("terminating", 0)
    return "activeDeadlineSeconds" in spec or (status.get("active", 0) < wanted and not is_full)


def node_waits(objects: Objects, nodes: Nodes) -> Iterator[str]:
    for name, node in objects["nodes"].items():
        taints = [(one["key"], one["effect"]) for one in node["spec"].get("taints", [])]
        is_lost = ("node.kubernetes.io/unreachable", "NoExecute") in taints
        if is_lost == (name in nodes.live) or is_lost == is_ready(node):
            yield f"the taints of {name}"
    for name, pod in objects["pods"].items():
        place = pod["spec"].get("nodeName")
        grace = pod["metadata"].get("deletionGracePeriodSeconds")
        if nodes.duty(pod):
            yield f"the node of {name}"
        if not place or place in nodes.live or grace == 0:
            continue
        if place not in objects["nodes"] or "out-of-service" in str(objects["nodes"][place]):
            yield f"the collection of {name}"


def waits(objects: Objects, nodes: Nodes) -> Iterator[str]:
    """Names what is still to come."""
    yield from node_waits(objects, nodes)
    quotas = [quota.get("status", {}) for quota in objects["resourcequotas"].values()]
    if any("used" not in status for status in quotas):
        yield "the quota's first count"
        return
    is_full = any(int(status["used"]["pods"]) >= int(status["hard"]["pods"]) for status in quotas)
    yield from (f"job {name}" for name, job in objects["jobs"].items() if job_waits(job, is_full))
    for plural in (*WORKLOADS[:-2], "poddisruptionbudgets"):
        for name, item in objects[plural].items():
            metadata, status = item["metadata"], item.get("status", {})
            is_excused = "deletionTimestamp" in metadata or "SyncFailed" in str(status)
            if status.get("observedGeneration") != metadata["generation"] and not is_excused:
                yield f"the controller of {plural}/{name}"
    for item in objects["deployments"].values():
        ends = ("ProgressDeadlineExceeded", "NewReplicaSetAvailable", "DeploymentPaused")
        if (item["spec"]["progressDeadlineSeconds"] == 1 and not item["spec"].get("paused")
                and condition_of(item, "Progressing").get("reason") not in ends):
            yield "the progress deadline"
    for name, pod in objects["pods"].items():
        owners = [owner["kind"] for owner in pod["metadata"].get("ownerReferences", [])]
        is_deleted = "deletionTimestamp" in pod["metadata"]
        if owners == ["DaemonSet"] and has_ended(pod) and not is_deleted:
            yield f"the replacement of {name}"
    for plural in ("persistentvolumes", "persistentvolumeclaims"):
        if any(item["status"]["phase"] == "Pending" for item in objects[plural].values()):
            yield f"the phase of {plural}"
    if any("deletionTimestamp" in item["metadata"] for item in objects["namespaces"].values()):
        yield "the end of the namespace"
