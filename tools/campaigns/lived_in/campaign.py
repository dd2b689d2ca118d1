"""Plays one round of the undo campaign."""

import json
import shlex
from functools import partial

from campaigns.drills.ledger import Finding
from campaigns.drills.site import Json, require

from campaigns.lived_in.fixture import LivedIn
from campaigns.lived_in.parts import CHART
from campaigns.lived_in.plan import Round

# Running pods hide the loss of some of these, so an undo's success is also compared with them.
DECLARED = (
    "configmap/settings configmap/patroni secret/logins secret/db service/web service/db"
    " deployment/web statefulset/db ingress/web networkpolicy/web networkpolicy/db"
    " networkpolicy/default-deny pvc/files pvc/data-db-0 pvc/data-db-1 job/seed cronjob/visit"
    " keyring/main statefulset/index pvc/photos pvc/rows-index-0 pvc/rows-index-1")


def declared(cluster: LivedIn) -> Json:
    """What the editor has asked for, by object."""
    listed = cluster.must("editor", f"kubectl get --ignore-not-found -o json {DECLARED}")
    # A Job's spec has its UID, which is new after an undo.
    return {f"{item['kind']} {item['metadata']['name']}":
            item["kind"] == "Job" or item.get("spec") or item["data"]
            for item in json.loads(listed)["items"] if "deletionTimestamp" not in item["metadata"]}


def require_full_effect(cluster: LivedIn) -> None:
    cluster.require_rest()
    claims = {claim["metadata"]["uid"] for claim in cluster.items("/api/v1/persistentvolumeclaims")}
    for volume in cluster.items("/api/v1/persistentvolumes"):
        require(volume["spec"]["claimRef"].get("uid") in claims,
                f"{volume['metadata']['name']} outlives its claim")


def undo_arguments(cluster: LivedIn, step: Round, good: int) -> str:
    scope = "-A" if step.mistake.needs_administrator else "-n shop"
    if step.way == "change":
        listed = cluster.must(step.undoer, f"martlet changes {scope} --since {good} -o json")
        actions = [item for item in json.loads(listed)["items"]
                   if not item["user"].startswith("system:serviceaccount:")]
        if len(actions) != 1:
            raise Finding(f"`martlet changes` shows one command as {actions}")
        return f"--change {actions[0]['revision']}"
    return {"rewind": f"-n shop --to {good}", "pruning rewind": f"-n shop --to {good} --prune",
            "cluster rewind": f"-A --to {good}",
            "object": f"-n shop {step.mistake.target}"}[step.way]


def play(cluster: LivedIn, step: Round) -> None:
    """Raises Finding unless the undo succeeds, loses nothing, and leaves the shop serving."""
    site, client, database = cluster.site, cluster.client, cluster.database
    wanted, good = declared(cluster), cluster.revision()
    for event in step.events:
        site.note(event)
        if event == "switchover":
            database.switch_over()
        elif event == "lag":
            database.lag()
        else:
            site.until("the operator renews no key", client.renew_key)
    site.until("the shop takes no files", partial(client.upload, 10))
    for _ in range(20):
        site.until("the shop takes no transfer", client.transfer)
    if faults := cluster.check().faults:
        raise Finding("before the mistake: " + "; ".join(faults))

    cluster.must(step.culprit, step.mistake.command.replace("CHART", shlex.quote(str(CHART))))
    if not step.is_hasty:
        site.until("the mistake does not take effect", partial(require_full_effect, cluster))
    if step.days:
        cluster.stop_for(step.days)
    line = f"martlet undo {undo_arguments(cluster, step, good)} --restart --yes"
    cluster.must(step.undoer, line)
    require_as_before(cluster, wanted, f"the {step.undoer}'s `{line}`")
    database.catch_up()


def require_as_before(cluster: LivedIn, wanted: Json, undo: str) -> None:
    """Raises Finding unless the check passes, and the editor's objects are the wanted ones."""
    faults = cluster.settled_check().faults
    if not faults:
        found = declared(cluster)
        faults = [f"{name} is {found.get(name, 'missing')}, and was {value}"
                  for name, value in wanted.items() if found.get(name) != value]
    if faults:
        raise Finding(f"{undo} exits with 0, but " + "; ".join(faults))
