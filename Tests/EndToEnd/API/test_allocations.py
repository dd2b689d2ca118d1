"""Pins how many heap allocations the server makes for a get and a create.

Each profile has its own bounds, a tenth above its counts. Lower one after an improvement; raise it
only for a reason."""

import base64
import http.client
import json
import pathlib
import re
import ssl
import unittest

from cluster import Cluster, is_quick

PODS = "/api/v1/namespaces/default/pods"
REQUESTS = 100


class Allocations(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(
            replicas=1, nodes=0, flags=["--disable", "scheduler,controllers,proxy,dns,ingress"])
        cls.addClassCleanup(cls.cluster.close)
        # Without thread caches, jemalloc counts each allocation at once.
        cls.cluster.up(env={"MALLOC_CONF": "tcache:false"})
        config = cls.cluster.kubectl("config", "view", "--raw", "--flatten", "-o", "json").out
        user = json.loads(config)["users"][0]["user"]
        pem = pathlib.Path(cls.cluster.scratch, "admin.pem")
        pem.write_bytes(b"\n".join(
            base64.b64decode(user[key]) for key in ("client-certificate-data", "client-key-data")))
        tls = ssl.create_default_context(cafile=cls.cluster.directory + "/pki/api-ca.crt")
        tls.load_cert_chain(pem)
        cls.connection = http.client.HTTPSConnection(
            "127.0.0.1", cls.cluster.api_port, context=tls, timeout=60)
        cls.addClassCleanup(cls.connection.close)

    def ask(self, path, body=None):
        self.connection.request("POST" if body else "GET", path, body and json.dumps(body),
                                {"Content-Type": "application/json"})
        response = self.connection.getresponse()
        text = response.read().decode()
        self.assertIn(response.status, (200, 201), text)
        return text

    def create(self):
        return json.loads(self.ask(PODS, {
            "metadata": {"generateName": "web-", "labels": {"app": "shop"}},
            "spec": {"containers": [{
                "name": "web", "image": "shop:1", "ports": [{"containerPort": 8080}],
                "resources": {"requests": {"cpu": "100m", "memory": "64Mi"}}}]}}))

    def allocations(self, work):
        """The fewest of several rounds, because other work of the server only adds to a count."""
        def count():
            return int(re.search(r"(?m)^martlet_allocations_total (\d+)", self.ask("/metrics"))[1])

        def measure(requests):
            before = count()
            for _ in range(requests):
                work()
            return count() - before

        least = min(measure(REQUESTS) for _ in range(5))
        return (least - min(measure(0) for _ in range(5))) / REQUESTS

    def test_a_get(self):
        path = f"{PODS}/{self.create()['metadata']['name']}"
        count = self.allocations(lambda: self.ask(path))
        self.assertTrue(0 < count <= (44 if is_quick() else 30), count)

    def test_a_timeout_or_a_subresource_adds_little_to_a_get(self):
        path = f"{PODS}/{self.create()['metadata']['name']}"
        plain = self.allocations(lambda: self.ask(path))
        self.assertLess(self.allocations(lambda: self.ask(path + "/status")), plain * 1.1)
        self.assertLess(self.allocations(lambda: self.ask(path + "?timeout=10s")), plain * 1.5)

    def test_a_create(self):
        count = self.allocations(self.create)
        self.assertTrue(0 < count <= (730 if is_quick() else 290), count)
