"""IPv6 cases for the classes of test_services.py and test_dual_stack.py."""

import ipaddress
import json
import socket
import subprocess
from socket import SOCK_DGRAM

from cluster import wait_for
from hosts import Lan
from network import HOST, SERVER, Place, exchange, find_process
from policy_cases import PROXY, pods

DUAL_STACK = ["--cluster-cidr=10.244.0.0/16,fd00:244::/56",
              "--service-cidr=10.96.0.0/16,fd00:96::/112"]
NODES6 = ["fd00:244:0:1::1", "fd00:244:0:2::1"]


def fetch(place, url, *flags):
    """The body and then the status code."""
    return place.run("curl", "-sgm", "5", "--noproxy", "*", "-w", "%{http_code}", *flags, url,
                     check=False).out


class DualStackCases:
    """For one host. Pods a and b share a node, and c is on another."""

    def dual(self, name, selector, **spec):
        return self.cluster.service(name, selector, ipFamilyPolicy="RequireDualStack", **spec)

    def test_ipv6_pods_reach_other_nodes_directly_and_other_machines_by_nat(self):
        node = self.cluster.get_json("node", "node-2")
        self.assertEqual(node["spec"]["podCIDRs"], ["10.244.2.0/24", "fd00:244:0:2::/64"])
        self.assertEqual([entry["address"] for entry in node["status"]["addresses"]],
                         ["10.244.2.1", NODES6[1], "node-2"])
        self.assertEqual(self.a.wait("c", self.c.address6, 8080)[1], self.a.address6)
        self.assertEqual(self.a.wait("neighbour", self.neighbour.address6, 8080)[1], "2001:db8::1")

    def test_ipv6_cluster_ip(self):
        first, second = self.dual("both", {"pod": "a"})["clusterIPs"]
        HOST.wait("a", first)
        HOST.wait("a", second)
        for kind in socket.SOCK_STREAM, SOCK_DGRAM:
            for client in self.b, self.c:
                self.assertEqual(client.wait("a", second, kind=kind)[1], client.address6)
            self.assertEqual(self.a.wait("a", second, kind=kind)[1], NODES6[0])
        self.assertEqual(self.b.ask(second, 81), ["refused"])
        name = "both.default.svc.cluster.local."
        for question, answer in (("AAAA", name), second), (("-x", second), name):
            self.assertEqual(self.b.run("dig", "+short", "@10.96.0.10", *question).out.strip(),
                             answer)
        self.assertIn("NXDOMAIN", self.b.run("dig", "@10.96.0.10", "-x", "fd00:96::2").out)

        with self.c.open_socket(SOCK_DGRAM, 0.3, socket.AF_INET6) as flow:
            def answered_by(pod):
                wait_for(pod, lambda: exchange(flow, second, 80)[0] == pod)
            answered_by("a")
            self.cluster.change("both", selector={"pod": "b"})
            answered_by("b")
        self.cluster.change("both", selector={"app": "web"}, sessionAffinity="ClientIP")
        self.cluster.change("both", selector={"pod": "c"})
        self.b.wait("c", second)
        self.cluster.change("both", ipFamilyPolicy="SingleStack")
        self.b.wait("refused", second)
        self.b.wait("c", first)

    def test_ipv6_node_ports_and_load_balancer(self):
        spec = self.cluster.service(
            "six", {"pod": "a"}, ipFamilies=["IPv6"], type="LoadBalancer",
            externalTrafficPolicy="Local", externalIPs=["2001:db8:9::1"],
            ports=[{"name": "web", "port": 86, "targetPort": 8080}])
        port = spec["ports"][0]["nodePort"]
        for target in (NODES6[0], 86), ("2001:db8:9::1", 86), ("2001:db8::1", port):
            self.assertEqual(self.neighbour.wait("a", *target)[1], self.neighbour.address6)
        HOST.wait("a", "::1", port)
        self.assertEqual(self.neighbour.ask(NODES6[1], port, seconds=0.3), ["dropped"])
        self.assertEqual(self.neighbour.ask("192.0.2.1", port), ["refused"])
        for node, code in zip(NODES6, ["200", "503"], strict=True):
            url = f"http://[{node}]:{spec['healthCheckNodePort']}/"
            wait_for(code, lambda url=url, code=code: fetch(HOST, url).endswith(code))
        self.cluster.change("six", loadBalancerSourceRanges=["192.0.2.0/24", "fd00:244:0:2::/64"])
        self.neighbour.wait("dropped", NODES6[0], 86)
        self.c.wait("a", NODES6[0], 86)

    def test_ipv6_many_endpoints(self):
        addresses = [f"2001:db8::{number}" for number in range(10, 40)]
        self.neighbour.run("ip", "-batch", "-", input="".join(
            f"address add {one}/64 dev eth0 nodad preferred_lft 0\n" for one in addresses))
        address = self.cluster.service("crowd", None, ipFamilies=["IPv6"])["clusterIP"]
        self.cluster.slice("crowd", [{"addresses": [one]} for one in addresses], "IPv6")
        self.assertEqual(self.a.wait("neighbour", address)[1], "2001:db8::1")

    def test_ipv6_policy(self):
        service = self.dual("walled", {"pod": "a"})["clusterIPs"][1]
        self.b.wait("a", service)
        local = json.loads(self.a.run("ip", "-6", "-json", "address", "show", "eth0").out)
        link = next(one["local"] for one in local[0]["addr_info"] if one["scope"] == "link")

        def over_link():
            return self.b.run("curl", "-sgm", "1", "--noproxy", "*", "--http0.9",
                              f"http://[{link}%25eth0]:8080", check=False).out
        wait_for("an answer on the link", over_link)
        self.policy("a", policyTypes=["Ingress", "Egress"], ingress=[
            {"from": [pods("c")], "ports": [{"port": "web"}]},
            {"from": [{"ipBlock": {"cidr": "::/0", "except": ["fd00::/8", "::1:0/112"]}}]},
        ], egress=[{"to": [{"ipBlock": {"cidr": "0.0.0.0/0"}}, pods("c")]}])
        self.addCleanup(self.remove_policy)
        for target in (self.a.address6, 8080), (service, 80):
            self.b.wait("dropped", *target)
            self.c.wait("a", *target)
        self.assertEqual(over_link(), "")
        self.neighbour.wait("a", self.a.address6, 8080)
        self.neighbour.wait("dropped", self.a.address, 8080)
        for target in (self.b.address6, 8080), (NODES6[0], 9):
            self.assertEqual(self.a.ask(*target, seconds=0.5), ["dropped"])
        # An isolated pod must still find its gateway.
        self.a.run("ip", "neighbour", "flush", "all")
        self.a.wait("c", self.c.address6, 8080)
        self.a.wait("b", self.b.address, 8080)

    def test_a_service_cidr_adds_addresses_of_both_families(self):
        ranges, addresses = ["172.30.0.0/24", "fd00:30::/120"], ["172.30.0.5", "fd00:30::5"]
        self.cluster.create("ServiceCIDR", "more", version="networking.k8s.io/v1",
                            spec={"cidrs": ranges})
        self.cluster.kubectl("wait", "--for=condition=Ready", "servicecidr/more")
        self.dual("added", {"pod": "c"}, clusterIP=addresses[0], clusterIPs=addresses)
        for address in addresses:
            wait_for("a route", lambda address=address: HOST.run("ip", "route", "get", address))
            for client in HOST, self.a, self.neighbour:
                client.wait("c", address)
            record = wait_for("its object", lambda one=address: self.cluster.get_json("ip", one))
            self.assertEqual(record["spec"]["parentRef"]["name"], "added")
        self.cluster.kubectl("delete", "servicecidr", "more", "--wait=false")
        self.cluster.kubectl("wait", "--for=condition=Ready=False", "servicecidr/more")
        self.cluster.kubectl("delete", "service", "added")
        self.cluster.kubectl("wait", "--for=delete", "servicecidr/more", f"ip/{addresses[0]}")
        wait_for("no route", lambda: ranges[0] not in HOST.run("ip", "route").out)


