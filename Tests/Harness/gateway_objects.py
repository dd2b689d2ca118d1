"""Minimal definitions of the Gateway API, and its objects, for tests and the benchmark."""

from typing import Any

from cluster import wait_for
from ingress_objects import IngressCluster, Manifest

GROUP = "gateway.networking.k8s.io"
PLURALS = {
    "GatewayClass": "gatewayclasses",
    "Gateway": "gateways",
    "ListenerSet": "listenersets",
    "HTTPRoute": "httproutes",
    "GRPCRoute": "grpcroutes",
    "TLSRoute": "tlsroutes",
    "TCPRoute": "tcproutes",
    "UDPRoute": "udproutes",
    "ReferenceGrant": "referencegrants",
    "BackendTLSPolicy": "backendtlspolicies",
}


def definitions() -> list[Manifest]:
    """They check nothing and have no defaults, so the ingress gets whatever a test writes."""
    schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    return [
        {
            "apiVersion": "apiextensions.k8s.io/v1",
            "kind": "CustomResourceDefinition",
            "metadata": {
                "name": f"{plural}.{GROUP}",
                "annotations": {"api-approved.kubernetes.io": "unapproved, for tests"},
            },
            "spec": {
                "group": GROUP,
                "names": {"kind": kind, "plural": plural},
                "scope": "Cluster" if kind == "GatewayClass" else "Namespaced",
                "versions": [
                    {
                        "name": "v1",
                        "served": True,
                        "storage": True,
                        "subresources": {"status": {}},
                        "schema": {"openAPIV3Schema": schema},
                    }
                ],
            },
        }
        for kind, plural in PLURALS.items()
    ]


def install(cluster: IngressCluster) -> None:
    cluster.apply(*definitions())
    cluster.kubectl("wait", "--for=condition=Established", "crd", "--all", "--timeout=50s")
    wait_for("the class", lambda: cluster.kubectl("get", "gatewayclass", "martlet"), every=0.5)


def make(kind: str, name: str, **spec: Any) -> Manifest:
    """The name may be NAMESPACE/NAME."""
    namespace, _, name = name.rpartition("/")
    metadata = {"name": name} | (
        {} if kind == "GatewayClass" else {"namespace": namespace or "default"}
    )
    return {"apiVersion": GROUP + "/v1", "kind": kind, "metadata": metadata, "spec": spec}


def gateway(name: str, *listeners: Manifest, **spec: Any) -> Manifest:
    return make("Gateway", name, **{"gatewayClassName": "martlet", "listeners": listeners, **spec})


def listener(
    name: str, port: int, protocol: str = "HTTP", secret: str = "", **more: Any
) -> Manifest:
    tls = {"tls": {"certificateRefs": [{"name": secret}]}} if secret else {}
    return {"name": name, "port": port, "protocol": protocol, **tls, **more}


def to(service: str, **more: Any) -> Manifest:
    return {"name": service, "port": 80, **more}


def rule(service: str | None, *matches: Manifest, **more: Any) -> Manifest:
    return {"matches": matches, "backendRefs": [to(service)] if service else [], **more}


def prefix(value: str, kind: str = "PathPrefix", **more: Any) -> Manifest:
    return {"path": {"type": kind, "value": value}, **more}


def route(
    name: str,
    *rules: Manifest,
    kind: str = "HTTPRoute",
    parent: str | Manifest = "main",
    **spec: Any,
) -> Manifest:
    """For the host NAME.test, unless `hostnames` says otherwise."""
    reference = {"name": parent} if isinstance(parent, str) else parent
    hostnames = [name.rpartition("/")[2] + ".test"]
    return make(
        kind, name, **{"parentRefs": [reference], "hostnames": hostnames, "rules": rules, **spec}
    )
