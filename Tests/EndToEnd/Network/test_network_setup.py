"""Address ranges, clusters side by side, and hosts on which parts of the network cannot run."""

import json
import os
import shutil
import socket
import unittest

from cluster import MARTLET, run
from dual_stack_cases import DUAL_STACK
from network import HOST, NetworkCluster, require_isolated_root


class NetworkSetup(unittest.TestCase):
    def setUp(self):
        require_isolated_root()

    def cluster(self, *flags):
        cluster = NetworkCluster(flags=flags)
        self.addCleanup(cluster.close)
        return cluster

    def refusal(self, cluster, *flags):
        done = run([MARTLET, "up", "--data-dir", cluster.directory, *cluster.runtime_flags(),
                    *flags], check=False)
        self.assertNotEqual(done.code, 0)
        return done.err

    def test_clusters_side_by_side_keep_their_traffic_apart(self):
        run(["nft", "add", "table", "ip", "firewall"])
        # Created one after the other, these two have the same ranges.
        second = self.cluster()
        second.up()
        first = self.cluster()
        second.stop()
        first.up()
        self.assertIn("cluster IPs work only from pods", second.up())
        self.assertEqual(second.get_json("node", "node-1")["spec"]["podCIDR"], "10.245.1.0/24")
        third = self.cluster()
        self.assertRegex(third.up(), "warning: .*8080")
        self.assertEqual(third.settings["serviceCIDR"], "10.97.0.0/16")
        self.assertEqual(third.get_json("servicecidr", "kubernetes")["spec"]["cidrs"],
                         ["10.97.0.0/16"])

        cases = [(first, "a", "10.96.0.50"), (second, "b", "10.96.0.50"),
                 (third, "c", "10.97.0.50")]
        pods = [cluster.pod(name) for cluster, name, _ in cases]
        for cluster, _, address in cases:
            cluster.service("web", {"app": "web"}, clusterIP=address, type="NodePort",
                            ports=[{"port": 80, "targetPort": 8080, "nodePort": 30080}])
        for index, (_, name, address) in enumerate(cases):
            HOST.wait(name, f"10.{244 + index}.1.1", 30080)
            self.assertEqual(pods[index].ask(address)[0], name)
        self.assertEqual([HOST.ask("10.96.0.50")[0], HOST.ask("10.97.0.50")[0]], ["a", "c"])
        self.assertIn("overlaps", self.refusal(self.cluster(), "--cluster-cidr", "10.244.8.0/21"))

        for cluster, _, _ in cases:
            self.assertEqual(cluster.stop(), 0)
        self.assertEqual(run(["nft", "list", "tables"]).out, "table ip firewall\n")
        self.assertEqual(run(["ip", "route"]).out, "")

    def test_ranges_are_remembered_and_need_no_controller(self):
        cluster = self.cluster("--service-cidr=172.20.0.0/24", "--cluster-cidr=172.21.0.0/23")
        cluster.up()
        cluster.stop()
        self.assertIn("cannot be changed", self.refusal(cluster, "--service-cidr=10.1.0.0/16"))
        self.assertIn("room for 1 node", self.refusal(cluster, "--nodes=2"))
        cluster.flags[:2] = ["--disable=controllers,proxy,dns,ingress"]
        cluster.up()
        self.assertRegex(cluster.pod("a").address, r"^172\.21\.1\.")
        services = cluster.get_json("services", "-A")["items"]
        self.assertEqual([service["spec"]["clusterIP"] for service in services], ["172.20.0.1"])
        rules = run(["nft", "list", "ruleset"]).out
        self.assertIn("masquerade", rules)
        self.assertNotRegex(rules, r"dnat to \d")
        self.assertEqual(HOST.ask("172.21.0.1", 53) + HOST.ask("127.0.0.1", 8080), ["refused"] * 2)

    def test_an_ipv4_cluster_gets_ipv6_only_on_request(self):
        run(["ip", "-batch", "-"], input="link add uplink mtu 1400 up type veth peer other\n"
            "address add 192.0.2.1/24 dev uplink\n")
        self.addCleanup(run, ["ip", "link", "delete", "uplink"])
        cluster = self.cluster()
        cluster.up()
        self.assertEqual(cluster.settings, {
            "serviceCIDR": "10.96.0.0/16", "clusterCIDR": "10.244.0.0/16",
            "clusterCIDRFixed": False, "proxyMode": "nftables"})
        pod = cluster.pod("a")
        self.assertIsNone(pod.address6)
        self.assertIn(" mtu 1400 ", pod.run("ip", "link", "show", "eth0").out)
        cluster.service("web", {"app": "web"}, ipFamilyPolicy="PreferDualStack")
        self.assertNotIn("ip6", run(["nft", "list", "tables"]).out)
        cluster.stop()

        cluster.flags += DUAL_STACK
        cluster.up()
        cluster.change("web", sessionAffinity="ClientIP")
        self.assertEqual(cluster.get_json("service", "web")["spec"]["ipFamilies"], ["IPv4"])
        cluster.change("web", ipFamilyPolicy="RequireDualStack")
        HOST.wait("a", cluster.get_json("service", "web")["spec"]["clusterIPs"][1])
        cluster.stop()
        self.assertIn("cannot be changed",
                      self.refusal(cluster, "--service-cidr=10.96.0.0/16,fd00:97::/112"))
        self.assertNotIn("fd00:", run(["ip", "-6", "route"]).out)

    def test_another_load_balancer_can_replace_the_built_in_one(self):
        cluster = self.cluster()
        cluster.flags.append("--disable=load-balancer")
        cluster.up()
        cluster.service("web", {"app": "web"}, type="LoadBalancer")
        points = [{"ip": "10.244.0.99", "ipMode": "VIP"}]
        status = {"status": {"loadBalancer": {"ingress": points}}}
        cluster.kubectl("patch", "service", "web", "--subresource=status", "--type=merge", "-p",
                        json.dumps(status))
        cluster.pod("a")
        HOST.wait("a", "10.244.0.99")
        self.assertEqual(cluster.get_json("service", "web")["status"], status["status"])

    def test_bad_flags_are_named(self):
        cluster = self.cluster()
        for flag, value in [
                ("--service-cidr", "10.0.0.0/30"), ("--service-cidr", "fd00::/16"),
                ("--cluster-cidr", "127.0.0.0/16"), ("--cluster-cidr", "pods"),
                ("--dns-upstream", "=192.0.2.1"), ("--dns-upstream", "*.test=192.0.2.1"),
                ("--dns-upstream", "svc.cluster.local=192.0.2.1"),
                ("--proxy-mode", "ebpf"), ("--dns-upstream", "name"), ("--ingress-port", "70000"),
                ("--ingress-trusted-proxies", "10.0.0.0/8,name"),
                ("--nodeport-addresses", "10.0.0.1"), ("--proxy-health-port", "65536"),
                ("--service-cidr", "fd00::/112,10.0.0.0/16"), ("--cluster-cidr", "10.0.0.0/16,"),
                ("--service-cidr", "10.0.0.0/16,fe80::/112"),
                ("--cluster-cidr", "10.0.0.0/16,fd00::/64")]:
            self.assertRegex(self.refusal(cluster, flag, value), f"{flag}.* {value}")
        self.assertFalse(os.path.exists(cluster.directory))
        self.assertIn("overlaps the Service range", self.refusal(
            cluster, "--service-cidr=10.1.0.0/16", "--cluster-cidr=10.0.0.0/15"))
        for flags, cause in [
                (DUAL_STACK[:1], "in both --cluster-cidr and --service-cidr"),
                ([DUAL_STACK[1], "--cluster-cidr=10.244.0.0/16,fd00:1::/60"], "at least a /56"),
                ([DUAL_STACK[1], "--cluster-cidr=10.244.0.0/16,fd00:96::/56"], "overlaps"),
                (["--nodeport-addresses=fd00::/8"], "uses only IPv4")]:
            self.assertIn(cause, self.refusal(cluster, *flags))
        with socket.create_server(("127.0.0.1", 8099)):
            self.assertIn("--ingress-port 8099 is not free",
                          self.refusal(cluster, "--ingress-port=8099"))

    @unittest.skipIf(os.path.exists("/lib/modules/" + os.uname().release), "IPVS may be loadable")
    @unittest.skipIf(os.path.exists("/proc/net/ip_vs"), "the kernel has IPVS")
    def test_a_kernel_without_ipvs_is_named(self):
        self.assertIn("kernel has no IPVS", self.refusal(self.cluster(), "--proxy-mode=ipvs"))

    def test_up_says_what_is_off(self):
        cluster = self.cluster()
        hidden = f'mount --bind /dev/null {shutil.which("nft")} && exec "$@"'
        output = cluster.up(prefix=["unshare", "--mount", "sh", "-c", hidden, "sh"])
        self.assertIn("nft was not found", output)
        answer = run(["dig", "+short", "@10.244.0.1", "kubernetes.default.svc.cluster.local"])
        self.assertEqual(answer.out, "10.96.0.1\n")
        cluster.stop()
        self.assertIn("they need root", cluster.up(prefix=["setpriv", "--bounding-set=-net_admin"]))
