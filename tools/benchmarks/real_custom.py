"""The rows of `tools/bench real` about applies, definitions and custom resources."""

import copy
import json
import time
from contextlib import ExitStack
from typing import Any

from crd import DEFINITIONS
from real_bench import SCALES, Bench
from real_client import JSON, TABLE, Side
from real_objects import ROUTE_STATUS, Manifests, Object, collection, definition, named, pod, route
from real_webhook import serve

DISCOVERY = JSON + ";g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
OPENAPI_V2 = "application/com.github.proto-openapi.spec.v2@v1.0+protobuf"
# kube-apiserver delays creates for so long after it has established a definition.
NEW_KIND_SECONDS = 5


def install(bench: Bench, crd: Object, pause: float = NEW_KIND_SECONDS) -> None:
    for side in bench.sides:
        side.apply(DEFINITIONS, crd)
        side.wait(collection(crd))
    time.sleep(pause)


def first_item(body: bytes) -> Any:
    return json.loads(body)["items"][0]


def first_spec(body: bytes) -> Any:
    return first_item(body)["spec"]


def fan_out(bench: Bench, name: str, watches: int, count: int, watched: str, written: str) -> None:
    """A row of updates, each of which reaches every watch before the next is sent."""
    def work(side: Side) -> Any:
        for number in range(count):
            side.patch(written, {"metadata": {"labels": {"round": f"{watches}-{number}"}}})
            events = [stream.readline() for stream in streams[side]]
        return [json.loads(event)["object"]["spec"] for event in events]

    with ExitStack() as stack:
        streams = {side: [side.watch(watched, stack) for _ in range(watches)]
                   for side in bench.sides}
        bench.row(name, watches, count, work, grows=True)


def apply_deployment(bench: Bench, scale: int) -> None:
    path = f"/apis/apps/v1{bench.namespace(f'apply-{scale}')}/deployments"
    template = pod("shop", 16 * scale)
    body = named("shop", apiVersion="apps/v1", kind="Deployment", spec={
        "replicas": 0, "selector": {"matchLabels": {"app": "shop"}},
        "template": {key: template[key] for key in ("metadata", "spec")}})
    for side in bench.sides:
        side.apply(path, body)
    bench.repeat("apply an unchanged Deployment (variables)", 32 * scale, 60,
                 lambda side, _: side.apply(path, body, "&dryRun=All")["spec"], grows=True)


def apply_definition(bench: Bench, source: Object) -> Object:
    crd = definition(source, "applied.example.com")
    install(bench, crd, pause=0)
    bench.repeat("apply an unchanged CRD (KB)", len(json.dumps(crd)) // 1000, 6,
                 lambda side, _: side.apply(DEFINITIONS, crd)["spec"], grows=True)
    return crd


def applies(bench: Bench, manifests: Manifests) -> None:
    for scale in SCALES:
        apply_deployment(bench, scale)
    apply_definition(bench, manifests.monitor_definition)
    path = collection(apply_definition(bench, manifests.prometheus_definition))
    body = manifests.prometheus | named("main", apiVersion="applied.example.com/v1")
    for side in bench.sides:
        side.apply(path, body)
    bench.repeat("apply an unchanged Prometheus", 1, 100, lambda side, _: side.apply(path, body))


def routes(bench: Bench, crd: Object, space: str, scale: int) -> None:
    size, times = 100 * scale, 30 // scale
    path, other = collection(crd, space), collection(crd, space, "v1beta1")
    bench.prepare(size - 60, lambda side, number: side.create(path, route(f"small{number}", 1)))
    for name in ("create an HTTPRoute with CEL (rules)", "apply an unchanged route"):
        bench.repeat(name, scale, 60,
                     lambda side, number: side.apply(path, route(f"r{number}", scale)), grows=True)
    bench.repeat("patch a route's status", scale, 60, lambda side, number: side.patch(
        f"{path}/r{number}/status", ROUTE_STATUS), grows=True)
    bench.reads("list routes", size, times, path, digest=first_spec)
    bench.reads("list routes as a table", size, times, path, TABLE,
                lambda body: json.loads(body)["rows"][0]["cells"][:2])
    bench.reads("first list of routes in another version", size, 1, other, digest=first_spec)
    bench.reads("list routes in another version", size, times, other, digest=first_spec)
    for name, watched in (("watches", path), ("watches of another version", other)):
        fan_out(bench, f"update a route ({name})", 5 * scale, 40, watched, path + "/small0")


