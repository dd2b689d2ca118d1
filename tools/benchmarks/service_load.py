"""A cluster with many Services, for the proxy and DNS benchmarks."""

import base64
import contextlib
import http.client
import json
import pathlib
import re
import ssl
from collections.abc import Iterator

from network import NetworkCluster

SERVICES = "/api/v1/namespaces/default/services"
SLICES = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"


class Client:
    """One open connection to the API, as the administrator."""

    def __init__(self, directory: pathlib.Path, port: int) -> None:
        self.directory = directory
        parts = re.findall(r"client-\w+-data: (\S+)", (directory / "kubeconfig").read_text())
        pair = directory / "admin.pem"
        pair.write_bytes(b"\n".join(map(base64.b64decode, parts)))
        context = ssl.create_default_context(cafile=directory / "pki" / "api-ca.crt")
        context.load_cert_chain(pair)
        self.connection = http.client.HTTPSConnection("127.0.0.1", port, context=context)

    def send(self, method: str, path: str, body: object) -> None:
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        self.connection.request(method, path, json.dumps(body), {"Content-Type": kind})
        response = self.connection.getresponse()
        text = response.read().decode()
        if response.status >= 300:
            raise RuntimeError(f"{method} {path}: {text}")


def cluster_ip(number: int) -> str:
    return f"10.96.{1 + number // 250}.{1 + number % 250}"


def add_services(client: Client, count: int) -> None:
    """Services s0, s1, ... on port 80, each with a slice of three endpoints on port 9000."""
    for number in range(count):
        name = f"s{number}"
        client.send("POST", SERVICES, {
            "apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
            "spec": {"clusterIP": cluster_ip(number), "ports": [{"name": "web", "port": 80}]}})
        addresses = [f"10.244.{base + number // 250}.{1 + number % 250}"
                     for base in (100, 150, 200)]
        client.send("POST", SLICES, {
            "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice",
            "metadata": {"name": name, "labels": {"kubernetes.io/service-name": name}},
            "addressType": "IPv4", "ports": [{"name": "web", "port": 9000}],
            "endpoints": [{"addresses": [address]} for address in addresses]})


@contextlib.contextmanager
def cluster_with_services(count: int) -> Iterator[Client]:
    with contextlib.closing(NetworkCluster()) as cluster:
        cluster.up()
        client = Client(pathlib.Path(cluster.directory), cluster.api_port)
        add_services(client, count)
        with contextlib.closing(client.connection):
            yield client
