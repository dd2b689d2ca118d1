"""The annotations of ingress-nginx."""

import contextlib
import http.client
import json
import ssl
import unittest
from base64 import b64encode
from hashlib import sha1

from cluster import run, wait_for
from ingress_objects import IngressCluster, ingress, service
from test_ingress import Backend


class Annotations(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = IngressCluster()
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        cls.backends = [Backend() for _ in range(3)]
        for backend in cls.backends:
            cls.addClassCleanup(backend.kill)
        cls.ports = [backend.port for backend in cls.backends]
        cls.cluster.apply(*service("web", cls.ports[:2]), *service("new", cls.ports[2:]))

    def route(self, name, path="/", backend="web", probe="/", **annotations):
        self.host = name
        item = ingress(name, backend)
        item["spec"]["rules"][0]["http"]["paths"][0].update(
            path=path, pathType="ImplementationSpecific")
        item["metadata"] = {"name": f"{name}-{backend}", "annotations": {
            "nginx.ingress.kubernetes.io/" + key.replace("_", "-"): value
            for key, value in annotations.items()}}
        self.cluster.apply(item)
        wait_for("the route", lambda: self.ask(probe).status != 404)

    def ask(self, path="/", method="GET", body=None, source="127.0.0.1", **headers):
        with contextlib.closing(http.client.HTTPConnection(
                "127.0.0.1", self.cluster.http_port, 30, (source, 0))) as client:
            client.request(method, path, body, {"Host": self.host + ".test", **headers})
            response = client.getresponse()
            response.body = response.read()
            return response

    def seen(self, *arguments, **headers):
        return json.loads(self.ask(*arguments, **headers).body)

    def ports_seen(self, **headers):
        return {self.seen(**headers)["port"] for _ in range(40)}

    def test_rewrite(self):
        self.route("rewrite", "/api(/?)(.*)", probe="/api", rewrite_target="/v1/$2")
        for asked, sent in [("/api", "/v1/"), ("/API/a/b?q=%20", "/v1/a/b?q=%20"),
                            ("/api/a%20%0D%0A%3F%25", "/v1/a%20%0D%0A%3F%25")]:
            self.assertEqual(self.seen(asked)["path"], sent)
        paths = "/x/api", "/api../x", "/api..;/x", "/api..%5Cx"
        self.assertEqual([self.ask(path).status for path in paths], [404, 400, 400, 400])

    def test_an_invalid_pattern_is_closed(self):
        self.route("ahead")
        self.route("ahead", "/admin/(?!open)", backend="new", use_regex="true",
                   allowlist_source_range="127.0.0.2")
        wait_for("the route is closed", lambda: self.ask("/admin/keys").status == 503)
        self.assertEqual(self.ask("/other").status, 200)

    def test_redirect(self):
        self.route("tls", force_ssl_redirect="true")
        self.assertEqual(self.ask("/a?b").getheader("location"), "https://tls.test/a?b")
        self.assertEqual(self.ask(Host="tls.test:1").getheader("location"),
                         f"https://tls.test:{self.cluster.tls_port}/")

    def test_hosts_with_a_certificate_are_redirected_by_default(self):
        prefix = "nginx.ingress.kubernetes.io/"
        for self.host, annotations, secured, status in [
                ("usual", {prefix + "proxy-body-size": "1m"}, "usual.test", 308),
                ("wild", {prefix + "proxy-body-size": "1m"}, "*.test", 308),
                ("other", {prefix + "proxy-body-size": "1m"}, "else.test", 200),
                ("off", {prefix + "ssl-redirect": "false"}, "off.test", 200),
                ("own", {}, "own.test", 200)]:
            item = ingress(self.host, "web")
            item["metadata"] = {"name": self.host, "annotations": annotations}
            item["spec"]["tls"] = [{"hosts": [secured], "secretName": "site"}]
            self.cluster.apply(item)
            wait_for("the route", lambda: self.ask().status != 404)
            self.assertEqual(self.ask().status, status, self.host)

    def test_limits(self):
        self.route("limits", proxy_body_size="1k", proxy_read_timeout="2")
        bodies = [bytes(1024), bytes(1025), iter([bytes(600)] * 2)]
        self.assertEqual([self.ask("/", "POST", body).status for body in bodies], [200, 413, 413])
        self.assertEqual(self.ask("/manual").status, 504)

    def test_tls_backend(self):
        pem = self.cluster.directory + "/backend.pem"
        run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=backend",
             "-keyout", pem, "-out", pem])
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(pem)
        backend = Backend(context)
        self.addCleanup(backend.kill)
        self.cluster.apply(*service("secure", [backend.port]))
        self.route("secure", backend="secure", backend_protocol="HTTPS")
        wait_for("an answer", lambda: self.ask().status == 200)
        self.assertEqual(self.seen()["port"], backend.port)

    def test_basic_auth(self):
        self.route("auth", auth_type="basic", auth_secret="users", auth_realm="Staff only")
        self.assertEqual(self.ask().status, 503)
        password = "a long: pässword of many bytes"
        hashes = {kind: run(["openssl", "passwd", "-" + kind, password]).out.strip()
                  for kind in ("apr1", "6")}
        hashes["sha"] = "{SHA}" + b64encode(sha1(password.encode()).digest()).decode()
        self.cluster.kubectl("create", "secret", "generic", "users", "--from-literal=auth="
                             + "".join(f"{user}:{text}\r\n" for user, text in hashes.items()))
        wait_for("the Secret", lambda: self.ask().status == 401)
        self.assertEqual(self.ask().getheader("www-authenticate"), 'Basic realm="Staff only"')
        for user in [*hashes] * 2:
            good, bad = (b"Basic " + b64encode(f"{user}:{p}".encode()) for p in (password, ""))
            self.assertEqual(self.ask("/", "POST", b"sent", Authorization=good).body, b"sent")
            self.assertNotIn("authorization", self.seen(Authorization=good))
            self.assertEqual(self.ask(Authorization=bad).status, 401)
        self.route("auth", "/open/", backend="new")
        wait_for("the open path", lambda: self.ask("/open").status == 200)
        for asked in ("/admin/..%2Fopen/a", "/open%2Fa", "/%6fpen/a"):
            self.assertEqual(self.seen(asked)["path"], "/open/a")
        self.cluster.kubectl("delete", "secret", "users")
        wait_for("the route closes", lambda: self.ask(Authorization=good).status == 503)

    def test_source_ranges(self):
        self.route("ranges", whitelist_source_range="10.0.0.1, 127.0.1.0/24",
                   denylist_source_range="127.0.1.9")
        self.assertEqual([self.ask(source="127.0." + end).status for end in ("0.1", "1.1", "1.9")],
                         [403, 200, 403])

    def test_a_restriction_that_cannot_be_honoured_closes_the_route(self):
        for number, (status, annotations) in enumerate([
                (503, {"auth_snippet": "deny all;"}), (503, {"auth_type": "digest"}),
                (503, {"allowlist_source_range": "127.0.0.1,office"}),
                (503, {"auth_type": "basic", "auth_secret": "other/users"}),
                (200, {"proxy_buffering": "on", "proxy_body_size": "9" * 30})]):
            self.route(f"closed{number}", **annotations)
            self.assertEqual(self.ask().status, status, annotations)
        for text in "auth-snippet has no effect; the route is closed", "size must be a size":
            wait_for(text, lambda text=text: text in self.cluster.kubectl("get", "events").out)

    def test_cors(self):
        self.route("cors", enable_cors="true", cors_allow_origin="https://*.a.test, http://b.test",
                   cors_allow_methods="GET\r\nInjected: 1")
        for origin, allowed in [("https://x.a.test", True), ("http://b.test", True),
                                ("https://x.a.test.c.test", False), ("https://xa.test", False)]:
            for method, status in ("OPTIONS", 204), ("GET", 200):
                answer = self.ask("/", method, Origin=origin)
                self.assertEqual((answer.status, answer.getheader("access-control-allow-origin")),
                                 (status, origin if allowed else None))
                self.assertIsNone(answer.getheader("injected"))

    def test_cookie_affinity(self):
        self.route("sticky", affinity="cookie", session_cookie_name="route")
        first = self.ask(Cookie="route=stale")
        cookie = "a=b; " + first.getheader("set-cookie").split(";")[0]
        self.assertEqual(self.ports_seen(Cookie=cookie), {json.loads(first.body)["port"]})
        self.assertEqual(self.ports_seen(), set(self.ports[:2]))

    def test_canary(self):
        self.route("canary", denylist_source_range="127.0.0.9")
        self.route("canary", backend="new", canary="true", canary_weight="50",
                   canary_by_header="Beta")
        wait_for("both answer", lambda: self.ports_seen() == set(self.ports))
        self.assertEqual(self.ports_seen(Beta="never"), set(self.ports[:2]))
        self.assertEqual(self.ask(source="127.0.0.9", Beta="always").status, 403)
        self.route("canary", backend="new", canary="true", canary_weight="100")
        wait_for("only the canary answers", lambda: self.ports_seen() == {self.ports[2]})
