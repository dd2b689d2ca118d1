"""Packets to Services from pods, from the host and from another machine, in every proxy mode."""

import fcntl
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import unittest
from socket import SOCK_DGRAM

from cluster import run, wait_for
from dual_stack_cases import DUAL_STACK, DualStackCases, TwoHostCases
from network import HOST, NetworkCluster, exchange, require_isolated_root, start_neighbour
from policy_cases import PolicyCases

NODES = ["10.244.1.1", "10.244.2.1"]
needs_ipvs = unittest.skipUnless(os.path.exists("/proc/net/ip_vs"),
                                 "needs IPVS; see tools/testing/in-vm")


class Services(PolicyCases, DualStackCases, unittest.TestCase):
    MODE = "nftables"
    LIST = "nft list ruleset"
    FLUSH = "nft flush table ip martlet-10.244.0.0"

    @classmethod
    def setUpClass(cls):
        require_isolated_root()
        cls.neighbour = start_neighbour(cls.addClassCleanup)
        cls.cluster = NetworkCluster(nodes=2, flags=["--proxy-mode", cls.MODE, *DUAL_STACK])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        cls.a = cls.cluster.pod("a")
        cls.b = cls.cluster.pod("b")
        cls.c = cls.cluster.pod("c", node="node-2")

    @classmethod
    def tearDownClass(cls):
        cls.cluster.stop()
        assert not re.search(r"10\.96\.|fd00:", cls.rules()), cls.rules()

    @classmethod
    def rules(cls):
        return run(["sh", "-c", cls.LIST]).out

    def tearDown(self):
        # A full rewrite would hide a wrong incremental update.
        log = pathlib.Path(self.cluster.directory, "network", "network.log").read_text()
        self.assertNotRegex(log, "(nft|restore|ipvsadm|ip) failed")

    def test_pods_reach_other_nodes_directly_and_other_machines_by_nat(self):
        self.assertEqual(self.a.ask(self.c.address, 8080), ["c", self.a.address])
        self.assertEqual(self.a.wait("neighbour", self.neighbour.address, 8080)[1], "192.0.2.1")

    def test_cluster_ip_keeps_the_source_except_for_hairpin(self):
        address = self.cluster.service("one", {"pod": "a"})["clusterIP"]
        HOST.wait("a", address)
        for kind in socket.SOCK_STREAM, SOCK_DGRAM:
            for client in self.b, self.c:
                self.assertEqual(client.ask(address, kind=kind), ["a", client.address])
            self.assertEqual(self.a.ask(address, kind=kind), ["a", NODES[0]])
        self.assertEqual(self.b.ask(address, 81), ["refused"])
        self.cluster.change("one", selector={"pod": "none"})
        for client in HOST, self.b:
            client.wait("refused", address)
            client.wait("refused", address, kind=SOCK_DGRAM)

    def test_balancing_and_affinity(self):
        address = self.cluster.service("all", {"app": "web"})["clusterIP"]

        def servers():
            return {self.b.ask(address)[0] for _ in range(40)}

        wait_for("all pods answer", lambda: servers() == {"a", "b", "c"})
        self.cluster.change("all", sessionAffinity="ClientIP")
        wait_for("one pod answers", lambda: len(servers()) == 1)
        other = min({"a", "b", "c"} - servers())
        self.cluster.change("all", selector={"pod": other})
        self.b.wait(other, address)
        self.cluster.kubectl("delete", "service", "all")
        wait_for("no rules", lambda: "default/all" not in self.rules())

    def test_the_kernel_accepts_extreme_services(self):
        self.cluster.service(
            "x" * 63, {"app": "web"}, type="LoadBalancer", sessionAffinity="ClientIP",
            sessionAffinityConfig={"clientIP": {"timeoutSeconds": 86400}},
            internalTrafficPolicy="Local", externalIPs=["255.255.255.255"],
            loadBalancerSourceRanges=["0.0.0.0/0", "10.0.0.0/8", "fd00::/8"],
            ports=[{"port": 65535, "protocol": "SCTP"}])
        wait_for("its rules", lambda: "65535/loadbalancer" in self.rules())

    def test_many_hand_written_endpoints(self):
        addresses = [f"192.0.2.{number}" for number in range(10, 40)]
        self.neighbour.run("ip", "-batch", "-",
                           input="".join(f"address add {one}/24 dev eth0\n" for one in addresses))
        address = self.cluster.service("many", None)["clusterIP"]
        self.cluster.create("Endpoints", "many", subsets=[{
            "addresses": [{"ip": one} for one in addresses],
            "ports": [{"name": "web", "port": 8080}]}])
        self.assertEqual(self.a.wait("neighbour", address)[1], "192.0.2.1")

    def test_an_open_connection_outlives_its_endpoint(self):
        address = self.cluster.service("open", {"pod": "a"}, ports=[
            {"name": "web", "port": 8080}, {"name": "echo", "port": 8081}])["clusterIP"]
        self.c.wait("a", address, 8080)
        with self.c.open_socket() as client:
            client.connect((address, 8081))
            self.cluster.change("open", selector={"pod": "b"})
            self.c.wait("b", address, 8080)
            client.sendall(b"still there")
            client.shutdown(socket.SHUT_WR)
            self.assertEqual(client.recv(99), b"still there")

    def test_a_udp_flow_follows_its_endpoints(self):
        with self.c.open_socket(SOCK_DGRAM, seconds=0.3) as client:
            def answered_by(name):
                wait_for(name, lambda: exchange(client, NODES[0], 30053)[0] == name, seconds=25)

            answered_by("refused")
            self.cluster.service("flow", {"pod": "a"}, type="NodePort", ports=[
                {"port": 8080, "nodePort": 30053, "protocol": "UDP"}])
            answered_by("a")
            self.cluster.change("flow", selector={"pod": "b"})
            answered_by("b")
            self.cluster.kubectl("delete", "service", "flow")
            answered_by("refused")

    def test_node_ports_and_external_ips(self):
        spec = self.cluster.service(
            "outer", {"pod": "c"}, type="NodePort", externalIPs=["198.51.100.1"],
            ports=[{"name": "web", "port": 8080}, {"name": "echo", "port": 8081}])
        web, echo = (port["nodePort"] for port in spec["ports"])
        HOST.wait("c", "127.0.0.1", web)
        for client in HOST, self.a, self.c, self.neighbour:
            for address in *NODES, "192.0.2.1":
                self.assertEqual(client.ask(address, web), ["c", NODES[1]])
        self.assertEqual(self.neighbour.ask("198.51.100.1", 8080)[0], "c")

        descriptors = f"/proc/{self.cluster.pid('network')}/fd"
        before = len(os.listdir(descriptors))
        for size in [0, 1, 8 << 20] + [100] * 20:
            payload = os.urandom(size)
            with socket.create_connection(("127.0.0.1", echo), timeout=30) as client:
                client.sendall(payload)
                client.shutdown(socket.SHUT_WR)
                with client.makefile("rb") as reader:
                    self.assertTrue(reader.read() == payload, size)
            self.assertEqual(HOST.ask("127.0.0.1", web)[0], "c")
        wait_for("relayed connections close", lambda: len(os.listdir(descriptors)) < before + 5)

    def test_local_policies_and_load_balancer(self):
        spec = self.cluster.service("local", {"pod": "a"}, type="LoadBalancer",
                                    externalTrafficPolicy="Local", internalTrafficPolicy="Local")
        self.assertEqual(self.neighbour.wait("a", NODES[0])[1], self.neighbour.address)
        status = self.cluster.get_json("service", "local")["status"]["loadBalancer"]
        self.assertEqual(status["ingress"], [{"ip": NODES[0], "ipMode": "VIP"}])
        port = spec["ports"][0]["nodePort"]
        self.assertEqual(self.neighbour.ask(NODES[1], port, seconds=0.3), ["dropped"])
        self.assertEqual(self.c.ask(NODES[1], port)[0], "a")
        self.assertEqual(self.b.ask(spec["clusterIP"])[0], "a")
        self.assertEqual(self.c.ask(spec["clusterIP"], seconds=0.3), ["dropped"])
        for node, code in zip(NODES, ["200", "503"], strict=True):
            command = ["curl", "-s", "--noproxy", "*", "-w", "%{http_code}",
                       f"http://{node}:{spec['healthCheckNodePort']}/"]
            wait_for(code, lambda command=command, code=code: run(command).out.endswith(code))
        self.cluster.change("local", loadBalancerSourceRanges=["10.244.2.0/24"])
        self.neighbour.wait("dropped", NODES[0])
        self.assertEqual(self.c.ask(NODES[0])[0], "a")

    def test_a_terminating_pod_serves_until_another_is_ready(self):
        self.cluster.pod("slow", app="drain", terminationGracePeriodSeconds=300)
        address = self.cluster.service("drain", {"app": "drain"})["clusterIP"]
        self.c.wait("slow", address)
        self.cluster.kubectl("delete", "pod", "slow", "--wait=false")
        wait_for("not ready", lambda: "subsets" not in self.cluster.get_json("endpoints", "drain"))
        self.assertEqual(self.c.ask(address)[0], "slow")
        self.cluster.pod("fresh", app="drain")
        self.c.wait("fresh", address)
        self.assertEqual({self.c.ask(address)[0] for _ in range(20)}, {"fresh"})
        self.cluster.kubectl("delete", "pod", "slow", "--force", "--grace-period=0")

    def test_pods_reach_the_api_and_nothing_else_on_loopback(self):
        self.cluster.kubectl("delete", "service,endpointslice", "kubernetes", "--wait=false")
        wait_for("the slice is back", lambda: self.cluster.get_json("endpointslice", "kubernetes"))
        # The proxy has seen the deletion once it serves a later Service.
        HOST.wait("a", self.cluster.service("later", {"pod": "a"})["clusterIP"])
        wait_for("its rule", lambda: f" 10.244.0.1:{self.cluster.api_port}"
                 in self.rules())
        context = ssl.create_default_context(cafile=self.cluster.directory + "/pki/api-ca.crt")
        for name in "kubernetes.default.svc", "kubernetes.default.svc.cluster.local", "10.96.0.1":
            with context.wrap_socket(self.c.open_socket(), server_hostname=name) as client:
                client.connect(("10.96.0.1", 443))
                client.sendall(b"GET /version HTTP/1.1\r\nHost: k\r\nConnection: close\r\n\r\n")
                with client.makefile("rb") as reader:
                    self.assertEqual(json.loads(reader.read().split(b"\r\n\r\n")[1])["major"], "1")
        self.assertEqual(self.c.ask("10.244.0.1", self.cluster.store_port), ["refused"])
        for target in ("10.244.0.1", self.cluster.api_port), ("10.96.0.1", 443):
            with self.neighbour.open_socket(seconds=0.3) as client, self.assertRaises(TimeoutError):
                client.connect(target)

    def test_rules_survive_a_crash_and_return_after_a_flush(self):
        address = self.cluster.service("steady", {"pod": "a"})["clusterIP"]
        self.c.wait("a", address)
        os.kill(self.cluster.pid("network"), signal.SIGKILL)
        self.cluster.change("steady", selector={"pod": "b"})
        seen = set()
        wait_for("the change", lambda: seen.add(self.c.ask(address)[0]) or "b" in seen, every=0.01)
        self.assertLessEqual(seen, {"a", "b"})
        run(self.FLUSH.split())
        wait_for("the rules", lambda: f"{self.b.address}:8080" in self.rules())
        self.c.wait("b", address)


