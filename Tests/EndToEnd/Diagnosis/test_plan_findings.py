"""The findings and assumptions of martlet plan, and of the check of an undo."""

import json
import pathlib
import tempfile

from api_client import kubeconfig_of
from cluster import wait_for
from test_plan import Simulated, plain, text, workload


def definition(group, kind):
    plural = kind.lower() + "s"
    schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    result = plain("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"{plural}.{group}",
                   spec={"group": group, "scope": "Namespaced",
                         "names": {"kind": kind, "plural": plural},
                         "versions": [{"name": "v1", "served": True, "storage": True,
                                       "schema": {"openAPIV3Schema": schema}}]})
    result["metadata"]["annotations"] = {"api-approved.kubernetes.io": "unapproved"}
    return result


class FindingTests(Simulated):
    def setUp(self):
        super().setUp()
        self.space = space = self.namespace(self.id().split("test_")[-1].replace("_", "-"))
        self.settings = plain("v1", "ConfigMap", "settings", space, data={"HOST": "db"})
        self.store = workload("store", 1, namespace=space)
        self.container = self.store["spec"]["template"]["spec"]["containers"][0]
        self.container["env"] = [
            {"name": "HOST", "valueFrom": {"configMapKeyRef": {"name": "settings", "key": "HOST"}}}]
        self.service = plain("v1", "Service", "store", space,
                             spec={"selector": {"app": "store"}, "ports": [{"port": 80}]})
        self.front = plain("networking.k8s.io/v1", "Ingress", "front", space, spec={
            "defaultBackend": {"service": {"name": "store", "port": {"number": 80}}}})
        self.apply(self.settings, self.store, self.service, self.front)
        self.wait_ready(1, space)

    def expect(self, findings, *objects, words=(), **options):
        done = self.martlet("plan", "--strict", "-o", "json", "-f", "-", *words,
                            input=text(*objects), **options)
        self.assertEqual((done.code, done.err), (int(bool(findings)), ""), done)
        report = json.loads(done.out)
        self.assertEqual([f"{one['reason']} {one['object']['name']}" for one in report["findings"]],
                         findings)
        return report

    def test_broken_references(self):
        self.expect(["MissingService front"], self.service, words=["--delete"])
        self.expect(["MissingConfigMap store"], self.settings, words=["--delete"])
        self.expect([], self.settings, self.store, self.service, self.front, words=["--delete"])
        self.expect(["MissingKey store"], {**self.settings, "data": {"DB_HOST": "db"}})
        self.service["spec"]["ports"] = [{"port": 8080}]
        self.expect(["MissingServicePort front"], self.service)
        done = self.martlet("plan", "-f", "-", input=text(self.service))
        self.assertEqual(done.code, 0, done)
        self.assertRegex(done.out, r"(?s)finding: ingress/front .* no TCP port 80.*adds 1 finding")
        done = self.martlet("plan", "--delete", "-f", "-", input=text(self.service))
        self.assertRegex(done.out, "next: .*`kubectl --kubeconfig .* get services")
        self.apply(self.service)
        self.expect([], {**self.settings, "data": {"HOST": "other"}})

    def test_references_from_outside_the_namespace(self):
        guard = plain("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "guard",
                      webhooks=[{
                          "name": "guard.example.com", "sideEffects": "None",
                          "admissionReviewVersions": ["v1"],
                          "clientConfig": {"service": {"namespace": self.space, "name": "store"}},
                          "rules": [{"apiGroups": [""], "apiVersions": ["v1"],
                                     "operations": ["CREATE"], "resources": ["pods"]}]}])
        self.expect(["MissingServicePort guard"], guard)
        group = "gateway.networking.k8s.io"
        self.apply(definition(group, "Gateway"), definition(group, "HTTPRoute"))
        self.cluster.kubectl("wait", "crd", "--all", "--for=condition=Established")
        gate = plain(group + "/v1", "Gateway", "gate", self.space, spec={
            "gatewayClassName": "martlet",
            "listeners": [{"name": "web", "allowedRoutes": {"namespaces": {"from": "All"}}}]})
        self.apply(gate, plain(group + "/v1", "HTTPRoute", "far", self.namespace("far"),
                               spec={"parentRefs": [{"name": "gate", "namespace": self.space}]}))
        self.expect(["MissingGateway far"], gate, words=["--delete"])

    def test_what_the_cluster_survives_adds_nothing(self):
        node = self.pods(self.space)[0]["spec"]["nodeName"]
        self.expect([], words=["--drain", node])
        self.expect([], words=["--lose", f"kubernetes.io/hostname={node}"])

    def test_only_assumptions_that_matter(self):
        self.assertEqual(self.expect([], {**self.settings, "data": {"HOST": "b"}})["assumptions"],
                         [])
        starts = "containers that start become ready and keep running"
        self.store["spec"]["replicas"] = 2
        self.assertEqual(self.expect([], self.store)["assumptions"], [starts])
        self.container["image"] = "web:2"
        self.assertEqual(self.expect([], self.store)["assumptions"],
                         [starts, "the image web:2, which no node lists, can be pulled"])

    def test_what_an_operator_may_make_is_assumed(self):
        self.front["spec"]["tls"] = [{"secretName": "tls"}]
        order = plain("example.com/v1", "Order", "one", self.space, spec={"secretName": "other"})
        objects = [self.front, definition("example.com", "Order"), order]
        self.expect(["MissingSecret front"], *objects)
        order["spec"]["secretName"] = "tls"
        self.assertRegex("\n".join(self.expect([], *objects)["assumptions"]),
                         r"^no operator acts on the change of Order\n.*secret/tls")

    def test_operators_of_what_the_change_touches(self):
        [pod] = self.pods(self.space)
        self.apply(definition("example.com", "Shop"))
        self.cluster.kubectl("wait", "crd/shops.example.com", "--for=condition=Established")
        self.apply(plain("example.com/v1", "Shop", "one", self.space))
        self.store["metadata"]["ownerReferences"] = [{
            "apiVersion": "example.com/v1", "kind": "Shop", "name": "one",
            "uid": self.cluster.get_json("shop/one", "-n", self.space)["metadata"]["uid"]}]
        self.apply(self.store, plain("v1", "Service", "primary", self.space,
                                     spec={"ports": [{"port": 80}]}),
                   plain("v1", "Endpoints", "primary", self.space, subsets=[{
                       "addresses": [{"ip": pod["status"]["podIP"]}], "ports": [{"port": 80}]}]))
        wait_for("the slice", lambda: "primary" in self.cluster.kubectl(
            "get", "endpointslices", "-n", self.space).out)
        report = self.expect([], words=["--drain", pod["spec"]["nodeName"]])
        self.assertRegex("\n".join(report["assumptions"]),
                         "no operator acts for shop/one, .*\nno operator acts .* service/primary")

    def test_an_undeclared_port_is_assumed_open(self):
        self.container["ports"] = [{"containerPort": 80}]
        self.service["spec"]["ports"][0]["targetPort"] = 81
        self.assertIn("listen on port 81",
                      self.expect([], self.store, self.service)["assumptions"][-1])

    def test_a_tenant_learns_nothing_of_others(self):
        self.cluster.kubectl("create", "rolebinding", "ada", "-n", self.space,
                             "--clusterrole=admin", "--user=ada")
        ada = kubeconfig_of(self.cluster, "ada")
        wait_for("the binding", lambda: self.martlet(
            "plan", "-f", "-", input=text(self.front), kubeconfig=ada).code == 0)
        self.expect(["MissingService front"], self.service, words=["--delete"], kubeconfig=ada)
        self.front["spec"]["rules"] = [{"host": "shop.test", "http": {"paths": [
            {"path": "/", "pathType": "Prefix", "backend": self.front["spec"]["defaultBackend"]}]}}]
        self.apply({**self.front, "metadata": {"name": "rival", "namespace": "default"}})
        self.addCleanup(self.cluster.kubectl, "delete", "ingress", "rival")
        late = {**self.front, "metadata": {"name": "late", "namespace": self.namespace("later")}}
        self.cluster.kubectl("create", "rolebinding", "ada", "-n", "later",
                             "--clusterrole=admin", "--user=ada")
        self.service["metadata"]["namespace"] = "later"
        self.service["spec"] = {"type": "ExternalName", "externalName": "shop.example"}
        self.assertIn("rival", str(self.expect(["RouteConflict late"], late, self.service)))
        self.assertNotIn("rival",
                         str(self.expect(["Hidden late"], late, self.service, kubeconfig=ada)))

    def test_a_kustomization(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.assertIn("kustomization.yaml", self.martlet("plan", "-k", str(folder)).err)
        (folder / "service.json").write_text(json.dumps(self.service))
        (folder / "kustomization.yaml").write_text("resources: [service.json]")
        self.assertEqual(self.martlet("plan", "--strict", "-k", str(folder)).code, 0)
        self.assertIn("finding: ingress/front",
                      self.martlet("plan", "--delete", "-k", str(folder)).out)
        self.assertIn("-k does not go with -f", self.martlet("plan", "-k", ".", "-f", "-").err)

    def test_an_undo_names_what_it_breaks_and_restarts_none_of_it(self):
        self.apply({**self.settings, "data": {"HOST": "db", "NEW": "db"}})
        self.container["env"][0]["valueFrom"]["configMapKeyRef"]["key"] = "NEW"
        self.apply(self.store)
        self.cluster.kubectl("-n", self.space, "rollout", "status", "deployment/store")
        done = self.martlet("undo", "-n", self.space, "cm/settings", "--dry-run", "-o", "json")
        self.assertIn("cannot start a pod without the key NEW", done.out, done)
        self.assertEqual(json.loads(done.out)["restarts"], [])
