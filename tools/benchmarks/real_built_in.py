"""The rows of `tools/bench real` about built-in kinds."""

import base64
import json
import random
import subprocess
import time
from contextlib import closing

from real_bench import SCALES, Bench, Operation
from real_client import JSON, METADATA, PROTOBUF, RBAC, STRATEGIC, TABLE, Client, Side
from real_objects import POD_STATUS, Object, binding, helm_secret, named, pod, varied_pod
from real_servers import peer, peer_kubeconfig
from real_webhook import serve

ADMISSION = "/apis/admissionregistration.k8s.io/v1"
POD_RULES = [
    {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}]
CONTAINER_CHECKS = [
    "c.image.matches('^registry[.]example[.]com/') && !c.image.endsWith(':latest')",
    "has(c.resources.limits) && quantity(c.resources.limits.memory).isLessThan(quantity('8Gi'))",
    "c.env.all(e, !e.name.contains('PASSWORD'))"]
RELEASES = 20


def handshakes(bench: Bench) -> None:
    def ping(client: Client) -> bytes:
        with closing(client.connect()) as connection:
            return client.open("GET", "/livez/ping", over=connection).read()

    name = "TLS handshake and a request"
    bench.repeat(name + ", token", 1, 200, lambda side, _: ping(side))
    bench.repeat(name + ", certificate", 1, 200, lambda side, _: ping(side.admin))


def admit(bench: Bench, name: str, size: int, configuration: list[tuple[str, Object]]) -> None:
    def create(side: Side, number: int) -> object:
        return side.create("/api/v1/namespaces/default/pods?dryRun=All", pod(f"p{number}"))

    for side in bench.sides:
        for plural, body in configuration:
            side.create(f"{ADMISSION}/{plural}", body)
    # kube-apiserver reloads its policies once a second.
    time.sleep(2)
    bench.prepare(8, create)
    bench.repeat(name, size, 60, create, grows=True)
    for side in bench.sides:
        for plural, body in configuration:
            side.delete(f"{ADMISSION}/{plural}/{body['metadata']['name']}")


def admission(bench: Bench, scale: int) -> None:
    webhooks, policies = [], []
    for kind in ("mutating", "validating"):
        hook = {"clientConfig": serve(kind, bench.stack), "rules": POD_RULES,
                "sideEffects": "None", "admissionReviewVersions": ["v1"]}
        webhooks.append((f"{kind}webhookconfigurations", named("load", webhooks=[
            {"name": f"h{number}.example.com", **hook} for number in range(scale)])))
    admit(bench, "admit a pod (webhooks)", 2 * scale, webhooks)
    policy = {"matchConstraints": {"resourceRules": POD_RULES}, "validations": [
        {"expression": f"object.spec.containers.all(c, {check})"} for check in CONTAINER_CHECKS]}
    for name in (f"p{number}" for number in range(5 * scale)):
        policies += [("validatingadmissionpolicies", named(name, spec=policy)),
                     ("validatingadmissionpolicybindings",
                      named(name, spec={"policyName": name, "validationActions": ["Deny"]}))]
    admit(bench, "admit a pod (policies)", 5 * scale, policies)


def list_in_pages(side: Side, path: str, accept: str) -> int:
    """Returns the number of pages."""
    token, pages = "", 0
    while token or not pages:
        body = side.get(f"{path}?limit=500&continue={token}", accept)
        token = body.partition(b'"continue":"')[2].partition(b'"')[0].decode()
        pages += 1
    return pages


def stream_list(side: Side, path: str) -> None:
    query = ("?watch=1&sendInitialEvents=true&allowWatchBookmarks=true"
             "&resourceVersionMatch=NotOlderThan")
    with closing(side.connect()) as connection:
        stream, tail = side.open("GET", path + query, accept=PROTOBUF, over=connection), b""
        while b"initial-events-end" not in tail:
            if not (piece := stream.read1(1 << 20)):
                raise SystemExit(f"{side.name}: the streamed list of {path} ended early")
            tail = tail[-20:] + piece


def list_compressed(side: Side, path: str) -> str | None:
    response = side.open("GET", path, encoding="gzip")
    response.read()
    return response.getheader("Content-Encoding")


def pod_marks(body: bytes) -> int:
    """Counts something that each pod has in every form of a list."""
    return body.count(b"app.kubernetes.io/instance")


def secret_marks(body: bytes) -> int:
    return body.count(b"shop.v")


def pods(bench: Bench, scale: int) -> None:
    size, times = 150 * scale, 20 // scale
    path = f"/api/v1{bench.namespace(f'pods-{scale}')}/pods"
    bench.repeat("create a 9 KB pod (pods)", size, size,
                 lambda side, number: side.create(path, varied_pod(number)))
    bench.repeat("patch a pod's status", size, 150, lambda side, number: side.patch(
        f"{path}/p{number}/status", POD_STATUS, STRATEGIC)["status"])
    bench.repeat("get a pod as protobuf", size, 500,
                 lambda side, number: pod_marks(side.get(f"{path}/p{number % size}", PROTOBUF)))
    bench.reads("list pods as protobuf", size, times, path, PROTOBUF, pod_marks)
    bench.reads("list pods, metadata only", size, times, path, METADATA, pod_marks)
    bench.reads("list pods by status.phase, none found", size, 10,
                path + "?fieldSelector=status.phase%3DFailed", JSON, pod_marks)
    bench.repeat("list pods as a table, in pages", size, times,
                 lambda side, _: list_in_pages(side, path, TABLE), grows=True)
    bench.repeat("list pods as JSON, in pages", size, times,
                 lambda side, _: list_in_pages(side, path, JSON), grows=True)
    bench.repeat("stream a list of pods as protobuf", size, times,
                 lambda side, _: stream_list(side, path), grows=True)
    if scale == SCALES[-1]:
        bench.row("list pods, gzip offered", size, 1, lambda side: list_compressed(side, path))


