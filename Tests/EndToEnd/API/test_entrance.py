"""A request pays before it is read: uploads that never end cost the other clients nothing."""

import concurrent.futures
import contextlib
import http.client
import itertools
import json
import pathlib
import re
import resource
import socket
import ssl
import struct
import sys
import threading
import unittest

from api_client import Client, tls_context
from cluster import ROOT, Cluster, run, wait_for
from test_grants import WATCH, WEBSOCKET, Stream
from test_http2_abuse import PREFACE, frame, literal
from wire import ACK, DATA, END_HEADERS, END_STREAM, HEADERS, RST_STREAM, SETTINGS, WINDOW_UPDATE

sys.path.insert(0, str(ROOT / "tools" / "benchmarks"))
from bench_flood import ControlGroup, control_groups  # noqa: E402

# Saturates CPU and memory.
RUN_ALONE = True
MAPS = "/api/v1/namespaces/default/configmaps"
PIECE = b" " * 16_000
# 2,000 of these are more than the cluster's memory.
BODY = [PIECE] * 20


def stall_http1(connection, path, headers, pieces):
    if "content-length" not in headers:
        headers = {**headers, "transfer-encoding": "chunked"}
        pieces = [b"%x\r\n%s\r\n" % (len(piece), piece) for piece in pieces]
    lines = [f"POST {path} HTTP/1.1", "host: localhost", *map(": ".join, headers.items()), "", ""]
    connection.sendall("\r\n".join(lines).encode() + b"".join(pieces))


def stall_http2(connection, path, headers, pieces):
    """Sends as far as the server's window allows."""
    fields = {
        ":method": "POST",
        ":scheme": "https",
        ":authority": "localhost",
        ":path": path,
        **headers,
    }
    block = b"".join(literal(name.encode(), value.encode()) for name, value in fields.items())
    connection.sendall(PREFACE + frame(SETTINGS, 0, 0) + frame(HEADERS, END_HEADERS, 1, block))
    window = 65_535
    with connection.makefile("rb") as frames:
        for piece in pieces:
            while window < len(piece):
                head = frames.read(9)
                if len(head) < 9 or head[3] == RST_STREAM:
                    return
                payload = frames.read(int.from_bytes(head[:3], "big"))
                if head[3] == WINDOW_UPDATE and head[8] == 1:
                    window += int.from_bytes(payload, "big")
                elif head[3] == SETTINGS and payload:
                    window += dict(struct.iter_unpack(">HI", payload))[4] - 65_535
                    connection.sendall(frame(SETTINGS, ACK, 0))
            connection.sendall(frame(DATA, 0, 1, piece))
            window -= len(piece)


def watch_http1(connection, headers):
    lines = [f"GET {WATCH} HTTP/1.1", "host: localhost", *map(": ".join, headers.items()), "", ""]
    connection.sendall("\r\n".join(lines).encode())
    connection.recv(1)


def watch_http2(connection, headers):
    """Opens 100 watches."""
    fields = {":method": "GET", ":scheme": "https", ":authority": "a", ":path": WATCH, **headers}
    block = b"".join(literal(name.encode(), value.encode()) for name, value in fields.items())
    connection.sendall(PREFACE + frame(SETTINGS, 0, 0))
    for number in range(1, 200, 2):
        connection.sendall(frame(HEADERS, END_HEADERS | END_STREAM, number, block))
    with connection.makefile("rb") as frames:
        while len(head := frames.read(9)) == 9 and head[3] != HEADERS:
            frames.read(int.from_bytes(head[:3], "big"))


PROTOCOLS = {"http/1.1": stall_http1, "h2": stall_http2}


class Uploads(unittest.TestCase):
    def connect(self, address, tls, protocol):
        tls.set_alpn_protocols([protocol])
        tls.set_ecdh_curve("prime256v1")
        raw = socket.create_connection(address, timeout=30)
        raw.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return self.enterContext(tls.wrap_socket(raw, server_hostname=address[0]))

    def stall(self, address, tls, protocol, path, headers, pieces):
        connection = self.connect(address, tls, protocol)
        with contextlib.suppress(ConnectionError, ssl.SSLError):
            PROTOCOLS[protocol](
                connection, path, {"content-type": "application/json", **headers}, pieces
            )
        return connection


