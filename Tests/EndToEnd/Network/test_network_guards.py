"""What Services cannot take from a host, policies that fail closed, and a host without servers."""

import json
import os
import signal
import socket
import unittest

from cluster import wait_for
from hosts import SWITCH, Lan
from network import HOST
from policy_cases import PROXY

NETWORKING = "networking.k8s.io/v1"
LEFT_BEHIND = """table ip earlier {
chain output { type nat hook output priority -100; tcp dport 6443 dnat to 192.0.2.254:9; }
}
"""


def selecting(app):
    return {"podSelector": {"matchLabels": {"app": app}}}


class NetworkGuards(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lan = Lan()
        cls.addClassCleanup(cls.lan.close)
        cls.server, cls.agent = cls.lan.add("server"), cls.lan.add("agent")
        cls.ssh = cls.server.open_socket()
        cls.addClassCleanup(cls.ssh.close)
        cls.ssh.bind(("", 22))
        cls.ssh.listen()
        cls.agent.run("iptables", "-P", "FORWARD", "DROP")
        cls.server.start("server", "--cluster-init", "--runtime", "process",
                         "--ingress-tls-port", "30443").ready()
        cls.agent.join("agent", cls.server, "--runtime", "process", "--node-ip", cls.agent.address,
                       "--nodeport-addresses", "192.0.2.96/28").ready()
        cls.web = cls.server.pod("web", "agent", restartPolicy="Never")

    def expose(self, name, port, **spec):
        return self.server.create("Service", name, {
            "selector": {"app": "web"}, "ports": [{"port": port, "targetPort": 8080}], **spec})

    def wait_for_event(self, name, text):
        wait_for(text, lambda: any(
            event["involvedObject"]["name"] == name and text in event["message"]
            for event in self.server.get("events")["items"]))

    def balanced(self, name):
        points = self.server.get("service", name)["status"]["loadBalancer"].get("ingress", [])
        return [point["ip"] for point in points]

    def reach(self, pod, address, port=8080):
        script = f"import socket; socket.create_connection(('{address}', {port}), 1)"
        return self.server.kubectl("exec", pod, "--", "/usr/bin/python3", "-c", script,
                                   check=False).code == 0

    def test_0_services_fit_a_host_with_docker_and_two_addresses(self):
        spec = self.expose("local", 5000, type="LoadBalancer",
                           externalTrafficPolicy="Local")["spec"]
        self.assertEqual(HOST.wait("web", self.agent.address, 5000)[1], SWITCH)
        self.agent.run("ip", "address", "add", "192.0.2.102/24", "dev", "eth0")
        HOST.wait("web", "192.0.2.102", spec["ports"][0]["nodePort"])
        wait_for("the server's rule", lambda: "5000/loadbalancer" in self.server.run(
            "nft", "list", "ruleset").out)
        self.assertEqual(self.server.ask(self.agent.address, 5000)[0], "web")

    def test_1_no_service_takes_a_port_of_a_host(self):
        self.expose("http", 80, type="LoadBalancer")
        self.expose("ssh", 22, type="LoadBalancer")
        self.expose("api", 6443, externalIPs=[self.server.address])
        self.wait_for_event("http", "80/TCP is in use by the node's host")
        self.wait_for_event("api", f"{self.server.address}:6443/TCP is served by Martlet")
        HOST.wait("web", self.agent.address, 22)
        self.assertEqual([self.balanced("http"), self.balanced("ssh")], [[], [self.agent.address]])
        with socket.create_connection((self.server.address, 22), timeout=10):
            self.ssh.accept()[0].close()
        refused = self.server.kubectl("create", "service", "nodeport", "tls", "--tcp=1",
                                      "--node-port=30443", check=False)
        self.assertIn("served by Martlet", refused.err)

    def test_2_no_rule_captures_the_traffic_to_a_server(self):
        self.agent.run("nft", "-f", "-", input=LEFT_BEHIND)
        self.addCleanup(self.agent.run, "nft", "delete", "table", "ip", "earlier")
        answer = self.agent.run("curl", "-sk", "--noproxy", "*", self.server.url + "/livez")
        self.assertEqual(answer.out.strip(), "ok")

    def test_3_what_is_over_a_limit_is_refused(self):
        self.server.create("Service", "wide", {
            "externalIPs": [f"198.51.100.{number}" for number in range(250)],
            "ports": [{"name": f"p{port}", "port": port} for port in range(1, 251)]})
        self.server.create("NetworkPolicy", "wide", {**selecting("web"), "ingress": [{}] * 250},
                           NETWORKING)
        self.wait_for_event("wide", "The Service gets no traffic")
        self.wait_for_event("wide", "isolates its pods and allows nothing")
        HOST.wait("dropped", self.agent.address, 22)
        self.server.kubectl("delete", "service,networkpolicy", "wide")
        HOST.wait("web", self.agent.address, 22)

    def test_4_a_pod_waits_for_its_rules_and_keeps_them(self):
        network = int((self.agent.data / "network.pid").read_text())
        os.kill(network, signal.SIGSTOP)
        try:
            self.server.create("NetworkPolicy", "jail", {
                **selecting("slow"), "policyTypes": ["Ingress", "Egress"],
                "egress": [{"ports": [{"port": 6443}]}]}, NETWORKING)
            address = self.server.pod("slow", "agent")
            self.assertEqual(self.agent.ask(address, 8080), ["refused"])
            self.assertEqual(self.server.get("pod", "slow")["status"]["phase"], "Pending")
        finally:
            os.kill(network, signal.SIGCONT)
        self.agent.wait("slow", address, 8080)
        self.assertEqual([self.reach("slow", self.web), self.reach("web", self.web)], [False, True])
        self.assertTrue(self.reach("slow", "10.96.0.1", 443))

        # A stopped agent keeps the pod's processes alive after the object has gone.
        agent = int((self.agent.data / "agent.pid").read_text())
        os.kill(agent, signal.SIGSTOP)
        try:
            self.server.kubectl("delete", "pod", "slow", "--force", "--grace-period=0")
            self.server.create("NetworkPolicy", "later", {
                **selecting("web"), "ingress": [{"from": [PROXY]}]}, NETWORKING)
            self.server.wait("dropped", self.web, 8080)
            self.assertEqual(self.server.ask(address, 8080, seconds=0.5), ["dropped"])
            self.assertEqual(self.agent.ask(address, 8080)[0], "slow")
        finally:
            os.kill(agent, signal.SIGCONT)

    def test_5_a_host_serves_what_it_last_knew(self):
        self.server.pod("again", "agent")
        wait_for("the pod", lambda: self.server.get("pod", "again")["status"]["phase"] == "Running")
        cluster_ip = self.server.get("service", "ssh")["spec"]["clusterIP"]
        self.server.kubectl("create", "ingress", "web", "--rule", "web.test/*=ssh:22")

        def routes():
            answer = self.agent.run("curl", "-s", "--noproxy", "*", "--http0.9", "-H",
                                    "Host: web.test", "-w", "%{http_code}", "http://127.0.0.1/",
                                    check=False)
            # The pod does not speak HTTP.
            return answer.out.endswith("502")
        wait_for("the route", routes)
        self.server.stop()
        os.kill(int((self.agent.data / "network.pid").read_text()), signal.SIGKILL)
        self.agent.run("nft", "flush", "ruleset")
        self.agent.wait("web", cluster_ip, 22)
        wait_for("the route", routes)
        self.server.wait("dropped", self.web, 8080)
        name = self.agent.run("dig", "+short", "@10.244.0.1", "ssh.default.svc.cluster.local")
        self.assertEqual(name.out.strip(), cluster_ip)

        records = json.loads(self.agent.run(
            "sh", "-c", "cat /run/martlet/host-*/node/addresses.json").out)["pods"]
        uid = next(record["uid"] for record in records if record["name"] == "web")
        os.kill(int((self.agent.data / "node/pods" / uid / "shim.pid").read_text()), signal.SIGKILL)
        wait_for("the endpoint to leave", lambda: f"{self.web}:8080" not in self.agent.run(
            "nft", "list", "table", "ip", "martlet-10.244.0.0").out)

        # This pod gets a new shim. Its lost container must not hold up a reset.
        uid = next(record["uid"] for record in records if record["name"] == "again")
        folder = self.agent.data / "node/pods" / uid
        first = set(folder.glob("containers/*/state"))
        os.kill(int((folder / "shim.pid").read_text()), signal.SIGKILL)
        wait_for("a second container", lambda: set(folder.glob("containers/*/state")) - first)
        self.agent.stop()
        self.agent.run("martlet", "reset")