class TwoHostCases:
    """For a server and an agent. The pod `near` is on the server, and `far` on the agent."""

    FLAGS = ()
    RUNTIME = "process"
    AGENT_HAS_IPV6 = True
    # Of the pods, on a link with an MTU of 1400.
    MTU = 1350

    @classmethod
    def setUpClass(cls):
        cls.lan = Lan()
        cls.addClassCleanup(cls.lan.close)
        cls.server, cls.agent = cls.lan.add("server"), cls.lan.add("agent")
        HOST.run("ip", "address", "add", "2001:db8::fe/64", "dev", "switch", "nodad")
        for number, host in enumerate([cls.server, cls.agent], 1):
            host.run("ip", "link", "set", "eth0", "mtu", "1400")
            if host is cls.server or cls.AGENT_HAS_IPV6:
                host.address6 = f"2001:db8::{number}"
                host.run("ip", "address", "add", host.address6 + "/64", "dev", "eth0", "nodad")
        names = cls.agent.home / "hosts"
        names.write_text(
            f"127.0.0.1 localhost\n{cls.server.address} api.test\n192.0.2.9 api.test\n")
        cls.agent.run("mount", "--bind", str(names), "/etc/hosts")
        cls.agent.run("ip6tables", "-P", "FORWARD", "DROP")
        cls.server.start("server", "--cluster-init", "--tls-san=api.test", *DUAL_STACK,
                         "--runtime", cls.RUNTIME, *cls.FLAGS).ready()
        cls.agent.start("agent", "--server=api.test", "--token", cls.server.token(),
                        "--runtime=process", "--node-ip", cls.agent.address).ready()
        cls.near, cls.far = cls.start_pod("near", "server"), cls.start_pod("far", "agent")
        cls.service = cls.server.create("Service", "far", {
            "type": "LoadBalancer", "ipFamilyPolicy": "PreferDualStack", "selector": {"app": "far"},
            "ports": [{"port": 81, "targetPort": 8080, "nodePort": 30080}]})["spec"]

    @classmethod
    def start_pod(cls, name, node):
        """It serves its addresses by HTTP on port 8000. network.SERVER runs in its network."""
        tag = f"{cls.lan.folder.name}-{name}"
        script = ("mkdir -p /tmp/site; echo $ADDRESSES >/tmp/site/index.html;"
                  f" exec busybox httpd -f -p 8000 -h /tmp/site -r {tag}")
        source = {"fieldRef": {"fieldPath": "status.podIPs"}}
        container = {"name": "main", "image": "martlet.local/busybox:1",
                     "command": ["sh", "-c", script],
                     "env": [{"name": "ADDRESSES", "valueFrom": source}]}
        if cls.RUNTIME == "containerd" and name == "near":
            container["ports"] = [{"containerPort": 8080, "hostPort": 8088}]
        wait_for("the pod", lambda: cls.server.create("Pod", name, {
            "nodeName": node, "containers": [container], "terminationGracePeriodSeconds": 0}))
        cls.server.kubectl("wait", "--for=condition=Ready", "--timeout=55s", "pod", name)
        addresses = [one["ip"] for one in cls.server.get("pod", name)["status"]["podIPs"]]
        place = Place(wait_for("its process", lambda: find_process(tag)), *addresses)
        process = subprocess.Popen(
            ["nsenter", f"--net=/proc/{place.pid}/ns/net", "/usr/bin/python3", "-c", SERVER, name])
        cls.addClassCleanup(process.wait)
        cls.addClassCleanup(process.kill)
        return place

    def test_pods_have_both_addresses_and_the_mtu_of_the_link(self):
        for pod, other, name in (self.near, self.far, "far"), (self.far, self.near, "near"):
            self.assertEqual(pod.wait(name, other.address, 8080)[1], pod.address)
            self.assertEqual(pod.wait(name, other.address6, 8080)[1], pod.address6)
            self.assertEqual(fetch(pod, f"http://[{other.address6}]:8000/"),
                             f"{other.address},{other.address6}\n200")
            self.assertIn(f" mtu {self.MTU} ", pod.run("ip", "link", "show", "eth0").out)
        self.assertEqual(self.server.get("node", "agent")["spec"]["podCIDRs"],
                         ["10.244.2.0/24", "fd00:244:0:2::/64"])
        hosts = self.server.kubectl("exec", "near", "--", "cat", "/etc/hosts").out
        self.assertIn(f"{self.near.address6}\tnear", hosts)

    def test_the_host_and_its_pods_forget_the_last_holder_of_a_new_pods_addresses(self):
        [route] = json.loads(self.server.run("ip", "-j", "route", "get", self.near.address).out)
        for first in map(ipaddress.ip_address, (self.near.address, self.near.address6)):
            self.server.run("ip", "-batch", "-", input="".join(
                f"neighbour replace {first + step} lladdr 02:00:00:00:00:99 dev {route['dev']}\n"
                for step in range(1, 10)))
            self.near.run("ip", "-batch", "-", input="".join(
                f"neighbour replace {first + step} lladdr 02:00:00:00:00:99 dev eth0 nud stale\n"
                for step in range(1, 10)))
        self.addCleanup(self.server.run, "ip", "neighbour", "flush", "dev", route["dev"],
                        "nud", "permanent")
        pod = self.start_pod("heir", "server")
        self.addCleanup(self.server.kubectl, "delete", "pod", "heir")
        self.assertLess(ipaddress.ip_address(pod.address),
                        ipaddress.ip_address(self.near.address) + 10)
        for address in pod.address, pod.address6:
            self.assertNotIn("00:99", self.near.run("ip", "neighbour", "show", address).out)
        for address in pod.address, pod.address6:
            self.server.wait("heir", address, 8080)

    def test_a_policy_treats_the_proxies_of_both_hosts_alike(self):
        for family in "IPv4", "IPv6":
            name = family.lower()
            self.server.create("Service", name, {
                "ipFamilies": [family], "selector": {"app": "far"}, "ports": [{"port": 8000}]})
            self.server.kubectl("create", "ingress", name, "--rule", f"{name}.test/*={name}:8000")

        def admit(peer, status):
            self.server.kubectl("apply", "--validate=false", "-f", "-", input=json.dumps({
                "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
                "metadata": {"name": "proxy"},
                "spec": {"podSelector": {}, "ingress": [{"from": [peer]}]}}))
            wait_for(f"{status} under {peer}", lambda: all(
                fetch(HOST, f"http://{host.address}/", "-m", "0.5", "-H", "Host: " + name)
                .endswith(status)
                for host in self.lan.machines for name in ("ipv4.test", "ipv6.test")))

        self.addCleanup(self.server.kubectl, "delete", "networkpolicy", "proxy")
        admit({"namespaceSelector": {}}, "200")
        admit({"podSelector": {}}, "000")
        self.agent.wait("far", self.far.address, 8080)
        admit(PROXY, "200")
        # These reach the pod from the same address as the server's proxy.
        self.assertEqual(self.server.ask(self.far.address, 8080, seconds=0.3), ["dropped"])
        with HOST.open_socket(seconds=0.3) as client:
            client.setsockopt(socket.IPPROTO_IP, socket.IP_TTL, 255)
            self.assertEqual(exchange(client, self.server.address, 30080), ["dropped"])

    def test_a_service_answers_on_both_families_and_a_policy_blocks_both(self):
        self.assertEqual(self.service["ipFamilies"], ["IPv4", "IPv6"])
        inside = [(address, 81) for address in self.service["clusterIPs"]]
        outside = [(address, port) for address in (self.server.address, self.server.address6)
                   for port in (81, 30080)]
        for target in inside:
            for client in self.near, self.far, self.server, self.agent:
                client.wait("far", *target)
        for target in outside:
            HOST.wait("far", *target)
        direct = [(self.far.address, 8080), (self.far.address6, 8080)]
        selector = {"matchLabels": {"app": "near"}}
        self.server.create("NetworkPolicy", "far", {
            "podSelector": {"matchLabels": {"app": "far"}},
            "ingress": [{"from": [{"podSelector": selector}]}]}, "networking.k8s.io/v1")
        self.addCleanup(self.server.kubectl, "delete", "networkpolicy", "far")
        for target in outside:
            HOST.wait("dropped", *target)
        for target in inside + direct:
            self.near.wait("far", *target)
        self.server.kubectl("label", "--overwrite", "pod", "near", "app=other")
        self.addCleanup(self.server.kubectl, "label", "--overwrite", "pod", "near", "app=near")
        for target in inside + direct:
            self.near.wait("dropped", *target)
