"""The two control planes of controller-compare, each with a live copy of its objects."""

import http.client
import json
import re
import select
import ssl
import subprocess
import threading
import time
from collections import defaultdict
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from kube_compare_servers import Response, Server, missing_peer, peer, start_servers

Json = dict[str, Any]
# By plural, then by name.
Objects = dict[str, dict[str, Json]]

GROUPS = {
    "/api/v1": ["namespaces", "nodes", "persistentvolumes", "pods", "replicationcontrollers",
                "resourcequotas", "services", "endpoints", "persistentvolumeclaims", "events"],
    "/apis/apps/v1": ["deployments", "replicasets", "statefulsets", "daemonsets",
                      "controllerrevisions"],
    "/apis/batch/v1": ["jobs", "cronjobs"],
    "/apis/policy/v1": ["poddisruptionbudgets"],
    "/apis/discovery.k8s.io/v1": ["endpointslices"],
}
BASES = {plural: base for base, plurals in GROUPS.items() for plural in plurals}
CLUSTER_WIDE = ("namespaces", "nodes", "persistentvolumes")
CONTROLLERS = [
    "cronjob", "daemonset", "deployment", "disruption", "endpoint", "endpointslice",
    "garbagecollector", "job", "namespace", "nodelifecycle", "persistentvolume-binder", "podgc",
    "pv-protection", "pvc-protection", "replicaset", "replicationcontroller", "resourcequota",
    "statefulset", "taint-eviction-controller", "ttl-after-finished",
]
PROGRAMS = ("kube-controller-manager", "kube-scheduler")


def path_of(plural: str, namespace: str, name: str = "") -> str:
    scope = "" if plural in CLUSTER_WIDE else f"/namespaces/{namespace}"
    return f"{BASES[plural]}{scope}/{plural}" + (f"/{name}" if name else "")


def tenant_of(metadata: Json) -> str:
    """A run owns one namespace, and the nodes and volumes named NAMESPACE.SOMETHING."""
    return str(metadata.get("namespace") or metadata.get("name", "").partition(".")[0])


