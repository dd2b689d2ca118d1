"""NetworkPolicy cases of test_services.py. Pods a and b share a node, and c is on another."""

import json
from socket import SOCK_DGRAM

from cluster import run, wait_for
from network import HOST

PROXY = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "kube-system"}},
         "podSelector": {"matchLabels": {"app.kubernetes.io/name": "martlet-ingress"}}}


def pods(name):
    return {"podSelector": {"matchLabels": {"pod": name}}}


class PolicyCases:
    def policy(self, pod, **spec):
        self.cluster.kubectl("apply", "--validate=false", "-f", "-", input=json.dumps({
            "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
            "metadata": {"name": "test"}, "spec": {**pods(pod), **spec}}))

    def remove_policy(self):
        self.cluster.kubectl("delete", "networkpolicy", "test")
        wait_for("no rules", lambda: "-policy" not in run(["nft", "list", "tables"]).out)

    def test_ingress_policy(self):
        service = self.cluster.service("guarded", {"pod": "a"})["clusterIP"]
        self.b.wait("a", service)
        self.policy("a", ingress=[{"from": [pods("c")], "ports": [{"port": "web"}]}])
        self.addCleanup(self.remove_policy)
        for target in (self.a.address, 8080), (service, 80):
            self.b.wait("dropped", *target)
            self.assertEqual([self.c.ask(*target)[0], HOST.ask(*target)[0]], ["a", "a"])
        self.c.wait("dropped", service, kind=SOCK_DGRAM)
        self.assertEqual(self.a.ask(self.b.address, 8080)[0], "b")

        self.policy("a", ingress=[{"from": [
            {"namespaceSelector": {"matchLabels": {"team": "x"}}, **pods("b")},
            {"ipBlock": {"cidr": "0.0.0.0/0", "except": ["10.0.0.0/8", "10.244.0.0/16"]}},
            {"ipBlock": {"cidr": "fd00::/8"}}]}])
        self.neighbour.wait("a", self.a.address, 8080)
        self.b.wait("dropped", service)
        self.cluster.kubectl("label", "namespace", "default", "team=x")
        self.b.wait("a", service)
        self.c.wait("dropped", service)

    def test_egress_policy(self):
        service = self.cluster.service("reached", {"pod": "c"})["clusterIP"]
        self.a.wait("c", service)
        self.policy("a", policyTypes=["Egress"], egress=[
            {"to": [pods("c")], "ports": [{"port": "web"}, {"protocol": "SCTP"}]},
            {"ports": [{"protocol": "UDP", "port": 8000, "endPort": 8080}]}])
        self.addCleanup(self.remove_policy)
        for target in (self.b.address, 8080), (self.neighbour.address, 8080), ("10.244.1.1", 9):
            self.a.wait("dropped", *target)
        self.assertEqual(self.a.ask(service)[0], "c")
        self.assertEqual(self.a.ask(self.b.address, 8080, SOCK_DGRAM)[0], "b")
        self.a.wait("dropped", self.b.address, 8081, SOCK_DGRAM)
        self.assertEqual(self.b.ask(self.a.address, 8080)[0], "a")
        answer = self.a.run("dig", "+short", "@10.96.0.10", "reached.default.svc.cluster.local")
        self.assertEqual(answer.out.strip(), service)