class SlowStop(unittest.TestCase):
    def test_a_slow_network_process_still_removes_its_rules(self):
        require_isolated_root()
        cluster = NetworkCluster()
        self.addCleanup(cluster.close)
        cluster.up()
        self.assertIn("10.96.", Services.rules())
        network = cluster.pid("network")
        os.kill(network, signal.SIGSTOP)
        with self.assertRaises(subprocess.TimeoutExpired):
            cluster.stop(seconds=9)
        os.kill(network, signal.SIGCONT)
        cluster.process.wait(timeout=30)
        self.assertNotIn("10.96.", Services.rules())


class RefusedPolicyRules(unittest.TestCase):
    def test_the_policy_gets_a_warning_and_holds_once_the_kernel_takes_it(self):
        require_isolated_root()
        cluster = NetworkCluster()
        self.addCleanup(cluster.close)
        cluster.up()
        a, b = cluster.pod("a"), cluster.pod("b")
        b.wait("a", a.address, 8080)
        # Only this process may change the table, which ends with it.
        with subprocess.Popen(["nft", "-i"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
                              bufsize=0) as owner:
            owner.stdin.write(b"add table ip martlet-10.244.0.0-policy { flags owner; }\n")
            wait_for("the table", lambda: "-policy" in run(["nft", "list", "tables"]).out)
            cluster.kubectl("create", "--validate=false", "-f", "-", input=json.dumps({
                "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
                "metadata": {"name": "closed"}, "spec": {"podSelector": {}}}))
            wait_for("the event", lambda: "nft failed" in cluster.kubectl(
                "get", "events", "--field-selector",
                "reason=NetworkPolicyNotEnforced,involvedObject.name=closed").out)
            self.assertEqual(b.ask(a.address, 8080, seconds=0.5), ["dropped"])
        wait_for("the rules", lambda: "-cutoff" not in run(["nft", "list", "tables"]).out)
        b.wait("dropped", a.address, 8080)


class HeldLock(unittest.TestCase):
    def test_a_held_xtables_lock_is_an_error_and_updates_go_on(self):
        require_isolated_root()
        # Only the legacy programs take the lock.
        legacy = shutil.which("xtables-legacy-multi")
        if not legacy or run([legacy, "iptables-save", "-t", "nat"], check=False).code:
            self.skipTest("needs legacy iptables")
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in "iptables", "iptables-save", "iptables-restore":
            (folder / name).symlink_to(legacy)
        cluster = NetworkCluster(flags=["--proxy-mode", "iptables"])
        self.addCleanup(cluster.close)
        cluster.up(env={"PATH": f"{folder}:{os.environ['PATH']}",
                        "XTABLES_LOCKFILE": str(folder / "lock")})
        log = pathlib.Path(cluster.directory, "network", "network.log")

        def has_rules(address):
            return f" {address}/32 " in run([legacy, "iptables-save"]).out

        with open(folder / "lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            first = cluster.service("first", {"pod": "a"})["clusterIP"]
            wait_for("the error", lambda: "holding the xtables lock" in log.read_text(), seconds=60)
            self.assertFalse(has_rules(first))
        second = cluster.service("second", {"pod": "a"})["clusterIP"]
        wait_for("both Services", lambda: has_rules(first) and has_rules(second), seconds=60)


class Iptables(Services):
    MODE = "iptables"
    LIST = "iptables-save; ip6tables-save"
    FLUSH = "iptables -t nat -F"

    def test_node_ports_are_open_on_every_address(self):
        spec = self.dual("everywhere", {"pod": "a"}, type="NodePort")
        unpreferred = ["nodad", "preferred_lft", "0"]
        for address, flags in ("192.0.2.200", []), ("2001:db8::200", unpreferred):
            HOST.run("ip", "address", "add", address, "dev", "lan", *flags)
            self.neighbour.wait("a", address, spec["ports"][0]["nodePort"])


@needs_ipvs
class IPVS(Services):
    MODE = "ipvs"
    LIST = "nft list ruleset; ipvsadm -Sn"
    FLUSH = "ipvsadm --clear"


@needs_ipvs
class IPVSAcrossHosts(TwoHostCases, unittest.TestCase):
    FLAGS = ("--proxy-mode=ipvs",)

    def test_with_a_reset_the_virtual_servers_go(self):
        first, second = self.service["clusterIPs"]
        for host in self.server, self.agent:
            for address in first, second:
                host.wait("far", address, 81)
            HOST.wait("far", host.address, 30080)
            listing = host.run("ipvsadm", "-Sn").out
            self.assertIn(f"-t {first}:81 -r {self.far.address}:8080", listing)
            self.assertIn(f"-t [{second}]:81 -r [{self.far.address6}]:8080", listing)
        self.agent.stop()
        self.agent.run("martlet", "reset")
        self.assertEqual(self.agent.run("ipvsadm", "-Sn").out, "")