class Plane:
    def __init__(self, name: str, server: Server) -> None:
        self.name = name
        self.port = server.connection.port
        self.context = ssl.create_default_context(cafile=server.authority)
        self.context.load_cert_chain(server.authority.parent / "admin.pem")
        self.local = threading.local()
        self.lock = threading.Lock()
        self.tenants: dict[str, Objects] = defaultdict(lambda: defaultdict(dict))
        # When anything, and when each tenant's objects, last changed.
        self.last_change = time.monotonic()
        self.changes: dict[str, float] = {}
        self.on_pod: Callable[[Json], None] = lambda pod: None
        # The first failure of a background thread.
        self.failure: str | None = None

    def connect(self, seconds: int | None) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection(
            "127.0.0.1", self.port, context=self.context, timeout=seconds)

    def own_connection(self) -> http.client.HTTPSConnection:
        """This thread's connection, which reopens if the server has closed it or soon may."""
        if not hasattr(self.local, "connection"):
            self.local.connection, self.local.expiry = self.connect(120), 0
        connection: http.client.HTTPSConnection = self.local.connection
        if connection.sock is not None:
            # Between requests, the only thing to read is the end of the connection.
            poller = select.poll()
            poller.register(connection.sock, select.POLLIN)
            if time.monotonic() > self.local.expiry or poller.poll(0):
                connection.close()
        return connection

    def send(self, method: str, path: str, body: Any = None, media: str = "json") -> Response:
        """Safe in any thread. No request is repeated, because the server may have acted on it."""
        connection = self.own_connection()
        headers = {"Content-Type": f"application/{media}", "User-Agent": "controller-compare"}
        try:
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            text = response.read()
        except (OSError, http.client.HTTPException) as error:
            connection.close()
            raise ConnectionError(f"{self.name}: {method} {path}: {error!r}") from error
        self.local.expiry = time.monotonic() + 30
        return Response(response.status, json.loads(text) if text[:1] == b"{" else {})

    def objects(self, tenant: str) -> Objects:
        with self.lock:
            return defaultdict(
                dict, {plural: dict(found) for plural, found in self.tenants[tenant].items()})

    def spawn(self, work: Callable[[], None]) -> None:
        def guarded() -> None:
            try:
                work()
            except Exception as error:  # The main thread reports it.
                self.failure = self.failure or f"{self.name}: {error!r}"

        threading.Thread(target=guarded, daemon=True).start()

    def follow(self, plural: str) -> None:
        """Copies the objects that are written from now on."""
        version = self.send("GET", f"{BASES[plural]}/{plural}").body["metadata"]["resourceVersion"]
        self.spawn(lambda: self.watch(plural, version))

    def watch(self, plural: str, version: str) -> None:
        while True:
            connection = self.connect(None)
            connection.request("GET", f"{BASES[plural]}/{plural}?watch=1&allowWatchBookmarks=1"
                                      f"&resourceVersion={version}")
            for line in connection.getresponse():
                event = json.loads(line)
                if event.get("type", "ERROR") == "ERROR":
                    raise RuntimeError(f"the watch of {plural} failed: {event}")
                version = event["object"]["metadata"]["resourceVersion"]
                if event["type"] != "BOOKMARK":
                    self.note(plural, event["object"], event["type"] == "DELETED")
            connection.close()

    def note(self, plural: str, item: Json, is_deleted: bool) -> None:
        tenant, name = tenant_of(item["metadata"]), item["metadata"]["name"]
        if plural == "events":
            # Only the first event with a reason is a change; retries repeat theirs for ever.
            subject = item["involvedObject"]
            tenant, name = tenant_of(subject), f"{subject['kind']} {item['reason']}"
            if is_deleted or name in self.objects(tenant)["events"]:
                return
        with self.lock:
            if is_deleted:
                self.tenants[tenant][plural].pop(name, None)
            else:
                self.tenants[tenant][plural][name] = item
            self.last_change = self.changes[tenant] = time.monotonic()
        if plural == "pods" and not is_deleted:
            self.on_pod(item)


def missing_program() -> str | None:
    folder = peer("kube-apiserver").parent
    return missing_peer() or next(
        (f"{name} is not in {folder}" for name in PROGRAMS if not (folder / name).exists()), None)


def start_planes(stack: ExitStack) -> tuple[Plane, Plane]:
    """Returns upstream and Martlet."""
    upstream, martlet = start_servers(stack, as_deployed=True)
    folder = upstream.authority.parents[2]
    kubeconfig = folder / "upstream.kubeconfig"
    kubeconfig.write_text(re.sub(r"(https://\S+):\d+", rf"\1:{upstream.connection.port}",
                                 (folder / "martlet/kubeconfig").read_text()))
    flags = {
        "kube-scheduler": [],
        "kube-controller-manager": [
            "--controllers=" + ",".join(CONTROLLERS), f"--flex-volume-plugin-dir={folder}/flex",
            "--node-monitor-period=2s", "--pvclaimbinder-sync-period=5s",
            "--resource-quota-sync-period=10s",
            "--feature-gates=DeploymentReplicaSetTerminatingReplicas=true"],
    }
    planes = Plane("upstream", upstream), Plane("Martlet", martlet)
    for name in PROGRAMS:
        log = folder / f"{name}.log"
        process = stack.enter_context(subprocess.Popen(
            [peer("kube-apiserver").with_name(name), f"--kubeconfig={kubeconfig}",
             "--secure-port=0", "--leader-elect=false", "--kube-api-qps=2000",
             "--kube-api-burst=2000", *flags[name]],
            stdout=stack.enter_context(log.open("w")), stderr=subprocess.STDOUT))
        stack.callback(process.kill)

        def outlive(process: subprocess.Popen[bytes] = process, log: Path = log) -> None:
            process.wait()
            raise RuntimeError(f"{log.stem} has ended: {log.read_text()[-2000:]}")

        planes[0].spawn(outlive)
    for plane in planes:
        for plural in BASES:
            plane.follow(plural)
    return planes
