"""CustomResourceDefinitions through the API, the controllers and a kopf operator."""

import base64
import gzip
import http.server
import json
import os
import pathlib
import random
import ssl
import subprocess
import threading
import unittest

from api_client import Client
from cluster import ROOT, Cluster, wait_for

DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
MAPS = "/api/v1/namespaces/default/configmaps"
TEXT, NUMBER = {"type": "string"}, {"type": "integer"}
FREE = {"x-kubernetes-preserve-unknown-fields": True}


def version(properties, name="v1", **more):
    spec = {"type": "object", "properties": properties}
    return {"name": name, "served": True, "storage": name == "v1", "schema": {"openAPIV3Schema": {
        "type": "object", "properties": {"spec": spec, "status": FREE}}}, **more}


def definition(kind, *versions, **more):
    plural = kind.lower() + "s"
    return {"metadata": {"name": plural + ".test.dev"}, "spec": {
        "group": "test.dev", "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
        "versions": list(versions) or [version({})], **more}}


def named(name, **spec):
    return {"metadata": {"name": name}, "spec": spec}


class Converter(http.server.BaseHTTPRequestHandler):
    """`old` of v1 is `new` of v2, in the spec and in the labels."""

    converted = []

    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        wanted = request["desiredAPIVersion"]
        self.converted.extend(one["metadata"]["name"] for one in request["objects"])
        source, target = ("new", "old") if wanted.endswith("v1") else ("old", "new")
        objects = [{**one, "apiVersion": wanted} for one in request["objects"]]
        for one in objects:
            for part in (one.get("spec", {}), one["metadata"].get("labels", {})):
                if source in part:
                    part[target] = part.pop(source)
        body = json.dumps({**review, "response": {
            "uid": request["uid"], "convertedObjects": objects, "result": {"status": "Success"}}})
        self.send_response(200)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body.replace('"garbage"', "<garbage>").encode())

    def log_message(self, *_):
        pass


