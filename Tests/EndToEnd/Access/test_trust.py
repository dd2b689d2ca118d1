"""Certificates, kubeconfigs and configuration files as other programs and people make them."""

import base64
import http.server
import json
import os
import pathlib
import select
import socket
import socketserver
import ssl
import threading
import unittest

from cluster import MARTLET, Cluster, run, wait_for

KEYS = {"p256": ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"], "rsa": ["rsa:2048"],
        "p521": ["ec", "-pkeyopt", "ec_paramgen_curve:P-521"], "ed25519": ["ed25519"]}
AUTHORITY = "basicConstraints=critical,CA:TRUE"
SERVER = "subjectAltName=IP:127.0.0.1,DNS:api.test"


class Handler(http.server.BaseHTTPRequestHandler):
    """Plays a webhook, and an API that refuses everything."""

    def reply(self, status, body):
        data = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", len(data))
        self.end_headers()
        self.wfile.write(data)

    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        # `self.path` has lost its leading slashes.
        self.reply(200, {**review, "response": {
            "uid": review["request"]["uid"], "allowed": True,
            "warnings": ["called at " + self.requestline.split()[1]]}})

    def do_GET(self):
        self.server.seen.append((self.path, self.headers))
        self.reply(403, {"message": "reached"})

    def log_message(self, *_):
        pass


class Proxy(socketserver.StreamRequestHandler):
    """Speaks HTTP and SOCKS5, and takes every name to mean loopback."""

    def handle(self):
        read = self.rfile.read
        if read(1) == b"C":
            head = b"C" + b"".join(iter(self.rfile.readline, b"\r\n"))
            port = int(head.split()[1].rpartition(b":")[2])
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
        else:
            read(read(1)[0])
            self.wfile.write(b"\5\0")
            head = read(read(5)[4])
            port = int.from_bytes(read(2), "big")
            self.wfile.write(b"\5\0\0\1" + bytes(6))
        self.server.seen.append(head.decode())
        with socket.create_connection(("127.0.0.1", port)) as far:
            ends = {self.connection: far, far: self.connection}
            while data := (near := select.select(list(ends), [], [])[0][0]).recv(65536):
                ends[near].sendall(data)


