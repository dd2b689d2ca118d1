"""The cluster of `tools/bench soak`, and the requests that its loads share."""

import contextlib
import pathlib
import time
from collections.abc import Callable, Iterable
from typing import Any

import processes
from api_client import Client
from cluster import Cluster, free_ports, wait_for
from ingress_objects import Manifest

PATIENCE_SECONDS: int = 180


class SoakCluster(Cluster):
    def __init__(self, runtime: str) -> None:
        # The short retention lets history and the trash reach the level that usually takes a day.
        super().__init__(replicas=1,
                         flags=["--runtime", runtime, "--history-retention", "10s"])
        self.has_containers: bool = runtime == "containerd"
        self.http_port: int = free_ports(3)
        self.tls_port: int = self.http_port + 1
        if self.has_containers:
            self.flags += ["--ingress-port", str(self.http_port),
                           "--ingress-tls-port", str(self.tls_port),
                           "--dns-upstream", f"127.0.0.1:{self.http_port + 2}"]
        self.folder: pathlib.Path = pathlib.Path(self.directory).parent
        self.temporary: pathlib.Path = self.folder / "tmp"
        self.temporary.mkdir()
        self.client: Client | None = None
        self.asked_at: float = 0

    def own_processes(self) -> set[int]:
        assert self.process, "the cluster has not been started"
        return set(processes.family(self.process.pid))

    def ask(self, method: str, path: str, body: Manifest | None = None) -> Any:
        """The decoded answer, or None for a 404. Any other failure raises."""
        # The server closes idle connections.
        if self.client is None or time.monotonic() - self.asked_at > 10:
            self.client = Client(self, admin=True)
        headers = {"Content-Type": "application/merge-patch+json"} if method == "PATCH" else {}
        status, answer = self.client.ask(method, path, body, headers)
        self.asked_at = time.monotonic()
        if status >= 300 and status != 404:
            raise RuntimeError(f"{method} {path}: {status} {answer}")
        return None if status == 404 else answer

    def read(self, path: str) -> Any:
        """The answer of a path that exists, or soon will."""
        return wait_for(path, lambda: self.ask("GET", path))

    def create(self, path: str, name: str, **fields: object) -> str:
        """Returns the object's path. It waits for a kind that is not served yet."""
        wait_for(path, lambda: self.ask("POST", path, {"metadata": {"name": name}, **fields}))
        return f"{path}/{name}"

    def await_status(self, paths: list[str], holds: Callable[[Manifest], object]) -> None:
        wait_for(f"the status of {paths}",
                 lambda: all(holds(self.read(path)["status"]) for path in paths), PATIENCE_SECONDS)

    def remove(self, paths: list[str]) -> None:
        for path in paths:
            self.ask("DELETE", path + "?propagationPolicy=Background")
        wait_for(f"the end of {paths}",
                 lambda: not any(self.ask("GET", path) for path in paths), PATIENCE_SECONDS)

    def drop(self, paths: Iterable[str], headers: dict[str, str] | None = None) -> None:
        """Opens each stream, and closes its socket without a goodbye."""
        client = Client(self, admin=True)
        for path in paths:
            with contextlib.closing(client.connection) as connection:
                connection.request("GET", path, headers=headers or {})
                with connection.getresponse() as answer:
                    if answer.status not in (101, 200):
                        raise RuntimeError(f"{path}: {answer.status} {answer.read()!r}")
                    if answer.status == 101:
                        time.sleep(0.2)  # The session gets as far as the container.
