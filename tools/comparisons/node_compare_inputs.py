"""What a pod of node-compare needs from outside: an image in a registry, and a claim."""

import base64
import json
import os
from pathlib import Path

from cluster import wait_for
from images import PASSWORD, USER
from node_compare_images import pulled
from node_compare_site import BASE, SETUP_SECONDS_MAX, Json, Site


def add_login(site: Site, name: str, form: str) -> None:
    """Creates a pull Secret. All forms but `wrong` and `elsewhere` open the registry."""
    host, right = site.registry.host, {"username": USER, "password": PASSWORD}
    logins = {
        "joined": {host: {"auth": base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()}},
        "url": {f"http://{host}/v2/": right}, "path": {host + "/team": right},
        "wrong": {host: right | {"password": "quince"}}, "elsewhere": {host + "/other": right},
    }.get(form, {host: right})
    kind = "dockercfg" if form == "old" else "dockerconfigjson"
    site.send("POST", BASE + "/secrets", {
        "metadata": {"name": name}, "type": "kubernetes.io/" + kind,
        "stringData": {"." + kind: json.dumps(logins if form == "old" else {"auths": logins})}})


def push(site: Site, prefix: str) -> None:
    """Each attempt has an image of its own, so that no node has it yet."""
    site.registry.push(f"team/pulled:{prefix}-1", pulled(prefix))


def add_claim(site: Site, name: str, node: str, source: str, folder: Path) -> None:
    """Binds a claim to a `local` or `hostPath` volume that holds another user's files."""
    (folder / "old").mkdir(parents=True)
    (folder / "old/rows").write_text("kept\n")
    for path, mode in (folder, 0o755), (folder / "old", 0o755), (folder / "old/rows", 0o604):
        os.chown(path, 4500, 4501)
        path.chmod(mode)
    both: Json = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
    here = {"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}
    site.send("POST", "/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": {
        **both, "capacity": {"storage": "1Gi"}, source: {"path": str(folder)},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [here]}]}}}})
    claims = BASE + "/persistentvolumeclaims"
    site.send("POST", claims, {"metadata": {"name": name}, "spec": {
        **both, "volumeName": name, "resources": {"requests": {"storage": "1Gi"}}}})
    wait_for("the claim's binding", lambda: site.send(
        "GET", f"{claims}/{name}")["status"]["phase"] == "Bound", SETUP_SECONDS_MAX)
