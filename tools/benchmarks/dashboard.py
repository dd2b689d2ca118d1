"""The dashboard's pod list in headless Chromium, and the undo of a deleted namespace."""

import argparse
import statistics
import time
from typing import Any

from api_client import Client
from browser import chromium, new_page, sign_in_link
from cluster import MARTLET, Cluster, run

# Notes when the frame after the first row begins, counted from the start of the navigation.
FIRST_ROWS = """window.firstRows = new Promise(done => new MutationObserver((_, observer) => {
    if (!document.querySelector('tbody tr')) return;
    observer.disconnect();
    requestAnimationFrame(() => done(performance.now()));
}).observe(document, { childList: true, subtree: true }))"""

CHANGE = """text => { window.shown = new Promise(done => new MutationObserver((_, observer) => {
    if (!document.querySelector('tbody').textContent.includes(text)) return;
    observer.disconnect();
    requestAnimationFrame(() => done(Date.now()));
}).observe(document, { childList: true, subtree: true })); }"""


def item(kind: str, name: str, **fields: Any) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, **fields}


def pod(name: str) -> dict[str, Any]:
    return item("Pod", name, spec={"containers": [{"name": "web", "image": "web"}]})


def apply(client: Client, namespace: str, items: list[dict[str, Any]]) -> None:
    for start in range(0, len(items), 500):
        status, answer = client.ask("POST", f"/martlet/v1/apply?namespace={namespace}",
                                    {"kind": "List", "items": items[start:start + 500]})
        assert status == 200, answer


def report(name: str, milliseconds: list[float], target: int) -> None:
    print(f"{name}: median {statistics.median(milliseconds):.0f} ms,"
          f" {min(milliseconds):.0f} to {max(milliseconds):.0f} (target {target})", flush=True)


def undo(cluster: Cluster, client: Client, count: int, rounds: int) -> None:
    maps = [item("ConfigMap", f"map-{n}", data={"text": "x" * 500}) for n in range(count)]
    apply(client, "shop", [item("Namespace", "shop"), *maps])
    times = []
    for _ in range(rounds):
        cluster.kubectl("delete", "namespace", "shop")
        start = time.monotonic()
        run([MARTLET, "undo", "namespace/shop", "--yes",
             "--kubeconfig", cluster.directory + "/kubeconfig"])
        times.append((time.monotonic() - start) * 1000)
        assert len(client.ask("GET", "/api/v1/namespaces/shop/configmaps")[1]["items"]) >= count
    report(f"undo of a namespace of {count} ConfigMaps", times, 2000)


def pod_list(cluster: Cluster, client: Client, count: int, rounds: int) -> None:
    apply(client, "default", [pod(f"web-{n:05}") for n in range(count)])
    with chromium() as browser:
        page = new_page(browser)
        page.add_init_script(FIRST_ROWS)
        page.goto(sign_in_link(cluster).replace("#/", "#/r/pods"))
        page.evaluate("firstRows")
        first, changes = [], []
        for _ in range(rounds):
            page.reload()
            first.append(page.evaluate("firstRows"))
        report(f"first rows of {count} pods, from a page load", first, 1000)
        page.get_by_text(f"{count:,} objects in all namespaces", exact=True).wait_for()
        print(f"all rows loaded: {page.evaluate('performance.now()'):.0f} ms")
        for number in range(20):
            name = f"added-{number:02}"
            page.evaluate(CHANGE, name)
            start = time.time()
            client.create("/api/v1/namespaces/default/pods", pod(name))
            changes.append(page.evaluate("shown") - start * 1000)
        report("a new pod on screen, from the start of its request", changes, 200)


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench dashboard", description=__doc__)
    parser.add_argument("--pods", type=int, default=10_000)
    parser.add_argument("--objects", type=int, default=500)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args(arguments)
    # The pods stay pending.
    cluster = Cluster(replicas=1, nodes=0, flags=["--disable", "scheduler"])
    try:
        cluster.up()
        client = Client(cluster, admin=True)
        undo(cluster, client, options.objects, options.rounds)
        pod_list(cluster, client, options.pods, options.rounds)
    finally:
        cluster.close()
    return 0
