"""Upstream's control plane and kubelet take a cluster over, by the runbook's commands."""

import json
import os
import unittest

import kubeadm
from cluster import Cluster, run, wait_for
from hosts import Lan, is_ready
from images import require_containerd
from pods import IDLE, container, mount, resource

HELM = os.environ.get("MARTLET_TEST_HELM", "helm")
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
DEFINITION = resource(
    "CustomResourceDefinition", "widgets.example.com", apiVersion="apiextensions.k8s.io/v1", spec={
        "group": "example.com", "scope": "Namespaced",
        "names": {"kind": "Widget", "plural": "widgets"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": {
            "openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]})


def workload(kind, name, main, **spec):
    return resource(kind, name, apiVersion="apps/v1", spec={
        "selector": {"matchLabels": {"app": name}}, **spec,
        "template": {"metadata": {"labels": {"app": name}},
                     "spec": {"containers": [main], "terminationGracePeriodSeconds": 1}}})


def job(script, **spec):
    main = container(script, volumeMounts=[mount("d", "/d")] if spec else [])
    return {"backoffLimit": 0,
            "template": {"spec": {"restartPolicy": "Never", "containers": [main], **spec}}}


OBJECTS = [
    workload("Deployment", "web", container(IDLE, resources={"requests": {"cpu": "0.01"}})),
    workload("DaemonSet", "agent", container(IDLE)),
    workload("StatefulSet", "db",
             container("echo started >>/d/starts; " + IDLE, volumeMounts=[mount("d", "/d")]),
             volumeClaimTemplates=[{"metadata": {"name": "d"}, "spec": CLAIM}]),
    resource("PersistentVolumeClaim", "runs", spec=CLAIM),
    resource("Job", "seed", apiVersion="batch/v1", spec=job(
        "echo ran >>/d/runs",
        volumes=[{"name": "d", "persistentVolumeClaim": {"claimName": "runs"}}])),
    resource("Job", "tidied", apiVersion="batch/v1", spec=job("true")),
    resource("Job", "failed", apiVersion="batch/v1", spec=job("false")),
    resource("CronJob", "rare", apiVersion="batch/v1",
             spec={"schedule": "0 0 29 2 *", "jobTemplate": {"spec": job("true")}}),
    resource("Service", "web", spec={
        "type": "LoadBalancer", "selector": {"app": "web"},
        "ports": [{"port": 81, "nodePort": 30081}]}),
    resource("Ingress", "web", apiVersion="networking.k8s.io/v1",
             spec={"defaultBackend": {"service": {"name": "web", "port": {"number": 81}}}}),
    resource("HorizontalPodAutoscaler", "web", apiVersion="autoscaling/v2", spec={
        "maxReplicas": 1,
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}}),
    resource("PodDisruptionBudget", "db", apiVersion="policy/v1",
             spec={"minAvailable": 1, "selector": {"matchLabels": {"app": "db"}}}),
    resource("ResourceQuota", "most", spec={"hard": {"pods": "50"}}),
    resource("Secret", "key", stringData={"password": "hunter2"}),
    resource("ServiceAccount", "robot"),
    {**resource("Secret", "robot", type="kubernetes.io/service-account-token"),
     "metadata": {"name": "robot", "annotations": {"kubernetes.io/service-account.name": "robot"}}},
    resource("Widget", "one", apiVersion="example.com/v1", spec={"size": 0.5, "text": "<é>"})]


def create(kubectl, *objects, namespace="shop"):
    kubectl("create", "-n", namespace, "--validate=false", "-f-",
            input=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))


def write_chart(home):
    (home / "chart/templates").mkdir(parents=True)
    (home / "chart/Chart.yaml").write_text("{apiVersion: v2, name: site, version: 1.0.0}")
    (home / "chart/templates/map.yaml").write_text(
        json.dumps(resource("ConfigMap", "site", data={"word": "{{ .Values.word }}"})))


def everything(host):
    """All stored objects that both sides serve, by kind, namespace and name."""
    names = [name for name in host.kubectl("api-resources", "--verbs=watch", "-oname").out.split()
             if not name.startswith(("events", "apiservices"))]
    return {(one["kind"], one["metadata"].get("namespace", ""), one["metadata"]["name"]): one
            for one in host.get(",".join(names), "-A")["items"]}


@unittest.skipUnless(kubeadm.is_installed(), "needs upstream's programs")
class MoveToKubernetes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_containerd()
        lan = Lan()
        cls.addClassCleanup(lan.close)
        cls.host = host = lan.add("one")
        host.start("server", "--cluster-init", "--runtime=process", "--secrets-encryption").ready()
        cls.fill()
        cls.before = everything(host)
        cls.output, cls.upstream = kubeadm.move_out(host, [host], cls.addClassCleanup)
        cls.upstream.add_kubelet(host)
        cls.await_controllers()
        cls.after = everything(host)

    @classmethod
    def fill(cls):
        host = cls.host
        host.kubectl("create", "namespace", "shop")
        create(host.kubectl, DEFINITION)
        wait_for("widgets", lambda: host.kubectl("get", "widgets"))
        create(host.kubectl, *OBJECTS)
        write_chart(host.home)
        for word in "first", "second":
            host.run(HELM, "upgrade", "--install", "-n", "shop", "site", "chart",
                     "--set=word=" + word)
        host.run("martlet", "access", "grant", "ann", "--role=view", "--namespace=shop",
                 "--data-dir=/var/lib/martlet")
        host.kubectl("set", "env", "-n", "shop", "deployment/web", "VERSION=2")
        for name in "deployment/web", "daemonset/agent", "statefulset/db":
            host.kubectl("rollout", "status", "-n", "shop", name)
        host.kubectl("wait", "-n", "shop", "job/seed", "job/tidied", "--for=condition=Complete")
        host.kubectl("wait", "-n", "shop", "job/failed", "--for=condition=Failed")
        host.kubectl("delete", "pods", "-n", "shop", "-l", "job-name=tidied")
        wait_for("the old pod is gone", lambda: len(host.get("pods", "-n", "shop")["items"]) == 5)
        # The token in the Secret keeps the signature of the first key.
        host.run("openssl", "genrsa", "-out", "new.key", "2048")
        host.stop()
        host.start("server", "--service-account-signing-key-file=new.key").ready()
        cls.token = host.kubectl("create", "token", "-n", "shop", "robot").out.strip()

    @classmethod
    def await_controllers(cls):
        """Each controller has seen the old objects when it has acted on a newer one."""
        host = cls.host
        host.kubectl("create", "namespace", "later")
        orphan = resource("ConfigMap", "orphan")
        orphan["metadata"]["ownerReferences"] = [
            {"apiVersion": "v1", "kind": "Secret", "name": "none", "uid": "none"}]
        create(host.kubectl, orphan,
               resource("Job", "new", apiVersion="batch/v1", spec=job("true")),
               *(workload(kind, kind.lower(), container(IDLE))
                 for kind in ("Deployment", "DaemonSet", "StatefulSet")), namespace="later")

        def has_acted():
            phases = [one["status"]["phase"] for one in host.get("pods", "-n", "later")["items"]]
            return (sorted(phases) == ["Running"] * 3 + ["Succeeded"]
                    and "orphan" not in host.kubectl("get", "configmaps", "-n", "later").out)

        cls.upstream.until("the controllers act", has_acted)
        cls.upstream.until("the old pods run on the kubelet", lambda: all(
            is_ready(one) and one["status"]["podIP"].startswith("10.88.")
            for one in host.get("pods", "-n", "shop", "-l", "app")["items"]))

    def test_only_martlets_own_objects_are_gone(self):
        gone = {(kind, name.rsplit(":", 1)[0]) for (kind, space, name), old in self.before.items()
                if self.after.get((kind, space, name), {}).get("metadata", {}).get("uid")
                != old["metadata"]["uid"]}
        self.assertEqual(gone, {
            ("Service", "kube-dns"), ("Endpoints", "kube-dns"), ("EndpointSlice", "kube-dns"),
            ("IPAddress", "10.96.0.10"), ("IngressClass", "martlet"),
            ("ClusterRole", "martlet:access:ann"), ("RoleBinding", "martlet:access:ann")})
        self.assertEqual(self.after["Service", "kube-system", "kube-dns"]["spec"]["selector"],
                         {"k8s-app": "kube-dns"})
        for kind in "Node", "PersistentVolume", "PersistentVolumeClaim", "StorageClass", "Service":
            for key, one in self.after.items():
                if key[0] == kind:
                    self.assertNotIn("martlet.io/", json.dumps(one), key)
        conditions = self.after["Node", "", "one"]["status"]["conditions"]
        self.assertEqual({one["type"] for one in conditions},
                         {"Ready", "MemoryPressure", "DiskPressure", "PIDPressure"})

    def test_the_controllers_create_and_change_nothing(self):
        def shop(objects):
            return {key: (one["metadata"].get("ownerReferences"), one.get("spec"), one.get("data"))
                    for key, one in objects.items() if key[1] == "shop" and ":ann:" not in key[2]}

        self.maxDiff = None
        self.assertEqual(shop(self.after), shop(self.before))
        for name in "seed", "tidied", "failed":
            key = "Job", "shop", name
            self.assertEqual(self.after[key]["status"], self.before[key]["status"])

    def test_volumes_keep_their_data_and_the_job_has_run_once(self):
        self.assertEqual(
            self.host.kubectl("exec", "-n", "shop", "db-0", "--", "cat", "/d/starts").out,
            "started\nstarted\n")
        name = self.after["PersistentVolumeClaim", "shop", "runs"]["spec"]["volumeName"]
        path = self.after["PersistentVolume", "", name]["spec"]["local"]["path"]
        self.assertEqual(self.host.run("cat", path + "/runs").out, "ran\n")
        self.host.kubectl("apply", "-f-", input=json.dumps(resource(
            "StorageClass", "local-path", apiVersion="storage.k8s.io/v1",
            provisioner="rancher.io/local-path", volumeBindingMode="WaitForFirstConsumer")))

    def test_addresses_and_node_ports_are_still_taken(self):
        address = self.before["Service", "shop", "web"]["spec"]["clusterIP"]
        for spec in ({"clusterIP": address, "ports": [{"port": 1}]},
                     {"type": "NodePort", "ports": [{"port": 1, "nodePort": 30081}]}):
            with self.assertRaisesRegex(AssertionError, "already allocated"):
                create(self.host.kubectl, resource("Service", "rival", spec=spec))

    def test_old_tokens_work(self):
        stored = self.host.kubectl("get", "secret/robot", "-n", "shop",
                                   "-ogo-template={{.data.token | base64decode}}").out
        (self.host.home / "empty").touch()
        for token in self.token, stored:
            self.assertIn("system:serviceaccount:shop:robot", self.host.kubectl(
                "--kubeconfig=empty", "--server", self.host.url, "--token", token,
                "--certificate-authority=/var/lib/martlet/pki/api-ca.crt", "auth", "whoami").out)

    def test_helm_rolls_back_to_a_release_from_before(self):
        self.host.run(HELM, "rollback", "-n", "shop", "site", "1")
        self.assertEqual(self.host.get("configmap/site", "-n", "shop")["data"], {"word": "first"})

    def test_the_file_is_private_and_its_secrets_are_encrypted(self):
        file = self.host.home / "cluster.db"
        self.assertEqual(file.stat().st_mode & 0o777, 0o600)
        self.assertEqual(self.after["Secret", "shop", "key"]["data"], {"password": "aHVudGVyMg=="})
        self.assertFalse(b"aHVudGVyMg" in file.read_bytes())

    def test_a_watch_from_before_must_list_again(self):
        version = self.before["Secret", "shop", "key"]["metadata"]["resourceVersion"]
        self.assertIn("too old", self.host.kubectl(
            "get", "--raw", f"/api/v1/pods?watch=1&timeoutSeconds=5&resourceVersion={version}").out)

    def test_the_output_says_what_is_needed(self):
        for text in ("--service-cluster-ip-range=10.96.0.0/16", "10.244.0.0/16", "api-ca.key",
                     "secretbox key named martlet", "2 local volumes", "the grants of ann",
                     "its signing keys from service-account-keys.pem",
                     "a load balancer, an ingress controller, metrics-server"):
            self.assertIn(text, self.output)


class LocalCluster(unittest.TestCase):
    def test_the_export_names_its_settings_and_needs_every_object(self):
        cluster = Cluster(nodes=0, replicas=1, flags=[
            "--service-node-port-range=20000-20099", "--service-account-issuer=https://own.test"])
        self.addCleanup(cluster.close)
        cluster.up()
        cluster.kubectl("create", "secret", "generic", "key", "--from-literal=password=hunter2")
        file = cluster.scratch + "/out/cluster.db"
        os.mkdir(os.path.dirname(file))
        output = cluster.store("export", "--kubernetes", file).out
        self.assertNotIn("encrypted", output)
        self.assertIn(" --service-account-issuer=https://own.test"
                      " --service-account-issuer=https://kubernetes.default.svc.cluster.local"
                      " --service-node-port-range=20000-20099\n", output)
        self.assertEqual(run(["grep", "-c", "aHVudGVyMg", file]).out, "1\n")
        os.remove(file)
        cluster.store("put", "/registry/example.com/widgets/one", "junk")
        done = cluster.store("export", "--kubernetes", file, check=False)
        self.assertEqual(done.code, 1)
        self.assertIn("nothing is exported: /registry/example.com/widgets/one: ", done.err)
        self.assertEqual(os.listdir(os.path.dirname(file)), [])
