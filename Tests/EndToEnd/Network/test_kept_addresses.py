"""Addresses of the pool outlast the loss of other machines and of the store."""

import json
import os
import signal
import unittest

from cluster import wait_for
from dual_stack_cases import fetch
from hosts import PREVIOUS, Lan
from network import HOST

API, BALANCER, INGRESS = "192.0.2.119", "192.0.2.120", "192.0.2.121"
EXCLUDED = "node.kubernetes.io/exclude-from-external-load-balancers"
PROCESS = "--runtime", "process"


def has(machine, address=BALANCER):
    return f" {address}/32 " in machine.run("ip", "-oneline", "address").out


def lease_holder(server):
    return server.kubectl("get", "lease", "-n", "kube-system", "martlet-address-" + BALANCER,
                          "--ignore-not-found", "-o", "jsonpath={.spec.holderIdentity}").out


def published(server, *what):
    points = server.get(*what)["status"]["loadBalancer"].get("ingress", [])
    return sorted(point["ip"] for point in points)


def balance(server, holder, others):
    """Makes a LoadBalancer whose pod and address are on the holder. The others compete for it."""
    names = [other.name for other in others]
    wait_for("the labels", lambda: server.kubectl(
        "label", "--overwrite", "node", *names, EXCLUDED + "="))
    server.pod("web", holder.name)
    server.create("Service", "web", {"type": "LoadBalancer", "selector": {"app": "web"},
                                     "ports": [{"port": 80, "targetPort": 8080}]})
    HOST.wait("web", BALANCER)
    server.kubectl("label", "node", *names, EXCLUDED + "-")


def block_store(machine, is_blocked):
    rules = ("add table ip cut; add chain ip cut out { type filter hook output priority 0; };"
             " add rule ip cut out tcp dport 6443 drop")
    machine.run("nft", "-f", "-", input=rules if is_blocked else "delete table ip cut")


def outlast_lifetime(holder):
    """The kernel reports each extension. Twelve of them outlast the address's lifetime."""
    holder.run("bash", "-c", f"grep -m 12 '^[0-9].* {BALANCER}/32 '"
               " <(timeout 30 ip -oneline monitor address 2>&1)")


def ask_anew():
    """As a client that has not used the address lately."""
    HOST.run("ip", "neighbour", "flush", "to", BALANCER)
    return HOST.ask(BALANCER, seconds=10)[0]


