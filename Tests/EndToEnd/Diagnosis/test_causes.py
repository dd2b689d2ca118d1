"""`martlet why` names the change behind what only running programs show, and what nearly fits."""

import json
import unittest

from cluster import MARTLET, Cluster, run, wait_for
from images import require_containerd
from pods import IDLE, container, resource

PATIENCE = 240
SERVE = "mkdir -p /tmp/w; echo hello >/tmp/w/index.html; exec httpd -f -p $PORT -h /tmp/w"
CALL = "while sleep 2; do wget -qO- $URL; done"
FILL = "dd if=/dev/zero of=/tmp/cache bs=1M count=8; exec sleep 9999"


def workload(name, script, kind="Deployment", **variables):
    main = container(script, env=[{"name": key, "value": one} for key, one in variables.items()])
    return resource(kind, name, apiVersion="apps/v1", spec={
        "selector": {"matchLabels": {"app": name}},
        "template": {"metadata": {"labels": {"app": name}},
                     "spec": {"terminationGracePeriodSeconds": 1, "containers": [main]}}})


def service(name):
    return resource("Service", name,
                    spec={"selector": {"app": name}, "ports": [{"port": 80, "targetPort": 8080}]})


def policy(rule):
    return resource("NetworkPolicy", "wall", apiVersion="networking.k8s.io/v1",
                    spec={"podSelector": {"matchLabels": {"app": "api"}}, "ingress": [rule]})


class Causes(unittest.TestCase):
    """Each mistake has its own namespace, and a harmless change after it."""

    @classmethod
    def setUpClass(cls):
        require_containerd()
        cls.cluster = Cluster(replicas=1, flags=["--runtime=containerd"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up(seconds=300)
        api = [workload("api", SERVE, PORT="8080"), service("api")]
        web = workload("web", CALL, URL="http://api/")
        applications = {
            "policy": [*api, web], "idle": [*api, web], "typo": [*api, web], "port": [*api, web],
            "moved": api, "back": api, "front": [workload("web", CALL, URL="http://api.back/")],
            "full": [workload("web", FILL), workload("db", FILL, "StatefulSet")]}
        for namespace, objects in applications.items():
            cls.kubectl(namespace, "create namespace " + namespace)
            cls.create(namespace, *objects)
        for namespace, objects in applications.items():
            for one in objects:
                if one["kind"] != "Service":
                    name = one["metadata"]["name"]
                    cls.kubectl(namespace, f"rollout status {one['kind']}/{name}")
        cls.create("policy", policy({"ports": [{"port": 80}]}))
        cls.create("back", policy(
            {"from": [{"namespaceSelector": {"matchLabels": {"name": "front"}}}]}))
        cls.kubectl("idle", "scale deploy/api --replicas=0")
        cls.kubectl("typo", "set env deploy/web URL=http://apj/")
        cls.kubectl("port", "set env deploy/web URL=http://api:8080/")
        cls.kubectl("moved", "set env deploy/api PORT=3000")
        cls.kubectl("full", "set resources deploy/web sts/db --limits=ephemeral-storage=4Mi")
        for namespace in applications:
            cls.kubectl(namespace, "label deployments --all team=a")

    @classmethod
    def kubectl(cls, namespace, line, **options):
        return cls.cluster.kubectl("-n", namespace, *line.split(), timeout=PATIENCE, **options)

    @classmethod
    def create(cls, namespace, *objects):
        cls.kubectl(namespace, "create -f -",
                    input=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def expect(self, namespace, subject, pattern, command):
        def check():
            done = run([MARTLET, "why", subject, "-n", namespace, "-o", "json", "--kubeconfig",
                        self.cluster.directory + "/kubeconfig"])
            items = json.loads(done.out)["items"]
            self.assertEqual(len(items), 1, items)
            self.assertRegex("; ".join([items[0]["message"], *items[0]["evidence"]]), pattern)
            return items[0]["cause"]
        cause = wait_for("the finding", check, PATIENCE, every=1)
        self.assertEqual(cause.get("command"), command, cause)

    def test_a_policy_that_allows_the_port_of_the_service(self):
        self.expect("policy", "deploy/web", "wall blocks it.*only port 80.*arrives at port 8080",
                    "kubectl create")

    def test_a_policy_in_another_namespace(self):
        self.expect("front", "deploy/web", "wall blocks it.*namespace/front has .*not name=front",
                    "kubectl create")

    def test_a_backend_that_is_scaled_to_zero(self):
        self.expect("idle", "deploy/web", "service/api, which has no pod", "kubectl scale")

    def test_a_mistyped_host(self):
        self.expect("typo", "deploy/web", "looks up apj.*similar name exists: service/api",
                    "kubectl set env")

    def test_a_call_to_the_port_of_the_pod(self):
        self.expect("port", "deploy/web", "service/api, which has no port 8080", "kubectl set env")

    def test_a_program_that_moved_to_another_port(self):
        self.expect("moved", "svc/api", "where nothing listens.*3000", "kubectl set env")

    def test_pods_that_keep_being_evicted(self):
        for subject in "deploy/web", "sts/db":
            self.expect("full", subject, "was evicted.*limit of 4Mi", "kubectl set resources")

    def test_a_secret_in_another_namespace(self):
        self.kubectl("default", "create secret generic login")
        self.kubectl("needy", "create namespace needy")
        main = container(IDLE, envFrom=[{"secretRef": {"name": "login"}}])
        self.create("needy", resource("Pod", "app", spec={"containers": [main]}))
        self.expect("needy", "pod/app", "secret/login exists in default", "kubectl create")
        self.kubectl("needy", "create clusterrole spaces --verb=list --resource=namespaces")
        self.kubectl("needy", "create clusterrolebinding spaces --clusterrole=spaces --user=ada")
        self.kubectl("needy", "create rolebinding own --clusterrole=admin --user=ada")
        seen = run([MARTLET, "why", "-n", "needy", "-o", "json", "--as", "ada", "--kubeconfig",
                    self.cluster.directory + "/kubeconfig"]).out
        self.assertIn("MissingSecret", seen)
        self.assertNotIn("exists in", seen)
