"""Ingresses whose backends are servers on this host, for tests and the benchmark."""

import json
from collections.abc import Iterable
from typing import Any

from cluster import Cluster, free_ports, run
from network import require_isolated_root

# EndpointSlices may not name loopback addresses.
BACKEND_ADDRESS = "192.0.2.10"
Manifest = dict[str, Any]


class IngressCluster(Cluster):
    def __init__(self) -> None:
        require_isolated_root()
        run(["ip", "address", "replace", BACKEND_ADDRESS + "/32", "dev", "lo"])
        super().__init__(nodes=1, replicas=1)
        self.http_port: int = free_ports(2)
        self.tls_port: int = self.http_port + 1
        self.flags += ["--ingress-port", str(self.http_port),
                       "--ingress-tls-port", str(self.tls_port)]

    def apply(self, *items: Manifest) -> None:
        self.kubectl("apply", "-f", "-",
                     input=json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))


def ingress(name: str, backend: str, **spec: object) -> Manifest:
    """Routes the host NAME.test."""
    path = {"path": "/", "pathType": "Prefix",
            "backend": {"service": {"name": backend, "port": {"number": 80}}}}
    return {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": name},
            "spec": {"rules": [{"host": name + ".test", "http": {"paths": [path]}}], **spec}}


def service(name: str, ports: Iterable[int], protocol: str = "http") -> list[Manifest]:
    """A Service with one endpoint for each port."""
    slices: list[Manifest] = [
        {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
         "metadata": {"name": f"{name}-{index}", "labels": {"kubernetes.io/service-name": name}},
         "ports": [{"port": port}], "endpoints": [{"addresses": [BACKEND_ADDRESS]}]}
        for index, port in enumerate(ports)]
    return [{"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
             "spec": {"ports": [{"port": 80, "appProtocol": protocol}]}}, *slices]
