"""The dashboard's pod list in headless Chromium."""

import argparse
import statistics
import time
from typing import Any

from api_client import Client
from browser import chromium, new_page, sign_in_link
from cluster import Cluster
from features_data import manifest
from features_site import apply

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


def pod(name: str) -> dict[str, Any]:
    return manifest("v1", "Pod", name, spec={"containers": [{"name": "web", "image": "web"}]})


def report(name: str, milliseconds: list[float], target: int) -> None:
    print(f"{name}: median {statistics.median(milliseconds):.0f} ms,"
          f" {min(milliseconds):.0f} to {max(milliseconds):.0f} (target {target})", flush=True)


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
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args(arguments)
    # The pods stay pending.
    cluster = Cluster(replicas=1, nodes=0, flags=["--disable", "scheduler"])
    try:
        cluster.up()
        pod_list(cluster, Client(cluster, admin=True), options.pods, options.rounds)
    finally:
        cluster.close()
    return 0