def custom(bench: Bench, manifests: Manifests) -> None:
    crd = definition(copy.deepcopy(manifests.route_definition), "routes.example.com")
    install(bench, crd)
    spaces = {scale: bench.namespace(f"custom-{scale}") for scale in SCALES}
    for scale, space in spaces.items():
        routes(bench, crd, space, scale)
    crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["description"] = "The next release."
    install(bench, crd)
    bench.reads("first list of routes after a CRD upgrade", 100 * SCALES[-1], 1,
                collection(crd, spaces[SCALES[-1]]), digest=first_spec)
    for scale, space in spaces.items():
        bench.reads("list routes after a CRD upgrade", 100 * scale, 30 // scale,
                    collection(crd, space), digest=first_spec)


def conversion(bench: Bench, manifests: Manifests) -> None:
    crd = definition(copy.deepcopy(manifests.monitor_definition), "converted.example.com")
    crd["spec"]["versions"].append({**crd["spec"]["versions"][0], "name": "v2", "storage": False})
    crd["spec"]["conversion"] = {"strategy": "Webhook", "webhook": {
        "conversionReviewVersions": ["v1"], "clientConfig": serve("convert", bench.stack)}}
    install(bench, crd)
    monitor = manifests.monitor | {"apiVersion": "converted.example.com/v2"}

    def measure(scale: int) -> None:
        size, path = 30 * scale, collection(crd, bench.namespace(f"conversion-{scale}"), "v2")
        bench.repeat("create through a conversion webhook", size, size,
                     lambda side, number: side.create(path, monitor | named(f"m{number}")))
        bench.reads("list through a conversion webhook", size, 10, path, digest=first_item)
        fan_out(bench, "update through a conversion webhook (watches)", 3 * scale, 20, path,
                path + "/m0")

    for scale in SCALES:
        measure(scale)
    for side in bench.sides:
        side.delete_and_wait(f"{DEFINITIONS}/{crd['metadata']['name']}")


def resource_names(body: bytes) -> list[str]:
    return sorted(resource["name"] for resource in json.loads(body)["resources"])


def definitions(bench: Bench, manifests: Manifests) -> None:
    maps = f"/api/v1{bench.namespace('beside')}/configmaps"

    def grow(earlier: int, scale: int) -> None:
        size, group = 20 * scale, "/apis/g0.example.com/v1"
        added = [
            definition(manifests.monitor_definition, f"g{number // 5}.example.com", f"Kind{number}")
            for number in range(20 * earlier, size)]

        def add(side: Side) -> None:
            for crd in added:
                side.create(DEFINITIONS, crd)
            side.wait(collection(added[-1]))

        bench.row("install a 40 KB CRD (CRDs)", size, len(added), add, whole=True)
        bench.repeat("list and watch a kind", size, len(added),
                     lambda side, number: side.watch(collection(added[number], ""), watches).status)
        bench.repeat("create a ConfigMap beside the CRDs", size, 300, lambda side, number:
                     side.create(maps, named(f"c{scale}-{number}")), whole=True)
        bench.reads("aggregated discovery", size, 50, "/apis", DISCOVERY)
        bench.reads("discovery of one group", size, 200, group, digest=resource_names, grows=False)
        bench.reads("OpenAPI v3 of one group", size, 20, "/openapi/v3" + group, grows=False)
        bench.reads("OpenAPI v2 after a change", size, 1, "/openapi/v2", OPENAPI_V2)

    with ExitStack() as watches:
        grow(0, SCALES[0])
        grow(*SCALES)
