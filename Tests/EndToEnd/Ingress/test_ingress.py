"""The ingress controller, between real clients and backends that the test controls."""

import base64
import collections
import contextlib
import http.client
import http.server
import json
import os
import pathlib
import queue
import random
import socket
import ssl
import sys
import threading
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor

from cluster import CLIENTS, run, wait_for
from ingress_objects import BACKEND_ADDRESS, IngressCluster, ingress, service

FLOOD_BYTES = 256 << 20


def send_until_blocked(connection):
    """Returns how much the peer took."""
    connection.settimeout(1)
    sent = 0
    with contextlib.suppress(TimeoutError):
        while sent < FLOOD_BYTES:
            sent += connection.send(bytes(65536))
    connection.settimeout(30)
    return sent


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        if self.path == "/manual":
            self.close_connection = True
            done = threading.Event()
            self.server.manual[self.headers["X-Request"]].put((self, done))
            done.wait(120)
            return
        if self.path.startswith("/refuse/"):
            self.refuse(*self.path.split("/")[2:])
            return
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        while self.headers["Transfer-Encoding"]:
            size = int(self.rfile.readline() or b"0", 16)
            body += self.rfile.read(size + 2)[:-2]
            if not size:
                break
        headers = {name.lower(): ",".join(self.headers.get_all(name)) for name in self.headers}
        body = body or json.dumps({"path": self.path, "port": self.server.port,
                                   "from": self.client_address[1], **headers}).encode()
        self.send_response(200)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        # In one piece with the head, so that `kill` cannot cut a response in two.
        self.wfile.write(b"".join(self._headers_buffer) + (b"" if self.command == "HEAD" else body))
        self._headers_buffer = []

    do_POST = do_HEAD = do_GET

    def refuse(self, framing, size):
        """Answers before the body, which it then discards."""
        page = b"x" * int(size)
        rest = {"length": b"Content-Length: %d\r\n\r\n%s", "close": b"X-Size: %d\r\n\r\n%s",
                "chunked": b"Transfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n0\r\n\r\n"}[framing]
        self.close_connection = True
        with contextlib.suppress(OSError):
            self.wfile.write(b"HTTP/1.1 413 Too Large\r\n" + rest % (len(page), page))
            self.connection.shutdown(socket.SHUT_WR)
            while self.rfile.read1(65536):
                pass

    def flush_headers(self):
        pass

    def log_message(self, *_):
        pass


class Backend(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, tls=None):
        super().__init__((BACKEND_ADDRESS, 0), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.port = self.socket.getsockname()[1]
        self.manual, self.connections = collections.defaultdict(queue.Queue), []
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def server_bind(self):
        self.socket.bind(self.server_address)

    def verify_request(self, request, _):
        self.connections.append(request)
        return True

    def handle_error(self, *arguments):
        if not isinstance(sys.exception(), OSError):
            super().handle_error(*arguments)

    def kill(self):
        self.shutdown()
        self.server_close()
        for connection in self.connections:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)


class IngressTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = IngressCluster()
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.flags += ["--ingress-trusted-proxies=127.0.9.0/24", "--ingress-proxy-protocol"]
        cls.cluster.up()
        cls.backend = Backend()
        cls.addClassCleanup(cls.backend.kill)
        cls.cluster.apply(*service("web", [cls.backend.port]), ingress("web", "web"))

    def setUp(self):
        self.wait_for_status("web", 200)

    def client(self):
        client = http.client.HTTPConnection("127.0.0.1", self.cluster.http_port, timeout=30)
        self.addCleanup(client.close)
        return client

    def ask(self, name, method="GET", path="/", body=None, client=None):
        client = client or self.client()
        client.request(method, path, body, {"Host": name + ".test"})
        response = client.getresponse()
        return response.status, response.read()

    def wait_for_status(self, name, status):
        wait_for(f"{name} answers {status}", lambda: self.ask(name)[0] == status)

    def wait_for_event(self, text):
        wait_for(text, lambda: any(text in event["message"] and event["type"] == "Warning"
                                   for event in self.cluster.get_json("events")["items"]))

    def send(self, data):
        connection = socket.create_connection(("127.0.0.1", self.cluster.http_port), timeout=30)
        self.addCleanup(connection.close)
        connection.sendall(data)
        return connection, self.enterContext(connection.makefile("rb"))

    def manual(self, headers="", host="web.test", version="1.1"):
        """Sends a request, and returns both ends with the backend's handler."""
        # The proxy may repeat an earlier request that got no answer, so each has its own queue.
        name = str(uuid.uuid4())
        arrivals = self.backend.manual[name]
        ends = self.send(f"GET /manual HTTP/{version}\r\nHost: {host}\r\nX-Request: {name}\r\n"
                         f"{headers}\r\n".encode())
        handler, done = arrivals.get(timeout=30)
        self.addCleanup(done.set)
        return *ends, handler

    def head(self, reader):
        return int(reader.readline().split()[1]), http.client.parse_headers(reader)

    def curl(self, url, *flags):
        port = self.cluster.tls_port if url.startswith("https") else self.cluster.http_port
        return run(["curl", "-sS", "--noproxy", "*", "--connect-to", f"::127.0.0.1:{port}", url,
                    *flags], check=False)

    def test_every_protocol_tells_the_backend_about_the_client(self):
        for scheme, flag, version in [
                ("http", "--http1.0", "1.1"), ("http", "--http2", "1.1"),
                ("http", "--http2-prior-knowledge", "2"), ("https", "--http1.1", "1.1"),
                ("https", "--http2", "2")]:
            with self.subTest(scheme=scheme, flag=flag):
                done = self.curl(f"{scheme}://web.test:81/a%2Fb?c=%20", flag, "-k", "-H",
                                 "X-Forwarded-For: forged", "-w", "%{stderr}%{http_version}")
                self.assertEqual(done.err, version)
                expected = {"path": "/a%2Fb?c=%20", "host": "web.test:81",
                            "x-forwarded-for": "127.0.0.1", "x-forwarded-proto": scheme}
                self.assertLessEqual(expected.items(), json.loads(done.out).items())

    def test_class_and_status(self):
        def addresses():
            status = self.cluster.get_json("ingress", "moved")["status"]["loadBalancer"]
            return [entry["ip"] for entry in status.get("ingress", [])]
        found = wait_for("the class", lambda: self.cluster.get_json("ingressclass", "martlet"))
        self.assertEqual(found["metadata"]["annotations"],
                         {"ingressclass.kubernetes.io/is-default-class": "true"})
        self.cluster.apply(ingress("moved", "web"))
        self.assertEqual(wait_for("an address", addresses), ["127.0.0.1"])
        self.cluster.apply(ingress("moved", "web", ingressClassName="other"))
        wait_for("no address", lambda: not addresses())
        self.assertEqual(self.ask("moved")[0], 404)
        self.wait_for_event('IngressClass "other" not found')

    def test_bodies_on_one_connection(self):
        client, generator = self.client(), random.Random(1)
        for size in (1, 4096, 4097, 70_000, 5_000_000):
            body = generator.randbytes(size)
            for sent in (body, iter([body[:9], body[9:]])):
                self.assertTrue(self.ask("web", "POST", body=sent, client=client) == (200, body))
            self.assertEqual(self.ask("web", "HEAD", client=client), (200, b""))
            self.assertEqual(self.ask("unknown", "POST", body=body, client=client)[0], 404)

    def test_pipelined_requests_keep_their_order_and_share_a_backend_connection(self):
        _, reader = self.send(b"".join(
            b"GET /%d HTTP/1.1\r\nHost: web.test\r\n\r\n" % number for number in range(50)))
        seen = [json.loads(reader.read(int(self.head(reader)[1]["Content-Length"])))
                for _ in range(50)]
        self.assertEqual([one["path"] for one in seen], [f"/{number}" for number in range(50)])
        self.assertEqual(len({one["from"] for one in seen}), 1)

    def test_small_and_large_responses_stay_in_order_when_the_socket_is_full(self):
        """Small ones bypass the channel's queue, except with TLS. Both ways give the same bytes."""
        draw = random.Random(1)
        # A small one is the first that does not fit.
        limits = [3800] * 400 + [3800, 3800, 20_000] * 30
        bodies = [draw.randbytes(draw.randint(16, limit)) for limit in limits]
        requests = b"".join(b"POST / HTTP/1.1\r\nHost: web.test\r\nContent-Length: %d\r\n\r\n%s"
                            % (len(body), body) for body in bodies)
        for port in self.cluster.http_port, self.cluster.tls_port:
            connection = self.enterContext(socket.socket())
            # Small segments keep the proxy's send buffer small too.
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 536)
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 16384)
            connection.connect(("127.0.0.1", port))
            if port == self.cluster.tls_port:
                connection = self.enterContext(
                    ssl._create_unverified_context().wrap_socket(connection))
            reader = self.enterContext(connection.makefile("rb"))
            sent = 0
            for number, body in enumerate(bodies):
                # Now and then it reads nothing until the proxy takes no more requests.
                connection.settimeout(0.5)
                with contextlib.suppress(TimeoutError):
                    while number % 150 == 0 and sent < len(requests):
                        sent += connection.send(requests[sent:sent + 8192])
                connection.settimeout(30)
                while sent < requests.index(body) + len(body):
                    sent += connection.send(requests[sent:sent + 8192])
                self.assertEqual(reader.read(int(self.head(reader)[1]["Content-Length"])), body)

    def test_both_bodies_stream_with_back_pressure(self):
        connection, reader, handler = self.manual(
            f"Content-Length: {2 * FLOOD_BYTES}\r\nExpect: 100-continue\r\n")
        self.assertEqual(self.head(reader)[0], 100)
        handler.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % (2 * FLOOD_BYTES))
        self.assertEqual(self.head(reader)[0], 200)
        for sender, receiver in [(connection, handler.rfile), (handler.connection, reader)]:
            sent = send_until_blocked(sender)
            self.assertLess(sent, FLOOD_BYTES / 2)
            self.assertEqual(self.ask("web")[0], 200)
            self.assertEqual(len(receiver.read(sent)), sent)

    def test_a_client_that_reads_slowly_does_not_time_the_backend_out(self):
        slow = ingress("slow", "web")
        slow["metadata"]["annotations"] = {"nginx.ingress.kubernetes.io/proxy-read-timeout": "2"}
        self.cluster.apply(slow)
        self.wait_for_status("slow", 200)
        _, reader, handler = self.manual(host="slow.test")
        handler.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % FLOOD_BYTES)
        self.assertEqual(self.head(reader)[0], 200)
        sent = send_until_blocked(handler.connection)
        # The clock of the test: a silent backend does time out meanwhile.
        self.assertEqual(self.head(self.manual(host="slow.test")[1])[0], 504)
        handler.connection.shutdown(socket.SHUT_WR)
        self.assertEqual(len(reader.read()), sent)

    def test_http2_clients_are_told_to_continue(self):
        done = self.curl("http://web.test", "--http2-prior-knowledge", "-i", "-d", "sent",
                         "-H", "Expect: 100-continue")
        self.assertRegex(done.out, r"(?s)^HTTP/2 100.*HTTP/2 200.*sent$")

    def test_curl_learns_why_a_backend_refused_its_upload(self):
        curl = ["curl", "-sk", "--http2", "--noproxy", "*", "-o", "/dev/null", "-X", "POST",
                "-H", "Host: web.test", "-w", "%{http_version} %{http_code} %{size_download}"]
        for framing in "length", "chunked", "close":
            for size in 50, 30_000:
                with self.subTest(framing, size=size):
                    url = f"https://127.0.0.1:{self.cluster.tls_port}/refuse/{framing}/{size}"
                    sent = run([*curl, "--upload-file", "-", url], input="x" * 30_000_000)
                    self.assertEqual(sent.out, f"2 413 {size}")

    def test_a_loopback_endpoint_is_not_used(self):
        private = self.enterContext(socket.create_server(("127.64.0.1", 0)))
        items = service("local", [private.getsockname()[1]])
        items[1]["endpoints"] = [{"addresses": ["127.64.0.1"]}]
        self.cluster.apply(*items, ingress("local", "local"))
        self.wait_for_event("has the endpoint 127.64.0.1")
        self.assertEqual(self.ask("local")[0], 503)

    def test_a_websocket_outlives_its_route(self):
        self.cluster.apply(ingress("chat", "web"))
        self.wait_for_status("chat", 200)
        upgrade = "Connection: keep-alive, Upgrade\r\nUpgrade: websocket\r\n"
        connection, reader, handler = self.manual(upgrade, host="chat.test")
        self.assertEqual(handler.headers["Upgrade"], "websocket")
        handler.wfile.write(f"HTTP/1.1 101 Switching\r\n{upgrade}\r\n".encode() + b"\x81\x02hi")
        status, headers = self.head(reader)
        self.assertEqual((status, headers["Upgrade"]), (101, "websocket"))
        self.assertEqual(reader.read(4), b"\x81\x02hi")
        self.cluster.kubectl("delete", "ingress", "chat")
        self.wait_for_status("chat", 404)
        connection.sendall(b"\x88\x80mask")
        connection.shutdown(socket.SHUT_RDWR)
        self.assertEqual(handler.rfile.read(), b"\x88\x80mask")

    def test_any_protocol_that_was_offered_may_follow(self):
        offer = "Connection: Upgrade\r\nUpgrade: h2c, SPDY/3.1\r\nContent-Length: 2\r\n"
        for chosen, expected in [("h2c", 502), ("SPDY/3.1", 101)]:
            connection, reader, handler = self.manual(offer)
            connection.sendall(b"{}")
            self.assertEqual((handler.headers["Upgrade"], handler.rfile.read(2)),
                             ("SPDY/3.1", b"{}"))
            handler.wfile.write(f"HTTP/1.1 101 Switching\r\nUpgrade: {chosen}\r\n\r\n".encode())
            status, headers = self.head(reader)
            self.assertEqual(status, expected)
        self.assertEqual(headers["Upgrade"], "SPDY/3.1")
        connection.sendall(b"frame")
        self.assertEqual(handler.rfile.read(5), b"frame")

    def test_connections_to_backends_are_probed(self):
        _, _, handler = self.manual()
        # Until the request is acknowledged, the socket shows its retransmission timer instead.
        wait_for("the keep-alive timer", lambda: "timer:(keepalive" in run(
            ["ss", "-tno", "sport", "=", str(handler.client_address[1])]).out)

    def test_a_load_balancer_names_the_client(self):
        def seen(source, start, secure=False, fields=""):
            port = self.cluster.tls_port if secure else self.cluster.http_port
            link = self.enterContext(socket.create_connection(("127.0.0.1", port), 30, (source, 0)))
            if secure:
                link.sendall(start)
                link = self.enterContext(ssl._create_unverified_context().wrap_socket(link))
            link.sendall((b"" if secure else start)
                         + f"GET / HTTP/1.0\r\nHost: web.test\r\n{fields}\r\n".encode())
            head, _, body = link.makefile("rb").read().partition(b"\r\n\r\n")
            if b" 200 " not in head:
                return head[9:12]
            return [json.loads(body)["x-forwarded-" + name] for name in ("for", "port", "proto")]

        header = b"PROXY TCP4 %s 192.0.2.1 4000 81\r\n"
        direct, chained = header % b"203.0.113.7", header % b"127.0.9.2"
        forged = "X-Forwarded-For: 198.51.100.1\r\nX-Forwarded-Proto: https\r\n"
        self.assertEqual(seen("127.0.9.1", direct, fields=forged), ["203.0.113.7", "81", "http"])
        self.assertEqual(seen("127.0.9.1", direct, secure=True), ["203.0.113.7", "81", "https"])
        self.assertEqual(seen("127.0.9.1", chained, fields=forged),
                         ["198.51.100.1, 127.0.9.2", "443", "https"])
        self.assertEqual(seen("127.0.9.1", b""), b"")
        self.assertEqual(seen("127.0.0.1", direct), b"400")

    def test_grpc(self):
        self.cluster.apply(*service("rpc", [5051], "kubernetes.io/h2c"), ingress("rpc", "rpc"))
        self.wait_for_status("rpc", 502)
        script = CLIENTS / "grpc_through_ingress.py"
        done = run([os.environ["MARTLET_TEST_PYTHON"], str(script), f"{BACKEND_ADDRESS}:5051",
                    f"127.0.0.1:{self.cluster.http_port}", "rpc.test"])
        self.assertEqual(done.out.splitlines(), 2 * [
            "2000000 {'size': '2000000'}", "NOT_FOUND no such thing", "one", "two", "[] OK"])

    def test_backends_are_replaced_under_load(self):
        backends, answered, stop = [Backend(), Backend()], set(), threading.Event()
        self.cluster.apply(*service("roll", [b.port for b in backends]), ingress("roll", "roll"))
        self.wait_for_status("roll", 200)

        def load():
            client = self.client()
            while not stop.is_set():
                status, body = self.ask("roll", client=client)
                self.assertEqual(status, 200, body)
                answered.add(json.loads(body)["port"])

        with ThreadPoolExecutor() as pool:
            loads = [pool.submit(load) for _ in range(4)]
            try:
                for index in (0, 1, 0, 1):
                    wait_for("both serve", lambda: answered >= {b.port for b in backends})
                    backends[index].kill()
                    backends[index] = Backend()
                    self.addCleanup(backends[index].kill)
                    self.cluster.apply(*service("roll", [b.port for b in backends]))
            finally:
                stop.set()
                for one in loads:
                    one.result()

    def test_a_missing_service_is_reported_and_recovers(self):
        self.cluster.apply(ingress("late", "late"))
        self.wait_for_event('Service "late" not found')
        self.assertEqual(self.ask("late")[0], 503)
        # Nothing listens on the second port. Even a POST moves on from there.
        self.cluster.apply(*service("late", [self.backend.port, 9]))
        self.wait_for_status("late", 200)
        for _ in range(6):
            self.assertEqual(self.ask("late", "POST", body=b"once"), (200, b"once"))

    def test_a_request_moves_on_from_an_endpoint_that_never_accepts(self):
        # With its queue full, a listener ignores connections as a deleted pod does.
        silent = self.enterContext(socket.create_server((BACKEND_ADDRESS, 0), backlog=0))
        self.enterContext(socket.create_connection(silent.getsockname()))
        ports = [self.backend.port, silent.getsockname()[1]]
        self.cluster.apply(*service("mute", ports), ingress("mute", "mute"))
        self.wait_for_status("mute", 200)
        readers = [self.send(b"POST / HTTP/1.1\r\nHost: mute.test\r\n\r\n")[1] for _ in range(8)]
        self.cluster.kubectl("delete", "endpointslice", "mute-1")
        self.assertEqual([self.head(reader)[0] for reader in readers], [200] * 8)

    def test_certificates_follow_their_secret(self):
        folder = pathlib.Path(self.cluster.scratch)
        for name, key in [("rsa", ["rsa:2048"]),
                          ("ec", ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"])]:
            run(["openssl", "req", "-x509", "-newkey", *key, "-nodes", "-subj", "/CN=" + name,
                 "-addext", "subjectAltName=DNS:a.safe.test", "-out", name + ".crt", "-keyout",
                 name + ".key"], cwd=folder)

        def store(*files):
            data = [base64.b64encode((folder / name).read_bytes()).decode() for name in files]
            self.cluster.apply({"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/tls",
                                "metadata": {"name": "pair"},
                                "data": {"tls.crt": data[0], "tls.key": data[1]}})

        def serves(name):
            return self.curl("https://a.safe.test", "-f", "--cacert", folder / name).code == 0

        self.cluster.apply(
            ingress("a.safe", "web", tls=[{"hosts": ["*.safe.test"], "secretName": "pair"}]))
        self.wait_for_event('TLS Secret "pair" not found')
        store("rsa.crt", "rsa.key")
        wait_for("the first certificate", lambda: serves("rsa.crt"))
        self.assertNotEqual(ssl.get_server_certificate(("127.0.0.1", self.cluster.tls_port)),
                            (folder / "rsa.crt").read_text())
        for files, problem in [(("ec.crt", "rsa.key"), "tls.key does not match tls.crt"),
                               (("ec.key", "ec.key"), "tls.crt is not a PEM certificate")]:
            store(*files)
            self.wait_for_event(problem)
            self.assertTrue(serves("rsa.crt"))
        store("ec.crt", "ec.key")
        wait_for("the second certificate", lambda: serves("ec.crt"))
        self.cluster.kubectl("delete", "secret", "pair")
        wait_for("it is withdrawn", lambda: not serves("ec.crt"))

    def test_malformed_requests_end_their_connection(self):
        start = b"POST / HTTP/1.1\r\nHost: web.test\r\n"
        for data, status in [
                (b"\x16\x03\x01\x02\x00", 400), (b"nonsense\r\n", 400),
                (start + b"Content-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", 400),
                (start + b"Transfer-Encoding: chunked\r\n\r\nzz\r\n", 400),
                (start + b"A: " + b"a" * 200_000, 431)]:
            _, reader = self.send(data)
            found, headers = self.head(reader)
            self.assertEqual((found, len(reader.read())), (status, int(headers["Content-Length"])))

    def test_odd_and_broken_responses(self):
        chunked = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n"
        for version, sent, status, body in [
                ("1.1", b"HTTP/1.0 200\n\nhi", 200, b"2\r\nhi\r\n0\r\n\r\n"),
                ("1.1", chunked + b"0\r\nt: 1\r\n\r\n", 200, b"2\r\nhi\r\n0\r\nt: 1\r\n\r\n"),
                ("1.0", chunked + b"0\r\n\r\n", 200, b"hi"),
                ("1.1", chunked, 200, b"2\r\nhi\r\n"),
                ("1.1", b"HTTP/1.1 103 Hints\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n", 204, b""),
                ("1.1", b"HTTP/1.1 101 X\r\nUpgrade: websocket\r\n\r\n", 502, None),
                ("1.1", b"nonsense\r\n\r\n", 502, None)]:
            with self.subTest(sent=sent):
                _, reader, handler = self.manual("Connection: close\r\n", version=version)
                handler.wfile.write(sent)
                handler.connection.shutdown(socket.SHUT_WR)
                self.assertEqual(self.head(reader)[0], status)
                if body is not None:
                    self.assertEqual(reader.read(), body)
