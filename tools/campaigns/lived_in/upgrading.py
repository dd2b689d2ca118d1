"""Follows the upgrade guide from the previous release, one host at a time."""

from campaigns.drills.ledger import Finding
from campaigns.drills.site import Host, require

from campaigns.lived_in.fixture import LivedIn


def containers(cluster: LivedIn) -> set[tuple[str, str, int]]:
    """The pod, id and restart count of each container, except those of Jobs."""
    return {(pod["metadata"]["name"], status.get("containerID", ""), status["restartCount"])
            for pod in cluster.items("/api/v1/pods") if pod["spec"]["restartPolicy"] == "Always"
            for status in pod["status"].get("containerStatuses", [])}


def switch(cluster: LivedIn, host: Host, program: str) -> None:
    """Restarts the host's service with that `martlet`. Raises Finding if the applications lose
    anything, or if a container restarts."""
    before = containers(cluster)
    host.install(program)
    host.halt()
    host.launch(host.usual)
    if not host.await_start():
        raise Finding(f"{host.name} does not start with {program}: {host.said}")
    host.service = host.usual
    if host.role == "server":
        cluster.site.until(f"{host.name} is not ready", lambda: require(
            host.shell("kubectl get --raw /readyz")[0] == 0))
    faults = cluster.settled_check().faults
    faults += [f"{pod} has restarted" for pod, _, _ in sorted(before - containers(cluster))]
    if faults:
        raise Finding(f"after {host.name} got {program}: " + "; ".join(faults))
    print(f"{host.name} runs {host.must('martlet --version').strip()}", flush=True)


def await_banner(cluster: LivedIn, banner: str) -> None:
    cluster.settle()
    cluster.site.until(f"the shop's banner is not `{banner}`", lambda: require(
        cluster.client.ask("shop", "/banner") == banner))


def play(cluster: LivedIn, current: str) -> None:
    """The hosts must run the previous release."""
    hosts = cluster.nodes
    good = cluster.revision()
    cluster.upgrade("banner=mistaken")
    await_banner(cluster, "mistaken")
    for host in hosts:
        switch(cluster, host, current)
    cluster.must("editor", f"martlet undo -n shop --to {good} --yes")
    await_banner(cluster, "open")
    cluster.server.must("martlet backup now")
