"""The pods of `tools/bench scale`: about 8 KB each, and different for every workload."""

import json
import random
import statistics
from typing import Any

MOST_REPLICAS = 100
WORDS = ("account audit basket billing broker cache catalog checkout database export feed gateway "
         "index invoice ledger mail media metrics order payment profile queue report review "
         "search session shipping stock tracing upload").split()


def replicas_for(pods: int, workloads: int) -> int:
    """The size of a Deployment that gives at least so many workloads, if there are enough pods."""
    return max(1, min(MOST_REPLICAS, pods // workloads))


def mean_size(pods: list[Any]) -> str:
    sizes = [len(json.dumps(pod, separators=(",", ":"))) for pod in pods]
    return f"{statistics.mean(sizes or [0]) / 1000:.1f} KB"


def variable(chance: random.Random, app: str) -> dict[str, Any]:
    words = chance.sample(WORDS, 3)
    host, key = "-".join(words[:2]), {"name": app, "key": words[2]}
    sources: dict[str, dict[str, Any]] = {
        "url": {"value": f"https://{host}.{words[2]}.svc:{chance.randrange(1024, 9999)}/v1"},
        "limit": {"value": str(chance.randrange(100_000))},
        "id": {"value": chance.randbytes(16).hex()},
        "token": {"valueFrom": {"secretKeyRef": key}},
        "mode": {"valueFrom": {"configMapKeyRef": key}}}
    suffix = chance.choice(list(sources))
    return {"name": "_".join([*words, suffix]).upper(), **sources[suffix]}


def container(chance: random.Random, app: str, name: str, port: int, variables: int,
              volumes: list[str]) -> dict[str, Any]:
    env = [variable(chance, app) for _ in range(variables)]
    probe = chance.choice(["livenessProbe", "readinessProbe", "startupProbe"])
    return {
        "name": name, "image": f"registry.example.com/{app}/{name}:{chance.randbytes(6).hex()}",
        "args": [f"--{word}-workers={chance.randint(1, 64)}"
                 for word in chance.sample(WORDS, chance.randint(1, 5))],
        "ports": [{"name": name, "containerPort": port}],
        "env": list({one["name"]: one for one in env}.values()),
        # 110 pods of two containers fit on a node.
        "resources": {"requests": {"cpu": f"{chance.randint(10, 90)}m",
                                   "memory": f"{chance.randint(32, 256)}Mi"},
                      "limits": {"memory": f"{chance.randint(256, 1000)}Mi"}},
        "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]},
                            "runAsUser": chance.randint(1000, 65000)},
        "volumeMounts": [{"name": volume, "mountPath": f"/etc/{volume}"} for volume in volumes],
        probe: {"httpGet": {"path": f"/{name}/health", "port": name},
                "periodSeconds": chance.randint(2, 30)}}


def template(app: str) -> dict[str, Any]:
    """A Deployment's pod template, which depends only on its name."""
    chance = random.Random(app)
    names, volumes = (chance.sample(WORDS, chance.choice([1, 1, 1, 1, 2])) for _ in range(2))
    variables = chance.randint(2, 10) // len(names)
    sources: list[dict[str, Any]] = [
        {"configMap": {"name": app}}, {"secret": {"secretName": app}}, {"emptyDir": {}}]
    return {
        "metadata": {
            "labels": {"app": app, "app.kubernetes.io/part-of": chance.choice(WORDS),
                       "app.kubernetes.io/version": f"1.{chance.randrange(40)}.0"},
            "annotations": {f"checksum/{name}": chance.randbytes(32).hex() for name in volumes}},
        "spec": {
            "containers": [container(chance, app, name, port, variables, volumes)
                           for port, name in enumerate(names, 8080)],
            "volumes": [{"name": name, **chance.choice(sources)} for name in volumes]}}