class UnderAMemoryLimit(Uploads):
    """All processes of three servers share 512 MiB, and the leader gets the uploads."""

    def setUp(self):
        folder, reason = control_groups()
        if folder is None:
            self.skipTest(reason)
        resource.setrlimit(
            resource.RLIMIT_NOFILE, resource.getrlimit(resource.RLIMIT_NOFILE)[1:] * 2
        )
        self.group = ControlGroup(0, 512)
        self.addCleanup(self.group.remove)
        members = self.group.path / "cgroup.procs"
        self.addCleanup(wait_for, "an empty control group", lambda: not members.read_text())
        self.cluster = Cluster(nodes=0)
        self.addCleanup(self.cluster.close)
        self.cluster.up(prefix=["sh", "-c", 'echo $$ >"$0" && exec "$@"', members])
        self.leader = wait_for("a leader", self.cluster.leader)
        self.api = ("127.0.0.1", self.cluster.api_port + self.leader - 1)

    def standing(self):
        status = json.loads(self.cluster.etcdctl("endpoint", "status", "-wjson").out)[0]["Status"]
        return (
            status["leader"],
            status["raftTerm"],
            sorted(self.cluster.pids()),
            self.group.killed(),
        )

    def use_kubectl(self, size):
        server = "--server=https://%s:%d" % self.api
        self.cluster.kubectl(
            server, "create", "configmap", "honest", "--from-file=a=/dev/stdin", input="x" * size
        )
        self.assertEqual(
            self.cluster.get_json(server, "configmap", "honest")["data"], {"a": "x" * size}
        )
        self.cluster.kubectl(server, "delete", "configmap", "honest")

    def survive(self, address, kinds):
        before, done = self.standing(), threading.Event()

        def work():
            while not done.wait(1):
                self.use_kubectl(100_000)

        with concurrent.futures.ThreadPoolExecutor() as threads:
            working = threads.submit(work)
            try:
                for kind in itertools.islice(itertools.cycle(kinds), 2000):
                    self.stall(address, *kind)
            finally:
                done.set()
            working.result()
        self.use_kubectl(1_000_000)
        # Unlike kubectl, these two do not try again.
        Client(self.cluster, admin=True, replica=self.leader).create(
            MAPS, {"metadata": {"name": "once"}, "data": {"a": "x" * 1_000_000}}
        )
        self.cluster.etcdctl("put", "once", input="x" * 1_000_000, number=self.leader)
        self.assertEqual(self.standing(), before)
        status = pathlib.Path(
            f"/proc/{self.cluster.pid(f'replica-{self.leader}')}/status"
        ).read_text()
        print("\nthe leader's", *re.search(r"RssAnon.*", status)[0].split(), flush=True)

    def token(self, name):
        self.cluster.kubectl("create", "serviceaccount", name)
        return {
            "authorization": "Bearer " + self.cluster.kubectl("create", "token", name).out.strip()
        }

    def kinds(self, callers):
        lengths = [{}, {"content-length": "330000"}, {"content-length": "3000000"}]
        return [
            (tls, protocol, MAPS, {**headers, **length}, BODY)
            for tls, headers in callers
            for protocol in PROTOCOLS
            for length in lengths
        ]

    def test_uploads_without_credentials(self):
        tls = tls_context(self.cluster)
        sign_ins = [
            (tls, protocol, "/dashboard/api/session", {}, [PIECE]) for protocol in PROTOCOLS
        ]
        self.survive(
            self.api, self.kinds([(tls, {}), (tls, {"authorization": "Bearer wrong"})]) + sign_ins
        )
        _, link = Client(self.cluster, admin=True).ask("POST", "/dashboard/api/links")
        self.assertEqual(
            Client(self.cluster, replica=self.leader).ask("POST", "/dashboard/api/session", link)[
                0
            ],
            200,
        )

    def test_uploads_of_kubectls_own_user_and_others(self):
        self.cluster.kubectl(
            "create", "rolebinding", "r", "--clusterrole=edit", "--serviceaccount=default:editor"
        )
        tls, editor = tls_context(self.cluster), self.token("editor")
        self.survive(
            self.api,
            self.kinds(
                [
                    (tls_context(self.cluster, admin=True), {}),
                    (tls, editor),
                    (tls, self.token("nobody")),
                ]
            ),
        )
        client = Client(self.cluster, replica=self.leader)
        self.assertEqual(client.ask("POST", MAPS, {"metadata": {"name": "edited"}}, editor)[0], 201)

    def test_watches_that_nobody_reads_cost_only_their_tenant(self):
        self.cluster.kubectl(
            "create", "rolebinding", "r", "--clusterrole=edit", "--group=system:serviceaccounts"
        )
        tls, editors = tls_context(self.cluster), [self.token("one"), self.token("two")]
        self.cluster.kubectl("-nkube-public", "create", "serviceaccount", "other")
        token = self.cluster.kubectl("-nkube-public", "create", "token", "other").out.strip()
        kept = [
            Stream(Client(self.cluster, token, replica=self.leader)),
            Stream(Client(self.cluster, admin=True, replica=self.leader)),
        ]
        before = self.standing()
        for protocol, watch, headers, count in [
            ("http/1.1", watch_http1, {}, 700),
            ("http/1.1", watch_http1, WEBSOCKET, 700),
            ("h2", watch_http2, {}, 50),
        ]:
            for number in range(count):
                with contextlib.suppress(ConnectionError, ssl.SSLError):
                    watch(self.connect(self.api, tls, protocol), {**editors[number % 2], **headers})
            # Each watch would get its own copy of this object.
            self.use_kubectl(1_000_000)
            self.assertEqual([one.has_ended() for one in kept], [False, False])
            self.assertEqual(self.standing(), before)

    def test_uploads_to_the_store(self):
        pki = self.cluster.directory + "/pki"
        tls = ssl.create_default_context(cafile=pki + "/ca.crt")
        tls.load_cert_chain(pki + "/client.crt", pki + "/client.key")
        call = ({"content-type": "application/grpc"}, [struct.pack(">BI", 0, 1_000_000), *BODY])
        self.survive(
            ("127.0.0.1", self.cluster.store_port + 10 * (self.leader - 1)),
            [
                (tls, "h2", "/etcdserverpb.KV/Put", *call),
                (tls, "h2", "/etcdserverpb.Watch/Watch", *call),
                (tls, "http/1.1", "/v3/kv/put", {}, BODY),
            ],
        )


