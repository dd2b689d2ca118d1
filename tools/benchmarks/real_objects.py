"""The objects that `tools/bench real` sends."""

import importlib
from pathlib import Path
from typing import Any, NamedTuple

from api_http2 import MAGIC, message

Object = dict[str, Any]
POD_STATUS: Object = {"status": {"phase": "Running", "podIP": "10.244.0.9", "conditions": [
    {"type": name, "status": "True"} for name in ("Ready", "Initialized")]}}
ROUTE_STATUS: Object = {"status": {"parents": [{
    "controllerName": "example.com/gateway", "parentRef": {"name": "gateway"},
    "conditions": [{"type": "Accepted", "status": "True", "reason": "Accepted", "message": "",
                    "lastTransitionTime": "2026-01-01T00:00:00Z"}]}]}}


class Manifests(NamedTuple):
    """Files of kube-prometheus and the Gateway API."""

    monitor_definition: Object
    monitor: Object
    prometheus_definition: Object
    prometheus: Object
    route_definition: Object


def read_manifests(folders: list[Path]) -> Manifests:
    """Raises LookupError unless the folders hold each file exactly once."""
    def read(name: str) -> Any:
        found = [path for folder in folders for path in folder.rglob(name)]
        if len(found) != 1:
            raise LookupError(f"the folders of --manifests hold {len(found)} files named {name}")
        yaml = importlib.import_module("yaml")
        return yaml.load(found[0].read_bytes(), getattr(yaml, "CSafeLoader", yaml.SafeLoader))

    return Manifests(
        read("0servicemonitorCustomResourceDefinition.yaml"),
        read("nodeExporter-serviceMonitor.yaml"),
        read("0prometheusCustomResourceDefinition.yaml"),
        read("prometheus-prometheus.yaml"),
        read("gateway.networking.k8s.io_httproutes.yaml"))


def named(name: str, **fields: Any) -> Object:
    return {"metadata": {"name": name}, **fields}


def binding(name: str, role: str, **subject: str) -> Object:
    return named(name, roleRef={"kind": "ClusterRole", "name": role},
                 subjects=[{"name": name, **subject}])


def pod(name: str, variables: int = 16, workload: int = 0) -> Object:
    """About 9 KB as stored. Workloads differ in their variables."""
    probe = {"httpGet": {"path": "/healthz", "port": "http"}, "periodSeconds": 5}
    containers = [{
        "name": container, "image": f"registry.example.com/shop/{container}:1.4.2",
        "args": ["--log-format=json", "--config=/etc/app/config.yaml"],
        "env": [{"name": f"SHOP_{workload}_SETTING_{number}",
                 "value": f"http://service-{number}.shop.svc:8080"} for number in range(variables)],
        "ports": [{"name": protocol, "containerPort": port}],
        "livenessProbe": probe, "readinessProbe": probe,
        "resources": {"requests": {"cpu": "100m", "memory": "64Mi"}, "limits": {"memory": "256Mi"}},
        "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
        "volumeMounts": [{"name": "config", "mountPath": "/etc/app"}],
    } for container, protocol, port in (("app", "http", 8080), ("proxy", "https", 8081))]
    return {
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": name, "labels": {"app": "shop", "app.kubernetes.io/instance": name}},
        "spec": {"schedulerName": "nobody", "serviceAccountName": "default",
                 "automountServiceAccountToken": False, "containers": containers,
                 "volumes": [{"name": "config", "configMap": {"name": "config"}}]}}


def varied_pod(number: int) -> Object:
    """Three pods make a workload."""
    workload = number // 3
    return pod(f"p{number}", 12 + workload % 9, workload)


def helm_secret(version: int, status: str, release: bytes) -> bytes:
    """In protobuf, as Helm sends it."""
    def pair(first: str, second: str | bytes) -> bytes:
        return message((1, first), (2, second))

    metadata = message(
        (1, f"shop.v{version}"), (11, pair("owner", "helm")), (11, pair("status", status)))
    secret = message((1, metadata), (2, pair("release", release)), (3, "helm.sh/release.v1"))
    return MAGIC + message((1, pair("v1", "Secret")), (2, secret))


def route(name: str, rules: int) -> Object:
    return named(name, apiVersion="routes.example.com/v1", kind="HTTPRoute", spec={
        "parentRefs": [{"name": "gateway"}], "hostnames": ["shop.example.com"],
        "rules": [{
            "matches": [{"path": {"value": f"/part-{number}"}}],
            "backendRefs": [{"name": f"part-{number}", "port": 80}],
            "filters": [{"type": "RequestHeaderModifier",
                         "requestHeaderModifier": {"set": [{"name": "x-part", "value": "1"}]}}],
        } for number in range(rules)]})


def definition(source: Object, group: str, kind: str | None = None) -> Object:
    """A real definition in a group of its own, so that no controller acts on its objects."""
    spec = {**source["spec"], "group": group}
    if kind:
        spec["names"] = {"kind": kind, "plural": kind.lower() + "s"}
    return source | named(f"{spec['names']['plural']}.{group}", spec=spec, status={})


def collection(crd: Object, space: str = "/namespaces/default", version: str = "v1") -> str:
    return f"/apis/{crd['spec']['group']}/{version}{space}/{crd['spec']['names']['plural']}"
