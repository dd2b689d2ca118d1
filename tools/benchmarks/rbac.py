"""Gets per second with a pod's token under RBAC, and with the administrator's certificate."""

import argparse
import contextlib
import socket
import ssl
import statistics
import time

from api_client import Client, tls_context
from cluster import Cluster

CORE = "/api/v1/namespaces/default"
RBAC = "/apis/rbac.authorization.k8s.io/v1/namespaces/default"
# Requests are pipelined, so that the server limits the rate and not this client.
CONNECTIONS, DEPTH = 16, 8


def prepare(cluster: Cluster, bindings: int) -> str:
    """Returns a token that may get the ConfigMap `bench`."""
    admin = Client(cluster, admin=True)
    named = {"metadata": {"name": "bench"}}
    admin.create(CORE + "/configmaps", {**named, "data": {"text": "x" * 1024}})
    admin.create(CORE + "/serviceaccounts", named)
    admin.create(CORE + "/pods", {**named, "spec": {
        "serviceAccountName": "bench", "containers": [{"name": "c", "image": "none"}]}})
    admin.create(RBAC + "/roles", {**named, "rules": [
        {"verbs": ["get"], "apiGroups": [""], "resources": ["configmaps"]}]})
    for name in ["bench", *(f"other-{number}" for number in range(1, bindings))]:
        admin.create(RBAC + "/rolebindings", {
            "metadata": {"name": name}, "roleRef": {"kind": "Role", "name": "bench"},
            "subjects": [{"kind": "ServiceAccount", "name": name}]})
    request = {"spec": {"boundObjectRef": {"kind": "Pod", "name": "bench"}}}
    return str(admin.create(CORE + "/serviceaccounts/bench/token", request)["status"]["token"])


def receive(connection: ssl.SSLSocket) -> None:
    data = b""
    while data.count(b"}\n") < DEPTH and (part := connection.recv(65536)):
        data += part
    if data.count(b"HTTP/1.1 200") != DEPTH:
        raise SystemExit(f"requests failed: {data[:500]!r}")


def measure(cluster: Cluster, token: str | None, seconds: float) -> float:
    header = f"Authorization: Bearer {token}\r\n" if token else ""
    batch = f"GET {CORE}/configmaps/bench HTTP/1.1\r\nHost: api\r\n{header}\r\n".encode() * DEPTH
    context = tls_context(cluster, admin=token is None)
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(context.wrap_socket(
            socket.create_connection(("127.0.0.1", cluster.api_port), 30),
            server_hostname="localhost")) for _ in range(CONNECTIONS)]
        count, start = 0, time.monotonic()
        while time.monotonic() < start + seconds:
            for connection in connections:
                connection.sendall(batch)
            for connection in connections:
                receive(connection)
            count += CONNECTIONS * DEPTH
        return count / (time.monotonic() - start)


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench rbac", description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=2)
    parser.add_argument("--bindings", type=int, default=500)
    options = parser.parse_args(arguments)
    with contextlib.closing(Cluster(replicas=1, nodes=0)) as cluster:
        cluster.up()
        token = prepare(cluster, options.bindings)
        rounds = [[measure(cluster, credential, options.seconds) for credential in (token, None)]
                  for _ in range(options.rounds)]
    account, admin = (statistics.median(rates) for rates in zip(*rounds, strict=True))
    print(f"get of 1 KiB, HTTP/1.1, {options.bindings} bindings, median of {options.rounds}: "
          f"token {account:,.0f}/s, admin {admin:,.0f}/s, "
          f"ratio {account / admin:.2f} (target 0.90)")
    return 0
