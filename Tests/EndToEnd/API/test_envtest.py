"""Martlet as envtest's `etcd` and `kube-apiserver`, started the way envtest starts them, and
simulated nodes that come and fail."""

import base64
import http.client
import http.server
import json
import os
import pathlib
import re
import ssl
import tempfile
import threading
import unittest

from api_client import Client
from cluster import MARTLET, Cluster, run, wait_for
from envtest_processes import Environment

PODS = "/api/v1/namespaces/default/pods"
NODES = "/api/v1/nodes"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
WIDGETS = "/apis/example.com/v1/namespaces/default/widgets"
DEFINITION = {
    "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
    "metadata": {"name": "widgets.example.com"},
    "spec": {
        "group": "example.com", "scope": "Namespaced",
        "names": {"plural": "widgets", "kind": "Widget"},
        "versions": [{"name": "v1", "served": True, "storage": True,
                      "schema": {"openAPIV3Schema": {"type": "object"}}}]}}


def pod(name, fault=None, **spec):
    probe = {"tcpSocket": {"port": 80}, "periodSeconds": 1, "failureThreshold": 1}
    return {"metadata": {"name": name, "annotations": {"martlet.io/fault": fault} if fault else {}},
            "spec": {"containers": [{"name": "c", "image": "i", "readinessProbe": probe}], **spec}}


def widget(name):
    return {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": name}}


class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        review["response"] = {"uid": request["uid"], "allowed": request["name"] != "bad",
                              "status": {"message": "refused at " + self.requestline}}
        body = json.dumps(review).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class WithoutControllers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.environment = Environment(cls.addClassCleanup)

    def test_1_objects_stay_as_they_were_written(self):
        admin = self.environment.admin
        made = admin.create(PODS, pod("p", serviceAccountName="missing"))
        self.assertNotIn("volumes", made["spec"])
        self.assertEqual(admin.read(NODES)["items"], [])
        self.assertEqual(admin.read("/api/v1/serviceaccounts")["items"], [])
        service = admin.read("/api/v1/namespaces/default/services/kubernetes")
        self.assertEqual(service["spec"]["clusterIP"], "10.0.0.1")
        self.assertEqual(self.environment.user("/CN=ada").get(PODS), 403)

    def test_2_definitions_are_served_and_webhooks_called(self):
        admin = self.environment.admin
        admin.create(DEFINITIONS, DEFINITION)
        admin.until(WIDGETS, 200)
        hook = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Webhook)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*self.environment.serving)
        hook.socket = context.wrap_socket(hook.socket, server_side=True)
        threading.Thread(target=hook.serve_forever, daemon=True).start()
        self.addCleanup(hook.server_close)
        self.addCleanup(hook.shutdown)
        bundle = base64.b64encode(pathlib.Path(self.environment.authority[0]).read_bytes())
        admin.create("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", {
            "metadata": {"name": "widgets"},
            "webhooks": [{
                "name": "widgets.example.com", "admissionReviewVersions": ["v1"],
                "sideEffects": "None",
                "clientConfig": {"url": f"https://127.0.0.1:{hook.server_port}//validate",
                                 "caBundle": bundle.decode()},
                "rules": [{"operations": ["CREATE"], "apiGroups": ["example.com"],
                           "apiVersions": ["v1"], "resources": ["widgets"]}]}]})
        wait_for("the webhook refuses", lambda: "refused at POST /validate" in admin.ask(
            "POST", WIDGETS + "?dryRun=All", widget("bad"))[1]["message"])
        admin.create(WIDGETS, widget("good"))

    def test_3_the_state_outlasts_the_api_server(self):
        self.environment.stop(self.environment.server)
        self.environment.start_server()
        admin = self.environment.admin
        self.assertEqual(admin.get(WIDGETS + "/good"), 200)
        self.assertEqual(admin.ask("DELETE", DEFINITIONS + "/widgets.example.com")[0], 200)
        admin.until(DEFINITIONS + "/widgets.example.com", 404)

    def test_help_offers_no_flag_that_envtest_would_then_pass(self):
        for name, flag in (("etcd", "unsafe-no-fsync"), ("kube-apiserver", "insecure-port")):
            text = run([f"{self.environment.assets}/{name}", "--help"]).out
            self.assertIn(name, text)
            self.assertIsNone(re.search(rf"^\s*--{flag}\b", text, re.MULTILINE))

    def test_a_taken_port_is_an_error(self):
        done = run([self.environment.assets + "/kube-apiserver", *self.environment.flags],
                   check=False)
        self.assertEqual(done.code, 1, done)
        self.assertIn(str(self.environment.port), done.err.splitlines()[-1])

    def test_only_its_own_links_are_replaced(self):
        run([MARTLET, "envtest-assets", self.environment.assets])
        real = pathlib.Path(self.environment.keys.write("kube-apiserver", "the real one"))
        done = run([MARTLET, "envtest-assets", str(real.parent)], check=False)
        self.assertIn("is not a link to martlet", done.err)
        self.assertEqual(real.read_text(), "the real one")
        self.assertFalse(os.path.lexists(real.parent / "etcd"))


