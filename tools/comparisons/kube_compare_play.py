"""The requests that tools/comparisons/kube-compare sends for one manifest."""

import random
import time
from collections.abc import Callable
from typing import Any
from urllib.parse import quote

from kube_compare_differences import Report
from kube_compare_manifests import Edit, Manifest, sample_edits
from kube_compare_servers import Response, Server

TABLE = "json;as=Table;v=v1;g=meta.k8s.io"
DEFINITION = "CustomResourceDefinition"
DRY = "?dryRun=All"


def is_respelled(given: Any, stored: Any) -> bool:
    """Whether the server stored a value in another form, such as the quantity 0.5 as 500m."""
    if isinstance(given, dict) and isinstance(stored, dict):
        return any(is_respelled(given[key], stored[key]) for key in given.keys() & stored.keys())
    if isinstance(given, list) and isinstance(stored, list):
        return any(map(is_respelled, given, stored))
    return bool(given and given != stored)


class Player:
    def __init__(self, servers: tuple[Server, Server], report: Report, edits: int) -> None:
        self.servers = servers
        self.report = report
        self.edits = edits
        self.label = ""
        self.count = 0
        # Martlet's default classes would be assigned to claims and ingresses.
        for path in ("storage.k8s.io/v1/storageclasses", "networking.k8s.io/v1/ingressclasses"):
            self.prepare("DELETE", f"/apis/{path}")

    def prepare(self, method: str, path: str, body: Any = None, media: str = "json") -> None:
        for server in self.servers:
            server.send(method, path, body, media)

    def compare_each(self, action: str, send: Callable[[Server], Response]) -> bool:
        """Returns whether both servers accepted the request."""
        theirs, ours = map(send, self.servers)
        self.report.compare(f"{self.label}: {action}", theirs, ours)
        return max(theirs.code, ours.code) < 300

    def compare(
        self, action: str, method: str, path: str, body: Any = None, media: str = "json",
    ) -> bool:
        return self.compare_each(action, lambda server: server.send(method, path, body, media))

    def play(self, manifest: Manifest, chance: random.Random) -> None:
        self.label = manifest.label
        body = dict(manifest.body)
        version = body["apiVersion"]
        base = quote(f"/apis/{version}" if "/" in version else f"/api/{version}")
        resources = self.servers[0].send("GET", base).body.get("resources", [])
        own = [one for one in resources if one["kind"] == body["kind"]]
        if not own:
            self.report.skipped += 1
            return
        self.report.manifests += 1
        body["metadata"].pop("namespace", None)
        if own[0]["namespaced"]:
            base += f"/namespaces/{self.new_namespace(body)}"
        collection = f"{base}/{own[0]['name']}"
        path = f"{collection}/{quote(str(body['metadata']['name']))}"
        status = body.pop("status", None)

        for edit in sample_edits(body, self.edits, chance):
            self.compare(f"create {edit}", "POST", collection + DRY, edit.applied(body))
        self.apply("apply new", path, body, force=False)
        if self.compare("create", "POST", collection, body):
            if body["kind"] == DEFINITION:
                self.establish(path)
                status = None
            if body["kind"] in ("APIService", "FlowSchema", "ValidatingAdmissionPolicy"):
                self.await_status(path, self.servers[0 if body["kind"] == "APIService" else 1:])
            if is_respelled(body, self.servers[0].send("GET", path).body):
                self.label += " (respelled)"
            self.compare("table", "GET", f"{path}?includeObject=None", media=TABLE)
            for edit in sample_edits(body, self.edits, chance):
                self.change(path, body, edit, chance)
            if body["kind"] == "Service":
                self.claim_node_ports(collection, body)
            if status:
                self.change_status(path, {"status": status}, chance)
            policy = chance.choice(["Orphan", "Background", "Foreground"])
            self.compare(f"delete {policy}", "DELETE", f"{path}{DRY}&propagationPolicy={policy}")
            if body["kind"] == DEFINITION:
                return  # Later manifests are of its kind.
            self.compare("delete", "DELETE", path)
        self.prepare("DELETE", f"{path}?gracePeriodSeconds=0")
        self.prepare("PATCH", path, {"metadata": {"finalizers": None}}, "merge-patch+json")

    def claim_node_ports(self, collection: str, body: dict[str, Any]) -> None:
        """Asks for a stored Service's node port, and for ports just outside the range. These are
        no dry runs, because upstream's dry run does not check node ports."""
        port = next((one for one in body["spec"].get("ports", []) if one.get("nodePort")), None)
        if port is None:
            return
        for name, number in (("taken", port["nodePort"]), ("low", 29999), ("high", 32768)):
            spec = {"type": "NodePort", "ports": [{**port, "nodePort": number}]}
            self.compare(f"claim {name} node port", "POST", collection,
                         {"metadata": {"name": name}, "spec": spec})

    def await_status(self, path: str, servers: tuple[Server, ...]) -> None:
        """A status that the server writes by itself must not race with the next update."""
        for _ in range(100):
            if all(server.send("GET", path).body.get("status") for server in servers):
                return
            time.sleep(0.05)

    def establish(self, path: str) -> None:
        """Martlet's controllers are off, so its definition gets the peer's status."""
        for _ in range(100):
            body = self.servers[0].send("GET", path).body
            status = body["status"]
            # Names accepted, established and, in a protected group, approved.
            wanted = 3 if body["spec"]["group"].endswith((".k8s.io", ".kubernetes.io")) else 2
            if sum(one["status"] == "True" for one in status["conditions"] or []) >= wanted:
                break
            time.sleep(0.1)
        self.servers[1].send("PATCH", f"{path}/status?fieldManager=kube-apiserver",
                             {"status": status}, "merge-patch+json")

    def new_namespace(self, body: dict[str, Any]) -> str:
        """Keeps one manifest's quota or limits away from the next."""
        if body["kind"] == "Event":
            return "default"
        self.count += 1
        name = f"compare-{self.count}"
        self.prepare("POST", "/api/v1/namespaces", {"metadata": {"name": name}})
        if body["kind"] == "Pod":
            for account in {"default", body.get("spec", {}).get("serviceAccountName", "default")}:
                self.prepare("POST", f"/api/v1/namespaces/{name}/serviceaccounts",
                             {"metadata": {"name": account}})
        return name

    def apply(self, action: str, path: str, body: Any, force: bool) -> None:
        query = f"{DRY}&fieldManager=applier&force={str(force).lower()}"
        self.compare(action, "PATCH", path + query, body, "apply-patch+yaml")

    def change(self, path: str, body: Any, edit: Edit, chance: random.Random) -> None:
        way = chance.choice(["update", "replace", "json", "merge", "strategic-merge", "apply"])
        action = f"{way} {edit}"
        if way == "update":
            self.compare_each(action, lambda server: server.send(
                "PUT", path + DRY, edit.applied(server.send("GET", path).body)))
        elif way == "replace":
            self.compare(action, "PUT", path + DRY, edit.applied(body))
        elif way == "apply":
            self.apply(action, path, edit.applied(body), force=chance.random() < 0.7)
        else:
            patch = edit.json_patch() if way == "json" else edit.merge_patch(body)
            self.compare(action, "PATCH", path + DRY, patch, f"{way}-patch+json")

    def change_status(self, path: str, patch: Any, chance: random.Random) -> None:
        for edit in sample_edits(patch, self.edits, chance):
            self.compare(f"status {edit}", "PATCH", f"{path}/status{DRY}", edit.applied(patch),
                         "merge-patch+json")
        self.compare("status", "PATCH", f"{path}/status", patch, "merge-patch+json")
        self.compare("table", "GET", f"{path}?includeObject=None", media=TABLE)
