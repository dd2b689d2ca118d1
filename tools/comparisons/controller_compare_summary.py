"""Describes a tenant's objects without what differs between any two clusters: generated names,
hashes, addresses, times and the wording of messages."""

from collections import Counter
from typing import Any

from controller_compare_nodes import condition_of, image_of, is_ready
from controller_compare_planes import Json, Objects

WORKLOADS = ("deployments", "replicasets", "replicationcontrollers", "statefulsets", "daemonsets",
             "jobs", "cronjobs")
DEPLOYMENT = "deployment.kubernetes.io/"


def owners_of(item: Json) -> str:
    owners = item["metadata"].get("ownerReferences", [])
    return "+".join(sorted(owner["kind"] for owner in owners)) or "nobody"


def marks_of(item: Json) -> list[str]:
    metadata = item["metadata"]
    return ["deleted"] * ("deletionTimestamp" in metadata) + sorted(metadata.get("finalizers", []))


def describe_pod(pod: Json) -> str:
    labels = pod["metadata"]["labels"]
    words = [pod["status"]["phase"], "ready" if is_ready(pod) else "unready",
             f"app={labels['app']}",
             f"of {owners_of(pod)}", *marks_of(pod)]
    # A bare ReplicaSet gives up any of its pods, whatever their template.
    if {"pod-template-hash", "controller-revision-hash"} & labels.keys():
        words.append(image_of(pod))
    words += [labels[key] for key in ("statefulset.kubernetes.io/pod-name", "job-name",
                                      "batch.kubernetes.io/job-completion-index") if key in labels]
    if "pod-template-generation" not in labels:
        words.append("on " + pod["spec"].get("nodeName", ".nothing").partition(".")[2])
    if "deletionTimestamp" in pod["metadata"]:
        words.append(condition_of(pod, "DisruptionTarget").get("reason", ""))
    failures = pod["metadata"].get("annotations", {}).get(
        "batch.kubernetes.io/job-index-failure-count")
    return " ".join(filter(None, words + [failures and f"after {failures} failures"]))


def describe_status(item: Json, revisions: dict[str, str]) -> Json:
    found: Json = {}
    for key, value in item.get("status", {}).items():
        if key == "conditions":
            found |= {f"condition {one['type']}": f"{one['status']} {one.get('reason', '')}"
                      for one in value or []}
        elif key == "observedGeneration":
            found[key] = "current" if value == item["metadata"]["generation"] else "behind"
        elif key.endswith("Revision"):
            found[key] = revisions.get(value, "unknown")
        elif key.endswith("Time") and key != "lastScheduleTime":
            found[key] = "set"
        elif key == "active" and isinstance(value, list):
            found[key] = sorted(one["name"] for one in value)
        else:
            found[key] = value
    return {key: value for key, value in found.items() if value}


def describe_workload(plural: str, item: Json, revisions: dict[str, str]) -> tuple[str, Json]:
    metadata = item["metadata"]
    is_generated = "pod-template-hash" in metadata.get("labels", {})
    name = image_of(item["spec"]["template"]) if is_generated else metadata["name"]
    notes = ["revision", "revision-history"]
    if item["spec"].get("replicas"):
        notes += ["desired-replicas", "max-replicas"]
    return f"{plural}/{name}", {
        **describe_status(item, revisions), "wanted": item["spec"].get("replicas"),
        "owners": owners_of(item), "marks": marks_of(item),
        **{note: metadata.get("annotations", {}).get(DEPLOYMENT + note) for note in notes}}


def describe_endpoints(objects: Objects) -> Json:
    subsets = [subset for item in objects["endpoints"].values()
               for subset in item.get("subsets", [])]
    members = [one for item in objects["endpointslices"].values()
               for one in item.get("endpoints") or []]
    return {
        "objects": len(objects["endpoints"]), "has slices": bool(objects["endpointslices"]),
        **{key: sum(len(subset.get(key, [])) for subset in subsets)
           for key in ("addresses", "notReadyAddresses")},
        "slices": Counter(
            " ".join(["member", *sorted(key for key, holds in one["conditions"].items() if holds),
                      one.get("hostname", "")]) for one in members)}


def summarize(objects: Objects) -> dict[str, Any]:
    """Maps "OBJECT: FIELD" to its value. Empty values are left out."""
    revisions = {name: image_of(item["data"]["spec"]["template"])
                 for name, item in objects["controllerrevisions"].items()}
    parts: dict[str, Json] = {
        "pods": Counter(describe_pod(pod) for pod in objects["pods"].values()),
        "daemons": {"nodes": sorted({
            pod["spec"].get("nodeName", "").partition(".")[2] for pod in objects["pods"].values()
            if owners_of(pod) == "DaemonSet"})},
        "endpoints": describe_endpoints(objects),
        "volumes": Counter(
            item["status"]["phase"] for item in objects["persistentvolumes"].values()),
        "namespace": Counter(item["status"]["phase"] for item in objects["namespaces"].values()),
        "events": dict.fromkeys(objects["events"], "seen"),
    }
    for plural in WORKLOADS:
        for item in objects[plural].values():
            name, fields = describe_workload(plural, item, revisions)
            parts[name + " (again)" * (name in parts)] = fields
    for name, item in objects["controllerrevisions"].items():
        parts[f"revision {item['revision']}"] = {"image": revisions[name], "of": owners_of(item)}
    for plural in ("resourcequotas", "poddisruptionbudgets", "persistentvolumeclaims"):
        for name, item in objects[plural].items():
            parts[f"{plural}/{name}"] = {
                **describe_status(item, {}), "owners": owners_of(item), "marks": marks_of(item)}
    for name, node in objects["nodes"].items():
        taints = node["spec"].get("taints", [])
        parts["nodes/" + name.partition(".")[2]] = {
            "taints": sorted(f"{one['key']}:{one['effect']}" for one in taints),
            **{one["type"]: f"{one['status']} {one['reason']}"
               for one in node["status"]["conditions"]}}
    return {f"{name}: {key}": value for name, fields in parts.items()
            for key, value in fields.items() if value}