class CustomResources(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas=3, nodes=0, flags=["--disable=proxy,dns,ingress"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()

    def setUp(self):
        self.api = Client(self.cluster, admin=True)

    def read(self, path):
        status, body = self.api.ask("GET", path)
        self.assertEqual(status, 200, body)
        return body

    def patch(self, path, body, expected=200, media="merge-patch+json"):
        status, answer = self.api.ask("PATCH", path, body, {"Content-Type": "application/" + media})
        self.assertEqual(status, expected, answer)
        return answer

    def wait_for_reason(self, plural, reason):
        wait_for(reason, lambda: reason in str(self.read(f"{DEFINITIONS}/{plural}.test.dev")),
                 every=0.01)

    def define(self, kind, *versions, **more):
        self.api.create(DEFINITIONS, definition(kind, *versions, **more))
        self.wait_for_reason(kind.lower() + "s", "InitialNamesAccepted")
        return f"/apis/test.dev/v1/namespaces/default/{kind.lower()}s"

    def redefine(self, plural, *versions):
        self.patch(f"{DEFINITIONS}/{plural}.test.dev", {"spec": {"versions": versions}})

    def watch(self, path, query=""):
        client = Client(self.cluster, admin=True)
        self.addCleanup(lambda: client.connection.close())
        client.connection.request("GET", f"{path}?watch=1&{query}")
        return map(json.loads, client.connection.getresponse())

    def test_every_server_serves_an_established_kind(self):
        path = self.define("Deployment")
        for replica in (3, 2, 1):
            client = Client(self.cluster, admin=True, replica=replica)
            client.create(path, named(f"on-{replica}"))
            self.assertIn("deployments", str(client.ask("GET", "/apis/test.dev/v1")))
        accept = {"Accept": "application/vnd.kubernetes.protobuf,application/json"}
        self.assertEqual(len(self.api.ask("GET", path, headers=accept)[1]["items"]), 3)
        self.assertIn("dev.test.v1.Deployment", self.read("/openapi/v2")["definitions"])
        self.assertEqual(self.api.get(path, {"Impersonate-User": "nobody"}), 403)

    def test_a_schemaless_kind_is_published_as_a_plain_object(self):
        self.define("Blob", version({}, schema={"openAPIV3Schema": {"type": "object", **FREE}}))
        published = self.read("/openapi/v2")["definitions"]["dev.test.v1.Blob"]
        self.assertEqual(set(published), {"type", "x-kubernetes-group-version-kind"})
        self.assertIn("<empty>", self.cluster.kubectl("explain", "blobs").out)

    def test_openapi_follows_a_definition_in_every_encoding(self):
        swagger = "application/com.github.proto-openapi.spec.v2@v1.0+protobuf"
        self.define("Manual")
        for field, other in [("firstEdition", "nextEdition"), ("nextEdition", "firstEdition")]:
            self.redefine("manuals", version({field: TEXT}))
            for path, accept in [("/openapi/v2", swagger), ("/openapi/v2", "application/json"),
                                 ("/openapi/v3/apis/test.dev/v1", "application/json")]:
                plain = self.api.ask("GET", path, headers={"Accept": accept})[1]
                packed = self.api.ask("GET", path, headers={
                    "Accept": accept, "Accept-Encoding": "gzip"})[1]
                text = gzip.decompress(packed)
                self.assertTrue((text if accept == swagger else json.loads(text)) == plain, path)
                self.assertEqual((field.encode() in text, other.encode() in text), (True, False))

    def test_a_bad_definition_is_rejected_with_the_path(self):
        costly = [{"rule": "self.all(a, self.all(b, a == b))"}]
        for schema, field in [
            ({}, "type"),
            ({**TEXT, "x-kubernetes-validations": [{"rule": "self > 1"}]}, "[0].rule"),
            ({"type": "array", "items": TEXT, "x-kubernetes-validations": costly}, "[0].rule"),
        ]:
            body = definition("Bad", version({"a": schema}))
            status, answer = self.api.ask("POST", DEFINITIONS, body)
            self.assertEqual(status, 422, answer)
            found = answer["details"]["causes"][0]["field"]
            self.assertTrue("properties[a]" in found and found.endswith(field), found)

    def test_a_schema_change_defaults_prunes_and_ratchets(self):
        path = self.define("Note", version({"a": TEXT, "b": TEXT}))
        made = self.api.create(path, named("n", a="long", b="b", unknown=1))
        self.assertEqual(made["spec"], {"a": "long", "b": "b"})
        self.assertEqual(self.read(path + "/n"), made)
        events = self.watch(path)
        self.redefine("notes", version({"a": {**TEXT, "maxLength": 2},
                                        "c": {**NUMBER, "default": 7}}))
        self.assertEqual([event["type"] for event in events], ["ADDED"])
        self.assertEqual(self.read(path)["items"][0]["spec"], {"a": "long", "c": 7})
        self.assertEqual(self.patch(path + "/n", {"spec": {"c": 8}})["metadata"]["generation"], 2)
        self.patch(path + "/n", {"spec": {"a": "longer"}}, 422)
        self.patch(path + "/n", {}, 415, "strategic-merge-patch+json")

    def test_status_and_scale(self):
        scale = {"specReplicasPath": ".spec.size", "statusReplicasPath": ".status.size",
                 "labelSelectorPath": ".status.pods"}
        path = self.define("Pool", version(
            {"size": NUMBER}, subresources={"status": {}, "scale": scale}, deprecated=True))
        self.assertNotIn("status", self.api.create(path, {**named("p", size=1), "status": {}}))
        changed = self.patch(path + "/p/status",
                             {"spec": {"size": 9}, "status": {"size": 2, "pods": "a=b"}})
        self.assertEqual((changed["spec"], changed["metadata"]["generation"]), ({"size": 1}, 1))
        self.assertIn("deprecated", self.cluster.kubectl("scale", "pool/p", "--replicas=4").err)
        shown = self.read(path + "/p/scale")
        self.assertEqual((shown["spec"], shown["status"]),
                         ({"replicas": 4}, {"replicas": 2, "selector": "a=b"}))
        self.assertRegex(self.cluster.kubectl("get", "pool/p", "--subresource=scale").out,
                         r"NAME +DESIRED +AVAILABLE +AGE\np +4 +2 ")

    def test_server_side_apply(self):
        ports = {"type": "array", "x-kubernetes-list-type": "map",
                 "x-kubernetes-list-map-keys": ["n"],
                 "items": {"type": "object", "required": ["n"], "properties": {"n": NUMBER}}}
        path = self.define("Hub", version({"ports": ports, "free": FREE}))

        def apply(manager, expected, **spec):
            body = {"apiVersion": "test.dev/v1", "kind": "Hub", **named("h", **spec)}
            return self.patch(f"{path}/h?fieldManager={manager}", body, expected,
                              "apply-patch+yaml").get("spec")

        apply("a", 201, ports=[{"n": 1}], free={"a": {"deep": 1}})
        self.assertEqual(apply("b", 200, ports=[{"n": 2}], free={"b": 1}),
                         {"ports": [{"n": 1}, {"n": 2}], "free": {"a": {"deep": 1}, "b": 1}})
        apply("b", 409, free={"a": 5})
        apply("b", 400, unknown=1)
        self.assertEqual(apply("a", 200, free={"a": 5}),
                         {"ports": [{"n": 2}], "free": {"a": 5, "b": 1}})

    def start_converter(self):
        pki = pathlib.Path(self.cluster.directory, "pki")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(pki / "replica-1/api.crt", pki / "replica-1/api.key")
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Converter)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return {"conversionReviewVersions": ["v1"], "clientConfig": {
            "url": f"https://127.0.0.1:{server.server_port}/convert",
            "caBundle": base64.b64encode((pki / "api-ca.crt").read_bytes()).decode()}}

    def test_conversion_selection_and_migration(self):
        first = version({"old": TEXT})
        second = version({"new": TEXT}, "v2", selectableFields=[{"jsonPath": ".spec.new"}])
        v1 = self.define("Item", first, second,
                         conversion={"strategy": "Webhook", "webhook": self.start_converter()})
        v2 = v1.replace("/v1/", "/v2/")
        events = self.watch(v2, "fieldSelector=spec.new=x")
        self.api.create(v1, named("a", old="x"))
        self.assertEqual(self.api.create(v2, named("b", new="y"))["spec"], {"new": "y"})
        self.assertEqual(self.read(v1 + "/b")["spec"], {"old": "y"})
        self.assertEqual(len(self.read(v2 + "?fieldSelector=spec.new=y")["items"]), 1)
        self.patch(v2 + "/a", {"spec": {"new": "z"}})
        self.assertEqual([next(events)["type"], next(events)["type"]], ["ADDED", "DELETED"])
        failure = self.patch(v2 + "/a", {"spec": {"new": "garbage"}}, 500)
        self.assertIn("conversion webhook", failure["message"])
        self.patch(v1 + "/b", {"metadata": {"finalizers": ["test.dev/hold"]}})

        self.redefine("items", {**first, "storage": False, "served": False},
                      {**second, "storage": True})
        self.assertEqual(self.api.get(v1), 404)
        revisions = [one["metadata"]["resourceVersion"] for one in (
            self.read(v2 + "/a"), self.patch(v2 + "/a", {}), self.patch(v2 + "/a", {}))]
        self.assertTrue(revisions[0] != revisions[1] == revisions[2], revisions)
        # The controller marks `b`, which is still stored in the version that is no longer served.
        self.api.ask("DELETE", DEFINITIONS + "/items.test.dev")
        wait_for("the mark", lambda: "deletionTimestamp" in self.read(v2 + "/b")["metadata"])
        self.patch(v2 + "/b", {"metadata": {"finalizers": None}})
        self.api.until(v2, 404)

    def test_reads_share_conversions_until_the_definition_changes(self):
        def first(default):
            return version({"old": TEXT, f"n{default}": {**NUMBER, "default": default}})

        def second(default):
            columns = [{"name": "N", "type": "integer", "jsonPath": f".spec.n{default}"},
                       {"name": "V", "type": "string", "jsonPath": ".metadata.resourceVersion"}]
            # A read applies the defaults of the stored version only.
            return version({"new": TEXT, f"n{default}": NUMBER, "m": {**NUMBER, "default": 9}},
                           "v2", additionalPrinterColumns=columns)

        seeded, stored = random.Random(73), {}
        v1 = self.define("Coin", first(0), second(0),
                         conversion={"strategy": "Webhook", "webhook": self.start_converter()})
        v2 = v1.replace("/v1/", "/v2/")
        table = {"Accept": "application/json;as=Table;g=meta.k8s.io;v=v1"}
        for default in range(3):
            self.redefine("coins", first(default), second(default))
            Converter.converted.clear()
            expected = list(stored)
            start = self.read(v2)["metadata"]["resourceVersion"]
            watches = [self.watch(v2, f"resourceVersion={start}") for _ in range(6)]
            for _ in range(6):
                name = seeded.choice("abcd")
                if name in stored:
                    self.api.ask("DELETE", f"{v1}/{name}")
                    self.assertEqual({next(watch)["type"] for watch in watches}, {"DELETED"})
                stored[name] = self.api.create(v1, named(name, old=str(seeded.random())))
                # Once for all watches and lists. A get always asks the webhook.
                expected += [name, name]
                shown = {key: {**one, "apiVersion": "test.dev/v2",
                               "spec": {"new": one["spec"]["old"], f"n{default}": default}}
                         for key, one in sorted(stored.items())}
                self.assertEqual([next(watch)["object"] for watch in watches], [shown[name]] * 6)
                self.assertEqual(self.read(f"{v2}/{name}"), shown[name])
                self.assertEqual(self.read(v2)["items"], list(shown.values()))
                self.assertEqual(
                    [row["cells"] for row in self.api.ask("GET", v2, headers=table)[1]["rows"]],
                    [[key, default, one["metadata"]["resourceVersion"]]
                     for key, one in shown.items()])
            self.assertCountEqual(Converter.converted, expected)
        # One object that cannot be converted fails every watch and list, but no other object.
        self.api.create(v1, named("z", old="garbage"))
        self.assertEqual({next(watch)["type"] for watch in watches}, {"ERROR"})
        self.assertEqual((self.api.get(v2), self.api.get(f"{v2}/{name}")), (500, 200))
        self.api.ask("DELETE", DEFINITIONS + "/coins.test.dev")
        self.api.until(v1, 404)

    def test_undo_keeps_the_fields_of_another_version(self):
        first, second = version({"old": TEXT}), version({"new": TEXT}, "v2")
        path = self.define("Draft", first, second,
                           conversion={"strategy": "Webhook", "webhook": self.start_converter()})

        def undo(name):
            status, answer = self.api.ask(
                "POST", f"/martlet/v1/undo?resource=drafts.v2.test.dev&name={name}")
            self.assertEqual(status, 200, answer)
            self.assertEqual(self.read(f"{path}/{name}")["spec"], {"old": "x"})

        for name in "ab":
            self.api.create(path, named(name, old="x"))
        self.patch(path + "/a", {"spec": {"old": "y"}})
        undo("a")
        self.api.ask("DELETE", path + "/b")
        self.redefine("drafts", {**first, "storage": False}, {**second, "storage": True})
        self.patch(path + "/a", {"spec": {"old": "z"}})
        undo("a")
        undo("b")

    def test_undo_of_an_apply_in_another_version(self):
        v1 = self.define("Plan", version({"old": TEXT, "n": NUMBER}),
                         version({"new": TEXT, "n": {**NUMBER, "default": 7}}, "v2"),
                         conversion={"strategy": "Webhook", "webhook": self.start_converter()})

        def apply(manager, name, expected=200, **spec):
            body = {"apiVersion": f"test.dev/{name}", "kind": "Plan", **named("a", **spec)}
            self.patch(f"{v1.replace('v1', name)}/a?fieldManager={manager}", body, expected,
                       "apply-patch+yaml")
            return self.read(v1 + "/a")["spec"]

        apply("ci", "v1", 201, old="x")
        self.assertEqual(apply("ci", "v2", n=1), {"n": 1})
        status, answer = self.api.ask("POST", "/martlet/v1/undo?resource=plans.v2.test.dev&name=a")
        self.assertEqual(status, 200, answer)
        self.assertEqual(apply("other", "v2", 409, new="y"), {"old": "x"})
        self.assertEqual(apply("ci", "v2", n=2), {"n": 2})

    def test_pages_are_filled_after_the_conversion(self):
        first = version({"pad": TEXT})
        second = version({"pad": TEXT, "n": {**NUMBER, "default": 7}}, "v2",
                         subresources={"status": {}})
        v1 = self.define("Page", first, second,
                         conversion={"strategy": "Webhook", "webhook": self.start_converter()})
        v2, seeded = v1.replace("/v1/", "/v2/"), random.Random(5)
        # They fill several batches of a list and several reads of the store.
        labels = {f"p{index:02}": seeded.choice("xy") for index in range(30)}
        for name, label in labels.items():
            self.api.create(v1, {"metadata": {"name": name, "labels": {"old": label}},
                                 "spec": {"pad": "." * 100_000}})
        wanted = [name for name, label in labels.items() if label == "x"]
        # The objects remain in v1 when v2 becomes the storage version.
        self.redefine("pages", {**first, "storage": False}, {**second, "storage": True})
        for limit in (1, 6, len(wanted), 100):
            token = ""
            for start in range(0, len(wanted) + 1, limit):
                page = self.read(f"{v2}?labelSelector=new=x&limit={limit}&continue={token}")
                self.assertEqual([one["metadata"]["name"] for one in page["items"]],
                                 wanted[start:start + limit])
                if not (token := page["metadata"].get("continue")):
                    break
            self.assertTrue(not token and start + limit >= len(wanted))
        self.assertNotIn("n", self.read(v2 + "/p00")["spec"])
        self.assertEqual(self.patch(v2 + "/p00/status", {"status": {"a": 1}})["spec"]["n"], 7)
        self.api.ask("DELETE", v2 + "?labelSelector=new=y")
        self.assertEqual([one["metadata"]["name"] for one in self.read(v1)["items"]], wanted)

    def test_metric_series_end_with_their_definition(self):
        self.read(self.define("Meter"))
        wait_for("the series", lambda: b'resource="meters"' in self.read("/metrics"))
        self.api.ask("DELETE", DEFINITIONS + "/meters.test.dev")
        wait_for("their end", lambda: b'resource="meters"' not in self.read("/metrics"))
        self.assertIn(b'resource="customresourcedefinitions"', self.read("/metrics"))

    def test_quota_and_namespace_deletion(self):
        self.api.create("/api/v1/namespaces", {"metadata": {"name": "brief"}})
        self.api.create("/api/v1/namespaces/brief/resourcequotas",
                        named("q", hard={"count/seats.test.dev": "1"}))
        path = self.define("Seat").replace("default", "brief")
        self.api.create(path, named("a"))
        self.assertEqual(self.api.ask("POST", path, named("b"))[0], 403)
        self.api.ask("DELETE", path + "/a")
        wait_for("released quota", lambda: self.api.ask("POST", path, named("b"))[0] == 201)
        self.api.ask("DELETE", "/api/v1/namespaces/brief")
        self.api.until("/api/v1/namespaces/brief", 404)
        self.assertEqual(self.read(path)["items"], [])

    def test_deleting_a_definition_deletes_its_objects_first(self):
        path = self.define("Lock")
        owner = self.api.create(path, {"metadata": {"name": "a", "finalizers": ["test.dev/hold"]}})
        self.api.create(MAPS, {"metadata": {"name": "owned", "ownerReferences": [{
            "apiVersion": "test.dev/v1", "kind": "Lock", "name": "a",
            "uid": owner["metadata"]["uid"]}]}})
        events = self.watch(path)
        self.api.ask("DELETE", DEFINITIONS + "/locks.test.dev")
        self.assertEqual([next(events)["type"], next(events)["type"]], ["ADDED", "MODIFIED"])
        self.assertEqual(self.api.ask("POST", path, named("b"))[0], 403)
        self.patch(path + "/a", {"metadata": {"finalizers": None}})
        self.assertEqual([event["type"] for event in events], ["DELETED"])
        for gone in (DEFINITIONS + "/locks.test.dev", path, MAPS + "/owned"):
            self.api.until(gone, 404)

        path = self.define("Lock", scope="Cluster").replace("namespaces/default/", "")
        events = self.watch(path)
        self.api.create(path, named("wide"))
        self.api.ask("DELETE", DEFINITIONS + "/locks.test.dev")
        self.assertEqual([event["type"] for event in events], ["ADDED", "DELETED"])

    def test_a_name_conflict_waits_for_the_other_definition(self):
        self.define("Twin")
        rival = definition("Rival", names={"kind": "Twin", "plural": "rivals"})
        self.api.create(DEFINITIONS, rival)
        self.wait_for_reason("rivals", "KindConflict")
        self.assertEqual(self.api.get("/apis/test.dev/v1/rivals"), 404)
        self.api.ask("DELETE", DEFINITIONS + "/twins.test.dev")
        self.api.until("/apis/test.dev/v1/rivals", 200)

    def test_the_example_operator(self):
        kubectl, folder = self.cluster.kubectl, ROOT / "examples/operator"
        kubectl("apply", "-f", folder / "crd.yaml")
        kubectl("wait", "--for=condition=Established", "crd/greetings.example.com")
        self.assertIn("publishes in a ConfigMap", kubectl("explain", "greetings").out)
        operator = self.enterContext(subprocess.Popen(
            [os.environ.get("MARTLET_TEST_PYTHON", "python3"), "-B", "-m", "kopf", "run", "--quiet",
             "--standalone", "--all-namespaces", folder / "greeter.py"],
            env={"KUBECONFIG": self.cluster.directory + "/kubeconfig",
                 "TMPDIR": self.cluster.scratch}))
        self.addCleanup(operator.kill)
        kubectl("apply", "-f", folder / "greeting.yaml")
        path = "/apis/example.com/v1/namespaces/default/greetings/world"
        wait_for("the status", lambda: "Hello, world!" in str(self.read(path)), seconds=120)
        self.assertIn("Hello, world!", kubectl("get", "greetings").out)
        self.assertIn("blank", self.patch(path, {"spec": {"recipient": " "}}, 422)["message"])
        self.patch(path, {"spec": {"salutation": "Hi"}})
        wait_for("the update", lambda: "Hi, world!" in str(self.read(MAPS + "/world")))
        kubectl("delete", "greeting/world", "--cascade=foreground")
        self.api.until(MAPS + "/world", 404)
