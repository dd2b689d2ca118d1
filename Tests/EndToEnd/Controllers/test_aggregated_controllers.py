"""Autoscalers and the garbage collector on aggregated APIs, and `kubectl top` beside one."""

import pathlib
import unittest

from aggregated_server import WIDGETS, AggregatedServer
from api_client import Client
from cluster import Cluster, run, wait_for
from ingress_objects import BACKEND_ADDRESS
from network import require_isolated_root

SERVICES = "/apis/apiregistration.k8s.io/v1/apiservices"


def api_service(api_version, service):
    group, version = api_version.split("/")
    return {"metadata": {"name": f"{version}.{group}"}, "spec": {
        "group": group, "version": version, "groupPriorityMinimum": 100, "versionPriority": 100,
        "insecureSkipTLSVerify": True, "service": service}}


class AggregatedControllers(unittest.TestCase):
    count = 0

    @classmethod
    def setUpClass(cls):
        require_isolated_root()
        run(["ip", "address", "replace", BACKEND_ADDRESS + "/32", "dev", "lo"])
        cls.cluster = Cluster(replicas=1, flags=["--disable=dns,ingress,proxy"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        pair = pathlib.Path(cls.cluster.scratch, "adapter.pem")
        certificate = run([
            "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
            "-nodes", "-keyout", str(pair), "-subj", "/CN=adapter"]).out
        pair.write_text(pair.read_text() + certificate)
        cls.server = AggregatedServer(pair, (BACKEND_ADDRESS, 0))
        cls.server.start()
        cls.addClassCleanup(cls.server.server_close)
        cls.addClassCleanup(cls.server.shutdown)
        api = Client(cls.cluster, admin=True)
        api.create("/api/v1/namespaces/default/services", {
            "metadata": {"name": "adapter"},
            "spec": {"type": "ExternalName", "externalName": BACKEND_ADDRESS}})
        service = {"namespace": "default", "name": "adapter", "port": cls.server.port}
        for version in WIDGETS, "custom.metrics.k8s.io/v1beta2", "external.metrics.k8s.io/v1beta1":
            api.create(SERVICES, api_service(version, service))
        cls.cluster.kubectl("wait", "--for=condition=Available", "apiservice", "--all")

    def setUp(self):
        self.api = Client(self.cluster, admin=True)
        AggregatedControllers.count += 1
        self.namespace = f"test-{self.count}"
        self.api.create("/api/v1/namespaces", {"metadata": {"name": self.namespace}})
        self.maps = f"/api/v1/namespaces/{self.namespace}/configmaps"

    def kubectl(self, *arguments, **options):
        return self.cluster.kubectl("-n", self.namespace, *arguments, **options)

    def config_map(self, name, *owners):
        """Returns an owner reference to the new ConfigMap."""
        made = self.api.create(self.maps, {"metadata": {"name": name, "ownerReferences": owners}})
        return {"apiVersion": "v1", "kind": "ConfigMap", "name": name,
                "uid": made["metadata"]["uid"], "blockOwnerDeletion": True}

    def delete_map(self, name, propagation):
        self.api.ask("DELETE", f"{self.maps}/{name}", {"propagationPolicy": propagation})
        self.api.until(f"{self.maps}/{name}", 404)

    def widget(self, name):
        return self.server.widgets.get((self.namespace, name))

    def autoscale(self, name, metric):
        self.kubectl("create", "deployment", name, "--image=host", "--", "sleep", "600")
        self.kubectl("rollout", "status", "deployment", name)
        self.api.create(
            f"/apis/autoscaling/v2/namespaces/{self.namespace}/horizontalpodautoscalers",
            {"metadata": {"name": name}, "spec": {
                "maxReplicas": 3, "metrics": [metric],
                "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": name}}})

    def await_size(self, name, replicas):
        path = f"/apis/apps/v1/namespaces/{self.namespace}/deployments/{name}"
        wait_for(f"{replicas} replicas of {name}",
                 lambda: self.api.ask("GET", path)[1]["spec"]["replicas"] == replicas)

    def test_autoscalers_follow_an_adapter(self):
        def each_pod(query):
            path = f"/api/v1/{base}pods?labelSelector={query['labelSelector']}"
            return [{"describedObject": {"name": pod["metadata"]["name"]}, "value": "30"}
                    for pod in Client(self.cluster, admin=True).ask("GET", path)[1]["items"]]

        base = f"namespaces/{self.namespace}/"
        self.server.metrics |= {
            base + "pods/*/requests": each_pod,
            base + "services/front/hits": lambda query: [{"value": "20"}],
            base + "queue|length": lambda query: [{"value": "15"}] * 2 * (
                query["labelSelector"] == "queue=orders")}
        target = {"type": "AverageValue", "averageValue": "10"}
        self.autoscale("pods", {"type": "Pods", "pods": {
            "metric": {"name": "requests"}, "target": target}})
        self.autoscale("object", {"type": "Object", "object": {
            "describedObject": {"apiVersion": "v1", "kind": "Service", "name": "front"},
            "metric": {"name": "hits"}, "target": target}})
        self.autoscale("external", {"type": "External", "external": {"target": target, "metric": {
            "name": "queue|length", "selector": {"matchLabels": {"queue": "orders"}}}}})
        self.autoscale("unknown", {"type": "External", "external": {
            "metric": {"name": "other"}, "target": target}})
        for name, replicas in ("pods", 3), ("object", 2), ("external", 3):
            self.await_size(name, replicas)
        self.assertRegex(self.kubectl("get", "hpa", "pods").out, r" 30/10 ")
        wait_for("the adapter's message",
                 lambda: "no such series" in self.kubectl("describe", "hpa", "unknown").out)

    def test_a_stored_owner_takes_its_aggregated_dependents_along_unless_it_orphans_them(self):
        keeper = self.config_map("keeper")
        for how in "Background", "Foreground", "Orphan":
            owner = self.config_map(how.lower())
            self.server.add(self.namespace, how, owner)
            self.server.add(self.namespace, how + "-shared", owner, keeper)
            self.delete_map(how.lower(), how)
        # These two owners went only after their dependents were dealt with.
        self.assertIsNone(self.widget("Foreground"))
        self.assertEqual(self.widget("Orphan")["ownerReferences"], [])
        wait_for("the dependent to go", lambda: self.widget("Background") is None)
        for how in "Background", "Foreground", "Orphan":
            wait_for(f"one owner after {how}",
                     lambda how=how: self.widget(how + "-shared")["ownerReferences"] == [keeper])

    def test_an_aggregated_owner_takes_its_dependents_along_unless_it_orphans_them(self):
        self.server.unlisted.add("new")
        for name in "background", "foreground", "orphan", "new":
            owner = self.server.add(self.namespace, name)
            self.config_map(name, owner)
            self.server.add(self.namespace, name + "-child", owner)
        for how in "Background", "Foreground", "Orphan":
            self.server.remove(self.namespace, how.lower(), how)
        for name in "background", "foreground":
            self.api.until(f"{self.maps}/{name}", 404)
        wait_for("the owners and their children to go", lambda: {
            name for namespace, name in self.server.widgets.copy() if namespace == self.namespace
        } == {"orphan-child", "new", "new-child"})
        self.assertEqual(self.widget("orphan-child")["ownerReferences"], [])
        self.assertNotIn(
            "ownerReferences", self.api.ask("GET", self.maps + "/orphan")[1]["metadata"])
        self.assertEqual(self.api.get(self.maps + "/new"), 200)

    def test_a_missing_name_or_uid_does_not_show_that_an_owner_is_gone(self):
        keeper = self.config_map("keeper")
        with self.server.lock:
            blank = self.server.add(self.namespace, "blank")
            self.widget("blank")["uid"] = ""
        owners = {"no-uid": {**keeper, "uid": ""}, "no-name": {**keeper, "name": ""},
                  "of-blank": blank}
        for name, owner in owners.items():
            self.server.add(self.namespace, name, owner)
        # This owner goes only after a scan and its writes.
        self.server.add(self.namespace, "witness", self.config_map("going"))
        self.delete_map("going", "Foreground")
        self.assertEqual([name for name in owners if self.widget(name) is None], [])

    def test_a_namespace_is_emptied_before_it_goes(self):
        self.server.add("default", "bystander")
        for number in range(7):
            self.server.add(self.namespace, f"w{number}")
        self.api.ask("DELETE", f"/api/v1/namespaces/{self.namespace}")
        self.api.until(f"/api/v1/namespaces/{self.namespace}", 404)
        self.assertNotIn(self.namespace, [namespace for namespace, _ in self.server.widgets])
        self.assertIn(("default", "bystander"), self.server.widgets)

    def test_a_namespace_reports_what_holds_it_up(self):
        def failures():
            conditions = self.api.ask("GET", path)[1]["status"].get("conditions", [])
            return " ".join(f"{one['reason']}: {one['message']}" for one in conditions
                            if one["type"].endswith("Failure") and one["status"] == "True")

        path = f"/api/v1/namespaces/{self.namespace}"
        admission = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic"
        self.config_map("kept")
        self.config_map("other")
        self.api.create(admission + "ies", {"metadata": {"name": "keep"}, "spec": {
            "matchConstraints": {"resourceRules": [{
                "apiGroups": [""], "apiVersions": ["v1"], "operations": ["DELETE"],
                "resources": ["configmaps"], "resourceNames": ["kept"]}]},
            "validations": [{"expression": "false", "message": "it is precious"}]}})
        self.api.create(admission + "ybindings", {"metadata": {"name": "keep"}, "spec": {
            "policyName": "keep", "validationActions": ["Deny"]}})
        wait_for("the policy", lambda: self.api.ask(
            "DELETE", self.maps + "/kept?dryRun=All")[0] == 422)
        self.server.add(self.namespace, "w")
        self.server.locked.add(self.namespace)
        self.api.ask("DELETE", path)
        wait_for("the policy's refusal", lambda: "it is precious" in failures())
        self.assertRegex(failures(), "^ContentDeletionFailed: .*kept")
        self.assertEqual(self.api.get(self.maps + "/other"), 404)
        self.api.ask("DELETE", admission + "ybindings/keep")
        wait_for("the API's refusal", lambda: "widgets are locked" in failures())
        self.server.is_broken = True
        self.addCleanup(setattr, self.server, "is_broken", False)
        wait_for("the failed list", lambda: "the disk is gone" in failures())
        self.assertRegex(failures(), f"^DiscoveryFailed: .*{WIDGETS}")
        self.server.locked.clear()
        self.server.is_broken = False
        self.api.until(path, 404)

    def test_apis_that_never_come_up_break_neither_top_nor_deletion(self):
        # What metrics-server's manifests leave behind when its image or the kubelets are missing.
        self.kubectl("create", "service", "clusterip", "metrics-server", "--tcp=443:10250")
        service = {"namespace": self.namespace, "name": "metrics-server"}
        for version in "metrics.k8s.io/v1beta1", "down.example.com/v1":
            made = self.api.create(SERVICES, api_service(version, service))
            path = f"{SERVICES}/{made['metadata']['name']}"
            self.addCleanup(self.api.ask, "DELETE", path)
            wait_for("its status",
                     lambda path=path: "MissingEndpoints" in str(self.api.ask("GET", path)))
        wait_for("the node's usage", lambda: "node-1" in self.kubectl("top", "nodes").out)
        self.config_map("owner")
        self.delete_map("owner", "Foreground")
        self.api.ask("DELETE", f"/api/v1/namespaces/{self.namespace}")
        self.api.until(f"/api/v1/namespaces/{self.namespace}", 404)
