#!/usr/bin/env python3
"""A minimal scheduler: puts each pod with `schedulerName: fewest-pods` on the emptiest node.

It needs only kubectl and a KUBECONFIG. It does not check resources or affinity.
"""

import json
import subprocess
import time
from collections import Counter
from typing import Any

NAME = "fewest-pods"


def get(kind: str) -> Any:
    return json.loads(subprocess.check_output(["kubectl", "get", kind, "-A", "-o=json"]))["items"]


def bind(pod: Any, node: str) -> None:
    metadata = {key: pod["metadata"][key] for key in ("namespace", "name", "uid")}
    binding = {"apiVersion": "v1", "kind": "Binding", "metadata": metadata,
               "target": {"kind": "Node", "name": node}}
    path = f"/api/v1/namespaces/{metadata['namespace']}/pods/{metadata['name']}/binding"
    # This fails if the pod was deleted or bound in the meantime, which needs no handling.
    subprocess.run(["kubectl", "create", "--raw", path, "-f-"],
                   input=json.dumps(binding), text=True, check=False)


def schedule() -> None:
    pods = get("pods")
    nodes = [node["metadata"]["name"] for node in get("nodes") if not node["spec"].get("taints")]
    load = Counter(pod["spec"].get("nodeName") for pod in pods)
    for pod in pods:
        if nodes and pod["spec"]["schedulerName"] == NAME and not pod["spec"].get("nodeName"):
            node = min(nodes, key=lambda name: load[name])
            bind(pod, node)
            load[node] += 1


if __name__ == "__main__":
    while True:
        schedule()
        time.sleep(1)
