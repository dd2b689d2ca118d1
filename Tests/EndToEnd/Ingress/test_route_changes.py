"""What clients of the ingress see in the moments in which a route or its credentials change."""

import contextlib
import http.client
import json
import pathlib
import socket
import ssl
import unittest
from base64 import b64encode
from hashlib import sha1

from api_client import Client
from certificates import Maker
from cluster import free_ports, run, wait_for
from gateway_objects import PLURALS, gateway, install, listener, make, route, rule, to
from ingress_objects import BACKEND_ADDRESS, IngressCluster, ingress, service
from test_ingress import Backend

ROUNDS = 5


def data(kind, name, **texts):
    if kind == "Secret":
        texts = {key: b64encode(text.encode()).decode() for key, text in texts.items()}
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name},
            "data": {key.replace("_", "."): text for key, text in texts.items()}}


def read(path):
    return pathlib.Path(path).read_text()


def configmap(name):
    return [{"group": "", "kind": "ConfigMap", "name": name}]


def checking(name):
    return {"default": {"validation": {"caCertificateRefs": configmap(name)}}}


class RouteChanges(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = IngressCluster()
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        install(cls.cluster)
        cls.ports = {}
        for name in "old", "new":
            backend = Backend()
            cls.addClassCleanup(backend.kill)
            cls.ports[name] = backend.port
            cls.cluster.apply(*service(name, [backend.port]))
        maker = Maker(cls.cluster.scratch + "/pki")
        cls.authority = maker.authority("ca")
        cls.pair = maker.issue("own", cls.authority)
        cls.tls = ssl._create_unverified_context()
        cls.tls.load_cert_chain(*cls.pair)
        users = "user:{SHA}" + b64encode(sha1(b"password").digest()).decode()
        for number in range(ROUNDS):
            cls.cluster.apply(
                *(data("ConfigMap", f"{name}{number}", ca_crt=read(cls.authority[0]))
                  for name in ("clients", "backends")),
                *(data("Secret", f"{name}{number}", auth=users, tls_crt=read(cls.pair[0]),
                       tls_key=read(cls.pair[1]))
                  for name in ("listener", "identity", "ingress", "users")))

    def setUp(self):
        self.api = Client(self.cluster, admin=True)

    def path(self, item):
        plural = {**PLURALS, "Ingress": "ingresses"}[item["kind"]]
        return f"/apis/{item['apiVersion']}/namespaces/default/{plural}/{item['metadata']['name']}"

    def put(self, *items):
        """Unlike kubectl, it returns before the ingress has the change."""
        for item in items:
            status, answer = self.api.ask("PATCH", self.path(item) + "?fieldManager=test", item,
                                          {"Content-Type": "application/apply-patch+yaml"})
            self.assertLess(status, 300, answer)

    def is_in_effect(self, item):
        stored = self.api.ask("GET", self.path(item))[1]
        status = stored.get("status", {})
        parts = status.get("listeners") or status.get("ancestors") or status.get("parents") or []
        return {condition["observedGeneration"] for part in parts
                for condition in part["conditions"]} == {stored["metadata"]["generation"]}

    def ask(self, name, port=None, secure=False, **headers):
        """The backend's port, or the status, or the name of the failure."""
        client = http.client.HTTPConnection("127.0.0.1", port or self.cluster.http_port, 30)
        with contextlib.closing(client):
            try:
                client.connect()
                if secure:
                    client.sock = self.tls.wrap_socket(client.sock, server_hostname=name + ".test")
                client.request("GET", "/", headers={"Host": name + ".test", **headers})
                response = client.getresponse()
                body = response.read()
            except OSError as error:
                return type(error).__name__
        return json.loads(body)["port"] if response.status == 200 else response.status

    def answers_until(self, is_done, ask):
        seen = []
        wait_for("the change", lambda: seen.append(ask()) or is_done(seen[-1]), every=0)
        return set(seen)

    def test_a_new_ingress_comes_with_its_certificate(self):
        for number in range(ROUNDS):
            name = f"tls{number}"
            self.put(ingress(name, "old", tls=[{"secretName": f"ingress{number}"}]))
            wait_for("the route", lambda name=name: self.ask(name) != 404, every=0)
            with self.tls.wrap_socket(
                    socket.create_connection(("127.0.0.1", self.cluster.tls_port), 30),
                    server_hostname=name + ".test") as link:
                self.assertEqual(link.getpeercert(True),
                                 ssl.PEM_cert_to_DER_cert(read(self.pair[0])))

    def test_a_handshake_that_waits_for_its_secret_takes_no_flood(self):
        outgoing = ssl.MemoryBIO()
        session = self.tls.wrap_bio(ssl.MemoryBIO(), outgoing, server_hostname="flood.test")
        with self.assertRaises(ssl.SSLWantReadError):
            session.do_handshake()
        # The ingress tries a Secret that it cannot decode for about a second.
        self.cluster.etcdctl("put", "/registry/secrets/default/flood", "garbage")
        self.addCleanup(self.cluster.etcdctl, "del", "/registry/secrets/default/flood")
        self.put(ingress("flood", "old", tls=[{"secretName": "flood"}]))
        wait_for("the route", lambda: self.ask("flood") != 404, every=0)
        link = self.enterContext(socket.create_connection(("127.0.0.1", self.cluster.tls_port), 30))
        with self.assertRaises(ConnectionError):
            link.sendall(outgoing.read() + bytes(32 << 20))

    def test_a_user_stays_signed_in_while_the_passwords_move(self):
        login = b"Basic " + b64encode(b"user:password")
        before = 404
        for number in range(ROUNDS):
            name = ("old", "new")[number % 2]
            item = ingress("login", name)
            item["metadata"]["annotations"] = {
                "nginx.ingress.kubernetes.io/auth-type": "basic",
                "nginx.ingress.kubernetes.io/auth-secret": f"users{number}"}
            self.put(item)
            after = self.ports[name]
            seen = self.answers_until(after.__eq__, lambda: self.ask("login", Authorization=login))
            self.assertEqual(seen - {before}, {after})
            self.assertEqual(self.ask("login"), 401)
            before = after

    def test_a_gateway_serves_while_its_credentials_move(self):
        strict = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=self.authority[0])
        strict.verify_mode = ssl.CERT_REQUIRED
        strict.load_cert_chain(*self.pair)
        backend = Backend(strict)
        self.addCleanup(backend.kill)
        self.cluster.apply(*service("strict", [backend.port]))
        port = free_ports(1)

        def versions(number):
            tls = {"frontend": checking(f"clients{number}"),
                   "backend": {"clientCertificateRef": {"name": f"identity{number}"}}}
            return [
                gateway("mutual", listener("https", port, "HTTPS", f"listener{number}"), tls=tls),
                make("BackendTLSPolicy", "strict",
                     targetRefs=[{"group": "", "kind": "Service", "name": "strict"}],
                     validation={"hostname": "localhost",
                                 "caCertificateRefs": configmap(f"backends{number}")})]

        def ask():
            return self.ask("mutual", port, secure=True)

        self.put(*versions(0), route("mutual", rule("strict"), parent="mutual"))
        self.answers_until(lambda answer: answer == backend.port, ask)
        for number in range(1, ROUNDS):
            for item in versions(number):
                self.put(item)
                seen = self.answers_until(lambda _, item=item: self.is_in_effect(item), ask)
                self.assertEqual(seen, {backend.port}, item["kind"])

    def test_a_connection_that_is_being_dialled_follows_its_route(self):
        # With its queue full, a listener ignores connections. Each takes 2 s to give up on.
        silent = [self.enterContext(socket.create_server((BACKEND_ADDRESS, 0), backlog=0))
                  for _ in range(7)]
        for server in silent:
            self.enterContext(socket.create_connection(server.getsockname()))
        self.cluster.apply(*service("silent", [server.getsockname()[1] for server in silent]))
        port = free_ports(1)
        parent = gateway("raw", listener("tcp", port, "TCP"))
        first, second = (make("TCPRoute", "raw", parentRefs=[{"name": "raw"}],
                              rules=[{"backendRefs": [to(name)]}]) for name in ("silent", "new"))
        # This one keeps the first backend in use.
        younger = make("TCPRoute", "raw2", **first["spec"])
        self.put(parent, first, younger)
        wait_for("the route", lambda: self.is_in_effect(parent) and self.is_in_effect(first))
        client = self.enterContext(
            contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, 30)))
        client.request("GET", "/")
        wait_for("the dial", lambda: run(["ss", "-Htn", "state", "syn-sent"]).out)
        self.put(second)
        self.assertEqual(json.loads(client.getresponse().read())["port"], self.ports["new"])

    def test_a_handshake_follows_its_route_unless_the_credentials_changed(self):
        port = free_ports(1)
        stranger = Maker(self.cluster.scratch + "/other").authority("stranger")
        self.cluster.apply(data("ConfigMap", "wider", ca_crt=read(self.authority[0])
                                + read(stranger[0])),
                           *(item for name in ("one", "two", "three", "four")
                             for item in service(name, [self.ports["new"]])))

        def serve(backend, authorities, certificate="listener0"):
            terminating = listener("tls", port, "TLS", certificate)
            terminating["tls"]["mode"] = "Terminate"
            items = (gateway("tls", terminating, tls={"frontend": checking(authorities)}),
                     route("tls", {"backendRefs": [to(backend)]}, kind="TLSRoute", parent="tls"))
            self.put(*items)
            wait_for("the route", lambda: all(map(self.is_in_effect, items)))

        def answer_across(change):
            link = self.enterContext(socket.create_connection(("127.0.0.1", port), 30))
            incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
            session = self.tls.wrap_bio(incoming, outgoing, server_hostname="tls.test")

            def complete(step):
                while True:
                    with contextlib.suppress(ssl.SSLWantReadError):
                        return step()
                    link.sendall(outgoing.read())
                    if not (received := link.recv(65536)):
                        return b""
                    incoming.write(received)

            # In TLS 1.3 the client's certificate is now written, but not yet sent.
            complete(session.do_handshake)
            change()
            session.write(b"GET / HTTP/1.0\r\n\r\n")
            with contextlib.suppress(ConnectionError, ssl.SSLZeroReturnError):
                return complete(lambda: session.read(12))[9:]
            return b""

        serve("one", "clients0")
        self.assertEqual(answer_across(lambda: serve("two", "clients0")), b"200")
        self.assertEqual(answer_across(lambda: serve("three", "wider")), b"")
        self.assertEqual(answer_across(lambda: serve("four", "wider", "listener1")), b"")