class WithAnAuditLog(Uploads):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.log = pathlib.Path(cls.cluster.scratch, "audit.log")
        cls.cluster.flags += [f"--audit-log-path={cls.log}", "--runtime=process"]
        cls.cluster.up()

    def test_sign_ins_are_audited_without_their_secrets(self):
        path = "/dashboard/api/session"
        _, link = Client(self.cluster, admin=True).ask("POST", "/dashboard/api/links")
        _, session = Client(self.cluster).ask("POST", path, link)
        Client(self.cluster).ask("POST", path, link)
        Client(self.cluster, session["token"]).ask("DELETE", path)

        def events():
            found = [
                (
                    one["verb"],
                    one["user"]["username"],
                    one["responseStatus"]["code"],
                    one["annotations"].get("martlet.io/signed-in-as"),
                )
                for one in map(json.loads, self.log.read_text().splitlines())
                if one["requestURI"].startswith("/dashboard/")
                and one["stage"] == "ResponseComplete"
            ]
            return len(found) >= 4 and found

        self.assertCountEqual(
            wait_for("four events", events),
            [
                ("post", "kubernetes-admin", 200, None),
                ("post", "system:anonymous", 200, "kubernetes-admin"),
                ("post", "system:anonymous", 401, None),
                ("delete", "kubernetes-admin", 200, None),
            ],
        )
        for secret in link["code"], session["token"]:
            self.assertNotIn(secret, self.log.read_text())

    def test_only_an_allowed_request_is_asked_for_its_body(self):
        for admin, status in (True, b"100"), (False, b"403"):
            connection = self.stall(
                ("127.0.0.1", self.cluster.api_port),
                tls_context(self.cluster, admin),
                "http/1.1",
                MAPS,
                {"expect": "100-continue"},
                [],
            )
            self.assertEqual(connection.recv(12), b"HTTP/1.1 " + status)

    def test_a_client_that_sends_all_before_it_reads_learns_why_it_was_refused(self):
        client = Client(self.cluster, "wrong")
        self.assertEqual(
            [client.ask("POST", MAPS, "x" * 3_000_000)[0] for _ in range(2)], [401, 401]
        )

    def test_curl_learns_why_its_upload_was_refused(self):
        curl = ["curl", "-s", "--http2", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}"]
        curl += ["--cacert", self.cluster.directory + "/pki/api-ca.crt"]
        curl += ["-H", "authorization: Bearer wrong", "-X", "POST"]
        curl += [f"https://127.0.0.1:{self.cluster.api_port}{MAPS}"]
        for way in ["--data-binary", "@-"], ["--upload-file", "-"]:
            for size in [2] * 10 + [100_000, 3_000_000, 20_000_000]:
                with self.subTest(way=way[0], size=size):
                    self.assertEqual(run(curl + way, input="x" * size).out, "401")

    def test_more_uploads_than_the_kubelet_port_has_connections(self):
        def endpoint():
            status = self.cluster.get_json("node", "node-1")["status"]
            port = status["daemonEndpoints"]["kubeletEndpoint"]["Port"]
            return port and (status["addresses"][0]["address"], port)

        address = wait_for("the kubelet port", endpoint)
        callers = [tls_context(self.cluster), tls_context(self.cluster, admin=True)]
        for tls, protocol, _ in itertools.product(callers, PROTOCOLS, range(260)):
            self.stall(address, tls, protocol, "/pods", {}, [])
        connection = http.client.HTTPSConnection(
            *address, context=tls_context(self.cluster, admin=True), timeout=30
        )
        self.addCleanup(connection.close)
        connection.request("GET", "/pods")
        self.assertEqual(json.load(connection.getresponse())["kind"], "PodList")


if __name__ == "__main__":
    unittest.main()
