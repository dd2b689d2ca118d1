"""One size of `tools/bench features`: a simulated cluster and a plain store, with their data."""

import math
import os
from contextlib import ExitStack, closing
from functools import cached_property
from pathlib import Path
from typing import Any

import wire
from api_client import Client
from cluster import MARTLET, Cluster, run, wait_for
from features_data import DEFINITION, PODS_PER_NODE, Object, Team, ledgers

PATIENCE_SECONDS: int = 300
MERGE: dict[str, str] = {"Content-Type": "application/merge-patch+json"}
KV: str = "/etcdserverpb.KV/"


def ask(api: Client, method: str, path: str, body: Any = None) -> Any:
    status, answer = api.ask(method, path, body, MERGE if method == "PATCH" else None)
    assert status < 300, f"{method} {path}: {answer}"
    return answer


def apply(api: Client, namespace: str, objects: list[Object]) -> None:
    """In commits that stay below the limit of a request."""
    for start in range(0, len(objects), 50):
        ask(api, "POST", f"/martlet/v1/apply?namespace={namespace}",
            {"kind": "List", "items": objects[start:start + 50]})


def edit(api: Client, namespace: str, name: str, edition: str) -> int:
    """Changes one value of a ConfigMap, and returns the revision of that."""
    answer = ask(api, "PATCH", f"/api/v1/namespaces/{namespace}/configmaps/{name}",
                 {"data": {"edition": edition}})
    return int(answer["metadata"]["resourceVersion"])


def revision(api: Client) -> int:
    return int(ask(api, "GET", "/martlet/v1/revision")["revision"])


def is_rolled_out(deployment: Object) -> bool:
    status = deployment.get("status", {})
    return status.get("observedGeneration") == deployment["metadata"]["generation"] and all(
        status.get(count) == deployment["spec"]["replicas"]
        for count in ("replicas", "updatedReplicas", "availableReplicas"))


def call(connection: wire.Connection, path: str, message: bytes) -> bytes:
    """The message of a gRPC call's answer."""
    answer = bytearray()
    connection.call(path, message, lambda _, part: answer.extend(part))
    return bytes(answer[5:])


def store_revision(answer: bytes) -> int:
    return int(wire.fields(wire.fields(answer)[1][0])[3][0])


class Site:
    """Questions are about the quiet team, writes go to the busy one, and a third gets mistakes."""

    def __init__(self, stack: ExitStack, teams: list[Team], folder: Path) -> None:
        self.stack: ExitStack = stack
        self.teams: list[Team] = teams
        self.folder: Path = folder
        self.quiet: Team = teams[0]
        self.busy: Team = teams[1]
        self.namespaces: int = len(teams)
        self.applications: int = sum(len(team.applications) for team in teams)
        self.pods: int = sum(team.pods for team in teams)
        self.nodes: int = max(2, math.ceil(self.pods / PODS_PER_NODE))
        self.ledgers: int = self.applications // 2
        # The revisions before the edits of the fill.
        self.installed: int = 0
        self.loaded: int = 0
        self.cluster: Cluster = self.filled_cluster()
        self.store: Cluster = self.filled_store()
        self.environment: dict[str, str] = {
            **os.environ, "HOME": str(folder), "KUBECONFIG": self.cluster.directory + "/kubeconfig"}

    def start(self, nodes: int, *flags: str) -> Cluster:
        cluster = Cluster(replicas=1, nodes=nodes, flags=flags)
        self.stack.callback(cluster.close)
        cluster.up()
        return cluster

    def filled_cluster(self) -> Cluster:
        cluster = self.start(self.nodes, "--runtime=simulated")
        api = Client(cluster, admin=True)
        for number in range(1, self.nodes + 1):
            ask(api, "PATCH", f"/api/v1/nodes/node-{number}",
                {"metadata": {"labels": {"rack": str(number % 10)}}})
        apply(api, "default", [DEFINITION])
        api.until("/apis/example.com/v1/monitors", 200)
        for team in self.teams:
            apply(api, team.name, team.objects())
            for application in team.applications:
                apply(api, team.name, application.objects())
        for team in self.teams:
            self.await_rollouts(api, team)
        self.installed = revision(api)
        for team in self.teams:
            ask(api, "DELETE", f"/api/v1/namespaces/{team.name}/configmaps/note")
            for application in team.applications:
                for number in range(application.edits):
                    edit(api, team.name, application.name, f"edit-{number + 1}")
        return cluster

    @staticmethod
    def await_rollouts(api: Client, team: Team) -> None:
        path = f"/apis/apps/v1/namespaces/{team.name}/deployments"
        wait_for(f"the pods of {team.name}", lambda: all(
            map(is_rolled_out, ask(api, "GET", path)["items"])), PATIENCE_SECONDS)

    def martlet(self, *words: str) -> str:
        return str(run([MARTLET, *words], env=self.environment, timeout=PATIENCE_SECONDS).out)

    @cached_property
    def backup(self) -> str:
        path = str(self.folder / "backup")
        self.martlet("backup", "save", path, "--without-volumes", "--data-dir",
                     self.cluster.directory)
        return path

    @cached_property
    def snapshot(self) -> str:
        path = str(self.folder / "snapshot")
        self.cluster.store("snapshot", "save", path)
        return path

    @cached_property
    def broken(self) -> Team:
        """A team whose first Service selects nothing, and whose second Deployment fits no node."""
        team = self.teams[2]
        first, second = (application.name for application in team.applications[:2])
        for line in (f"set selector service/{first} app=typo",
                     f"set resources deployment/{second} --requests=cpu=5000"):
            self.cluster.kubectl("-n", team.name, *line.split())
        wait_for("the findings", lambda: self.martlet("why", "-n", team.name).count("undo:") == 2,
                 PATIENCE_SECONDS, 1)
        return team

    @cached_property
    def ledger_namespace(self) -> str:
        """The namespace of the large ConfigMaps, which grows with the cluster."""
        api = Client(self.cluster, admin=True)
        api.create("/api/v1/namespaces", {"metadata": {"name": "ledgers"}})
        apply(api, "ledgers", ledgers(self.ledgers, "first"))
        return "ledgers"

    def filled_store(self) -> Cluster:
        """Each key has two versions. The quiet team's second one is the last to be written."""
        store = self.start(0, "--store-only", "--plaintext")
        with closing(wire.Connection(store.store_port)) as connection:
            for version in 1, 2:
                self.loaded = store_revision(call(connection, KV + "Range", wire.field(1, b"/")))
                for team in reversed(self.teams):
                    puts = [wire.put(*pair) for pair in team.keys(version).items()]
                    connection.load(KV + "Txn", (wire.transaction(puts[start:start + 100])
                                                 for start in range(0, len(puts), 100)), 4)
        return store