class KeptAddresses(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lan = Lan()
        cls.addClassCleanup(cls.lan.close)
        cls.servers = [cls.lan.add(name) for name in ("s1", "s2", "s3")]
        cls.first, cls.agent = cls.servers[0], cls.lan.add("agent")
        cls.first.start("server", "--cluster-init", *PROCESS,
                        "--address-pool", f"{BALANCER}-192.0.2.122").ready()
        for server in cls.servers[1:]:
            server.join("server", cls.first, *PROCESS).ready()
        cls.agent.join("agent", cls.first, *PROCESS).ready()
        wait_for("three voters", lambda: len(cls.first.voters()) == 3, every=0.5)
        balance(cls.first, cls.agent, cls.servers)

    def test_1_ingresses_get_a_moving_address_and_give_it_back(self):
        self.first.kubectl("create", "ingress", "site", "--rule", "site.test/*=missing:80")
        own = [server.address for server in self.servers]
        wait_for("the servers", lambda: published(self.first, "ingress", "site") == own)
        self.first.kubectl("create", "--validate=false", "-f", "-", input=json.dumps({
            "apiVersion": "v1", "kind": "Service",
            "metadata": {"name": "martlet-ingress", "namespace": "kube-system"},
            "spec": {"type": "LoadBalancer", "loadBalancerClass": "martlet.io/ingress",
                     "allocateLoadBalancerNodePorts": False,
                     "ports": [{"name": "http", "port": 80}, {"name": "https", "port": 443}]}}))
        wait_for("one address", lambda: published(self.first, "ingress", "site") == [INGRESS])
        for place in HOST, *self.lan.machines:
            for scheme in "http", "https":
                wait_for("the route", lambda place=place, scheme=scheme: fetch(
                    place, f"{scheme}://{INGRESS}/", "-kH", "Host: site.test").endswith("503"))
        HOST.wait("refused", INGRESS, 10250)
        self.first.kubectl("delete", "service", "-n", "kube-system", "martlet-ingress")
        wait_for("the servers", lambda: published(self.first, "ingress", "site") == own)

    def test_2_the_holder_serves_on_without_its_lease(self):
        block_store(self.agent, True)
        wait_for("the end of its Lease", lambda: not lease_holder(self.first))
        outlast_lifetime(self.agent)
        self.assertEqual(ask_anew(), "web")
        self.assertEqual([server.name for server in self.servers if has(server)], [])
        self.assertEqual(published(self.first, "service", "web"), [BALANCER])
        block_store(self.agent, False)
        wait_for("a new Lease", lambda: lease_holder(self.first) == "agent")

    def test_3_each_other_machine_is_lost_in_turn(self):
        for lost, other in zip(self.servers, [*self.servers[1:], self.first], strict=True):
            answers = set()

            def is_over(server, name, answers=answers):
                answers.add(ask_anew())
                return server.kubectl("annotate", "--overwrite", "--request-timeout=2s",
                                      "namespace", "default", "lost=" + name)

            lost.connect(False)
            wait_for("a write without it", lambda s=other, name=lost.name: is_over(s, name))
            lost.connect(True)
            wait_for("its return", lambda s=lost: is_over(s, "none"))
            self.assertEqual(answers, {"web"})
            self.assertTrue(has(self.agent))

    def test_4_a_former_holder_learns_of_its_successor_from_the_wire(self):
        block_store(self.agent, True)
        self.addCleanup(block_store, self.agent, False)
        self.agent.connect(False)
        wait_for("a successor", lambda: any(map(has, self.servers)))
        self.assertTrue(has(self.agent))
        self.agent.connect(True)
        wait_for("one holder", lambda: not has(self.agent))
        HOST.wait("web", BALANCER)


class TwoHosts(unittest.TestCase):
    def setUp(self):
        lan = Lan()
        self.addCleanup(lan.close)
        self.server, self.agent = lan.add("server"), lan.add("agent")

    def start(self):
        self.server.start("server", "--cluster-init", *PROCESS, "--api-address", API,
                          "--address-pool", f"{API},{BALANCER}").ready()
        self.agent.join("agent", self.server, *PROCESS).ready()
        balance(self.server, self.agent, [self.server])

    def test_the_apis_former_address_is_freed_and_a_restart_needs_no_server(self):
        self.start()
        self.server.create("Service", "next", {"type": "LoadBalancer", "ports": [{"port": 80}]})
        self.server.run("martlet", "config", "set", "api-address", "192.0.2.100")
        wait_for("the former address", lambda: published(self.server, "service", "next") == [API])

        self.server.stop()
        self.assertEqual(ask_anew(), "web")
        os.kill(int((self.agent.data / "network.pid").read_text()), signal.SIGKILL)
        wait_for("the address to go", lambda: not has(self.agent))
        wait_for("its return", lambda: has(self.agent))
        HOST.wait("web", BALANCER)

    def check_that_the_agent_serves_on_without_its_lease(self):
        self.start()
        block_store(self.agent, True)
        wait_for("the end of its Lease", lambda: not lease_holder(self.server))
        outlast_lifetime(self.agent)
        self.assertEqual(ask_anew(), "web")
        self.assertFalse(has(self.server))
        self.assertEqual(published(self.server, "service", "web"), [BALANCER])
        block_store(self.agent, False)
        wait_for("a new Lease", lambda: lease_holder(self.server) == "agent")

    @unittest.skipUnless(PREVIOUS, "MARTLET_TEST_PREVIOUS names the previous release's martlet")
    def test_a_server_of_the_previous_release_leaves_the_holder_its_address(self):
        self.server.install(PREVIOUS)
        self.check_that_the_agent_serves_on_without_its_lease()

    @unittest.skipUnless(PREVIOUS, "MARTLET_TEST_PREVIOUS names the previous release's martlet")
    def test_an_agent_of_the_previous_release_keeps_its_address(self):
        self.agent.install(PREVIOUS)
        self.check_that_the_agent_serves_on_without_its_lease()
