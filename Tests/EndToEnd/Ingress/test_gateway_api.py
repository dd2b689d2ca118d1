"""The Gateway API, with the expectations of its specification and conformance tests."""

import base64
import collections
import http.client
import http.server
import json
import os
import pathlib
import signal
import socket
import ssl
import threading
import unittest

from api_client import Client
from certificates import Maker
from cluster import ROOT, free_ports, run, wait_for
from gateway_objects import (
    GROUP,
    PLURALS,
    gateway,
    install,
    listener,
    make,
    prefix,
    route,
    rule,
    to,
)
from ingress_objects import BACKEND_ADDRESS, IngressCluster, ingress, service

ALL = {"namespaces": {"from": "All"}}
GOOD = {"Accepted": "True Accepted", "ResolvedRefs": "True ResolvedRefs"}


class Echo(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.seen.append((self.path, len(body)))
        if self.path.endswith("hang"):
            self.rfile.read(1)
            return
        headers = {name.lower(): ",".join(self.headers.get_all(name)) for name in self.headers}
        answer = json.dumps({"backend": self.server.name, "path": self.path, **headers}).encode()
        answer += b" " * (3 << 20 if self.path == "/large" else 0)
        self.send_response(200)
        for name, value in {
            "Content-Length": len(answer),
            "One": "1",
            "Two": "2",
            "Three": "3",
        }.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(answer)

    do_POST = do_OPTIONS = do_GET

    def log_message(self, *_):
        pass


class Backend(http.server.ThreadingHTTPServer):
    def __init__(self, name, pair=None, clients=None):
        super().__init__((BACKEND_ADDRESS, 0), Echo)
        self.name, self.seen, self.port = name, [], self.socket.getsockname()[1]
        if pair:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*pair)
            if clients:
                context.load_verify_locations(clients)
                context.verify_mode = ssl.CERT_REQUIRED
            self.socket = context.wrap_socket(
                self.socket, server_side=True, do_handshake_on_connect=False
            )
        threading.Thread(target=self.serve_forever, args=[0.2], daemon=True).start()

    def server_bind(self):
        self.socket.bind(self.server_address)

    def handle_error(self, *_):
        """The proxy hangs up on purpose in several tests."""


def summary(holder):
    return {one["type"]: f"{one['status']} {one['reason']}" for one in holder["conditions"]}


def header_filter(side, **changes):
    lists = {
        key: value if key == "remove" else [{"name": n, "value": v} for n, v in value.items()]
        for key, value in changes.items()
    }
    return {"type": side.capitalize() + "HeaderModifier", side + "HeaderModifier": lists}


def replacing(text, whole=False):
    return (
        {"type": "ReplaceFullPath", "replaceFullPath": text}
        if whole
        else {"type": "ReplacePrefixMatch", "replacePrefixMatch": text}
    )


def grant(name, source, target, /, **named):
    return make(
        "ReferenceGrant",
        name,
        to=[{"group": "", "kind": target, **named}],
        **{"from": [{"group": GROUP, "kind": source, "namespace": "default"}]},
    )


