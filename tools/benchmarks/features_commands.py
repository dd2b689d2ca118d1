"""The features of the command line, for `tools/bench features`."""

import json
import re

from cluster import wait_for
from features_data import ledgers, manifest
from features_site import PATIENCE_SECONDS, apply, ask, revision
from features_turn import Action, Feature, Scope, Turn, expect, features, question

DATA: str = "--data-dir {s.cluster.directory}"
DUMP: str = "martlet dump {s.cluster.directory}/replica-1"
QUIET_KEY: str = "/registry/configmaps/{s.quiet.name}/{t.quiet.name}"
HEALTHY: str = "^found (nothing wrong|no fault in)"


def release(turn: Turn) -> str:
    """The busy application's manifests, with a new pod template and a new setting."""
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": turn.busy.objects(turn.fresh)})


def undoing(line: str) -> Action:
    """An undo that takes back the turn's edit of the busy application's ConfigMap."""
    def action(turn: Turn) -> None:
        path = turn.fill_in("/api/v1/namespaces/{s.busy.name}/configmaps/{t.busy.name}")
        before = ask(turn.api, "GET", path)["data"]
        _ = turn.edit
        answer = turn.command(line)
        expect(ask(turn.api, "GET", path)["data"] == before, answer)

    return action


def undo_deployment(turn: Turn) -> None:
    path = turn.fill_in("/apis/apps/v1/namespaces/{s.busy.name}/deployments/{t.busy.name}")
    before = ask(turn.api, "GET", path)["spec"]
    ask(turn.api, "PATCH", path,
        {"spec": {"template": {"metadata": {"annotations": {"release": turn.fresh}}}}})
    turn.site.await_rollouts(turn.api, turn.site.busy)
    answer = turn.command("martlet undo deployment/{t.busy.name} -n {s.busy.name} --yes")
    expect(ask(turn.api, "GET", path)["spec"] == before, answer)
    turn.site.await_rollouts(turn.api, turn.site.busy)


def undo_namespace(turn: Turn) -> None:
    path = f"/api/v1/namespaces/{turn.fresh}"
    apply(turn.api, turn.fresh, [manifest("v1", "Namespace", turn.fresh), *ledgers(10, "first")])
    ask(turn.api, "DELETE", path)
    turn.api.until(path, 404)
    answer = turn.command("martlet undo namespace/{t.fresh} --yes")
    found = ask(turn.api, "GET", path + "/configmaps")["items"]
    expect(sum(one["metadata"]["name"].startswith("ledger-") for one in found) == 10, answer)
    ask(turn.api, "DELETE", path)


def apply_release(turn: Turn) -> None:
    answer = turn.command("martlet apply -n {s.busy.name} -f -", release(turn))
    path = turn.fill_in("/apis/apps/v1/namespaces/{s.busy.name}/deployments/{t.busy.name}")
    expect(turn.fresh in str(ask(turn.api, "GET", path)["spec"]), answer)
    turn.site.await_rollouts(turn.api, turn.site.busy)


def plan_release(turn: Turn) -> None:
    report = json.loads(turn.command("martlet plan -n {s.busy.name} -f - -o json", release(turn)))
    expect([(item["name"], item["ready"]["after"]) for item in report["items"]]
           == [(turn.busy.name, turn.busy.replicas)], report)


def plan_without(flag: str) -> Action:
    def action(turn: Turn) -> None:
        report = json.loads(turn.command(f"martlet plan {flag} -o json", codes=(0, 1)))
        expect(report["quiet"] and any(pod.get("from") == "node-1" for item in report["items"]
                                       for pod in item["pods"]), report)

    return action


def dump_adjacent(turn: Turn) -> None:
    """The newest writes may be only in the replica's log, so this waits until it shows the edit."""
    line = turn.fill_in(f"{DUMP} diff {turn.edit.after - 1} {turn.edit.after}")
    key = turn.fill_in("/registry/configmaps/{s.busy.name}/{t.busy.name}")
    wait_for("the edit", lambda: key in turn.site.martlet(*line.split()[1:]), PATIENCE_SECONDS)
    answer = turn.command(line)
    expect(key in answer and answer.count("/registry/") == 1, answer)


def why_broken(turn: Turn) -> None:
    namespace = turn.site.broken.name
    found = json.loads(turn.command("martlet why -A -o json"))["items"]
    expect([(one["object"]["namespace"], "undo" in one["cause"]) for one in found]
           == [(namespace, True)] * 2, found)


def write_ledgers(turn: Turn) -> int:
    """Changes every value of the large ConfigMaps, and returns the revision before that."""
    namespace, before = turn.site.ledger_namespace, revision(turn.api)
    apply(turn.api, namespace, ledgers(turn.site.ledgers, turn.fresh))
    return before


def diff_ledgers(turn: Turn) -> None:
    answer = turn.command(f"martlet diff -n ledgers --from {write_ledgers(turn)}")
    values = sum(len(one["data"]) for one in ledgers(turn.site.ledgers, turn.fresh))
    expect(len(re.findall(rf"^ *\+ data.*{turn.fresh} ", answer, re.MULTILINE)) == values, answer)


def undo_ledgers(turn: Turn) -> None:
    answer = turn.command(f"martlet undo -n ledgers --to {write_ledgers(turn)} --yes")
    found = ask(turn.api, "GET", "/api/v1/namespaces/ledgers/configmaps")["items"]
    expect(len(found) > turn.site.ledgers and turn.fresh + " " not in str(found), answer)


