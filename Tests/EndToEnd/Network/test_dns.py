"""Cluster DNS, asked with dig and with the C library of a pod."""

import socket
import struct
import unittest

from cluster import run, wait_for
from network import HOST, NetworkCluster, Upstream, require_isolated_root

SERVER = "10.244.0.1"
ZONE = "default.svc.cluster.local."
QUERY = struct.pack("!6H", 7, 0x100, 1, 0, 0, 0) + b"\7cluster\5local\0\0\6\0\1"


def dig(*arguments, server=SERVER, place=HOST):
    return place.run("dig", f"@{server}", "+time=10", *arguments).out


def records(*arguments, **options):
    return sorted(dig("+short", *arguments, **options).splitlines())


class ClusterDNS(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_isolated_root()
        stopped = Upstream()
        cls.office = Upstream()
        cls.addClassCleanup(cls.office.close)
        cls.cluster = NetworkCluster(flags=[
            "--dns-upstream", stopped.address, "--dns-upstream", f"Corp.test.={cls.office.address}",
            "--dns-upstream", f"lab.corp.test={stopped.address}"])
        stopped.close()
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        cls.pod = cls.cluster.pod("a", hostname="first", subdomain="peers")

    def test_a_domain_is_forwarded_only_to_its_own_servers(self):
        for name in "wiki.CORP.test", "shop.notcorp.test":
            self.assertEqual(records(name, place=self.pod), ["192.0.2.7"])
        self.assertIn("SERVFAIL", dig("bench.lab.corp.test"))
        self.assertEqual(set(self.office.asked), {"wiki"})
        self.assertEqual({"wiki", "shop", "bench"} & set(self.cluster.upstream.asked), {"shop"})

    def test_cluster_ip_records_come_and_go(self):
        self.assertIn("NXDOMAIN", dig(f"web.{ZONE}", "+nocookie"))
        address = self.cluster.service("web", {"app": "web"})["clusterIP"]
        wait_for("the record", lambda: records(f"web.{ZONE}", "+nocookie") == [address])
        for server in SERVER, "10.96.0.10":
            for mode in "+tcp", "+noedns":
                self.assertEqual(
                    records(f"WeB.{ZONE}", mode, server=server, place=self.pod), [address])
        self.assertEqual(records(f"_udp._udp.web.{ZONE}", "SRV"), [f"0 100 80 web.{ZONE}"])
        self.assertEqual(records("-x", address), [f"web.{ZONE}"])
        reverse = self.pod.address.replace(".", "-") + f".web.{ZONE}"
        wait_for("the pod's name", lambda: reverse in records("-x", self.pod.address))
        self.assertRegex(dig(f"web.{ZONE}", "AAAA"), r"(?s)NOERROR.* aa .*ANSWER: 0.*SOA")
        self.cluster.kubectl("delete", "service", "web")
        wait_for("no record", lambda: "NXDOMAIN" in dig(f"web.{ZONE}", "+nocookie"))

    def test_headless_service_and_pod_names(self):
        self.cluster.service("peers", {"app": "web"}, clusterIP="None")
        wait_for("the record", lambda: records(f"peers.{ZONE}") == [self.pod.address])
        host = f"first.peers.{ZONE}"
        self.assertEqual(records(host), [self.pod.address])
        self.assertEqual(records("-x", self.pod.address), [host])
        self.assertEqual(records(f"_web._tcp.peers.{ZONE}", "SRV"), [f"0 100 8080 {host}"])
        self.assertEqual(records("10-244-1-9.default.pod.cluster.local"), ["10.244.1.9"])
        self.assertEqual(records("dns-version.cluster.local", "TXT"), ['"1.1.0"'])

    def test_many_ipv6_endpoints(self):
        self.cluster.service("six", None, clusterIP="None")
        self.cluster.slice("six", [
            {"addresses": [f"fd00::{n}"], "conditions": {"ready": n > 1}} for n in range(1, 101)
        ], family="IPv6")
        wait_for("the ready ones", lambda: len(records(f"six.{ZONE}", "AAAA")) == 99)
        self.assertIn(" tc ", dig(f"six.{ZONE}", "AAAA", "+ignore"))
        self.assertEqual(records("-x", "fd00::2"), [f"fd00--2.six.{ZONE}"])
        firsts = {dig("+short", "+nocookie", f"six.{ZONE}", "AAAA").split()[0] for _ in range(6)}
        self.assertGreater(len(firsts), 1)

    def test_a_pod_resolves_short_and_external_names(self):
        self.cluster.service("alias", None, type="ExternalName", externalName="db.test")
        wait_for("the alias", lambda: records(f"alias.{ZONE}") == ["192.0.2.7", "db.test."])
        for name, address in ("kubernetes", "10.96.0.1"), ("alias.default", "192.0.2.7"):
            found = run(["nsenter", f"--target={self.pod.pid}", "--net", "--mount", "--root",
                         "getent", "ahostsv4", name])
            self.assertEqual(found.out.split()[0], address)

    def test_forwarding(self):
        for _ in range(2):
            self.assertEqual(records("plain.test"), ["192.0.2.7"])
            self.assertRegex(dig("missing.test"), r"(?s)NXDOMAIN.*SOA\s+missing.test. ")
        self.assertIn("NXDOMAIN", dig("private.cluster.local"))
        counts = [self.cluster.upstream.asked.count(n) for n in ("plain", "missing", "private")]
        self.assertEqual(counts, [1, 1, 0])
        for name in ("large", "oversized", "cut"):
            self.assertEqual(len(records(name + ".test")), 200, name)
        self.assertEqual(records("noisy.test"), ["192.0.2.7"])
        self.assertEqual(records("lossy.test"), ["192.0.2.7"])
        self.assertIn("SERVFAIL", dig("silent.test"))

    def test_malformed_requests_are_rejected(self):
        pid = self.cluster.pid("network")
        with HOST.open_socket(socket.SOCK_DGRAM) as client:
            client.connect((SERVER, 53))
            for ignored in b"", b"short", b"\xff" * 9000:
                client.send(ignored)
            for tail in b"", b"\xc0\x0c\0\1\0\1", b"\x3fcut", b"\1a" * 200 + b"\0\0\1\0\1":
                client.send(QUERY[:12] + tail)
                self.assertEqual(client.recv(999)[:4], b"\0\7\x81\x81")
        with socket.create_connection((SERVER, 53), timeout=10) as client:
            client.sendall(b"\0\0")
            self.assertEqual(client.recv(9), b"")
        self.assertEqual(self.cluster.pid("network"), pid)

    def test_pipelined_tcp_requests_are_all_answered(self):
        with socket.create_connection((SERVER, 53), timeout=10) as client:
            client.sendall((struct.pack("!H", len(QUERY)) + QUERY) * 200)
            client.shutdown(socket.SHUT_WR)
            with client.makefile("rb") as reader:
                self.assertEqual(reader.read().count(b"hostmaster"), 200)
