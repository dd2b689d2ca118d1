"""The last round of the undo campaign: one user upgrades two Helm releases at once, as Helmfile
does, and one of the upgrades is a mistake."""

import json
import shlex
from concurrent.futures import ThreadPoolExecutor

from campaigns.drills.ledger import Finding
from campaigns.drills.site import require

from campaigns.lived_in.campaign import declared, require_as_before
from campaigns.lived_in.fixture import LivedIn
from campaigns.lived_in.parts import ALBUM_CHART, CHART
from campaigns.lived_in.plan import Overlap

UPGRADES = {"album": (ALBUM_CHART, "gate=true"), "web": (CHART, "gate=true,database=staging")}


def upgrade_both(cluster: LivedIn, first: str) -> None:
    """Each upgrade waits at its gate, so the album generates its key while both are running."""
    def await_gate(release: str) -> None:
        cluster.site.until(f"the upgrade of {release} does not begin", lambda: require(any(
            job["metadata"]["name"] == f"{release}-gate"
            for job in cluster.items("/apis/batch/v1/namespaces/shop/jobs"))))

    with ThreadPoolExecutor() as pool:
        runs = {}
        for release in sorted(UPGRADES, key=lambda name: name != first):
            chart, settings = UPGRADES[release]
            runs[release] = pool.submit(cluster.must, "editor", shlex.join(
                ["helm", "upgrade", release, str(chart), "--reuse-values", "--set", settings]))
            await_gate(release)
        resume = shlex.quote(json.dumps({"spec": {"suspend": False}}))
        for release in UPGRADES:
            cluster.must("editor", f"kubectl patch job {release}-gate -p {resume}")
            runs[release].result()


def album_key(cluster: LivedIn) -> str:
    keys: list[str] = []
    cluster.site.until("the shop does not settle", cluster.require_rest, every=1)
    cluster.site.until("the album does not answer",
                       lambda: keys.append(cluster.client.ask("album", "/key")))
    return keys[0]


def play(cluster: LivedIn, step: Overlap) -> None:
    """Raises Finding unless the undo repairs the shop, and the album keeps its new key."""
    wanted, good, old_key = declared(cluster), cluster.revision(), album_key(cluster)
    upgrade_both(cluster, step.first)
    key = album_key(cluster)
    if key == old_key:
        raise Finding("the album's upgrade has generated no key")
    listed = cluster.must(step.undoer, f"martlet changes -n shop --since {good} -o json")
    runs = sorted((item["command"], item["revision"]) for item in json.loads(listed)["items"]
                  if item["manager"].lower() == "helm")
    if [command for command, _ in runs] != ["helm upgrade album", "helm upgrade web"]:
        raise Finding(f"`martlet changes` shows the two upgrades as {runs}")
    line = f"martlet undo --change {runs[1][1]} --restart --yes"
    cluster.must(step.undoer, line)
    # A running pod would hide the loss of its key.
    cluster.must("editor", "kubectl delete pods -l app=photos")
    require_as_before(cluster, wanted, f"the {step.undoer}'s `{line}`")
    if album_key(cluster) != key:
        raise Finding(f"`{line}` takes back the upgrade of web, but the album has lost its key")
