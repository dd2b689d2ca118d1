"""The network process keeps to its memory budget, and shares it among namespaces."""

import contextlib
import hashlib
import http.client
import http.server
import os
import pathlib
import random
import re
import signal
import socket
import struct
import threading
import unittest

from api_client import Client
from cluster import run, wait_for
from costly_objects import SHAPES, with_paths
from gateway_objects import PLURALS, install
from ingress_objects import BACKEND_ADDRESS, IngressCluster, ingress, service

SEED = int(os.environ.get("MARTLET_TEST_SEED", "1"))
DATA, HEADERS, RESET, SETTINGS, WINDOW_UPDATE = 0, 1, 3, 4, 8


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        with contextlib.suppress(OSError):
            self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 16384)
            while self.path == "/endless":
                self.wfile.write(bytes(65536))

    def do_POST(self):
        self.server.arrived.append(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with contextlib.suppress(OSError):
            self.do_GET()
            self.wfile.write(hashlib.sha256(body).hexdigest().encode())

    def log_message(self, *_):
        pass


class OneWorker(http.server.HTTPServer):
    request_queue_size = 2048

    def __init__(self):
        super().__init__((BACKEND_ADDRESS, 0), Handler)
        self.port, self.arrived = self.socket.getsockname()[1], []
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def server_bind(self):
        self.socket.bind(self.server_address)


class ManyWorkers(OneWorker, http.server.ThreadingHTTPServer):
    pass


class HTTP2Client:
    """It never opens its own windows."""

    def __init__(self, link):
        self.link, self.reader = link, link.makefile("rb")
        link.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.send(SETTINGS, 0, 0)
        self.next(SETTINGS)
        self.send(SETTINGS, 1, 0)

    def send(self, kind, flags, stream, body=b""):
        self.link.sendall(struct.pack(">IBBI", len(body), kind, flags, stream)[1:] + body)

    def request(self, stream, host, path, length=None):
        fields = {":method": "POST" if length else "GET", ":scheme": "http", ":path": path,
                  ":authority": host} | ({"content-length": str(length)} if length else {})
        block = "".join(f"\0{len(key):c}{key}{len(text):c}{text}" for key, text in fields.items())
        self.send(HEADERS, 4 if length else 5, stream, block.encode())

    def next(self, *kinds):
        """The kind, stream and payload of the next such frame."""
        while True:
            length, kind, _, stream = struct.unpack(">IBBI", b"\0" + self.reader.read(9))
            body = self.reader.read(length)
            if kind in kinds:
                return kind, stream, body


class BudgetCase(unittest.TestCase):
    # The cap allows for a compilation under way and the allocator.
    budget_mib, cap_mib = 64, 128

    def setUp(self):
        self.cluster = IngressCluster()
        self.addCleanup(self.cluster.close)
        self.cluster.up(env={"MARTLET_NETWORK_MEMORY_MIB": str(self.budget_mib)})
        self.api = Client(self.cluster, admin=True)
        self.process = pathlib.Path(f"/proc/{self.cluster.pid('network')}")
        self.backend = self.serve("quiet", OneWorker())

    def create(self, namespace, *items):
        """Returns their paths."""
        paths = []
        for item in items:
            kind, version = item["kind"], item["apiVersion"]
            irregular = PLURALS | {"Ingress": "ingresses", "NetworkPolicy": "networkpolicies"}
            plural = irregular.get(kind, kind.lower() + "s")
            root = "api" if version == "v1" else "apis"
            path = f"/{root}/{version}/namespaces/{namespace}/{plural}"
            item["metadata"]["namespace"] = namespace
            self.api.create(path, item)
            paths.append(f"{path}/{item['metadata']['name']}")
        return paths

    def serve(self, name, backend, **annotations):
        """Serves NAME.test from a namespace of that name."""
        self.addCleanup(backend.server_close)
        self.addCleanup(backend.shutdown)
        self.api.create("/api/v1/namespaces", {"metadata": {"name": name}})
        made = ingress(name, name)
        made["metadata"]["annotations"] = annotations
        self.create(name, *service(name, [backend.port]), made)
        wait_for("the route", lambda: self.status(name) == 200)
        return backend

    def client(self):
        client = http.client.HTTPConnection("127.0.0.1", self.cluster.http_port, timeout=60)
        self.addCleanup(client.close)
        client.connect()
        return client

    def http2(self):
        client = HTTP2Client(self.client().sock)
        self.addCleanup(client.reader.close)
        return client

    def status(self, name):
        with contextlib.closing(self.client()) as client:
            client.request("GET", "/", headers={"Host": name + ".test"})
            return client.getresponse().status

    def upload(self, name, start, length, path="/"):
        client = self.client()
        client.request("POST", path, start, {"Host": name + ".test", "Content-Length": length})
        return client

    def peak_mib(self):
        return int(re.search(r"VmHWM:\s*(\d+)", (self.process / "status").read_text())[1]) >> 10


class Connections(BudgetCase):
    budget_mib, cap_mib = 16, 48

    def stall(self):
        """Asks for 100 responses, and waits until each has begun or was refused."""
        client, waiting = self.http2(), set(range(1, 200, 2))
        for stream in sorted(waiting):
            client.request(stream, "greedy.test", "/endless")
        while waiting:
            waiting.discard(client.next(HEADERS, RESET)[1])

    def test_unread_responses_cost_only_their_own_namespace(self):
        self.serve("greedy", ManyWorkers())
        before, bystander = self.peak_mib(), self.upload("quiet", bytes(60_000), 60_001)
        for _ in range(6):
            self.stall()
        wait_for("the log", lambda: "requests of namespace greedy" in self.cluster.logs())
        bystander.send(b"x")
        self.assertEqual(bystander.getresponse().status, 200)
        self.assertLess(self.peak_mib() - before, self.cap_mib)

    def test_slow_uploads_leave_the_only_worker_free(self):
        def files():
            return sum("upload-" in os.path.realpath(fd) for fd in (self.process / "fd").iterdir())

        bodies = [random.Random(SEED).randbytes(size) for size in (2, 65_537, 300_000, 9_000_000)]
        clients = [self.upload("quiet", body[:-1], len(body)) for body in bodies]
        abandoned = self.upload("quiet", bytes(100_000), 200_000)
        wait_for("three bodies on disk", lambda: files() == 3)
        self.assertEqual((self.status("quiet"), self.backend.arrived), (200, []))
        abandoned.close()
        for client, body in zip(clients, bodies, strict=True):
            client.send(body[-1:])
            self.assertEqual(client.getresponse().read().decode(), hashlib.sha256(body).hexdigest())
        wait_for("no file is left", lambda: files() == 0)

        annotation = {"nginx.ingress.kubernetes.io/proxy-request-buffering": "off"}
        direct = self.serve("direct", ManyWorkers(), **annotation)
        self.upload("direct", b"x", 2)
        wait_for("the unfinished request", lambda: direct.arrived)

    def test_an_upload_that_outgrows_the_disk_arrives_whole(self):
        folder = self.cluster.directory + "/network"
        run(["mount", "-t", "tmpfs", "-o", "size=20m", "tmpfs", folder])
        self.addCleanup(run, ["umount", "--lazy", folder])
        body = random.Random(SEED).randbytes(5_000_000)
        client = self.upload("quiet", body[:-1], len(body))
        wait_for("the unfinished request", lambda: self.backend.arrived)
        client.send(body[-1:])
        self.assertEqual(client.getresponse().read().decode(), hashlib.sha256(body).hexdigest())

    def test_the_window_of_an_upload_grows(self):
        client, window, left = self.http2(), 256 << 10, 32 << 20
        client.request(1, "quiet.test", "/", left)
        while window < 1 << 20:
            while window >= 16384:
                window, left = window - 16384, left - 16384
                self.assertGreater(left, 0)
                client.send(DATA, 0, 1, bytes(16384))
            _, stream, body = client.next(WINDOW_UPDATE)
            window += int.from_bytes(body) if stream else 0


class Objects(BudgetCase):
    def refused(self):
        path = "/api/v1/events?fieldSelector=reason%3DMemoryBudgetExceeded"
        return [event["involvedObject"] for event in self.api.ask("GET", path)[1]["items"]]

    def add_tenants(self, count):
        key, crt = (pathlib.Path(self.cluster.scratch, name) for name in ("key", "crt"))
        run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
             "-nodes", "-subj", "/CN=tenant", "-keyout", key, "-out", crt])
        for name in (tenants := [f"tenant-{n}" for n in range(count)]):
            self.api.create("/api/v1/namespaces", {"metadata": {"name": name}})
            self.create(
                name,
                {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "pair"},
                 "stringData": {"tls.crt": crt.read_text(), "tls.key": key.read_text()}},
                {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "bundle"},
                 "data": {"ca.crt": crt.read_text() * 150}})
        return tenants

    def test_the_costliest_objects_stay_under_the_cap(self):
        install(self.cluster)
        source, tenants, before = random.Random(SEED), self.add_tenants(6), self.peak_mib()
        for shape in SHAPES:
            label, paths = shape.__name__.replace("_", "-"), []
            for tenant in tenants:
                for scale in (source.randint(1, 3), source.randint(4, 20), 100):
                    paths += self.create(tenant, *shape(source, f"{label}-{tenant}-{scale}", scale))
            wait_for(f"a refusal of {label}", lambda label=label: any(
                one["name"].startswith(label) for one in self.refused()), seconds=180, every=0.3)
            self.create("quiet", ingress(label, "quiet"))
            wait_for("the quiet route", lambda label=label: self.status(label) == 200)
            self.assertLess(self.peak_mib() - before, self.cap_mib, (label, SEED))
            for path in paths:
                self.assertEqual(self.api.ask("DELETE", path)[0], 200)
        self.assertLessEqual({one["namespace"] for one in self.refused()}, set(tenants))

    def saved_mib(self):
        files = pathlib.Path(self.cluster.directory, "network", "last-known").iterdir()
        return sum(file.stat().st_size for file in files) / (1 << 20)

    def test_unread_metadata_is_not_kept_and_survives_a_status(self):
        notes = {"example.com/note": "x" * 200_000}
        made = [ingress("noted", "quiet"), *service("noted", [1]),
                {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
                 "metadata": {"name": "noted"}, "spec": {"podSelector": {}}}]
        for item in made:
            item["metadata"]["annotations"] = notes
        path = self.create("quiet", *reversed(made))[-1]
        wait_for("the status", lambda: self.api.ask("GET", path)[1]["status"]["loadBalancer"])
        self.assertEqual(self.api.ask("GET", path)[1]["metadata"]["annotations"], notes)
        self.assertEqual(self.status("noted"), 200)
        self.assertLess(self.saved_mib(), 0.1)

    def test_large_objects_cost_only_their_own_namespace(self):
        def large(name, key):
            made = ingress(name, "greedy")
            made["metadata"]["annotations"] = {"nginx.ingress.kubernetes.io/" + key: "x" * 200_000}
            return made

        def expect(*statuses):
            wait_for(f"{statuses}", lambda: statuses == tuple(
                self.status(name) for name in ("quiet", "greedy", "last")), seconds=90)

        self.serve("greedy", OneWorker())
        paths = self.create("greedy", *(large(f"large-{n}", "cors-x") for n in range(60)))
        self.create("greedy", large("last", "cors-x"))
        wait_for("a refusal", lambda: "large-25" in [one["name"] for one in self.refused()])
        expect(200, 200, 404)
        # Broader rules must not answer in place of one that restricts access.
        paths += self.create("greedy", large("guard", "configuration-snippet"))
        expect(200, 503, 404)
        os.kill(int(self.process.name), signal.SIGKILL)
        self.create("quiet", ingress("later", "quiet"))
        wait_for("the end of the process", lambda: not self.process.exists())
        wait_for("the next process", lambda: run(
            ["curl", "-sf", "-m", "20", "--noproxy", "*", "-H", "Host: later.test",
             f"http://127.0.0.1:{self.cluster.http_port}/"], check=False).code == 0, seconds=90)
        expect(200, 503, 404)
        self.assertLess(self.saved_mib(), 6)
        for path in paths:
            self.api.ask("DELETE", path)
        expect(200, 200, 200)

    def test_long_repetitions_are_refused_before_they_are_expanded(self):
        before = self.peak_mib()
        for tenant in self.add_tenants(4):
            texts = [f"/{n}" + "a{0,999}b{0,999}" * 62 for n in range(20)]
            self.create(tenant, with_paths(tenant, texts, use_regex="true"))
        for tenant in range(4):
            wait_for("the warning", lambda tenant=tenant: "2000 instructions" in
                     self.cluster.kubectl("get", "events", "-n", f"tenant-{tenant}").out)
        self.assertLess(self.peak_mib() - before, 24)

    def test_displaced_objects_return(self):
        def heavy(name):
            made = ingress(name, "quiet")
            paths = made["spec"]["rules"][0]["http"]["paths"]
            paths += [paths[0] | {"path": f"/{n}+"} for n in range(400)]
            return made

        def users(name):
            made = ingress(name, "quiet")
            made["metadata"]["annotations"] = {"nginx.ingress.kubernetes.io/auth-type": "basic",
                                               "nginx.ingress.kubernetes.io/auth-secret": name}
            return [made, {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name},
                           "stringData": {"auth": "user:{SHA}x\n#" + "x" * 700_000}}]

        def expect(*statuses):
            wait_for(f"{statuses}", lambda: statuses == tuple(
                self.status(name) for name in ("quiet", "wide", "users-1", "users-2")))

        self.create("quiet", heavy("wide"), *users("users-1"), *users("users-2"))
        expect(200, 200, 401, 401)
        paths = self.create("default", heavy("rival"), *users("rival-1"), *users("rival-2"))
        expect(200, 404, 401, 503)
        for path in paths:
            self.api.ask("DELETE", path)
        expect(200, 200, 401, 401)
