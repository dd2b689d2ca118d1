"""Dual stack across two hosts, and what such a host shows to load balancers and charts."""

import json
import socket
import struct
import unittest

from cluster import wait_for
from dual_stack_cases import TwoHostCases, fetch
from network import HOST


def tunnelled(source, target, port, text):
    """A datagram between two pods, as the VXLAN port of the target's host gets it."""
    udp = struct.pack(">4H", port, port, 8 + len(text), 0) + text.encode()
    addresses = socket.inet_aton(source) + socket.inet_aton(target)
    header = struct.pack(">BBHIBBH", 0x45, 0, 20 + len(udp), 0, 64, 17, 0) + addresses
    checksum = struct.pack(">H", -sum(struct.unpack(">10H", header)) % 0xffff)
    macs = b"".join(b"\2v" + socket.inet_aton(pod)[:3] + b"\0" for pod in (target, source))
    return (struct.pack(">II", 8 << 24, 1 << 8) + macs + b"\x08\0"
            + header[:10] + checksum + addresses + udp)


class Direct(TwoHostCases, unittest.TestCase):
    FLAGS = ("--pod-network=direct", "--proxy-mode=iptables")
    MTU = 1400


class Overlay(TwoHostCases, unittest.TestCase):
    RUNTIME = "containerd"
    AGENT_HAS_IPV6 = False

    def test_only_the_clusters_hosts_send_into_the_tunnel(self):
        receiver = self.enterContext(self.near.open_socket(socket.SOCK_DGRAM))
        receiver.bind(("", 9099))
        senders = [("another machine", HOST, self.server.address),
                   ("IPv6", HOST, self.server.address6),
                   ("a pod of the other host", self.far, self.server.address),
                   ("a pod of this host", self.near, self.server.address),
                   ("the other host", self.agent, self.server.address)]
        # In the second round, no datagram waits for its next hop's hardware address.
        for _ in range(2):
            for name, place, address in senders:
                family = socket.AF_INET6 if ":" in address else socket.AF_INET
                with place.open_socket(socket.SOCK_DGRAM, family=family) as sender:
                    sender.sendto(
                        tunnelled(self.far.address, self.near.address, 9099, name), (address, 8472))
            self.assertEqual(receiver.recv(99), b"the other host")

    def test_a_host_port_answers_on_both_families(self):
        for address in self.server.address, self.server.address6:
            HOST.wait("near", address, 8088)

    def test_the_ingress_serves_ipv6_clients_and_backends(self):
        self.server.create("Service", "site", {
            "ipFamilies": ["IPv6"], "selector": {"app": "far"}, "ports": [{"port": 8000}]})
        self.server.kubectl("create", "ingress", "site", "--rule", "site.test/*=site:8000")
        for host in self.server.address, f"[{self.server.address6}]":
            wait_for("the page", lambda host=host: fetch(
                HOST, f"http://{host}/", "-H", "Host: site.test"
            ).endswith(f"{self.far.address6}\n200"))
        wait_for("its status", lambda: [self.server.address, self.server.address6] == [
            point["ip"]
            for point in self.server.get("ingress", "site")["status"]["loadBalancer"]["ingress"]])

    def test_a_policy_for_the_real_endpoints_reaches_the_api(self):
        found = self.server.get("endpointslice", "kubernetes")
        self.assertEqual([found["endpoints"][0]["addresses"], found["ports"][0]["port"]],
                         [[self.server.address], 6443])

        def reaches(url):
            return fetch(self.far, url + "/livez", "-k", "-m", "1").endswith("200")

        def allow(address):
            rule = {"to": [{"ipBlock": {"cidr": address + "/32"}}], "ports": [{"port": 6443}]}
            self.server.kubectl("apply", "--validate=false", "-f", "-", input=json.dumps({
                "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
                "metadata": {"name": "api"},
                "spec": {"podSelector": {}, "policyTypes": ["Egress"], "egress": [rule]}}))

        wait_for("the relay", lambda: reaches("https://10.244.0.1:6444"))
        allow("192.0.2.77")
        self.addCleanup(self.server.kubectl, "delete", "networkpolicy", "api")
        wait_for("no answer", lambda: not reaches("https://10.96.0.1"))
        allow(self.server.address)
        wait_for("an answer", lambda: reaches("https://10.96.0.1"))

    def test_every_address_of_a_named_server_is_exempt_from_service_rules(self):
        self.server.create("Service", "grab", {
            "externalIPs": ["192.0.2.9"], "selector": {"app": "far"},
            "ports": [{"name": f"p{port}", "port": port, "targetPort": 8080}
                      for port in (6443, 6450)]})
        self.agent.wait("far", "192.0.2.9", 6450)
        HOST.run("ip", "address", "add", "192.0.2.9/24", "dev", "switch")
        self.assertEqual(self.agent.ask("192.0.2.9", 6443), ["refused"])

    def test_a_joined_host_has_kube_proxys_metrics_port_on_loopback(self):
        self.assertEqual(fetch(self.agent, "http://127.0.0.1:10249/proxyMode"), "nftables200")
        self.assertIn("kubeproxy_sync", fetch(self.agent, "http://127.0.0.1:10249/metrics"))
        self.assertEqual(self.agent.ask(self.agent.address, 10249), ["refused"])

    def test_the_health_port_reports_a_node_that_is_leaving(self):
        url = f"http://{self.agent.address}:10256"
        answer = fetch(HOST, url + "/healthz")
        self.assertEqual([answer[-3:], sorted(json.loads(answer[:-3])["status"])],
                         ["200", ["IPv4", "IPv6"]])
        self.assertRegex(fetch(HOST, f"http://[{self.server.address6}]:10256/livez"), "200$")
        taint = "ToBeDeletedByClusterAutoscaler:NoSchedule"
        self.server.kubectl("taint", "node", "agent", taint)
        self.addCleanup(self.server.kubectl, "taint", "node", "agent", taint + "-")
        wait_for("503", lambda: fetch(HOST, url + "/healthz").endswith("503"))
        self.assertRegex(fetch(HOST, url + "/livez"), "200$")

    def test_the_kernel_settings_of_the_host(self):
        names = ["netfilter/nf_conntrack_tcp_timeout_established",
                 "netfilter/nf_conntrack_tcp_timeout_close_wait", "ipv6/conf/eth0/accept_ra"]
        values = self.agent.run("cat", *(f"/proc/sys/net/{name}" for name in names)).out
        self.assertEqual(values.split(), ["86400", "3600", "2"])