FEATURES: list[Feature] = features("CLI", Scope.PART, {
    "why of one Deployment": question(
        "martlet why deployment/{t.quiet.name} -n {s.quiet.name}", HEALTHY),
    "why of a namespace": question("martlet why -n {s.quiet.name}", HEALTHY),
    "history of one ConfigMap": question(
        "martlet history configmap/{t.quiet.name} -n {s.quiet.name}", "updated +data.edition",
        "{t.quiet.edits}"),
    "changes of a quiet namespace": question(
        "martlet changes -n {s.quiet.name}", r"updated configmap/{t.quiet.name} ",
        "{t.quiet.edits}"),
    "diff of a quiet namespace": question(
        "martlet diff -n {s.quiet.name} --from {s.installed}",
        r"configmap/{t.quiet.name} .*\n.*first\n.*edit-{t.quiet.edits}"),
    "diff of adjacent revisions": question(
        "martlet diff -A --from {t.edit.before} --to {t.edit.after}",
        r"\+ data.edition: {t.fresh}", "1"),
    "undo of one ConfigMap": undoing("martlet undo configmap/{t.busy.name} -n {s.busy.name} --yes"),
    "undo of one application's rollout": undo_deployment,
    "undo of one change": undoing("martlet undo --change {t.edit.after} --yes"),
    "undo of a namespace to a revision": undoing(
        "martlet undo -n {s.busy.name} --to {t.edit.before} --yes"),
    "undo of a deleted namespace": undo_namespace,
    "apply of one application": apply_release,
    "plan of one application": plan_release,
    "dashboard link": question("martlet dashboard --no-browser", "/dashboard/#"),
    "access grant": question(
        "martlet access grant {t.fresh} --role view -n {s.busy.name}", "token: "),
    "config get": question(f"martlet config get {DATA}", "history-retention"),
    "store get": question(f"martlet store get {QUIET_KEY} {DATA} --keys-only", QUIET_KEY, "1"),
    "store put": question(f"martlet store put /bench/key {{t.fresh}} {DATA}", "^OK$"),
    "store status": question(f"martlet store status {DATA}", "replica-1 .* leader "),
    "dump get": question(f"{DUMP} get {QUIET_KEY}", "edit-{t.quiet.edits}"),
    "dump history": question(f"{DUMP} history {QUIET_KEY}", r"\+ data.edition: .?edit-",
                             "{t.quiet.edits}"),
    "dump keys of a namespace": question(
        DUMP + " keys /registry/pods/{s.quiet.name}/", " /registry/pods/", "{s.quiet.pods}"),
    "dump objects of a namespace": question(
        DUMP + " objects -n {s.quiet.name} -o yaml", "^  name: {t.quiet.name}$"),
    "dump diff of adjacent revisions": dump_adjacent,
    "dump log of ten entries": question(DUMP + " log --limit 10 --json", '"index":', "10"),
    "kubectl get pods of a namespace": question(
        "kubectl get pods -n {s.quiet.name}", " Running ", "{s.quiet.pods}"),
    "kubectl describe of one Deployment": question(
        "kubectl describe deployment {t.quiet.name} -n {s.quiet.name}",
        " {t.quiet.replicas} available"),
}) + features("CLI", Scope.WHOLE, {
    "why of a healthy cluster": question("martlet why -A", HEALTHY),
    "changes of the cluster": question("martlet changes -A", r"^\d+ .* configmap/"),
    "diff of the cluster": question(
        "martlet diff -A --from {s.installed} --summary", "configmap/{t.quiet.name} "),
    "undo of the cluster to a revision": undoing("martlet undo -A --to {t.edit.before} --yes"),
    "plan of a drain": plan_without("--drain node-1"),
    "plan of a lost rack": plan_without("--lose rack=1"),
    "fork": question("martlet fork --data-dir {t.file}", "{t.file}"),
    "status": question(f"martlet status {DATA}", " {s.nodes} nodes Ready"),
    "support-bundle": question(f"martlet support-bundle {{t.file}} {DATA}", "{t.file}"),
    "backup save": question(
        f"martlet backup save {{t.file}} --without-volumes {DATA}", "^saved revision"),
    "backup verify": question("martlet backup verify {s.backup}", "is in order"),
    "backup restore of a namespace's copy, as a dry run": question(
        "martlet backup restore {s.backup} -n {s.quiet.name} --as {t.fresh} --without-volumes"
        f" --dry-run {DATA}", "deployment.apps/{t.quiet.name} "),
    "store snapshot save": question(
        f"martlet store snapshot save {{t.file}} {DATA}", "^saved revision"),
    "store snapshot restore": question(
        "martlet store snapshot restore {s.snapshot} --data-dir {t.file} --replicas 1",
        "^restored "),
    "store export": question(f"martlet store export {{t.file}} {DATA}", "revision \\d+"),
    "store scrub": question(f"martlet store scrub {DATA}", "no damage"),
    "dump stat": question(DUMP + " stat", "/registry/pods/"),
    "dump hash": question(DUMP + " hash", r"^[0-9a-f]+ +revision \d+"),
    "dump verify": question(DUMP + " verify", "no damage"),
    "dump objects of a backup": question(
        "martlet dump {s.backup} objects deployments -o yaml", "^kind: Deployment",
        "{s.applications}"),
})

# These leave the cluster broken or larger, so they come after all others.
LAST: list[Feature] = features("CLI", Scope.PART, {
    "why of a namespace with two mistakes": question(
        "martlet why -n {s.broken.name}", "undo: .*martlet undo", "2"),
}) + features("CLI", Scope.WHOLE, {
    "why of a cluster with two mistakes": why_broken,
    "diff of many large ConfigMaps": diff_ledgers,
    "undo of many large ConfigMaps": undo_ledgers,
})
