"""Repeated requests while a definition changes, pipelined requests, and concurrent audit events."""

import json
import pathlib
import random
import unittest
from concurrent.futures import ThreadPoolExecutor

from api_client import Client
from cluster import Cluster

DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
WIDGETS = "/apis/example.com/v1/namespaces/default/widgets"
POLICY = """
apiVersion: audit.k8s.io/v1
kind: Policy
rules: [{level: Metadata, resources: [{resources: [configmaps]}]}]
"""


def versions(served=True, deprecated=False, status=False, size=None):
    field = {"type": "integer"} if size is None else {"type": "integer", "default": size}
    return [{"name": "v1", "storage": True, "served": served, "deprecated": deprecated,
             "subresources": {"status": {}} if status else {},
             "schema": {"openAPIV3Schema": {"type": "object", "properties": {"size": field}}}}]


def get(client, path):
    client.connection.request("GET", path)
    response = client.connection.getresponse()
    return response, json.load(response)


class RequestPath(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas=1, nodes=0, flags=["--disable=proxy,dns,ingress"])
        cls.addClassCleanup(cls.cluster.close)
        cls.log = pathlib.Path(cls.cluster.scratch, "audit.log")
        policy = pathlib.Path(cls.cluster.scratch, "policy.yaml")
        policy.write_text(POLICY)
        cls.cluster.flags += [f"--audit-log-path={cls.log}", f"--audit-policy-file={policy}"]
        cls.cluster.up()

    def setUp(self):
        self.api = Client(self.cluster, admin=True)

    def test_each_get_follows_the_latest_definition(self):
        self.api.create(DEFINITIONS, {"metadata": {"name": "widgets.example.com"}, "spec": {
            "group": "example.com", "scope": "Namespaced", "versions": versions(),
            "names": {"kind": "Widget", "plural": "widgets"}}})
        self.api.until(WIDGETS, 200)
        for name in "ab":
            self.api.create(WIDGETS, {"metadata": {"name": name}})
        chance = random.Random(73)
        for size in range(25):
            served, deprecated, status = (chance.random() < 0.7 for _ in range(3))
            code, answer = self.api.ask(
                "PATCH", DEFINITIONS + "/widgets.example.com",
                {"spec": {"versions": versions(served, deprecated, status, size)}},
                {"Content-Type": "application/merge-patch+json"})
            self.assertEqual(code, 200, answer)
            for _ in range(6):
                name, part = chance.choice("ab"), chance.choice(["", "/status"])
                response, body = get(self.api, f"{WIDGETS}/{name}{part}?timeout=1m")
                self.assertEqual(response.status, 200 if served and (status or not part) else 404)
                if response.status == 200:
                    self.assertEqual((body["metadata"]["name"], body["size"]), (name, size))
                    self.assertEqual("Warning" in response.headers, deprecated)

    def test_many_pipelined_requests_are_answered(self):
        head = b"GET /api/v1/namespaces/default HTTP/1.1\r\nHost: x\r\n"
        # A chunked request puts the connection on the general decoder.
        text = (head + b"Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n"
                + (head + b"\r\n") * 500 + (head + b"Content-Length: 0\r\n\r\n") * 500
                + head + b"Connection: close\r\n\r\n")
        self.api.connection.connect()
        self.api.connection.sock.sendall(text)
        with self.api.connection.sock.makefile("rb") as answers:
            self.assertEqual(answers.read().count(b"HTTP/1.1 200 "), 1002)

    def test_concurrent_requests_are_logged_before_they_are_answered(self):
        def work(number, client):
            for turn in range(10):
                name = f"m-{number}-{turn}"
                response, _ = get(client, "/api/v1/namespaces/default/configmaps/" + name)
                events = [json.loads(line) for line in self.log.read_text().splitlines()
                          if response.headers["Audit-Id"] in line]
                self.assertEqual([(one["stage"], one["objectRef"]["name"]) for one in events],
                                 [("RequestReceived", name), ("ResponseComplete", name)])
                self.assertEqual(events[1]["responseStatus"]["code"], 404)
                self.assertEqual(events[1]["annotations"]["authorization.k8s.io/decision"], "allow")

        with ThreadPoolExecutor(8) as pool:
            list(pool.map(work, range(8), [Client(self.cluster, admin=True) for _ in range(8)]))
