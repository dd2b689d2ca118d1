"""The features of the API port, for `tools/bench features`."""

import json

from features_data import Object, manifest
from features_site import apply, ask, is_rolled_out, revision
from features_turn import Action, Feature, Scope, Turn, expect, features, question

QUIET: str = "/api/v1/namespaces/{s.quiet.name}"
BUSY: str = "/api/v1/namespaces/{s.busy.name}"
HISTORY: str = "/martlet/v1/"
RUNNING: str = '"phase":"Running"'
TABLE: dict[str, str] = {"Accept": "application/json;as=Table;g=meta.k8s.io;v=v1"}


def creating(collection: str, version: str, kind: str, **fields: object) -> Action:
    def action(turn: Turn) -> None:
        answer = turn.request("POST " + collection, manifest(version, kind, turn.fresh, **fields))
        stored = ask(turn.api, "DELETE", f"{turn.fill_in(collection)}/{turn.fresh}")
        expect(json.loads(answer)["metadata"]["uid"] in str(stored), answer)

    return action


def patch(turn: Turn) -> None:
    answer = turn.request(f"PATCH {BUSY}/configmaps/{{t.busy.name}}",
                          {"data": {"edition": turn.fresh}})
    expect(json.loads(answer)["data"]["edition"] == turn.fresh, answer)


def server_side_apply(turn: Turn) -> None:
    answer = turn.request(
        f"PATCH {BUSY}/configmaps/{{t.busy.name}}?fieldManager=kubectl&force=true",
        turn.busy.objects(turn.fresh)[0], {"Content-Type": "application/apply-patch+yaml"})
    expect(json.loads(answer)["data"]["edition"] == turn.fresh, answer)


def delete(turn: Turn) -> None:
    path = turn.fill_in(BUSY + "/configmaps")
    turn.api.create(path, manifest("v1", "ConfigMap", turn.fresh))
    answer = turn.request(f"DELETE {path}/{turn.fresh}")
    expect(turn.api.get(f"{path}/{turn.fresh}") == 404, answer)


def review_access(turn: Turn) -> None:
    team = turn.site.quiet.name
    answer = turn.request("POST /apis/authorization.k8s.io/v1/subjectaccessreviews", {"spec": {
        "user": f"system:serviceaccount:{team}:deployer",
        "resourceAttributes": {"namespace": team, "verb": "update", "resource": "secrets"}}})
    expect(json.loads(answer)["status"]["allowed"], answer)


def request_token(turn: Turn) -> None:
    answer = turn.request(f"POST {QUIET}/serviceaccounts/deployer/token", {"spec": {}})
    expect(json.loads(answer)["status"]["token"].count(".") == 2, answer)


def pods_of_node(turn: Turn) -> None:
    answer = turn.request("GET /api/v1/pods?fieldSelector=spec.nodeName=node-1")
    expect({pod["spec"]["nodeName"] for pod in json.loads(answer)["items"]} == {"node-1"}, answer)


def watch_the_past(turn: Turn) -> None:
    path, since = turn.fill_in(BUSY + "/configmaps?"), turn.edit.before
    with turn.requesting(turn.site.cluster):
        turn.watch(path, since, lambda event: event["object"]["data"]["edition"] == turn.fresh)


def roll_out(turn: Turn) -> None:
    path = turn.fill_in("/apis/apps/v1/namespaces/{s.busy.name}/deployments")
    change = {"spec": {"template": {"metadata": {"annotations": {"release": turn.fresh}}}}}
    turn.site.await_rollouts(turn.api, turn.site.busy)
    with turn.requesting(turn.site.cluster):
        changed = ask(turn.api, "PATCH", f"{path}/{turn.busy.name}", change)
        turn.watch(f"{path}?fieldSelector=metadata.name={turn.busy.name}",
                   changed["metadata"]["resourceVersion"],
                   lambda event: is_rolled_out(event["object"]))


def delete_namespace(turn: Turn) -> None:
    objects = [one for one in turn.busy.objects() if one["kind"] not in ("Deployment", "Ingress")]
    apply(turn.api, turn.fresh, [manifest("v1", "Namespace", turn.fresh), *objects])
    since = revision(turn.api)
    with turn.requesting(turn.site.cluster):
        ask(turn.api, "DELETE", f"/api/v1/namespaces/{turn.fresh}")
        turn.watch(f"/api/v1/namespaces?fieldSelector=metadata.name={turn.fresh}", since,
                   lambda event: event["type"] == "DELETED")


def sending_release(call: str) -> Action:
    def action(turn: Turn) -> None:
        body: Object = {"kind": "List", "items": turn.busy.objects(turn.fresh)}
        answer = json.loads(turn.request(f"POST {HISTORY}{call}", body))
        expect(any(item["kind"] == "Deployment" and item["name"] == turn.busy.name
                   for item in answer["items"]), answer)

    return action


def sign_in(turn: Turn) -> None:
    code = ask(turn.api, "POST", "/dashboard/api/links")["code"]
    answer = turn.request("POST /dashboard/api/session", {"code": code})
    expect(json.loads(answer)["token"], answer)


def pod_table(path: str, count: str) -> Action:
    def action(turn: Turn) -> None:
        answer = turn.request(f"GET {path}&includeObject=Metadata", headers=TABLE)
        expect(len(json.loads(answer)["rows"]) == int(turn.fill_in(count)), answer)

    return action


