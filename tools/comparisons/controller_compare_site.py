"""What a scenario of tools/comparisons/controller-compare can do on one control plane."""

import itertools
from typing import Any

from controller_compare_nodes import MERGE, Nodes
from controller_compare_planes import Json, Objects, path_of
from controller_compare_summary import describe_pod

# The nodes of a pool, with their zones, in the order in which pods prefer them.
POOL = {"a": "east", "c": "west", "b": "east"}
# The pool, of one node, of all scenarios that do nothing to nodes.
SHARED = "shared"


class Site:
    """One attempt's namespace, nodes and volumes."""

    def __init__(self, nodes: Nodes, tenant: str) -> None:
        self.nodes = nodes
        self.plane = nodes.plane
        self.tenant = tenant
        # The status codes of requests that may be refused. They are compared too.
        self.answers: list[int] = []
        self.pokes = itertools.count()

    def objects(self) -> Objects:
        return self.plane.objects(self.tenant)

    def send(self, method: str, path: str, body: Any = None, media: str = "json") -> None:
        """An object may be gone, as a Job after its time to live. Other refusals are errors."""
        response = self.plane.send(method, path, body, media)
        if response.code >= 300 and response.code != 404:
            raise RuntimeError(
                f"{self.plane.name}: {method} {path}: {response.body.get('message')}")

    def create(self, plural: str, name: str, **fields: Any) -> None:
        self.send("POST", path_of(plural, self.tenant), {"metadata": {"name": name}, **fields})

    def patch(self, plural: str, name: str, patch: Any, media: str = MERGE) -> None:
        self.send("PATCH", path_of(plural, self.tenant, name), patch, media)

    def delete(self, plural: str, name: str, propagation: str = "Background") -> None:
        self.send("DELETE", path_of(plural, self.tenant, name), {"propagationPolicy": propagation})

    def poke(self, *plurals: str) -> None:
        """Ends the back-off of these objects' controllers."""
        patch = {"metadata": {"labels": {"poke": str(next(self.pokes))}}}
        for plural in plurals:
            for name in self.objects()[plural]:
                self.plane.send("PATCH", path_of(plural, self.tenant, name), patch, MERGE)

    def prepare(self, has_pool: bool) -> None:
        self.create("namespaces", self.tenant)
        # Martlet's own controller may be first.
        self.plane.send("POST", f"/api/v1/namespaces/{self.tenant}/serviceaccounts",
                        {"metadata": {"name": "default"}})
        for node, zone in POOL.items() if has_pool else ():
            self.nodes.register(self.node(node), {
                "pool": self.tenant, "slot": node,
                "topology.kubernetes.io/zone": f"{self.tenant}-{zone}"})

    def node(self, slot: str) -> str:
        return f"{self.tenant}.{slot}"

    def taint(self, slot: str, key: str, effect: str | None) -> None:
        """Without an effect, removes the taint."""
        taints = self.objects()["nodes"][self.node(slot)]["spec"].get("taints", [])
        kept = [one for one in taints if one["key"] != key]
        added = [{"key": key, "effect": effect}] if effect else []
        self.patch("nodes", self.node(slot), {"spec": {"taints": kept + added}})

    def pick(self, position: float) -> Json | None:
        """A running pod. Both sides pick pods that are described alike."""
        pods = [pod for pod in self.objects()["pods"].values()
                if pod["status"]["phase"] == "Running"
                and "deletionTimestamp" not in pod["metadata"]]
        pods.sort(key=lambda pod: (describe_pod(pod), pod["spec"]["nodeName"]))
        return pods[int(position * len(pods))] if pods else None

    def wake_pods(self) -> None:
        for pod in self.objects()["pods"].values():
            self.nodes.pods.put(pod)

    def heal(self) -> None:
        """Lets every pod become ready, stop and go."""
        for name, pod in self.objects()["pods"].items():
            self.nodes.unready.discard(pod["metadata"]["uid"])
            self.nodes.stuck.discard(pod["metadata"]["uid"])
            finalizers = pod["metadata"].get("finalizers", [])
            if "example.com/hold" in finalizers:
                patch = {"metadata": {"$deleteFromPrimitiveList/finalizers": ["example.com/hold"]}}
                self.patch("pods", name, patch, "strategic-merge-patch+json")
        self.wake_pods()

    def disturb(self, how: str, position: float) -> None:
        """`how` is `exit CODE`, `restart`, `unready`, `relabel`, `evict`, `delete`, `stick` (the
        pod does not stop) or `hold` (a finalizer keeps it)."""
        if (pod := self.pick(position)) is None:
            return
        name, uid = pod["metadata"]["name"], pod["metadata"]["uid"]
        if how.startswith("exit"):
            self.nodes.end(pod, int(how.split()[1]))
        elif how == "restart":
            self.nodes.run(pod, pod["status"]["containerStatuses"][0]["restartCount"] + 1)
        elif how == "unready":
            self.nodes.unready.add(uid)
            self.wake_pods()
        elif how == "relabel":
            self.patch("pods", name, {"metadata": {"labels": {"app": "stray"}}})
        elif how == "evict":
            eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
            path = path_of("pods", self.tenant, name) + "/eviction"
            self.answers.append(self.plane.send("POST", path, eviction).code)
        else:
            if how == "stick":
                self.nodes.stuck.add(uid)
            if how == "hold":
                self.patch("pods", name, {"metadata": {"finalizers": ["example.com/hold"]}},
                           "strategic-merge-patch+json")
            self.delete("pods", name)