class Server(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def handle_error(self, *_):
        """Clients hang up on certificates that they refuse."""


class Trust(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas=1, flags=["--runtime=simulated"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        cls.folder = pathlib.Path(cls.cluster.scratch)
        for name, signer, extension in [
                ("root", "root", AUTHORITY), ("other", "other", AUTHORITY),
                ("middle", "root", AUTHORITY), ("leaf", "middle", SERVER),
                ("sibling", "middle", SERVER), ("by-leaf", "leaf", SERVER),
                ("last", "root", AUTHORITY + ",pathlen:0"), ("extra", "last", AUTHORITY),
                ("deep", "extra", SERVER),
                ("client", "middle", SERVER + "\nextendedKeyUsage=clientAuth"),
                ("alone", "alone", SERVER + "\nkeyUsage=critical,digitalSignature")]:
            cls.issue(name, signer, extension)
        cls.issue("expired", "middle", SERVER, days="-1")

    @classmethod
    def issue(cls, name, signer, extension, key="p256", days="2"):
        (cls.folder / "extension").write_text(extension)
        by = ["-CA", f"{signer}.crt", "-CAkey", f"{signer}.key"]
        run(["openssl", "req", "-new", "-newkey", *KEYS[key], "-nodes", "-keyout", f"{name}.key",
             "-subj", f"/CN={name}", "-out", "request"], cwd=cls.folder)
        run(["openssl", "x509", "-req", "-in", "request", "-days", days, "-extfile", "extension",
             *(["-key", f"{name}.key"] if name == signer else by), "-out", f"{name}.crt"],
            cwd=cls.folder)

    def pem(self, *names):
        return b"".join((self.folder / f"{name}.crt").read_bytes() for name in names)

    def bundle(self, *names):
        return base64.b64encode(self.pem(*names)).decode()

    def serve(self, *chain, handler=Handler, version=ssl.TLSVersion.TLSv1_3):
        server = Server(("127.0.0.1", 0), handler)
        server.seen, server.port = [], server.server_address[1]
        if chain:
            (self.folder / "chain").write_bytes(self.pem(*chain))
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.maximum_version = version
            tls.load_cert_chain(self.folder / "chain", self.folder / f"{chain[0]}.key")
            server.socket = tls.wrap_socket(
                server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def call(self, server, cluster, user=None, **variables):
        """What `martlet changes` says with this cluster and user in its kubeconfig."""
        path = self.folder / "config"
        path.write_text(json.dumps({
            "current-context": "c", "users": [{"name": "u", "user": user or {}}],
            "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [{"name": "c", "cluster": {
                "server": f"https://127.0.0.1:{server.port}", **cluster}}]}))
        return run([MARTLET, "changes", f"--kubeconfig={path}"], check=False,
                   env={"PATH": os.environ["PATH"], **variables}).err

    def test_any_certificate_of_a_bundle_is_trusted_and_no_other(self):
        for chain, trusted, expected in [
                ("leaf middle", "root", "reached"), ("leaf middle root", "middle", "reached"),
                ("leaf", "middle", "reached"), ("leaf middle", "other leaf", "reached"),
                ("leaf middle", "sibling root", "reached"), ("alone", "alone", "reached"),
                ("leaf", "root", "not of the authority"),
                ("leaf middle root", "other sibling", "not of the authority"),
                ("by-leaf leaf middle", "leaf", "not of the authority"),
                ("deep extra", "last", "path length"), ("deep", "extra", "reached"),
                ("client", "middle", "purpose"), ("expired", "expired", "expired")]:
            cluster = {"certificate-authority-data": self.bundle(*trusted.split())}
            said = self.call(self.serve(*chain.split()), cluster)
            self.assertIn(expected, said, (chain, trusted))

    def test_names_are_checked(self):
        server = self.serve("leaf")
        for name, expected in [("api.test", "reached"), ("API.test.", "reached"),
                               ("x.test", "not for x.test"), ("127.0.0.2", "not for 127.0.0.2")]:
            self.assertIn(expected, self.call(
                server, {"certificate-authority": "middle.crt", "tls-server-name": name}))

    def test_every_usual_key_type(self):
        for key in KEYS:
            self.issue(f"{key}-ca", "root", AUTHORITY, key)
            self.issue(key, f"{key}-ca", SERVER, key)
            for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
                self.assertIn("reached", self.call(
                    self.serve(key, version=version), {"certificate-authority": f"{key}-ca.crt"}))

    def test_a_kubeconfig_without_an_authority(self):
        server = self.serve("leaf", "middle")
        self.assertIn("not of the authority", self.call(server, {}))
        self.assertIn("reached", self.call(server, {"insecure-skip-tls-verify": True}))
        self.assertIn("reached", self.call(server, {}, SSL_CERT_FILE=f"{self.folder}/root.crt"))
        self.assertIn("reached", self.call(server, {}, SSL_CERT_DIR=f"/absent:{self.folder}"))
        plain = self.serve()
        self.assertIn("reached", self.call(
            plain, {"server": f"127.0.0.1:{plain.port}/k8s/c-1/"}, {"token": "secret"}))
        [(path, headers)] = plain.seen
        self.assertEqual((path[:20], headers["Authorization"]), ("/k8s/c-1/martlet/v1/", None))
        self.assertIn("since=1h", path)

    def test_proxies(self):
        server, proxy = self.serve("leaf"), self.serve(handler=Proxy)
        cluster = {"server": f"https://api.test:{server.port}", "certificate-authority": "leaf.crt"}
        address = f"127.0.0.1:{proxy.port}"
        self.assertIn("reached", self.call(server, cluster, https_proxy=f"ann:a%20b@{address}"))
        self.assertIn("Basic YW5uOmEgYg==", proxy.seen.pop())
        self.assertIn("reached", self.call(server, {**cluster, "proxy-url": f"socks5://{address}"}))
        self.assertEqual(proxy.seen, ["api.test"])
        self.assertIn("reached", self.call(
            server, {"certificate-authority": "leaf.crt", "proxy-url": f"http://{address}"}))
        for url in "ftp://x", f"https://{address}":
            self.assertIn("proxy-url is not an http or socks5 URL",
                          self.call(server, {**cluster, "proxy-url": url}))

    def test_users(self):
        server, cluster = self.serve("leaf"), {"certificate-authority": "leaf.crt"}
        plugin = {"command": "sh", "provideClusterInfo": True, "args": ["-c", (
            'case $KUBERNETES_EXEC_INFO in *certificate-authority-data*) echo "$OUT";; esac')],
            "env": [{"name": "OUT", "value": '{"status": {"token": "made"}}'}]}
        for user, header, value in [
                ({"exec": plugin}, "Authorization", "Bearer made"),
                ({"exec": {"command": "false"}, "token": "own"}, "Authorization", "Bearer own"),
                ({"username": "ann", "password": "a b"}, "Authorization", "Basic YW5uOmEgYg=="),
                ({"auth-provider": {"config": {"id-token": "id"}}}, "Authorization", "Bearer id"),
                ({"as": "ann", "as-uid": "7"}, "Impersonate-Uid", "7"),
                ({"as": "ann", "as-user-extra": {"a/b": ["c"]}}, "Impersonate-Extra-a%2fb", "c")]:
            self.assertIn("reached", self.call(server, cluster, user))
            self.assertEqual(server.seen.pop()[1][header], value)
        provider = {"name": "oidc", "config": {
            "refresh-token": "r", "idp-issuer-url": f"https://127.0.0.1:{server.port}"}}
        self.assertIn("run kubectl first", self.call(server, cluster, {"auth-provider": provider}))
        self.assertEqual(server.seen, [])
        self.assertIn("get it", self.call(
            server, cluster, {"exec": {"command": "./absent", "installHint": "get it"}}))

    def test_a_webhook_with_its_own_certificate_and_an_unclean_path(self):
        server = self.serve("leaf", "middle")
        self.cluster.kubectl("create", "-f-", input=json.dumps({
            "apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": "probe"},
            "kind": "ValidatingWebhookConfiguration", "webhooks": [{
                "name": "probe.example.com", "admissionReviewVersions": ["v1"],
                "sideEffects": "None", "clientConfig": {
                    "url": f"https://127.0.0.1:{server.port}//a/./check/",
                    "caBundle": self.bundle("leaf")},
                "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"],
                           "resources": ["secrets"]}]}]}))
        self.assertIn("called at /a/check?", wait_for("the webhook", lambda: self.cluster.kubectl(
            "create", "secret", "generic", "s", "--dry-run=server").err))

    def test_a_repeated_key_stops_the_start(self):
        path = self.folder / "twice.yaml"
        path.write_text("kind: a\n\nkind: b\n", encoding="utf-16")
        for flag in ["config", "authentication-config", "authorization-config", "scheduler-config",
                     "authentication-token-webhook-config-file", "audit-policy-file"]:
            done = run([MARTLET, "up", f"--{flag}={path}", f"--data-dir={self.folder}/unused",
                        f"--audit-log-path={self.folder}/audit", "--runtime=simulated"],
                       check=False)
            self.assertIn('line 3: key "kind" already set', done.err, flag)
