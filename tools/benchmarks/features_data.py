"""The seeded contents of the clusters of `tools/bench features`. No IO.

A namespace depends only on the seed and its number, so a small cluster is a part of a large one."""

import base64
import random
from dataclasses import dataclass
from functools import cache
from typing import Any

from scale_pods import WORDS, template

Object = dict[str, Any]
GROWTH: int = 10
PODS_PER_NODE: int = 30
KEYS_PER_APPLICATION: int = 100


def manifest(version: str, kind: str, name: str, **fields: Any) -> Object:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}


DEFINITION: Object = manifest(
    "apiextensions.k8s.io/v1", "CustomResourceDefinition", "monitors.example.com", spec={
        "group": "example.com", "scope": "Namespaced",
        "names": {"kind": "Monitor", "plural": "monitors"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": {
            "openAPIV3Schema": {"type": "object", "properties": {
                "spec": {"type": "object", "additionalProperties": {"type": "string"}}}}}}]})


@cache
def corpus() -> str:
    """Words and identifiers, which compress about as well as settings do."""
    chance = random.Random(0)
    return " ".join(chance.choice(WORDS) if chance.random() < 0.7 else chance.randbytes(4).hex()
                    for _ in range(500_000))


def text(chance: random.Random, length: int) -> str:
    start = chance.randrange(len(corpus()) - length)
    return corpus()[start:start + length].strip()


def skewed(chance: random.Random, median: int, most: int) -> int:
    """Most sizes are near the median, and a few are far above it."""
    return max(1, min(most, round(median * chance.lognormvariate(0, 1))))


@dataclass(frozen=True)
class Application:
    name: str
    replicas: int
    # How often its ConfigMap is edited after the installation.
    edits: int

    def deployment(self, release: str = "first") -> Object:
        pod = template(self.name)
        pod["metadata"]["annotations"]["release"] = release
        return manifest("apps/v1", "Deployment", self.name, spec={
            "replicas": self.replicas, "selector": {"matchLabels": {"app": self.name}},
            "template": pod})

    def objects(self, release: str = "first") -> list[Object]:
        chance, name = random.Random("objects of " + self.name), self.name
        selector = {"app": name}
        optional = [
            manifest("policy/v1", "PodDisruptionBudget", name,
                     spec={"maxUnavailable": 1, "selector": {"matchLabels": selector}}),
            manifest("networking.k8s.io/v1", "NetworkPolicy", name, spec={
                "podSelector": {"matchLabels": selector},
                "ingress": [{"ports": [{"port": 8080}]}]}),
            manifest("networking.k8s.io/v1", "Ingress", name, spec={"rules": [{
                "host": f"{name}.example.com", "http": {"paths": [{
                    "path": "/", "pathType": "Prefix",
                    "backend": {"service": {"name": name, "port": {"number": 80}}}}]}}]})]
        # The pods' variables may name any of the words as a key.
        settings = {word: text(chance, skewed(chance, 30, 4000)) for word in WORDS}
        secrets = {word: base64.b64encode(chance.randbytes(12).hex().encode()).decode()
                   for word in WORDS}
        return [
            manifest("v1", "ConfigMap", name, data={**settings, "edition": release}),
            manifest("v1", "Secret", name, data=secrets),
            self.deployment(release),
            manifest("v1", "Service", name,
                     spec={"selector": selector, "ports": [{"port": 80, "targetPort": 8080}]}),
            manifest("example.com/v1", "Monitor", name, spec={
                word: text(chance, 40) for word in chance.sample(WORDS, chance.randint(1, 20))}),
            *(one for one in optional if chance.random() < 0.3)]


@dataclass(frozen=True)
class Team:
    """A namespace with its applications, and a prefix of plain keys."""

    name: str
    applications: list[Application]

    @property
    def pods(self) -> int:
        return sum(application.replicas for application in self.applications)

    def objects(self) -> list[Object]:
        """Its own objects, without those of the applications. The note is deleted later."""
        chance = random.Random(self.name)
        archive = base64.b64encode(chance.randbytes(skewed(chance, 20_000, 300_000))).decode()
        return [
            manifest("v1", "Namespace", self.name),
            manifest("v1", "ServiceAccount", "deployer"),
            manifest("rbac.authorization.k8s.io/v1", "RoleBinding", "deployer",
                     roleRef={"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole",
                              "name": "edit"},
                     subjects=[{"kind": "ServiceAccount", "name": "deployer",
                                "namespace": self.name}]),
            manifest("v1", "ResourceQuota", "limits", spec={"hard": {"pods": "10000"}}),
            manifest("v1", "Secret", "archive", data={"archive": archive}),
            manifest("v1", "ConfigMap", "note", data={"text": text(chance, 200)})]

    def keys(self, version: int) -> dict[bytes, bytes]:
        """Every version has the same keys, with other values."""
        chance = random.Random(f"{self.name} {version}")
        return {f"/{self.name}/{application.name}/{number}".encode():
                f"{version} {text(chance, skewed(chance, 150, 8000))}".encode()
                for application in self.applications for number in range(KEYS_PER_APPLICATION)}


def team(seed: int, number: int, applications: int) -> Team:
    chance = random.Random(f"{seed} {number}")
    # Names that are drawn at random spread a small cluster's keys among those of a large one.
    return Team(f"{chance.choice(WORDS)}-{number}", [
        Application("-".join([*chance.sample(WORDS, 2), f"{number}x{place}"]),
                    skewed(chance, 2, 12), chance.randint(1, 4)) for place in range(applications)])


def ledgers(count: int, edition: str) -> list[Object]:
    """ConfigMaps of about 20 KB. Another edition changes every value."""
    found: list[Object] = []
    for number in range(count):
        keys, values = random.Random(number), random.Random(f"{number} {edition}")
        found.append(manifest("v1", "ConfigMap", f"ledger-{number}", data={
            f"{keys.choice(WORDS)}-{line}": f"{edition} {text(values, keys.randint(20, 110))}"
            for line in range(keys.randint(50, 400))}))
    return found