FEATURES: list[Feature] = features("Kubernetes API", Scope.PART, {
    "get of one ConfigMap": question(
        f"GET {QUIET}/configmaps/{{t.quiet.name}}", "edit-{t.quiet.edits}"),
    "list of a namespace's pods": question(f"GET {QUIET}/pods", RUNNING, "{s.quiet.pods}"),
    "list of a namespace's pods at an earlier revision": question(
        f"GET {QUIET}/pods?resourceVersion={{s.installed}}&resourceVersionMatch=Exact", RUNNING,
        "{s.quiet.pods}"),
    "list of a namespace's Secrets": question(f"GET {QUIET}/secrets", '"name":"archive"', "1"),
    "list of a namespace's custom resources": question(
        "GET /apis/example.com/v1/namespaces/{s.quiet.name}/monitors", '"name":"{t.quiet.name}"',
        "1"),
    "list of one object's events": question(
        f"GET {QUIET}/events?fieldSelector=involvedObject.name={{t.quiet.name}}",
        "ScalingReplicaSet"),
    "list of pods by label in all namespaces": question(
        "GET /api/v1/pods?labelSelector=app={t.quiet.name}", RUNNING, "{t.quiet.replicas}"),
    "list of one node's pods": pods_of_node,
    "first page of all pods": question("GET /api/v1/pods?limit=5", '"nodeName":', "5"),
    "watch of a namespace from a revision": watch_the_past,
    "create of a ConfigMap": creating(BUSY + "/configmaps", "v1", "ConfigMap", data={"a": "b"}),
    "create of a Service": creating(
        BUSY + "/services", "v1", "Service", spec={"type": "NodePort", "ports": [{"port": 80}]}),
    "create of a pod under a quota": creating(
        BUSY + "/pods", "v1", "Pod", spec={"containers": [{"name": "web", "image": "web:1"}]}),
    "create of a custom resource": creating(
        "/apis/example.com/v1/namespaces/{s.busy.name}/monitors", "example.com/v1", "Monitor",
        spec={"path": "/metrics"}),
    "merge patch": patch,
    "server-side apply": server_side_apply,
    "delete": delete,
    "access review": review_access,
    "token request": request_token,
    "rollout of one Deployment, to its end": roll_out,
    "deletion of a namespace, to its end": delete_namespace,
    "discovery": question("GET /apis", '"example.com/v1"'),
    "OpenAPI of one group": question("GET /openapi/v3/apis/apps/v1", "DeploymentSpec"),
    "metrics": question("GET /metrics", "^apiserver_request_total"),
}) + features("Kubernetes API", Scope.WHOLE, {
    "list of all Deployments": question(
        "GET /apis/apps/v1/deployments", '"reason":"NewReplicaSetAvailable"', "{s.applications}"),
    "list of all custom resources": question(
        "GET /apis/example.com/v1/monitors", '"kind":"Monitor"', "{s.applications}"),
}) + features("history API", Scope.PART, {
    "history of one ConfigMap": question(
        f"GET {HISTORY}history?resource=configmaps&namespace={{s.quiet.name}}"
        "&name={t.quiet.name}", '"after":"edit-', "{t.quiet.edits}"),
    "changes of a quiet namespace": question(
        f"GET {HISTORY}changes?namespace={{s.quiet.name}}", '"name":"{t.quiet.name}"'),
    "newest ten changes": question(f"GET {HISTORY}changes?limit=10", '"before":', "10"),
    "diff of a quiet namespace": question(
        f"GET {HISTORY}diff?namespace={{s.quiet.name}}&from={{s.installed}}",
        '"after":"edit-{t.quiet.edits}"'),
    "deleted objects of a namespace": question(
        f"GET {HISTORY}deleted?namespace={{s.quiet.name}}", '"name":"note"', "1"),
    "why of one Deployment": question(
        f"GET {HISTORY}why?resource=deployments&namespace={{s.quiet.name}}&name={{t.quiet.name}}",
        r'"items":\[\]'),
    "revision at a time": question(f"GET {HISTORY}revision?at=1s", r'"revision":[1-9]'),
    "undo of one edit, as a dry run": question(
        f"POST {HISTORY}undo?resource=configmaps&namespace={{s.busy.name}}&name={{t.busy.name}}"
        "&revision={t.edit.after}&dryRun=true", '"before":"{t.fresh}"', "1"),
    "rewind of a namespace, as a dry run": question(
        f"POST {HISTORY}rewind?namespace={{s.busy.name}}&to={{t.edit.before}}&dryRun=true",
        '"before":"{t.fresh}"', "1"),
    "apply of one application, as a dry run": sending_release(
        "apply?namespace={s.busy.name}&dryRun=true"),
    "plan of one application": sending_release("plan?namespace={s.busy.name}"),
}) + features("history API", Scope.WHOLE, {
    "deleted objects of the cluster": question(
        f"GET {HISTORY}deleted", '"name":"note"', "{s.namespaces}"),
    "export": question(f"GET {HISTORY}export", '"key":'),
}) + features("dashboard", Scope.PART, {
    "first page": question("GET /dashboard/", "<script"),
    "sign-in": sign_in,
    "cluster's name": question("GET /dashboard/api/cluster", '"name":".'),
    "store's status": question("GET /dashboard/api/store", '"role":"Leader"', "1"),
    "table of a namespace's pods": pod_table(QUIET + "/pods?limit=1500", "{s.quiet.pods}"),
    "first rows of all pods": pod_table("/api/v1/pods?limit=5", "5"),
    "findings of a namespace": question(
        f"GET {HISTORY}why?namespace={{s.quiet.name}}&skipCauses=true", r'"items":\[\]'),
}) + features("dashboard", Scope.WHOLE, {
    "store's sizes": question(
        "GET /dashboard/api/store/sizes", '"kind":"Deployment","count":{s.applications},'),
})