class GatewayAPI(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cluster = IngressCluster()
        cls.addClassCleanup(cluster.close)
        cluster.flags.append("--ingress-access-log")
        cluster.up()
        cls.maker = Maker(cluster.scratch + "/certificates")
        cls.authority = cls.maker.authority("ca")
        cls.backends = {name: Backend(name) for name in ("a", "b", "c")}
        cls.backends["safe"] = Backend(
            "safe", cls.issue("safe", "inner.test,DNS:pass.test,URI:spiffe://t/safe")
        )
        for backend in cls.backends.values():
            cls.addClassCleanup(backend.shutdown)
        install(cluster)
        cls.ports = iter(range(first := free_ports(40), first + 40))
        cls.port = next(cls.ports)
        cls.put(
            {
                "apiVersion": "v1",
                "kind": "Namespace",
                "metadata": {"name": "other", "labels": {"team": "x"}},
            },
            *[
                one
                for name, backend in cls.backends.items()
                for one in service(name, [backend.port])
            ],
            cls.secret("main", "weights.test,DNS:calls.test,DNS:end.test"),
            gateway(
                "main",
                listener("http", cls.port, allowedRoutes=ALL),
                listener("https", cluster.tls_port, "HTTPS", "main"),
                allowedListeners=ALL,
            ),
        )

    @classmethod
    def issue(cls, name, names):
        return cls.maker.issue(name, cls.authority, address="127.0.0.9,DNS:" + names)

    @classmethod
    def secret(cls, name, names, namespace="default"):
        data = [
            base64.b64encode(pathlib.Path(path).read_bytes()).decode()
            for path in cls.issue(name, names)
        ]
        return {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": name, "namespace": namespace},
            "data": {"tls.crt": data[0], "tls.key": data[1]},
        }

    @classmethod
    def call(cls, method, item, body=None):
        kind, metadata = item["kind"], item["metadata"]
        plural = PLURALS.get(kind) or {"Ingress": "ingresses"}.get(kind, kind.lower() + "s")
        scope = (
            ""
            if kind in ("Namespace", "GatewayClass")
            else f"/namespaces/{metadata.get('namespace', 'default')}"
        )
        root = "/api/v1" if item["apiVersion"] == "v1" else "/apis/" + item["apiVersion"]
        status, answer = Client(cls.cluster, admin=True).ask(
            method,
            f"{root}{scope}/{plural}/{metadata['name']}" + "?fieldManager=test" * bool(body),
            body,
            {"Content-Type": "application/apply-patch+yaml"} if body else {},
        )
        assert status < 300, answer
        return answer

    @classmethod
    def put(cls, *items):
        for item in items:
            cls.call("PATCH", item, item)

    def expect(self, item, wanted, view):
        """Waits for a status of the object's present generation."""

        def check():
            stored = self.call("GET", item)
            holder = stored["status"]
            holder = (holder.get("parents") or holder.get("ancestors") or [holder])[0]
            self.assertEqual(
                holder["conditions"][0]["observedGeneration"], stored["metadata"]["generation"]
            )
            self.assertEqual(view(holder), wanted)
            return stored["status"]

        return wait_for(item["metadata"]["name"], check, every=0.2)

    def conditions(self, item, **changes):
        return self.expect(item, GOOD | changes, summary)

    def listeners(self, item, condition, **wanted):
        return self.expect(
            item,
            wanted,
            lambda status: {
                one["name"]: summary(one).get(condition) or one[condition]
                for one in status["listeners"]
            },
        )

    def serve(self, *routes):
        self.put(*routes)
        for one in routes:
            self.conditions(one)

    def connect(self, port=None, name=None, pair=None, address="127.0.0.1"):
        connection = http.client.HTTPConnection(address, port or self.port, timeout=30)
        self.addCleanup(connection.close)
        connection.connect()
        if name:
            context = ssl.create_default_context(cafile=self.authority[0])
            if pair:
                context.load_cert_chain(*pair)
            connection.sock = context.wrap_socket(connection.sock, server_hostname=name)
        return connection

    def ask(self, host, path="/", method="GET", body=None, on=None, **headers):
        """What the backend saw, with the status and the response's headers."""
        connection = on or self.connect()
        connection.request(method, path, body, {"Host": host, **headers})
        response = connection.getresponse()
        data = response.read()
        return {
            **(json.loads(data) if response.status == 200 else {}),
            "status": response.status,
            "response": response.headers,
        }

    def reaches(self, *arguments, **options):
        answer = self.ask(*arguments, **options)
        return answer.get("backend", answer["status"])

    def test_the_class_and_the_gateway_get_their_status(self):
        status = self.expect(
            make("GatewayClass", "martlet"), {"Accepted": "True Accepted"}, summary
        )
        features = [one["name"] for one in status["supportedFeatures"]]
        self.assertEqual(features, sorted(features))
        self.assertLessEqual(
            {"Gateway", "HTTPRoute", "GRPCRoute", "TLSRoute", "ReferenceGrant"}, set(features)
        )
        status = self.listeners(
            gateway("main"), "Programmed", http="True Programmed", https="True Programmed"
        )
        self.assertEqual(
            summary(status), {"Accepted": "True Accepted", "Programmed": "True Programmed"}
        )
        self.assertEqual(status["addresses"], [{"type": "IPAddress", "value": "127.0.0.1"}])
        self.assertEqual(
            [one["kind"] for one in status["listeners"][0]["supportedKinds"]],
            ["HTTPRoute", "GRPCRoute"],
        )

    def test_other_classes_are_left_alone(self):
        port = next(self.ports)
        theirs = [
            make("GatewayClass", "theirs", controllerName="example.com/gateway"),
            gateway("theirs", listener("http", port), gatewayClassName="theirs"),
            route("theirs", rule("a"), parent="theirs"),
        ]
        both = route("both", rule("a"), parentRefs=[{"name": "theirs"}, {"name": "main"}])
        self.put(*theirs)
        self.serve(both)
        self.assertEqual([self.call("GET", one).get("status") for one in theirs], [None] * 3)
        self.assertRaises(ConnectionRefusedError, self.connect, port)
        entry = {
            "parentRef": {"name": "theirs"},
            "controllerName": "example.com/gateway",
            "conditions": [],
        }
        self.cluster.kubectl(
            "patch",
            "httproute",
            "both",
            "--subresource=status",
            "--type=json",
            "-p",
            json.dumps([{"op": "add", "path": "/status/parents/-", "value": entry}]),
        )
        self.put(route("both", rule("a"), parent="theirs"))
        wait_for("only their entry", lambda: self.call("GET", both)["status"]["parents"] == [entry])
        self.assertEqual(self.reaches("both.test"), 404)

    def test_weights_over_tls(self):
        self.serve(
            route(
                "weights",
                {"backendRefs": [to("a", weight=70), to("b", weight=30), to("c", weight=0)]},
            )
        )
        connection = self.connect(self.cluster.tls_port, "weights.test")
        counts = collections.Counter(
            self.reaches("weights.test", on=connection) for _ in range(100)
        )
        self.assertEqual(set(counts), {"a", "b"})
        self.assertAlmostEqual(counts["a"], 70, delta=4)
        self.assertEqual(self.ask("weights.test", on=connection)["x-forwarded-proto"], "https")
        wait_for("the access log", lambda: "httproute=default/weights" in self.cluster.logs())

    def test_grpc_over_tls(self):
        ports = [next(self.ports), next(self.ports)]
        self.put(*service("first", ports[:1]), *service("second", ports[1:]))
        calls = route(
            "calls",
            rule("first", {"method": {"service": "t.S"}}),
            rule(
                "second",
                {"method": {"service": "t.S", "method": "Two"}},
                {"method": {"method": "Ping"}},
            ),
            rule(
                "second",
                {"method": {"service": "t.S"}, "headers": [{"name": "Version", "value": "2"}]},
                filters=[header_filter("request", add={"added": "!"})],
            ),
            rule("missing", {"method": {"type": "RegularExpression", "method": "Bro.*"}}),
            kind="GRPCRoute",
        )
        self.put(calls)
        self.conditions(calls, ResolvedRefs="False BackendNotFound")
        out = run(
            [
                os.environ.get("MARTLET_TEST_PYTHON", str(ROOT / ".build/clients/bin/python")),
                str(ROOT / "Tests/Harness/clients/grpc_through_gateway.py"),
                *(f"{BACKEND_ADDRESS}:{port}" for port in ports),
                f"127.0.0.1:{self.cluster.tls_port}",
                "calls.test",
                self.authority[0],
            ],
            timeout=120,
        ).out
        self.assertEqual(
            out.split(), ["first", "second", "second!", "second", "UNAVAILABLE", "UNIMPLEMENTED"]
        )
        rival = route("later", rule("a"), hostnames=["calls.test"])
        self.put(rival)
        self.conditions(rival, Accepted="False HostnameConflict")

    def test_precedence_of_matches(self):
        version = {"headers": [{"name": "Version", "value": "two"}]}
        self.serve(
            route(
                "match",
                rule("a"),
                rule("b", prefix("/v2/"), version),
                rule("c", prefix("/v2/x", "Exact")),
                rule("c", prefix("/v2", method="POST")),
                rule("a", prefix("/v2", **version)),
                rule("c", {"queryParams": [{"name": "q", "value": "a b"}]}),
                rule("b", prefix("/n/[0-9]+", "RegularExpression")),
            ),
            route(
                "match2",
                rule("c", prefix("/v2")),
                rule("c", prefix("/only")),
                hostnames=["match.test"],
            ),
            route("wild", rule("b", prefix("/")), hostnames=["*.match.test"]),
            route("wild2", rule("c", prefix("/x")), hostnames=["x.y.match.test"]),
        )
        for path, options, backend in [
            ("/", {}, "a"),
            ("/v2", {}, "b"),
            ("/v2/y", {}, "b"),
            ("/v2x", {}, "a"),
            ("/V2", {}, "a"),
            ("/v2/x", {}, "c"),
            ("/v2/x/", {}, "b"),
            ("/a/../v2/%78", {}, "c"),
            ("/", {"version": "two"}, "b"),
            ("/", {"version": "Two"}, "a"),
            ("/v2", {"version": "two"}, "a"),
            ("/only", {}, "c"),
            ("/v2", {"version": "two", "method": "POST"}, "c"),
            ("/?z=1&q=a+b&q=c", {}, "c"),
            ("/?Q=a+b", {}, "a"),
            ("/?q=a%20b", {"version": "two"}, "b"),
            ("/n/12", {}, "b"),
            ("/n/12x", {}, "a"),
        ]:
            self.assertEqual(
                self.reaches("match.test:1234", path, **options), backend, (path, options)
            )
        self.assertEqual(
            [self.reaches("x.y.match.test", path) for path in ("/x", "/z")], ["c", "b"]
        )
        self.assertEqual(self.reaches("nomatch.test"), 404)

    def test_redirects_and_rewrites(self):
        def redirect(place, **fields):
            return rule(
                None,
                prefix(place),
                filters=[{"type": "RequestRedirect", "requestRedirect": fields}],
            )

        def rewrite(place, **fields):
            return rule(
                "a",
                prefix(place),
                name=place.strip("/"),
                filters=[{"type": "URLRewrite", "urlRewrite": fields}],
            )

        self.serve(
            route(
                "move",
                redirect("/host", hostname="example.org", statusCode=301),
                redirect("/tls", scheme="https"),
                redirect("/port", port=80, statusCode=308),
                redirect("/old", scheme="https", port=8443),
                redirect("/from", path=replacing("/to")),
                rewrite("/strip", path=replacing("/")),
                rewrite("/foo/", path=replacing("/xyz/")),
                rewrite("/full", path=replacing("/one", whole=True)),
                rewrite("/name", hostname="inner.example"),
            )
        )
        for path, status, location in [
            ("/host?a=1", 301, f"http://example.org:{self.port}/host?a=1"),
            ("/tls", 302, "https://move.test/tls"),
            ("/port", 308, "http://move.test/port"),
            ("/old", 302, "https://move.test:8443/old"),
            ("/from/x?a", 302, f"http://move.test:{self.port}/to/x?a"),
        ]:
            answer = self.ask("move.test", path)
            self.assertEqual((answer["status"], answer["response"]["location"]), (status, location))
        for path, seen in {
            "/strip": "/",
            "/strip/a?b": "/a?b",
            "/foo": "/xyz",
            "/foo/": "/xyz/",
            "/foo/a%2Fb": "/xyz/a%2Fb",
            "/foo/../foo/a%20b": "/xyz/a%20b",
            "/full/two?x": "/one?x",
        }.items():
            self.assertEqual(self.ask("move.test", path)["path"], seen)
        answer = self.ask("move.test", "/name")
        self.assertEqual(
            (answer["host"], answer["x-forwarded-host"]), ("inner.example", "move.test")
        )

    def test_header_changes_and_cors(self):
        changes = {"set": {"one": "set"}, "add": {"two": "added: $x"}, "remove": ["THREE"]}
        cors = {
            "allowOrigins": ["https://*.bar.com"],
            "allowMethods": ["*"],
            "allowCredentials": True,
        }
        self.serve(
            route(
                "heads",
                {
                    "filters": [
                        header_filter("request", **changes),
                        header_filter("response", **changes),
                        {"type": "CORS", "cors": cors},
                    ],
                    "backendRefs": [to("a", filters=[header_filter("request", set={"for": "a"})])],
                },
            )
        )
        answer = self.ask("heads.test", One="1", Two="2", Three="3", Origin="https://x.y.bar.com")
        self.assertEqual(
            [answer.get(name) for name in ("one", "two", "three", "for")],
            ["set", "2,added: $x", None, "a"],
        )
        self.assertEqual(
            [answer["response"].get_all(name) for name in ("one", "two", "three")],
            [["set"], ["2", "added: $x"], None],
        )
        self.assertEqual(answer["response"]["access-control-allow-origin"], "https://x.y.bar.com")
        for origin, methods in [("https://a.bar.com", "PUT"), ("https://foobar.com", None)]:
            answer = self.ask(
                "heads.test",
                method="OPTIONS",
                Origin=origin,
                **{"Access-Control-Request-Method": "PUT"},
            )
            self.assertEqual(
                (answer["status"], answer["response"]["access-control-allow-methods"]),
                (204, methods),
            )

    def test_mirrors_and_timeouts(self):
        def mirror(name, **more):
            return {"type": "RequestMirror", "requestMirror": {"backendRef": to(name), **more}}

        self.serve(
            route(
                "slow",
                rule(
                    "a", prefix("/copy"), filters=[mirror("b"), mirror("c"), mirror("a", percent=0)]
                ),
                rule("a", prefix("/request"), timeouts={"request": "300ms"}),
                rule(
                    "a", prefix("/backend"), timeouts={"request": "0s", "backendRequest": "300ms"}
                ),
                rule("a", prefix("/enough"), timeouts={"request": "1m30s"}),
            )
        )
        self.assertEqual(self.reaches("slow.test", "/copy/1"), "a")
        self.assertEqual(self.reaches("slow.test", "/copy/2", "POST", bytes(200_000)), "a")
        for name in "abc":
            wait_for(
                "the copies",
                lambda name=name: (
                    sorted(one for one in self.backends[name].seen if "copy" in one[0])
                    == [("/copy/1", 0), ("/copy/2", 200_000)]
                ),
            )
        self.assertEqual(
            [
                self.reaches("slow.test", path)
                for path in ("/request/hang", "/backend/hang", "/enough")
            ],
            [504, 504, "a"],
        )

    def test_bad_routes_get_their_condition_and_affect_no_other(self):
        self.put(*service("empty", []))
        self.serve(
            route("good", rule("a")), route("empty", rule("empty")), route("none", rule(None))
        )
        injection = [header_filter("request", set={"x": "a\r\nHost: b"})]
        cases = [
            (route("r1", rule("missing")), {"ResolvedRefs": "False BackendNotFound"}, 500),
            (
                route("r2", {"backendRefs": [to("a", port=81)]}),
                {"ResolvedRefs": "False BackendNotFound"},
                500,
            ),
            (
                route("r3", {"backendRefs": [to("a", kind="Pod")]}),
                {"ResolvedRefs": "False InvalidKind"},
                500,
            ),
            (
                route(
                    "r4",
                    rule(
                        "a", filters=[{"type": "ExtensionRef", "extensionRef": {"kind": "Login"}}]
                    ),
                ),
                {"ResolvedRefs": "False InvalidKind"},
                500,
            ),
            (
                route("r5", rule("a"), parent={"name": "main", "sectionName": "no"}),
                {"Accepted": "False NoMatchingParent"},
                404,
            ),
            (
                route("r6", rule("a"), parent={"name": "main", "sectionName": "http", "port": 1}),
                {"Accepted": "False NoMatchingParent"},
                404,
            ),
            (
                route(
                    "other/r7",
                    rule(None),
                    parent={"name": "main", "namespace": "default", "sectionName": "https"},
                ),
                {"Accepted": "False NotAllowedByListeners"},
                404,
            ),
            (
                route("r8", rule("a"), kind="TLSRoute"),
                {"Accepted": "False NotAllowedByListeners"},
                404,
            ),
            (
                route("r9", rule("a", filters=injection)),
                {"Accepted": "False UnsupportedValue"},
                404,
            ),
            (
                route(
                    "r10",
                    rule("a", filters=[header_filter("request", set={"Content-Length": "0"})]),
                    rule("a", prefix("/ok")),
                ),
                {"PartiallyInvalid": "True UnsupportedValue"},
                500,
            ),
            (
                route("r11", rule("a", prefix("a)|(b", "RegularExpression"))),
                {"Accepted": "False UnsupportedValue"},
                404,
            ),
            (
                route(
                    "r12",
                    {"backendRefs": [to("a", weight=2**63 - 1)]},
                    rule("a", timeouts={"request": "9" * 30 + "h"}),
                ),
                {"Accepted": "False UnsupportedValue"},
                404,
            ),
            (
                route("r13", *[rule("a")] * 200, hostnames=[f"r{n}.test" for n in range(13, 200)]),
                {"Accepted": "False LimitExceeded"},
                404,
            ),
        ]
        self.put(*(item for item, _, _ in cases))
        for item, conditions, status in cases:
            self.conditions(item, **conditions)
            self.assertEqual(self.reaches(item["spec"]["hostnames"][0]), status, item["metadata"])
            self.call("DELETE", item)
        self.assertEqual(
            [self.reaches(name + ".test") for name in ("good", "empty", "none")], ["a", 503, 500]
        )

    def test_references_to_other_namespaces_need_a_grant(self):
        port = next(self.ports)
        far = route("far", {"backendRefs": [to("far", namespace="other")]})
        borrower = gateway(
            "borrower",
            listener(
                "https",
                port,
                "HTTPS",
                tls={"certificateRefs": [{"name": "lent", "namespace": "other"}]},
            ),
        )
        there = [
            one | {"metadata": one["metadata"] | {"namespace": "other"}}
            for one in service("far", [self.backends["b"].port])
        ]
        self.put(
            *there,
            self.secret("lent", "far.test", "other"),
            far,
            borrower,
            grant("other/wrong", "HTTPRoute", "Service", name="near"),
        )
        self.conditions(far, ResolvedRefs="False RefNotPermitted")
        self.listeners(borrower, "ResolvedRefs", https="False RefNotPermitted")
        self.assertEqual(self.reaches("far.test"), 500)
        grants = [
            grant("other/routes", "HTTPRoute", "Service", name="far"),
            grant("other/keys", "Gateway", "Secret"),
        ]
        self.put(*grants)
        self.conditions(far)
        self.listeners(borrower, "Programmed", https="True Programmed")
        self.assertEqual(
            (self.reaches("far.test"), self.reaches("far.test", on=self.connect(port, "far.test"))),
            ("b", 404),
        )
        for one in grants:
            self.call("DELETE", one)
        self.conditions(far, ResolvedRefs="False RefNotPermitted")
        self.listeners(borrower, "ResolvedRefs", https="False RefNotPermitted")
        self.assertEqual(self.reaches("far.test"), 500)
        self.assertRaises(ConnectionRefusedError, self.connect, port)

    def test_listeners_isolate_their_hostnames(self):
        port = next(self.ports)
        team = {"namespaces": {"from": "Selector", "selector": {"matchLabels": {"team": "x"}}}}
        hosts = gateway(
            "hosts",
            listener("any", port, "HTTPS", "hosts"),
            listener("wild", port, "HTTPS", "hosts", hostname="*.w.test"),
            listener("one", port, "HTTPS", "hosts", hostname="one.w.test", allowedRoutes=team),
        )

        def on(name, section, backend, hostnames):
            return route(
                name,
                rule(backend),
                hostnames=hostnames,
                parent={"name": "hosts", "namespace": "default", "sectionName": section},
            )

        apart, selected = (
            on("apart", "wild", "a", ["w.test"]),
            on("other/selected", "one", None, []),
        )
        self.put(self.secret("hosts", "x.test,DNS:*.w.test"), hosts, apart, selected)
        self.serve(on("any", "any", "a", []), on("wildcard", "wild", "b", ["two.w.test", "x.test"]))
        self.conditions(apart, Accepted="False NoMatchingListenerHostname")
        self.listeners(hosts, "attachedRoutes", any=1, wild=1, one=1)
        self.listeners(
            hosts, "Programmed", **dict.fromkeys(["any", "wild", "one"], "True Programmed")
        )
        for name, host, answer in [
            ("x.test", "x.test", "a"),
            ("x.test", "y.test", "a"),
            ("x.test", "two.w.test", 421),
            ("3.w.test", "two.w.test", "b"),
            ("3.w.test", "3.w.test", 404),
            ("3.w.test", "one.w.test", 421),
            ("one.w.test", "one.w.test", 500),
        ]:
            self.assertEqual(self.reaches(host, on=self.connect(port, name)), answer, (name, host))

    def test_bad_listeners_and_the_hosts_own_ports(self):
        free, clash, taken = (next(self.ports) for _ in range(3))
        holder = self.enterContext(socket.create_server(("127.0.0.1", taken)))
        bad = gateway(
            "bad",
            listener(
                "good", free, allowedRoutes={"kinds": [{"kind": "HTTPRoute"}, {"kind": "TCPRoute"}]}
            ),
            listener("sctp", free, "SCTP"),
            listener("plain", clash),
            listener("tls", clash, "HTTPS", "main"),
            listener("api", self.cluster.api_port),
            listener("node", 30080),
            listener("taken", taken),
            listener("ingress", self.cluster.http_port, "HTTPS", "main"),
            listener("keyless", next(self.ports), "HTTPS", "missing"),
        )
        refused = {
            "addressed": {"addresses": [{"value": "192.0.2.1"}]},
            "named": {"addresses": [{"type": "Hostname", "value": "x.test"}]},
            "tuned": {"infrastructure": {"parametersRef": {"name": "x"}}},
        }
        checking = gateway(
            "checking",
            listener("https", next(self.ports), "HTTPS", "main"),
            tls={"frontend": {"default": {"validation": {}}}},
        )
        self.put(
            bad,
            checking,
            *(gateway(name, listener("http", free), **spec) for name, spec in refused.items()),
        )
        wanted = {
            "good": "True Accepted",
            "keyless": "True Accepted",
            "sctp": "False UnsupportedProtocol",
            **dict.fromkeys(["plain", "tls"], "False ProtocolConflict"),
            **dict.fromkeys(["api", "node", "taken", "ingress"], "False PortUnavailable"),
        }
        status = self.listeners(bad, "Accepted", **wanted)
        self.assertEqual(
            summary(status), {"Accepted": "True ListenersNotValid", "Programmed": "True Programmed"}
        )
        self.assertEqual(
            [summary(status["listeners"][index])["ResolvedRefs"] for index in (0, -1)],
            ["False InvalidRouteKinds", "False InvalidCertificateRef"],
        )
        for name, reason in [
            ("named", "UnsupportedAddress"),
            ("tuned", "InvalidParameters"),
            ("checking", "ListenersNotValid"),
        ]:
            self.expect(
                gateway(name),
                {"Accepted": "False " + reason, "Programmed": "False Invalid"},
                summary,
            )
        self.expect(
            gateway("addressed"),
            {"Accepted": "True Accepted", "Programmed": "False AddressNotUsable"},
            summary,
        )
        holder.close()
        self.listeners(bad, "Accepted", **wanted | {"taken": "True Accepted"})
        self.assertEqual(self.reaches("x.test", on=self.connect(taken)), 404)

    def test_tls_routes_and_ingresses_share_a_port(self):
        port = self.cluster.tls_port

        def added(name, *listeners):
            return make("ListenerSet", name, parentRef={"name": "main"}, listeners=listeners)

        parent = {"kind": "ListenerSet", "name": "streams"}
        streams = added(
            "streams",
            listener("pass", port, "TLS", hostname="pass.test", tls={"mode": "Passthrough"}),
            listener("end", port, "TLS", "main", hostname="end.test"),
        )
        self.put(
            streams,
            self.secret("classic", "classic.test"),
            ingress("classic", "c", tls=[{"secretName": "classic"}]),
        )
        self.serve(
            route("pass", {"backendRefs": [to("safe")]}, kind="TLSRoute", parent=parent),
            route("end", {"backendRefs": [to("b")]}, kind="TLSRoute", parent=parent),
        )
        self.listeners(
            streams, "Programmed", **{"pass": "True Programmed", "end": "True Programmed"}
        )
        for name, backend in [("pass.test", "safe"), ("end.test", "b")]:
            answer = self.ask(
                "anything", "/large", "POST", bytes(3 << 20), on=self.connect(port, name)
            )
            self.assertEqual((answer["backend"], answer.get("x-forwarded-for")), (backend, None))

        def classic():
            try:
                return self.reaches("classic.test", on=self.connect(port, "classic.test")) == "c"
            except ssl.SSLCertVerificationError:
                return False

        wait_for("the Ingress's certificate", classic)
        for protocol, mode in [("HTTPS", "Terminate"), ("TLS", "Passthrough")]:
            tls = {"mode": mode, "certificateRefs": [{"name": "main"}]}
            wide = added("wide", listener("wide", port, protocol, hostname="*.test", tls=tls))
            self.put(wide)
            self.listeners(wide, "Programmed", wide="True Programmed")
            self.assertTrue(classic(), protocol)
        self.call("DELETE", wide)
        wait_for("the listener goes", lambda: self.answers_tls("calls.test"))
        self.put(ingress("pass", "c"))
        wait_for("an Ingress without TLS to win", lambda: not self.answers_tls("pass.test"))

    def answers_tls(self, name):
        try:
            return self.connect(self.cluster.tls_port, name)
        except ssl.SSLCertVerificationError:
            return None

    def address(self, item):
        programmed = {"Accepted": "True Accepted", "Programmed": "True Programmed"}
        return self.expect(item, programmed, summary)["addresses"][0]["value"]

    def test_an_overlapping_gateway_gets_an_address_of_its_own(self):
        inner = gateway("inner", listener("http", self.port))
        self.put(inner)
        self.serve(route("hidden", rule("a"), parent="inner"), route("shown", rule("b")))
        address = self.address(inner)
        answers = [
            self.reaches(host, on=self.connect(address=at))
            for at in ("127.0.0.1", address)
            for host in ("hidden.test", "shown.test")
        ]
        self.assertEqual(answers, [404, "b", "a", 404])
        fixed = address.rpartition(".")[0] + ".200"
        extras = {"addresses": [{"value": fixed}], "infrastructure": {"labels": {"team": "y"}}}
        self.put(gateway("inner", listener("http", self.port), **extras))
        self.assertEqual(self.address(inner), fixed)
        self.assertEqual(self.reaches("hidden.test", on=self.connect(address=fixed)), "a")

        def services():
            return self.cluster.kubectl("get", "services", "-l", "team=y", "-o", "name").out.split()

        self.assertEqual(len(services()), 1)
        self.call("DELETE", inner)
        wait_for("its Service to go", lambda: not services(), every=0.5)

    def test_a_listener_set_brings_its_own_certificate(self):
        port = next(self.ports)
        shared = gateway("shared", listener("http", next(self.ports)), allowedListeners=ALL)
        added = make(
            "ListenerSet",
            "other/added",
            parentRef={"name": "shared", "namespace": "default"},
            listeners=[listener("https", port, "HTTPS", "added")],
        )
        self.put(shared, added, self.secret("added", "added.test", "other"))
        self.serve(
            route("other/added", rule(None), parent={"kind": "ListenerSet", "name": "added"})
        )
        self.listeners(added, "Programmed", https="True Programmed")
        self.expect(shared, 1, lambda status: status["attachedListenerSets"])
        connection = self.connect(port, "added.test", address=self.address(shared))
        self.assertEqual(self.reaches("added.test", on=connection), 500)

    def test_an_invalid_update_of_a_secret_keeps_the_certificate(self):
        port, secret = next(self.ports), self.secret("renewed", "renewed.test")
        renewed = gateway("renewed", listener("https", port, "HTTPS", "renewed"))
        self.put(secret, renewed)
        self.listeners(renewed, "Programmed", https="True Programmed")
        self.put(secret | {"data": secret["data"] | {"tls.key": ""}})
        self.listeners(renewed, "ResolvedRefs", https="False InvalidCertificateRef")
        self.assertEqual(self.reaches("renewed.test", on=self.connect(port, "renewed.test")), 404)
        self.call("DELETE", secret)
        self.listeners(renewed, "Programmed", https="False Invalid")
        self.assertRaises(ConnectionRefusedError, self.connect, port)

    def test_client_certificates_in_both_directions(self):
        port, stranger = next(self.ports), self.maker.authority("unknown")
        backend = Backend("strict", self.issue("strict", "strict.test"), self.authority[0])
        self.addCleanup(backend.shutdown)
        check = {"validation": {"caCertificateRefs": [{"kind": "ConfigMap", "name": "clients"}]}}
        mutual = gateway(
            "mutual",
            listener("https", port, "HTTPS", "mutual"),
            tls={
                "frontend": {"default": check},
                "backend": {"clientCertificateRef": {"name": "mutual"}},
            },
        )
        self.put(
            {
                "apiVersion": "v1",
                "kind": "ConfigMap",
                "metadata": {"name": "clients"},
                "data": {"ca.crt": pathlib.Path(self.authority[0]).read_text()},
            },
            *service("strict", [backend.port], "https"),
            self.secret("mutual", "mutual.test"),
            mutual,
        )
        parents = [{"name": "mutual"}, {"name": "main", "sectionName": "http"}]
        self.serve(route("mutual", rule("strict"), parentRefs=parents))
        self.listeners(mutual, "Programmed", https="True Programmed")

        def with_certificate(pair):
            return self.reaches("mutual.test", on=self.connect(port, "mutual.test", pair))

        self.assertEqual(with_certificate(self.issue("user", "user.test")), "strict")
        others = None, self.maker.issue("outsider", stranger)
        for pair in others:
            self.assertRaises(OSError, with_certificate, pair)
        self.assertEqual(self.reaches("mutual.test"), 502, "the other Gateway shows no certificate")
        check["validation"]["mode"] = "AllowInsecureFallback"
        self.put(mutual)
        self.listeners(mutual, "Programmed", https="True Programmed")
        self.assertEqual([with_certificate(pair) for pair in others], ["strict"] * 2)
        handshake = ["openssl", "s_client", "-msg", "-connect", f"127.0.0.1:{port}"]
        self.assertIn("CertificateRequest", run(handshake, input="", check=False).out)

    def test_backend_tls_policies(self):
        def policy(name, **validation):
            return make(
                "BackendTLSPolicy",
                name,
                targetRefs=[{"group": "", "kind": "Service", "name": "checked"}],
                validation={
                    "hostname": "inner.test",
                    "caCertificateRefs": [{"group": "", "kind": "ConfigMap", "name": "ca"}],
                    **validation,
                },
            )

        def bundle(path):
            return {
                "apiVersion": "v1",
                "kind": "ConfigMap",
                "metadata": {"name": "ca"},
                "data": {"ca.crt": pathlib.Path(path).read_text()},
            }

        self.put(*service("checked", [self.backends["safe"].port]), policy("p1"))
        self.serve(
            route("checked", rule("checked"), parent={"name": "main", "sectionName": "http"})
        )
        self.conditions(
            policy("p1"),
            Accepted="False NoValidCACertificate",
            ResolvedRefs="False InvalidCACertificateRef",
        )
        self.assertEqual(self.reaches("checked.test"), 503)
        self.put(bundle(self.authority[0]), policy("p2", hostname="wrong.test"))
        self.assertEqual(
            self.conditions(policy("p1"))["ancestors"][0]["ancestorRef"]["name"], "main"
        )
        self.conditions(policy("p2"), Accepted="False Conflicted")
        self.assertEqual(self.reaches("checked.test"), "safe")
        for validation, answer in [
            ({"hostname": "wrong.test"}, 502),
            ({"subjectAltNames": [{"type": "URI", "uri": "spiffe://t/no"}]}, 502),
            (
                {
                    "hostname": "wrong.test",
                    "subjectAltNames": [{"type": "URI", "uri": "spiffe://t/safe"}],
                },
                "safe",
            ),
        ]:
            self.put(policy("p1", **validation))
            self.conditions(policy("p1"))
            self.assertEqual(self.reaches("checked.test"), answer, validation)
        self.put(bundle(self.maker.authority("stranger")[0]))
        wait_for("the other CA", lambda: self.reaches("checked.test") == 502)

    def test_with_changes_connections_stay_and_without_a_server_routes_do(self):
        self.serve(route("live", rule("a"), hostnames=["old.test", "live.test"]))
        connection = self.connect()
        self.assertEqual(self.reaches("live.test", on=connection), "a")
        self.serve(route("live", rule("b")))
        self.assertEqual(self.reaches("live.test", on=connection), "b")
        kept = pathlib.Path(self.cluster.directory, "network/last-known/httproutes")
        wait_for("the copy on disk", lambda: kept.read_bytes().count(b'["live.test"]'))
        server, network = self.cluster.pid("replica-1"), self.cluster.pid("network")
        os.kill(server, signal.SIGSTOP)
        self.addCleanup(os.kill, server, signal.SIGCONT)
        os.kill(network, signal.SIGKILL)

        def answers():
            try:
                return self.cluster.pid("network") != network and self.reaches("live.test") == "b"
            except (OSError, ValueError):
                return False

        wait_for("the routes after a restart", answers, seconds=90)
        self.assertEqual(
            self.reaches("x.test", on=self.connect(self.cluster.tls_port, "calls.test")), 404
        )
