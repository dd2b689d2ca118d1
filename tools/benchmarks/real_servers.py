"""Starts the two systems of `tools/bench real`."""

import base64
import json
import os
import re
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "comparisons"))

from cluster import wait_for
from kube_compare_servers import (
    Server,
    missing_peer,
    peer,
    peer_kubeconfig,
    peer_versions,
    start_servers,
)

__all__ = ["Server", "missing_peer", "peer", "peer_kubeconfig", "peer_versions"]


def has_recent_etcd() -> bool:
    """With an older one, kube-apiserver cannot serve consistent lists from its cache."""
    version = peer_versions().split()[-1]
    return tuple(map(int, re.findall(r"\d+", version))) >= (3, 5, 13)


def start(stack: ExitStack, audit: bool, encryption: bool) -> tuple[Server, Server]:
    """Returns Martlet, once its controllers run, and kube-apiserver."""
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="martlet-real-")))
    ours: list[str] = []
    # No controller makes the default ServiceAccounts there.
    theirs = ["--disable-admission-plugins=ServiceAccount"]
    # On a busy machine, its OpenAPI v2 for 200 definitions takes more than the default minute.
    theirs.append("--request-timeout=10m")
    if audit:
        (folder / "policy").write_text(json.dumps({
            "apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "Metadata"}]}))
        for flags, name in ((ours, "martlet"), (theirs, "upstream")):
            flags += [f"--audit-policy-file={folder}/policy",
                      f"--audit-log-path={folder}/{name}.log"]
    if encryption:
        key = {"name": "bench", "secret": base64.b64encode(os.urandom(32)).decode()}
        (folder / "encryption").write_text(json.dumps({
            "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
            "resources": [{"resources": ["secrets"], "providers": [{"aesgcm": {"keys": [key]}}]}]}))
        ours.append("--secrets-encryption")
        theirs.append(f"--encryption-provider-config={folder}/encryption")
    upstream, martlet = start_servers(stack, for_load=True, martlet_flags=ours, peer_flags=theirs)
    default = "/api/v1/namespaces/default"
    wait_for("Martlet's controllers",
             lambda: martlet.send("GET", default + "/configmaps/kube-root-ca.crt").code == 200)
    wait_for("the default namespace", lambda: upstream.send("GET", default).code == 200)
    for server in (martlet, upstream):
        server.connection.close()
    return martlet, upstream
