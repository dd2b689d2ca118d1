"""The words that client libraries and operators look for in errors, and requests that cause them.

A status code and its reason are shared by many errors, so programs tell these apart by a phrase.
Both servers must refuse each request with its phrase. The rest of the message may differ.
"""

from typing import Any, NamedTuple

from kube_compare_play import Player

NAMESPACE = "phrases"
CORE = f"/api/v1/namespaces/{NAMESPACE}"
APPS = f"/apis/apps/v1/namespaces/{NAMESPACE}"
ACCESS = "/apis/rbac.authorization.k8s.io/v1"
CLASSES = "/apis/storage.k8s.io/v1/storageclasses"
PRIORITIES = "/apis/scheduling.k8s.io/v1/priorityclasses"
CLAIMS = f"{CORE}/persistentvolumeclaims"


class Step(NamedTuple):
    """A request that must be refused with `phrase` or, without one, accepted."""

    method: str
    path: str
    body: Any
    phrase: str
    patch_type: str = "merge-patch+json"
    # Upstream's and Martlet's, where kube_compare_explained.py gives a reason why they differ.
    codes: tuple[int, int] | None = None


def create(collection: str, name: str, phrase: str = "", **fields: Any) -> Step:
    metadata = {"name": name, **fields.pop("metadata", {})}
    return Step("POST", collection, {"metadata": metadata, **fields}, phrase)


def patch(path: str, phrase: str = "", **fields: Any) -> Step:
    return Step("PATCH", path, fields, phrase)


def apply_config_map(name: str, phrase: str, **fields: Any) -> Step:
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, **fields}
    return Step("PATCH", f"{CORE}/configmaps/{name}?fieldManager=phrases", body, phrase,
                "apply-patch+yaml")


def delete(path: str) -> Step:
    return Step("DELETE", path, None, "")


def size(amount: str) -> dict[str, Any]:
    return {"resources": {"requests": {"storage": amount}}}


POD = {"containers": [{"name": "main", "image": "none"}]}
WORKLOAD = {"selector": {"matchLabels": {"app": "a"}},
            "template": {"metadata": {"labels": {"app": "a"}}, "spec": POD}}
ONE_WRITER = {"accessModes": ["ReadWriteOnce"]}
PORTS = {"ports": [{"port": 80}]}
NODE_PORT = {"type": "NodePort", "ports": [{"port": 80, "nodePort": 30071}]}
VIEW = {"kind": "ClusterRole", "name": "view"}

DELETIONS = [
    create(f"{CORE}/configmaps", "held", metadata={"finalizers": ["example.com/a"]}),
    create(f"{CORE}/configmaps", "held", 'configmaps "held" already exists'),
    patch(f"{CORE}/configmaps/held", "the object has been modified; please apply your changes to "
          "the latest version and try again", metadata={"resourceVersion": "1"}),
    Step("DELETE", f"{CORE}/configmaps/held", {"preconditions": {"uid": "other"}},
         "does not match the UID in record"),
    Step("PUT", f"{CORE}/configmaps/held",
         {"metadata": {"name": "held", "uid": "other", "resourceVersion": "1"}},
         "StorageError: invalid object, Code: 4"),
    apply_config_map("gone", "uid mismatch", metadata={"name": "gone", "uid": "other"}),
    delete(f"{CORE}/configmaps/held"),
    create(f"{CORE}/configmaps", "held",
           'object is being deleted: configmaps "held" already exists'),
    patch(f"{CORE}/configmaps/held", "no new finalizers can be added if the object is being "
          "deleted", metadata={"finalizers": ["example.com/a", "example.com/b"]}),
    create("/api/v1/namespaces/absent/configmaps", "a", 'namespaces "absent" not found'),
]

APPLIES = [
    step._replace(codes=(500, 400)) for step in (
        apply_config_map("applied", "failed to create typed patch object", unknown=1),
        apply_config_map("applied", "failed to create typed patch object", data={"a": 1}))
]

