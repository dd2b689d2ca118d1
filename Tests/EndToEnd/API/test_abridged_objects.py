"""Controllers and API servers keep only a part of some objects, and nobody else can tell."""

import base64
import json
import os
import pathlib
import random
import signal
import unittest

from api_client import Client
from cluster import Cluster, wait_for
from etcd import Etcd

ADMISSION = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
VERSION = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {
    "type": "object", "x-kubernetes-preserve-unknown-fields": True}}}


def named(name, metadata=None, **content):
    return {"metadata": {"name": name, **(metadata or {})}, **content}


def owned_by(owner):
    return {"ownerReferences": [{
        "apiVersion": owner["apiVersion"], "kind": owner["kind"], "controller": True,
        "name": owner["metadata"]["name"], "uid": owner["metadata"]["uid"]}]}


class AbridgedObjects(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas=1, nodes=0, flags=["--disable=proxy,dns,ingress"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()

    def setUp(self):
        self.api = Client(self.cluster, admin=True)

    def ask(self, method, path, body=None):
        media = "application/merge-patch+json" if method == "PATCH" else "application/json"
        status, answer = self.api.ask(method, path, body, {"Content-Type": media})
        self.assertLess(status, 300, answer)
        return answer

    def shows(self, path, text):
        wait_for(f"{text} in {path}", lambda: text in str(self.ask("GET", path)))

    def namespace(self, name):
        """Once it returns, the controllers have seen all earlier writes."""
        self.api.create("/api/v1/namespaces", named(name))
        self.api.until(f"/api/v1/namespaces/{name}/configmaps/kube-root-ca.crt", 200)
        return "/api/v1/namespaces/" + name

    def define(self, kind, namespace):
        plural = kind.lower() + "s"
        self.api.create(DEFINITIONS, named(plural + ".test.dev", spec={
            "group": "test.dev", "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
            "versions": [VERSION]}))
        path = f"/apis/test.dev/v1/namespaces/{namespace}/{plural}"
        self.api.until(path, 200)
        return path

    def test_writes_of_controllers_keep_the_content(self):
        space = self.namespace("kept")
        owner = self.api.create(space + "/configmaps", named("owner"))
        # A client cannot set the mark of an abridged object.
        metadata = {"annotations": {"a": "b"}, "finalizers": ["test.dev/keep"], "abridged": True}
        paths = [space + "/secrets", space + "/configmaps", self.define("Note", "kept")]
        for path in paths:
            self.api.create(path, named("one", metadata | owned_by(owner), data={"key": "dGV4"}))
        self.ask("DELETE", space + "/configmaps/owner?propagationPolicy=Orphan")
        self.api.until(space + "/configmaps/owner", 404)
        self.ask("DELETE", space)
        for path in paths:
            self.shows(path + "/one", "deletionTimestamp")
            found = self.ask("GET", path + "/one")
            self.assertEqual(found["data"], {"key": "dGV4"})
            self.assertEqual(found["metadata"]["annotations"], {"a": "b"})
            self.assertIn("f:data", found["metadata"]["managedFields"][0]["fieldsV1"])
            self.assertFalse(found["metadata"].keys() & {"ownerReferences", "abridged"})

    def test_a_policy_sees_whole_objects_and_parameters(self):
        space = self.namespace("guarded")
        for name in ("keep", "drop"):
            self.api.create(space + "/secrets", named(name, data={"key": name}))
        self.api.create("/api/v1/namespaces/default/configmaps", named("rule", data={"is": "keep"}))
        self.api.create(ADMISSION + "ies", named("guard", spec={
            "paramKind": {"apiVersion": "v1", "kind": "ConfigMap"},
            "matchConstraints": {
                "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "guarded"}},
                "resourceRules": [{"apiGroups": [""], "apiVersions": ["v1"],
                                   "operations": ["DELETE"], "resources": ["secrets"]}]},
            "validations": [
                {"expression": "oldObject.data.key != params.data.is", "message": "precious"}]}))
        self.api.create(ADMISSION + "ybindings", named("guard", spec={
            "policyName": "guard", "validationActions": ["Deny"], "paramRef": {
                "name": "rule", "namespace": "default", "parameterNotFoundAction": "Deny"}}))
        self.ask("DELETE", space)
        self.api.until(space + "/secrets/drop", 404)
        self.shows(space, "precious")
        self.assertEqual(self.api.get(space + "/secrets/keep"), 200)
        self.ask("DELETE", ADMISSION + "ybindings/guard")

    def test_a_kind_that_gains_a_scale_is_read(self):
        space = self.namespace("scaled")
        herd = self.api.create(self.define("Herd", "scaled"), named("herd", spec={"size": 7}))
        self.api.create(space + "/pods", named("pod", owned_by(herd), spec={
            "containers": [{"name": "web", "image": "web"}]}))
        budgets = "/apis/policy/v1/namespaces/scaled/poddisruptionbudgets"
        self.api.create(budgets, named("all", spec={"selector": {}, "maxUnavailable": 1}))
        self.shows(budgets, "has no scale subresource")
        scale = {"specReplicasPath": ".spec.size", "statusReplicasPath": ".status.size"}
        self.ask("PATCH", DEFINITIONS + "/herds.test.dev",
                 {"spec": {"versions": [VERSION | {"subresources": {"scale": scale}}]}})
        self.shows(budgets, "'expectedPods': 7")

    def test_large_secrets_are_neither_kept_nor_listed_at_once(self):
        def peak_mebibytes():
            """Of private memory, taking the mapped files as they are now."""
            pid = int(pathlib.Path(self.cluster.directory, "plugins-1/pid").read_text())
            lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
            sizes = {line.split()[0]: int(line.split()[1]) for line in lines if line.endswith("kB")}
            return pid, (sizes["VmHWM:"] - sizes["RssFile:"]) // 1024

        secrets = self.namespace("large") + "/secrets"
        pid, before = peak_mebibytes()
        data = {"release": base64.b64encode(os.urandom(600_000)).decode()}
        for number in range(60):
            self.api.create(secrets, named(f"s{number}", data=data))
        os.kill(pid, signal.SIGKILL)
        self.namespace("restarted")
        # They are stored in 46 MiB.
        self.assertLess(peak_mebibytes()[1], before + 35)
        self.assertEqual([one["data"] == data for one in self.ask("DELETE", secrets)["items"]],
                         [True] * 60)
        self.assertEqual(self.ask("GET", secrets)["items"], [])


class LargeSecrets(unittest.TestCase):
    PATH = "/api/v1/namespaces/default/secrets"

    def check(self, *flags, etcd=None):
        cluster = Cluster(
            replicas=1, nodes=0, flags=["--disable=proxy,dns,ingress", *flags], etcd=etcd)
        self.addCleanup(cluster.close)
        cluster.up()
        api, chance = Client(cluster, admin=True), random.Random(1)
        contents = [chance.randbytes(chance.choice([9, 60_000, 700_000])) for _ in range(10)]
        created = [api.create(self.PATH, named(
            f"s{number}", {"labels": {"on": "yes"}}, data={"k": base64.b64encode(data).decode()}))
            for number, data in enumerate(contents)]
        items = [{key: one[key] for key in one.keys() - {"kind", "apiVersion"}} for one in created]
        protobuf = {"Accept": "application/vnd.kubernetes.protobuf"}
        table = {"Accept": "application/json;as=Table;g=meta.k8s.io;v=v1"}
        version = created[-1]["metadata"]["resourceVersion"]
        # The first list reads the store, and the second makes the cache follow the kind.
        for query, count in {"limit=9": 9, "labelSelector=on": 10, "": 10, "limit=6": 6,
                             "resourceVersion=0": 10, "fieldSelector=type%3DOpaque": 10,
                             f"resourceVersion={version}&resourceVersionMatch=Exact": 10}.items():
            with self.subTest(query):
                path = f"{self.PATH}?{query}"
                self.assertTrue(api.ask("GET", path)[1]["items"] == items[:count])
                body = api.ask("GET", path, headers=protobuf)[1]
                places = [body.index(data) for data in contents[:count]]
                self.assertEqual(places, sorted(places))
                self.assertLess(len(body) - sum(map(len, contents[:count])), 400 * count)
                rows = api.ask("GET", path, headers=table)[1]["rows"]
                self.assertEqual([row["cells"][2] for row in rows], [1] * count)
        watcher = Client(cluster, admin=True)
        watcher.connection.request("GET", self.PATH + "?watch=1")
        events = (json.loads(line) for line in watcher.connection.getresponse())
        self.assertTrue([next(events)["object"] for _ in created] == created)
        for one in created:
            api.ask("DELETE", f"{self.PATH}/{one['metadata']['name']}")
            event = next(events)
            self.assertEqual(event["type"], "DELETED")
            self.assertTrue(event["object"]["data"] == one["data"])

    def test_lists_and_watches_have_all_data(self):
        self.check()

    def test_with_encryption(self):
        self.check("--secrets-encryption")

    def test_on_etcd(self):
        etcd = Etcd(members=1)
        self.addCleanup(etcd.close)
        etcd.start()
        self.check(etcd=etcd)