class WithNodes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.admin = Environment(cls.addClassCleanup, {"MARTLET_ENVTEST_NODES": "2"}).admin

    def state(self, name):
        return self.admin.read(f"{PODS}/{name}")["status"]["containerStatuses"][0]["state"]

    def test_pods_run_and_fail(self):
        self.admin.create(PODS, pod("once", restartPolicy="Never"))
        self.admin.create(PODS, pod("probed"))
        self.admin.create(PODS, pod("imageless", "no-image"))
        for name in ("once", "probed"):
            self.admin.until_ready_is(f"{PODS}/{name}", "True")
        self.admin.set_fault(PODS + "/once", "exit=7")
        self.admin.set_fault(PODS + "/probed", "not-ready")
        wait_for("the exit", lambda: self.state("once")["terminated"]["exitCode"] == 7)
        wait_for("the pull fails", lambda: "Pull" in self.state("imageless")["waiting"]["reason"])
        self.admin.until_ready_is(PODS + "/probed", "False")
        self.admin.set_fault(PODS + "/probed", None)
        self.admin.create(PODS, pod("misspelled", "explode"))
        self.admin.until_ready_is(PODS + "/probed", "True")
        wait_for("the warning", lambda: self.admin.read(
            "/api/v1/events?fieldSelector=reason=UnknownFault")["items"])

    def test_a_node_is_added_and_fails(self):
        node = NODES + "/added"
        self.admin.create(PODS, pod("early", nodeName="added"))
        self.admin.create(NODES, {
            "metadata": {"name": "added", "annotations": {"martlet.io/simulated": "true"}},
            "spec": {"taints": [{"key": "apart", "effect": "NoSchedule"}]},
            "status": {"capacity": {"cpu": "3"}}})
        self.admin.until_ready_is(PODS + "/early", "True")
        self.admin.until_ready_is(node, "True")
        allocatable = self.admin.read(node)["status"]["allocatable"]
        self.assertEqual((allocatable["cpu"], allocatable["pods"]), ("3", "110"))
        self.admin.set_fault(node, "not-ready")
        self.admin.until_ready_is(node, "False")

        # Only an agent would end this pod, or make the node ready again.
        self.admin.set_fault(node, "unreachable")
        self.assertEqual(self.admin.ask("DELETE", PODS + "/early")[0], 200)
        self.admin.create(PODS, pod("elsewhere"))
        self.admin.until_ready_is(PODS + "/elsewhere", "True")
        self.assertEqual(self.admin.get(PODS + "/early"), 200)
        self.admin.set_fault(node, None)
        self.admin.until(PODS + "/early", 404)
        self.admin.until_ready_is(node, "True")


class SimulatedCluster(unittest.TestCase):
    def test_many_nodes_and_definitions_without_controllers(self):
        cluster = Cluster(replicas=1, nodes=260,
                          flags=["--runtime", "simulated", "--disable", "controllers,scheduler"])
        self.addCleanup(cluster.close)
        cluster.up()
        admin = Client(cluster, admin=True)
        nodes = admin.ask("GET", NODES)[1]["items"]
        self.assertEqual(len({node["spec"]["podCIDR"] for node in nodes}), 260)
        folder = pathlib.Path(cluster.directory)
        self.assertEqual(list(folder.glob("**/plugins*/pid")), [])
        admin.create(DEFINITIONS, DEFINITION)
        admin.until(WIDGETS, 200)
        self.assertEqual(len(list(folder.glob("**/plugins*/pid"))), 1)

    def test_many_agents_are_refused(self):
        with tempfile.TemporaryDirectory() as folder:
            done = run([MARTLET, "up", "--data-dir", folder, "--nodes", "65"], check=False)
        self.assertIn("more need --runtime simulated", done.err)