WORKLOADS = [
    create(f"{APPS}/statefulsets", "db", spec=WORKLOAD),
    patch(f"{APPS}/statefulsets/db", "Forbidden: updates to statefulset spec for fields other than",
          spec={"serviceName": "other"}),
    create(f"{APPS}/deployments", "web", spec=WORKLOAD),
    patch(f"{APPS}/deployments/web", "field is immutable", spec={
        "selector": {"matchLabels": {"app": "b"}},
        "template": {"metadata": {"labels": {"app": "b"}}}}),
    create(f"{CORE}/pods", "web", f"error looking up service account {NAMESPACE}/absent",
           spec={**POD, "serviceAccountName": "absent"}),
    create(f"{CORE}/serviceaccounts", "default"),
    create(f"{CORE}/pods", "web", "no PriorityClass with name absent was found",
           spec={**POD, "priorityClassName": "absent"}),
    create(f"{CORE}/pods", "web", spec=POD),
    patch(f"{CORE}/pods/web", "pod updates may not change fields other than",
          spec={"hostname": "other"}),
    patch(f"/api/v1/namespaces/{NAMESPACE}",
          metadata={"labels": {"pod-security.kubernetes.io/enforce": "restricted"}}),
    create(f"{CORE}/pods", "root", 'violates PodSecurity "restricted:latest"', spec=POD),
    create(PRIORITIES, "phrases", value=1),
    patch(f"{PRIORITIES}/phrases", "may not be changed in an update", value=2),
    create(f"{CORE}/secrets", "fixed", immutable=True),
    patch(f"{CORE}/secrets/fixed", "field is immutable when `immutable` is set", data={"a": ""}),
    create(f"{CORE}/configmaps", "long", "metadata.annotations: Too long",
           metadata={"annotations": {"a": "a" * 262_144}}),
]

STORAGE = [
    create(CLASSES, "phrases", provisioner="example.com/a"),
    create(CLAIMS, "data", spec={**ONE_WRITER, **size("2Gi"), "storageClassName": "phrases"}),
    patch(f"{CLAIMS}/data", "spec is immutable after creation",
          spec={"accessModes": ["ReadWriteMany"]}),
    patch(f"{CLAIMS}/data/status", status={"phase": "Bound", "capacity": {"storage": "2Gi"}}),
    patch(f"{CLAIMS}/data", "only dynamically provisioned pvc can be resized", spec=size("3Gi")),
    patch(f"{CLAIMS}/data", "field can not be less than", spec=size("1Gi")),
    create("/api/v1/persistentvolumes", "phrases",
           spec={**ONE_WRITER, "capacity": {"storage": "1Gi"}, "hostPath": {"path": "/a"}}),
    patch("/api/v1/persistentvolumes/phrases", "is immutable after creation",
          spec={"hostPath": {"path": "/b"}}),
]

SERVICES = [
    create(f"{CORE}/services", "first", spec={**NODE_PORT, "clusterIP": "10.96.0.71"}),
    patch(f"{CORE}/services/first", "may not change once set",
          spec={"clusterIP": "10.96.0.72", "clusterIPs": ["10.96.0.72"]}),
    create(f"{CORE}/services", "second", "provided port is already allocated", spec=NODE_PORT),
    create(f"{CORE}/services", "second", "provided IP is already allocated",
           spec={**PORTS, "clusterIP": "10.96.0.71"}),
    create(f"{CORE}/services", "balanced",
           spec={**PORTS, "type": "LoadBalancer", "loadBalancerClass": "example.com/a"}),
    patch(f"{CORE}/services/balanced", "may not change once set",
          spec={"loadBalancerClass": "example.com/b"}),
    delete(f"{CORE}/services/first"),
]

BINDINGS = [
    step for path in (f"{ACCESS}/namespaces/{NAMESPACE}/rolebindings",
                      f"{ACCESS}/clusterrolebindings")
    for step in (create(path, "phrases", roleRef=VIEW),
                 patch(f"{path}/phrases", "cannot change roleRef", roleRef={"name": "edit"}))]

STEPS = [create("/api/v1/namespaces", NAMESPACE),
         *DELETIONS, *APPLIES, *WORKLOADS, *STORAGE, *SERVICES, *BINDINGS]


def play_phrases(player: Player) -> None:
    for step in STEPS:
        media = step.patch_type if step.method == "PATCH" else "json"
        theirs, ours = (server.send(step.method, step.path, step.body, media)
                        for server in player.servers)
        player.report.expect_phrase(f"phrases: {step.method} {step.path}", step.phrase,
                                    theirs, ours, step.codes)
