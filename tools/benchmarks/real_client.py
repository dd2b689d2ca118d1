"""The client of `tools/bench real`, and the processes whose cost it measures."""

import http.client
import json
import ssl
import threading
import time
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any

from cluster import wait_for
from processes import arguments, family
from real_objects import Object, binding, named
from real_servers import Server
from scale_systems import cpu_seconds

JSON, PROTOBUF = "application/json", "application/vnd.kubernetes.protobuf"
TABLE = JSON + ";as=Table;v=v1;g=meta.k8s.io"
METADATA = PROTOBUF + ";as=PartialObjectMetadataList;v=v1;g=meta.k8s.io"
MERGE, STRATEGIC = "application/merge-patch+json", "application/strategic-merge-patch+json"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
# A server may have closed a connection that was idle for longer.
IDLE_SECONDS = 30


class Client:
    """Keeps an HTTP/1.1 connection for each thread. Without a token it is the administrator."""

    def __init__(self, name: str, server: Server, token: str | None = None) -> None:
        self.name: str = name
        self.port: int = server.connection.port
        self.local: threading.local = threading.local()
        self.context: ssl.SSLContext = ssl.create_default_context(cafile=server.authority)
        self.headers: dict[str, str] = {"User-Agent": "load"}
        if token:
            self.headers["Authorization"] = "Bearer " + token
        else:
            self.context.load_cert_chain(server.authority.with_name("admin.pem"))

    def connect(self) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection(
            "127.0.0.1", self.port, context=self.context, timeout=600)

    def kept_connection(self) -> http.client.HTTPSConnection:
        if time.monotonic() > getattr(self.local, "expiry", 0):
            self.local.connection = self.connect()
        self.local.expiry = time.monotonic() + IDLE_SECONDS
        connection: http.client.HTTPSConnection = self.local.connection
        return connection

    def open(self, method: str, path: str, body: Object | bytes | None = None, form: str = JSON,
             accept: str = JSON, encoding: str = "identity", may_miss: bool = False,
             over: http.client.HTTPSConnection | None = None) -> http.client.HTTPResponse:
        """Returns the unread response. A failed request ends the benchmark."""
        connection = over or self.kept_connection()
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        headers = {"Content-Type": form, "Accept": accept, "Accept-Encoding": encoding}
        # kube-apiserver answers 429 while it fills a cache.
        for _ in range(100):
            connection.request(method, path, data, headers | self.headers)
            response = connection.getresponse()
            if response.status < 300 or may_miss and response.status == 404:
                return response
            reason = response.read()[:400]
            if response.status != 429:
                break
            time.sleep(0.1)
        raise SystemExit(f"{self.name}: {method} {path}: {response.status} {reason!r}")

    def get(self, path: str, accept: str = JSON) -> bytes:
        return self.open("GET", path, accept=accept).read()

    def create(self, path: str, body: Object) -> Any:
        return json.load(self.open("POST", path, body))

    def patch(self, path: str, body: Object, form: str = MERGE) -> Any:
        return json.load(self.open("PATCH", path, body, form))

    def apply(self, path: str, body: Object, query: str = "") -> Any:
        return self.patch(f"{path}/{body['metadata']['name']}?fieldManager=flux&force=true{query}",
                          body, "application/apply-patch+yaml")

    def delete(self, path: str) -> None:
        self.open("DELETE", path).read()

    def delete_and_wait(self, path: str) -> None:
        self.delete(path)
        self.wait(path, 404)

    def wait(self, path: str, status: int = 200) -> None:
        def has_status() -> bool:
            response = self.open("GET", path, may_miss=True)
            response.read()
            return response.status == status

        wait_for(f"{self.name}: {status} from {path}", has_status, seconds=180, every=0.1)

    def watch(self, path: str, stack: ExitStack) -> http.client.HTTPResponse:
        """Lists one object, and watches from there on a new connection."""
        version = json.loads(self.get(path + "?limit=1"))["metadata"]["resourceVersion"]
        return self.open("GET", f"{path}?watch=1&resourceVersion={version}",
                         over=stack.enter_context(closing(self.connect())))


class Side(Client):
    """One of the two systems, called as a ServiceAccount."""

    def __init__(self, name: str, server: Server) -> None:
        self.server: Server = server
        self.pids: list[int] = family(server.pid) + server.store_pids
        # Martlet's supervisor and plugins, of which upstream runs no counterpart.
        self.plugins: list[int] = [] if server.store_pids else [
            pid for pid in self.pids if arguments(pid)[1] != "server-process"]
        self.admin: Client = Client(name, server)
        accounts = "/api/v1/namespaces/default/serviceaccounts"
        self.admin.create(accounts, named("load"))
        self.admin.create(RBAC + "/clusterrolebindings", binding(
            "load", "cluster-admin", kind="ServiceAccount", namespace="default"))
        answer = self.admin.create(accounts + "/load/token", {"spec": {}})
        super().__init__(name, server, answer["status"]["token"])
        self.settle()

    def cpu_seconds(self) -> tuple[float, float]:
        """Of all its processes, and of the API server and the store alone."""
        try:
            used = {pid: cpu_seconds(pid) for pid in self.pids}
        except OSError:
            raise SystemExit(f"a process of {self.name} has ended") from None
        return sum(used.values()), sum(used[pid] for pid in used if pid not in self.plugins)

    def settle(self) -> None:
        """Waits up to ten seconds until the work that requests left behind is done."""
        for _ in range(200):
            before = self.cpu_seconds()[0]
            time.sleep(0.05)
            if self.cpu_seconds()[0] - before < 0.003:
                return

    def private_mib(self) -> float:
        return sum(int(Path(f"/proc/{pid}/status").read_text().split("RssAnon:")[1].split()[0])
                   for pid in self.pids) / 1024