def helm_writer(path: str, scale: int, method: str, status: str) -> Operation:
    """Writes releases of 100 KB times the scale. A release has the same data each time."""
    releases = [base64.b64encode(random.Random(f"{scale} {number}").randbytes(75_000 * scale))
                for number in range(RELEASES)]

    def write(side: Side, number: int) -> bool:
        target = path if method == "POST" else f"{path}/shop.v{number}"
        body = helm_secret(number, status, releases[number])
        return releases[number] in side.open(method, target, body, PROTOBUF, PROTOBUF).read()

    return write


def secrets(bench: Bench, scale: int) -> None:
    size, path = 100 * scale, f"/api/v1{bench.namespace(f'helm-{scale}')}/secrets"
    bench.repeat("create a Helm Secret (KB)", size, RELEASES,
                 helm_writer(path, scale, "POST", "deployed"), grows=True)
    bench.repeat("supersede a Helm Secret", size, RELEASES,
                 helm_writer(path, scale, "PUT", "superseded"), grows=True)
    name = f"list {RELEASES} Secrets"
    bench.reads(name + " as protobuf", size, 5, path + "?labelSelector=owner%3Dhelm", PROTOBUF,
                secret_marks)
    bench.reads(name + ", metadata only", size, 10, path, METADATA, secret_marks, grows=False)
    bench.reads(name + " as a table", size, 10, path + "?limit=500", TABLE, secret_marks,
                grows=False)


def first_lists(bench: Bench, scale: int) -> None:
    """Needs new servers, on which no client has read a pod or a Secret."""
    space = "/api/v1" + bench.namespace("first")
    bench.prepare(150 * scale,
                  lambda side, number: side.create(space + "/pods", varied_pod(number)))
    write = helm_writer(space + "/secrets", scale, "POST", "deployed")
    writes = bench.measure(1, lambda side: bench.concurrently(RELEASES, write, side))
    # The rows are not to count a handshake.
    for side in bench.sides:
        side.get("/livez/ping")
    forms = {" as protobuf": PROTOBUF, ", metadata only": METADATA, " as a table": TABLE}
    for form, accept in forms.items():
        bench.reads(f"first list of pods{form}", 150 * scale, 1, space + "/pods", accept, pod_marks)
        listed = bench.reads(f"first list of {RELEASES} Secrets{form} (KB)", 100 * scale, 1,
                             space + "/secrets", accept, secret_marks, grows=accept == PROTOBUF)
        if accept == PROTOBUF:
            # kube-apiserver fills its cache during the writes.
            bench.add(f"write {RELEASES} Secrets and list them first (KB)", 100 * scale,
                      writes, listed, grows=True)


def namespaces(bench: Bench) -> None:
    def delete(scale: int) -> None:
        path = "/api/v1" + bench.namespace(f"doomed-{scale}")
        bench.prepare(100 * scale, lambda side, number: side.create(
            path + "/configmaps", named(f"c{number}", data={"a": "b" * 1000})))
        bench.row("delete a namespace (objects)", 100 * scale, 1,
                  lambda side: side.delete_and_wait(path), grows=True, whole=True)

    martlet, upstream = bench.sides
    with subprocess.Popen(
            [peer("kube-apiserver").with_name("kube-controller-manager"),
             f"--kubeconfig={peer_kubeconfig(upstream.server, martlet.server)}",
             "--controllers=namespace", "--secure-port=0", "--leader-elect=false"],
            stderr=subprocess.DEVNULL) as manager:
        upstream.pids.append(manager.pid)
        try:
            # Its start is not part of a deletion.
            time.sleep(2)
            for scale in SCALES:
                delete(scale)
        finally:
            upstream.pids.remove(manager.pid)
            manager.kill()


def roles(bench: Bench) -> None:
    paths = [f"{RBAC}{bench.namespace(f'team-{number}')}/rolebindings" for number in range(50)]
    first = paths[0] + "/u1-0"

    def bind(client: Client, prefix: str, number: int) -> object:
        return client.create(
            paths[number % len(paths)], binding(f"{prefix}-{number}", "view", kind="User"))

    def grow(earlier: int, scale: int) -> None:
        size = 400 * scale
        bench.prepare(size - 400 * earlier,
                      lambda side, number: bind(side.admin, f"u{scale}", number))
        for side in bench.sides:
            side.get(first)
        bench.repeat("get an object (RoleBindings)", size, 400,
                     lambda side, _: json.loads(side.get(first)))
        bench.repeat("get an object with ?timeout=10s", size, 400,
                     lambda side, _: json.loads(side.get(first + "?timeout=10s")))
        bench.repeat("create a RoleBinding", size, 60,
                     lambda side, number: bind(side, f"n{scale}", number))

    grow(0, SCALES[0])
    grow(*SCALES)
