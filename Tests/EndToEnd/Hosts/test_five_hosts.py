"""Three servers and two agents from the package, on containerd and VXLAN. Two get cut off."""

import json
import tempfile
import unittest

from cluster import run, wait_for
from gateway_objects import definitions, gateway, listener
from hosts import Lan, is_ready
from images import BUSYBOX, require_containerd
from ingress_objects import ingress
from packaged import LINK_SECONDS, packages

EXTRA_SECONDS = LINK_SECONDS
SERVE = ("mkdir /tmp/www; cd /tmp/www; echo $NODE >index.html; head -c 300000 /dev/zero >large;"
         " exec httpd -f -p 8080")
# The pods leave a lost node at once instead of after five minutes.
TOLERATION = {"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute",
              "tolerationSeconds": 0}
WEB = {"matchLabels": {"app": "web"}}


class FiveHostTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_containerd()
        folder = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="martlet-package-"))
        run(["dpkg-deb", "-x", packages(folder)[-1], folder])
        cls.lan = Lan(programs=folder + "/usr/bin")
        cls.addClassCleanup(cls.lan.close)
        cls.s1, cls.s2, cls.s3, cls.a1, cls.a2 = map(cls.lan.add, ["s1", "s2", "s3", "a1", "a2"])
        cls.s1.start("server", "--cluster-init").ready()
        # The agents come first, so that they are connected to the server that will be cut off.
        for role, hosts in [("agent", [cls.a1, cls.a2]), ("server", [cls.s2, cls.s3])]:
            for host in [host.join(role, cls.s1) for host in hosts]:
                host.ready()

    def shell(self, pod, command, server=None):
        return (server or self.s2).kubectl("exec", pod, "--", "sh", "-c", command + "; true").out

    def fetch(self, pod, target="web", times=1):
        """The nodes whose pods answered."""
        command = f"for i in $(seq {times}); do timeout 2 wget -qO- http://{target}/; done"
        return self.shell(pod, command).split()

    def serving(self):
        return [pod for pod in self.s2.get("pods", "-l", "app=web")["items"]
                if is_ready(pod) and "deletionTimestamp" not in pod["metadata"]]

    def publish(self):
        def apply(*items):
            return self.s2.kubectl("apply", "-f", "-", input=json.dumps(
                {"apiVersion": "v1", "kind": "List", "items": items}))

        apply(*definitions())
        wait_for("the Gateway API", lambda: apply(
            ingress("web", "web"), gateway("web", listener("http", 80))), every=0.5)
        self.wait_for_addresses(self.s1, self.s2, self.s3)

    def wait_for_addresses(self, *hosts):
        def listed():
            points = self.s2.get("ingress", "web")["status"]["loadBalancer"]["ingress"]
            addresses = self.s2.get("gateway", "web")["status"]["addresses"]
            return [{one["ip"] for one in points}, {one["value"] for one in addresses}]

        wait_for("the statuses", lambda: listed() == [{host.address for host in hosts}] * 2,
                 every=0.5)

    def test_1_services_and_dns_work_across_hosts(self):
        wait_for("three voters", lambda: self.s2.voters() == ["s1", "s2", "s3"])
        container = {
            "name": "main", "image": BUSYBOX, "command": ["sh", "-c", SERVE],
            "env": [{"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}]}
        spread = {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "labelSelector": WEB,
                  "whenUnsatisfiable": "DoNotSchedule", "nodeTaintsPolicy": "Honor"}
        wait_for("no taints", lambda: not any(
            node["spec"].get("taints") for node in self.s2.get("nodes")["items"]))
        self.s2.create("Deployment", "web", {"replicas": 5, "selector": WEB, "template": {
            "metadata": {"labels": {"app": "web"}},
            "spec": {"containers": [container], "tolerations": [TOLERATION],
                     "topologySpreadConstraints": [spread], "terminationGracePeriodSeconds": 1}}},
            "apps/v1")
        service = self.s2.create("Service", "web", {
            "type": "NodePort", "selector": {"app": "web"},
            "ports": [{"port": 80, "targetPort": 8080, "nodePort": 30080}]})
        for name in ("friend", "stranger"):
            self.s2.create("Pod", name, {"nodeName": "a2", "containers": [container]})
        everyone = {host.name for host in self.lan.machines}
        wait_for("five pods", lambda: len(self.serving()) == 5)
        wait_for("all answer", lambda: set(self.fetch("friend", times=40)) == everyone)
        for pod in self.serving():
            size = self.shell("friend", f"wget -qO- {pod['status']['podIP']}:8080/large | wc -c")
            self.assertEqual(size.strip(), "300000")
        for target in (service["spec"]["clusterIP"], f"{self.a1.address}:30080"):
            answers = self.s3.run("curl", "-sS", "--fail-early", "--noproxy", "*", "-m", "20",
                                  f"http://{target}/?[1-80]")
            self.assertEqual(set(answers.out.split()), everyone)

    def test_2_a_policy_blocks_strangers(self):
        remote = next(pod for pod in self.serving() if pod["spec"]["nodeName"] == "s3")
        target = remote["status"]["podIP"] + ":8080"
        wait_for("an answer", lambda: self.fetch("stranger", target) == ["s3"])
        self.s2.create("NetworkPolicy", "web", {
            "podSelector": WEB,
            "ingress": [{"from": [{"podSelector": {"matchLabels": {"app": "friend"}}}]}]},
            "networking.k8s.io/v1")
        for host in self.lan.machines:
            wait_for(f"the policy on {host.name}", lambda host=host: "drop" in host.run(
                "nft", "list", "table", "ip", "martlet-10.244.0.0-policy").out)
        self.assertEqual(self.fetch("stranger", target), [])
        self.assertEqual(self.fetch("stranger"), [])
        wait_for("an answer", lambda: self.fetch("friend", target) == ["s3"])

    def test_3_the_application_survives_a_partition(self):
        def has_moved():
            nodes = [pod["spec"]["nodeName"] for pod in self.serving()]
            return len(nodes) == 5 and not {"s1", "a1"} & set(nodes)

        self.publish()
        # Until the nodes are declared lost, two of five connections go nowhere and are retried.
        self.shell("friend", "(while sleep 1; do for i in $(seq 20); do timeout 1 wget -qO- web"
                             " && continue 2; done; echo outage; done >/tmp/answers 2>/dev/null &)")
        for host in (self.s1, self.a1):
            host.connect(False)
        wait_for("the pods move", has_moved, seconds=150, every=1)
        answers = self.shell("friend", "cat /tmp/answers").split()
        self.assertGreater(len(answers), 10)
        self.assertNotIn("outage", answers)
        self.assertEqual(self.s2.nodes(),
                         {"s1": False, "a1": False, "s2": True, "s3": True, "a2": True})
        self.wait_for_addresses(self.s2, self.s3)
        wait_for("no request fails", lambda: len(self.fetch("friend", times=20)) == 20)
        health = self.a2.run("curl", "-sS", "--noproxy", "*", "--cacert",
                             "/var/lib/martlet/pki/api-ca.crt", "https://10.96.0.1/readyz")
        self.assertEqual(health.out, "ok")

    def test_4_both_hosts_rejoin(self):
        for host in (self.s1, self.a1):
            host.connect(True)
        wait_for("five ready nodes",
                 lambda: list(self.s1.nodes().values()) == [True] * 5, every=0.5)
        self.wait_for_addresses(self.s1, self.s2, self.s3)
        wait_for("the old pods end",
                 lambda: len(self.s1.get("pods", "-l", "app=web")["items"]) == 5)
        wait_for("the tunnel", lambda: self.shell("friend", "echo back", self.s1) == "back\n")
        self.assertEqual(self.s1.voters(), ["s1", "s2", "s3"])
