"""The cluster of tools/node-compare: a server, a host with Martlet's agent, and one with upstream's
kubelet."""

import json
import os
import shlex
import shutil
import signal
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import wire
from cluster import wait_for
from hosts import Lan
from kubelets import KUBELET, containerd, join_script

Json = dict[str, Any]
OURS, THEIRS = SIDES = ("martlet", "kubelet")


def obstacle() -> str | None:
    """Why the comparison cannot run here."""
    if os.getuid() != 0:
        return "containerd needs root"
    if not os.path.exists(KUBELET):
        return "needs upstream's kubelet; `source tools/clients` installs it"
    missing = [program for program in ("containerd", "runc") if not shutil.which(program)]
    return f"{missing[0]} is not installed" if missing else None


class Site:
    """Each of SIDES names a node."""

    def __init__(self, stack: ExitStack) -> None:
        lan = Lan()
        stack.callback(lan.close)
        self.folder: Path = lan.folder
        self.server, self.ours, self.theirs = map(lan.add, ["server", *SIDES])
        self.server.start("server", "--cluster-init", "--runtime=process").ready()
        self.ours.join("agent", self.server, "--runtime=containerd").ready()
        prepare, command = join_script(self.server, self.theirs)
        again = f"while :; do {shlex.join(command)} & echo $! >kubelet.pid; wait $! || :; done"
        stack.enter_context(containerd(self.theirs, f"{prepare}; {again}"))
        wait_for("the kubelet's node", lambda: self.server.nodes()[THEIRS], seconds=120, every=0.5)

    def create(self, objects: list[Json]) -> None:
        self.server.kubectl("create", "--validate=false", "-f", "-", input=json.dumps(
            {"apiVersion": "v1", "kind": "List", "items": objects}))

    def by_namespace(self, kind: str) -> dict[str, list[Json]]:
        found: dict[str, list[Json]] = {}
        for item in self.server.get(kind, "--all-namespaces")["items"]:
            found.setdefault(item["metadata"]["namespace"], []).append(item)
        return found

    def agents(self) -> list[int]:
        files = [self.ours.data / "agent.pid", self.theirs.home / "kubelet.pid"]
        return [int(file.read_text() or 0) for file in files]

    @contextmanager
    def agents_away(self) -> Iterator[None]:
        """Both agents stand still meanwhile, and are then killed and started again."""
        old = self.agents()
        for pid in old:
            os.kill(pid, signal.SIGSTOP)
        try:
            yield
        finally:
            for pid in old:
                os.kill(pid, signal.SIGKILL)
        wait_for("new agents", lambda: not {0, *old} & set(self.agents()))
        for side in SIDES:
            health = f"/api/v1/nodes/{side}/proxy/healthz"
            wait_for(side, lambda path=health: self.server.kubectl("get", "--raw", path), 120, 0.5)

    def prune(self, side: str, container: str) -> None:
        """Removes a container behind the agent's back, as `crictl rm` does."""
        socket = self.theirs.home / "containerd.sock"
        if side == OURS:
            (socket,) = Path(f"/proc/{self.ours.pid}/root/run/martlet").glob("*/containerd.sock")
        connection = wire.Connection(str(socket))
        try:
            connection.call("/runtime.v1.RuntimeService/RemoveContainer",
                            wire.field(1, container.split("//")[1].encode()))
        finally:
            connection.close()
