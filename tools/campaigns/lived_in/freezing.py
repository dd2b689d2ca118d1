"""The freeze campaign: each process hangs in turn, and so does each disk. And the overload
campaign, its opposite: everything is slow, and nothing may be restarted."""

import os
import random
import re
import subprocess
import time
from contextlib import ExitStack, suppress
from typing import NamedTuple

from cluster import is_gone
from campaigns.drills.ledger import Finding
from campaigns.drills.site import Host, NotYet, require
from freezer import delayed_syncs, frozen

from campaigns.lived_in.client import HOLDERS
from campaigns.lived_in.fixture import LivedIn

REPORT_SECONDS, REPLACEMENT_SECONDS = 20, 60
OVERLOAD_FACTOR, OVERLOAD_SECONDS = 8, 600
POLICIES = "/apis/networking.k8s.io/v1/namespaces/platform/networkpolicies"
# The pid file of each process that is replaced when it stalls.
CHILDREN = {"network": "network.pid", "agent": "agent.pid", "server": "server.pid",
            "containerd": "*/containerd/pid", "plugin process": "plugins-1/pid"}


class Round(NamedTuple):
    part: str
    host: int

    def __str__(self) -> str:
        return f"the {self.part} of host {self.host + 1} hangs"


def generate(seed: int, hosts: int) -> list[Round]:
    rng = random.Random(seed)
    rounds = [Round(part, rng.randrange(hosts)) for part in (*CHILDREN, "supervisor")]
    rounds += [Round("disk", host) for host in range(hosts)]
    rng.shuffle(rounds)
    return rounds


def children(host: Host) -> dict[str, int]:
    """The plugin process is missing on a server that leads no plugin."""
    found = {}
    for part, pattern in CHILDREN.items():
        for path in host.data.glob(pattern):
            with suppress(FileNotFoundError):
                found[part] = int(path.read_text())
    return {part: pid for part, pid in found.items() if not is_gone(pid)}


def restarts(cluster: LivedIn) -> dict[str, int]:
    """Of the applications' pods, these need no API, so no outage of it can end them."""
    return {pod["metadata"]["uid"]: pod["status"]["containerStatuses"][0]["restartCount"]
            for pod in cluster.items("/api/v1/namespaces/shop/pods")
            if pod["metadata"]["name"].startswith("web-")}


def isolate(host: Host) -> None:
    host.api("POST", POLICIES, {
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "new"},
        "spec": {"podSelector": {"matchLabels": {"app": HOLDERS[1]}}, "policyTypes": ["Ingress"]}})


def require_service(cluster: LivedIn, is_isolated: bool) -> None:
    cluster.client.transfer()
    reaches = cluster.client.ask(HOLDERS[0], "/reaches", name=HOLDERS[1], port=80)
    require(reaches != is_isolated, "the packet rules do not follow the policy")


def judge(cluster: LivedIn, host: Host, part: str) -> str:
    """Either `status` fails and names the part, or the hang does no harm."""
    status = host.run("martlet", "status", check=False, timeout=2 * cluster.site.patience)
    name = "stalled: [^;]*disk" if part == "disk" else f"{part} is stalled"
    if status.code and re.search(name, " ".join(status.out.split())):
        return "named by status"
    try:
        require_service(cluster, is_isolated=True)
    except NotYet as reason:
        raise Finding(f"{reason}, and status does not name the {part}: {status.out}") from None
    return "harmless"


def play(cluster: LivedIn, step: Round) -> str:
    """Returns how the hang was met. Raises a Finding if a target is missed."""
    site, part = cluster.site, step.part
    hosts = cluster.nodes[step.host:] + cluster.nodes[:step.host]
    host = hosts[0]
    if part == "plugin process":
        site.until("no plugins run", lambda: require(any(part in children(one) for one in hosts)))
        host = next(one for one in hosts if part in children(one))
    before, pods = children(host), restarts(cluster)
    with (delayed_syncs(before.values()) if part == "disk"
          else frozen(host.process.pid if part == "supervisor" else before[part])):
        began = time.monotonic()
        with suppress(NotYet):
            isolate(hosts[-1])
        site.pause(began + REPORT_SECONDS - time.monotonic())
        outcome = judge(cluster, host, part)
        left = began + REPLACEMENT_SECONDS - time.monotonic()
        if part in CHILDREN:
            site.until(f"the {part} is not replaced", lambda: require(is_gone(before[part])),
                       times=left / site.patience)
            outcome += f", replaced within {time.monotonic() - began:.0f} s"
        elif part == "disk":
            site.pause(left)
    site.until("no policy is stored", lambda: isolate(host))
    site.until("the new policy does not hold", lambda: require_service(cluster, is_isolated=True))
    site.until("the policy is not deleted", lambda: host.api("DELETE", POLICIES + "/new"))
    site.until("the policy still holds", lambda: require_service(cluster, is_isolated=False))
    for other in {"server", *(() if part == "disk" else ("agent", "network"))} - {part}:
        if is_gone(before[other]):
            raise Finding(f"the {other} was restarted because the {part} hung")
    if faults := cluster.settled_check().faults:
        raise Finding("; ".join(faults))
    if restarts(cluster) != pods:
        raise Finding("the web application was restarted")
    return outcome


def overload(cluster: LivedIn, seconds: float = OVERLOAD_SECONDS) -> None:
    """Runs eight busy loops for each core. Raises a Finding if a process is restarted meanwhile."""
    before = {f"the {part} of {host.name}": pid for host in cluster.nodes
              for part, pid in children(host).items() if part != "plugin process"}
    with ExitStack() as loops:
        for _ in range(OVERLOAD_FACTOR * len(os.sched_getaffinity(0))):
            # The scheduler may share the CPU by sessions.
            loop = subprocess.Popen(["sh", "-c", "while :; do :; done"], start_new_session=True)
            loops.callback(loops.enter_context(loop).kill)
        cluster.site.pause(seconds)
    ended = [name for name, pid in before.items() if is_gone(pid)]
    # A plugin process also ends by itself, when another one has won the election.
    ended += [f"a child in {path}" for host in cluster.nodes for path in host.data.glob("*/*.log")
              if "was stalled" in path.read_text(errors="replace")]
    if ended:
        raise Finding("restarted under overload: " + ", ".join(ended))
