"""Client-side and server-side apply, and the API's self-description, as kubectl uses them."""

import json
import unittest

from cluster import Cluster, wait_for


def deployment(name, container=None, volume=None, **spec):
    labels = {"app": name}
    pod = {"containers": [{"name": "c", "image": "one", **(container or {})}]}
    if volume:
        pod["volumes"] = [{"name": "v", **volume}]
    return {
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
        "spec": {"replicas": 0, "selector": {"matchLabels": labels},
                 "template": {"metadata": {"labels": labels}, "spec": pod}, **spec}}


def service(name, **spec):
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec}


class Apply(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()

    def send(self, manifest, *command):
        return json.loads(self.cluster.kubectl(
            *(command or ["apply"]), "-f", "-", "-o", "json", "--show-managed-fields",
            input=json.dumps(manifest)).out)

    def test_server_side_apply_takes_over_and_reports_conflicts(self):
        self.send(deployment("web", {"workingDir": "/old"}))
        wait_for("the controller's last write", lambda: "NewReplicaSetAvailable" in json.dumps(
            self.cluster.get_json("deployment", "web")))
        wanted = deployment("web", {"image": "two"})
        self.send(wanted, "apply", "--server-side")
        live = self.cluster.get_json("deployment", "web")
        container = live["spec"]["template"]["spec"]["containers"][0]
        self.assertEqual((container["image"], container.get("workingDir")), ("two", None))

        self.cluster.kubectl("scale", "deployment", "web", "--replicas=1")
        refused = self.cluster.kubectl(
            "apply", "--server-side", "-f", "-", input=json.dumps(wanted), check=False)
        self.assertIn('with subresource "scale" using apps/v1: .spec.replicas', refused.err)
        forced = self.send(wanted, "apply", "--server-side", "--force-conflicts")
        self.assertEqual(forced["spec"]["replicas"], 0)

    def test_ports_that_differ_only_in_protocol(self):
        for extra in (9153, 9154):
            pairs = [(53, "UDP"), (53, "TCP"), (extra, "TCP")]
            ports = [{"containerPort": port, "protocol": protocol} for port, protocol in pairs]
            spec = self.send(deployment("dns", {"ports": ports}))["spec"]
            self.assertEqual(spec["template"]["spec"]["containers"][0]["ports"], ports)
            ports = [{"name": f"p{index}", "port": port, "protocol": protocol, "targetPort": port}
                     for index, (port, protocol) in enumerate(pairs)]
            self.assertEqual(self.send(service("dns", ports=ports))["spec"]["ports"], ports)

    def test_changing_a_volume_source_and_the_strategy(self):
        rolling = {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 1}}
        self.send(deployment("kinds", volume={"configMap": {"name": "m"}}, strategy=rolling))
        spec = self.send(
            deployment("kinds", volume={"emptyDir": {}}, strategy={"type": "Recreate"}))["spec"]
        self.assertEqual(spec["strategy"], {"type": "Recreate"})
        self.assertEqual(spec["template"]["spec"]["volumes"], [{"name": "v", "emptyDir": {}}])

    def test_a_node_port_lasts_as_long_as_the_type(self):
        manifest = service("exposed", type="NodePort", ports=[{"port": 80}])
        first = self.send(manifest)["spec"]
        self.assertEqual(self.send(manifest, "replace", "--save-config")["spec"], first)
        manifest["spec"]["type"] = "ClusterIP"
        self.assertNotIn("nodePort", self.send(manifest)["spec"]["ports"][0])

    def test_explain_reads_both_openapi_versions(self):
        for form in ("plaintext", "plaintext-openapiv2"):
            text = self.cluster.kubectl(
                "explain", "cronjob.spec.jobTemplate.spec.template.spec.containers", "-o", form).out
            self.assertIn("The image to run", text)

    def test_pod_subresources(self):
        def cpu(amount):
            return [{"name": "c", "image": "one", "resources": {"requests": {"cpu": amount}}}]

        self.send({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"},
                   "spec": {"schedulerName": "nobody", "containers": cpu("100m")}})
        patch = ["patch", "pod", "p", "-p", json.dumps({"spec": {"containers": cpu("200m")}})]
        self.assertIn("Forbidden", self.cluster.kubectl(*patch, check=False).err)
        self.assertEqual(self.cluster.kubectl(*patch, "--subresource=resize").err, "")
        self.cluster.kubectl("debug", "p", "--image=tools", "--container=d", "--profile=baseline")
        spec = self.cluster.get_json("pod", "p")["spec"]
        self.assertEqual(spec["containers"][0]["resources"], {"requests": {"cpu": "200m"}})
        self.assertEqual([one["name"] for one in spec["ephemeralContainers"]], ["d"])
