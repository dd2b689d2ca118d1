"""The restore campaign: backs the applications up under a write load, and restores whatever Martlet
calls good. The ledger and `amcheck` then judge the result."""

import calendar
import json
import random
import re
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from functools import partial

from campaigns.drills.ledger import Finding
from campaigns.drills.site import Host, NotYet, require

from campaigns.lived_in import album
from campaigns.lived_in.fixture import LivedIn

CLAIMS = ("shop/data-db-0", "shop/data-db-1", "shop/files", *album.CLAIMS)


@dataclass(frozen=True)
class Round:
    switches_over: bool
    # What befalls the backups: "none", "short pause" or "damage".
    trouble: str
    # What is restored: "claims", "namespace", "cluster" or "copy".
    way: str
    # Where in its file the damage is, from 0 to 1.
    spot: float

    def __str__(self) -> str:
        return ("switchover; " * self.switches_over
                + f"trouble: {self.trouble}; restore: {self.way}")


def generate(seed: int) -> Round:
    dice = random.Random(f"restore {seed}")
    return Round(dice.random() < 0.3, dice.choice(["none", "none", "short pause", "damage"]),
                 dice.choice(["claims", "namespace", "cluster", "copy"]), dice.random())


@contextmanager
def write_load(cluster: LivedIn) -> Iterator[None]:
    """Checkpoints keep changing the tables' files, so that the log cannot mend a torn copy. The
    client's own transfers end with the block."""
    is_over = threading.Event()
    primary = cluster.database.roles()[0]

    def work() -> None:
        while not is_over.wait(0.3):
            with suppress(NotYet):
                primary.sql("checkpoint")

    thread = threading.Thread(target=work, daemon=True)
    cluster.client.pause = 0.05
    thread.start()
    try:
        yield
    finally:
        cluster.client.pause = 86_400
        is_over.set()
        thread.join()


def require_status(cluster: LivedIn, is_healthy: bool) -> None:
    checks = json.loads(cluster.run("administrator", "martlet status -o json").out)["checks"]
    [check] = [check for check in checks if check["name"] == "repository"]
    if check["healthy"] != is_healthy:
        raise Finding(f"`status` {'fails' if is_healthy else 'passes'} in error: {check['detail']}")


def back_up(cluster: LivedIn, step: Round) -> None:
    cluster.server.must("martlet backup now")
    require_status(cluster, True)
    if step.trouble == "short pause":
        cluster.must("editor", "kubectl annotate pods -l app=db martlet.io/backup-pause=1ms")
        cluster.site.until("a torn backup is not reported", lambda: require(
            cluster.server.shell("martlet backup now")[0] == 3))
        require_status(cluster, False)
    elif step.trouble == "damage":
        pack = max(cluster.repository.glob("data/*/*"), key=lambda path: path.stat().st_size)
        with pack.open("r+b") as file:
            file.seek(int(step.spot * (pack.stat().st_size - 8)))
            file.write(b"bad spot")
        if "damaged" not in cluster.server.shell(f"martlet backup verify {cluster.repository}")[1]:
            raise Finding("`backup verify` misses the damage")
        require_status(cluster, False)
        # Older backups may stay damaged.
        if cluster.server.shell("martlet backup now")[0] not in (0, 3):
            raise Finding("a damaged repository takes no backup")


def promised_instant(cluster: LivedIn) -> int:
    """The earliest of the times that `volume list` gives for the last good copies."""
    rows = {row[0]: row[-2] for row in map(
        str.split, cluster.server.must("martlet volume list").splitlines())}
    if "none" in (times := [rows[claim] for claim in CLAIMS]):
        raise Finding(f"a claim has no good copy: {rows}")
    return calendar.timegm(time.strptime(min(times), "%Y-%m-%dT%H:%M:%SZ"))


def move_on(cluster: LivedIn) -> None:
    """Writes more of the log than Patroni lets a new leader lack, as a day's work would."""
    cluster.site.until("the database does not run", lambda: cluster.database.roles()[0].sql(
        *["select txid_current()", "select pg_switch_wal()"] * 3))


def start(cluster: LivedIn, host: Host, usual: list[str], *once: str) -> None:
    host.launch([*usual, *once])
    if not host.await_start():
        raise Finding(f"{host.name} does not start after the restore: {host.said}")
    host.service = host.usual = usual
    cluster.import_image(host)


def restore_cluster(cluster: LivedIn, is_copy: bool) -> None:
    """All hosts lose their disks, and come back as docs/runbooks/restore-cluster.md says."""
    hosts = cluster.nodes
    for host in hosts:
        host.power_off()
        host.replace_disk()
    password = f"--backup-password-file={cluster.password_file}"
    listed = hosts[0].must(f"martlet backup list {cluster.repository} {password}")
    writer = cluster.site.hosts[re.findall(r"(\w+) +repository ", listed)[-1]]
    start(cluster, writer, ["martlet", "server", "--cluster-init"], password, "--backup-every=0",
          f"--restore={cluster.repository}", *["--as-copy"] * is_copy)
    for host in hosts:
        if host is not writer and not is_copy:
            writer.must(f"martlet node remove {host.name}")
            start(cluster, host, ["martlet", "server", "--server", writer.url],
                  "--token", writer.token("server"))


def restore(cluster: LivedIn, way: str) -> None:
    if way in ("claims", "namespace"):
        part = "-n shop" if way == "namespace" else "--claim " + " --claim ".join(CLAIMS)
        cluster.server.must(f"martlet backup restore {part} --yes")
    else:
        restore_cluster(cluster, is_copy=way == "copy")


def play(cluster: LivedIn, step: Round) -> None:
    """Raises Finding unless the applications have all that they had at the promised instant."""
    site, client = cluster.site, cluster.client
    if step.switches_over:
        cluster.database.switch_over()
    site.until("the shop takes no files", partial(client.upload, 10))
    began = int(cluster.now())
    with write_load(cluster), cluster.album.adding():
        back_up(cluster, step)
    instant = promised_instant(cluster)
    if instant < began:
        raise Finding("the last good copy is older than the last good backup")
    site.until("the shop takes no transfer", client.transfer)
    latest = max(client.ledger.transfers.copy())
    # After trouble, the server may take a further backup by itself, which would have the accident.
    if step.trouble == "none":
        cluster.album.have_accident()
    move_on(cluster)
    restore(cluster, step.way)
    cluster.restored_to(instant)
    if faults := cluster.settled_check().faults:
        raise Finding("after the restore: " + "; ".join(faults))
    if step.trouble == "none" and latest in [
            row[0] for row in client.ask("shop", "/books")["transfers"]]:
        raise Finding("the database was not restored at all")
