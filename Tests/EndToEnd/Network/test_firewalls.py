"""Under Debian's ufw and firewalld, and under plain rules, the printed commands make pods work."""

import os
import re
import subprocess
import unittest

from cluster import wait_for
from hosts import Lan
from network import HOST

FIREWALLS = os.environ.get("MARTLET_TEST_FIREWALLS")
# Lays the unpacked packages over one machine's files. What they write stays in its memory.
INSTALL = """mkdir /run/changes /run/work /run/dbus
mount -t overlay overlay -o "lowerdir=$0/etc:/etc,upperdir=/run/changes,workdir=/run/work" /etc
mount -t overlay overlay -o "lowerdir=$0/usr:/usr" /usr
[ ! -d "$0/lib" ] || mount -t overlay overlay -o "lowerdir=$0/lib:/usr/lib" /usr/lib
cp /usr/share/ufw/ufw.conf /usr/share/ufw/iptables/*.rules /etc/ufw
"""
BUS = """<busconfig><listen>unix:path=/run/dbus/system_bus_socket</listen><policy context="default">
<allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/></policy></busconfig>
"""
IPTABLES = """*filter
:INPUT DROP
-A INPUT -i lo -j ACCEPT
-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A FORWARD -j REJECT
COMMIT
"""
NFTABLES = """table inet own {
chain in { type filter hook input priority 0; policy drop
    ct state vmap { established : accept, related : accept, invalid : drop }
    iif lo accept; tcp dport { 22, 8000-8100 } counter accept; }
chain through { type filter hook forward priority 0; policy drop; }
}
"""


class Firewalls(unittest.TestCase):
    def setUp(self):
        lan = Lan()
        self.addCleanup(lan.close)
        self.server, self.agent = lan.add("server"), lan.add("agent")

    def daemon(self, machine, *command):
        process = subprocess.Popen([*machine.enter, *command], stdout=subprocess.DEVNULL,
                                   stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def start_ufw(self, machine):
        machine.run("sh", "-ec", INSTALL + "ufw --force enable", FIREWALLS)

    def start_firewalld(self, machine):
        machine.run("sh", "-ec", INSTALL, FIREWALLS)
        (machine.home / "bus.conf").write_text(BUS)
        self.daemon(machine, "dbus-daemon", "--config-file=bus.conf")
        wait_for("the bus", lambda: "socket" in machine.run("ls", "/run/dbus").out)
        self.daemon(machine, "firewalld", "--nofork", "--nopid")
        wait_for("firewalld", lambda: machine.run("firewall-cmd", "--state", check=False).code == 0,
                 seconds=90)

    def follow_advice(self, machine, tool):
        self.assertIn("firewall blocks pods' DNS", machine.ready().output)
        status = machine.run("martlet", "status", check=False).out
        self.assertRegex(status, f"network +FAILED .*pods' DNS.* {tool} ")
        commands = [line.strip() for line in machine.output.splitlines() if line.startswith("  ")]
        self.assertIn(f"run as root: {'; '.join(commands)}\n", status)
        for command in commands:
            self.assertEqual(command.split()[0], tool)
            machine.run("sh", "-c", command)
        wait_for("the probes to pass", lambda: "firewall" not in machine.run(
            "martlet", "status", check=False).out, seconds=90, every=1)

    def check_pods_work(self, server_tool, agent_tool, *flags):
        server, agent = self.server, self.agent
        server.start("server", "--cluster-init", "--runtime=process", *flags)
        self.follow_advice(server, server_tool)
        self.follow_advice(agent.join("agent", server, "--runtime=process"), agent_tool)
        pods = [server.ready_pod(node) for node in ("server", "agent")]
        for machine, pod, other in zip((server, agent), pods, reversed(pods), strict=True):
            self.assertEqual(pod.run("dig", "+short", "@10.244.0.1",
                                     "kubernetes.default.svc.cluster.local").out, "10.96.0.1\n")
            with pod.open_socket() as api:
                api.connect(("10.96.0.1", 443))
            with HOST.open_socket() as ingress:
                ingress.connect((machine.address, 80))
            pod.wait(other.name, other.address, 8080)
            machine.wait(other.name, other.address, 8080)
            service = server.create("Service", other.name, {
                "type": "NodePort", "selector": {"app": other.name}, "ports": [{"port": 8080}]})
            HOST.wait(other.name, machine.address, service["spec"]["ports"][0]["nodePort"])
            with HOST.open_socket(seconds=0.3) as kubelet, self.assertRaises(OSError):
                kubelet.connect((machine.address, 10250))

    @unittest.skipUnless(FIREWALLS, "needs ufw and firewalld; see tools/clients")
    def test_a_server_with_ufw_and_an_agent_with_firewalld(self):
        self.start_ufw(self.server)
        self.start_firewalld(self.agent)
        self.check_pods_work("ufw", "firewall-cmd")

    @unittest.skipUnless(FIREWALLS, "needs ufw and firewalld; see tools/clients")
    @unittest.skipUnless(os.environ.get("MARTLET_TEST_LONG"), "runs with tools/test --long")
    def test_direct_routes_under_firewalld_and_a_rejecting_ufw(self):
        self.start_firewalld(self.server)
        self.start_ufw(self.agent)
        self.agent.run("ufw", "default", "reject", "routed")
        self.check_pods_work("firewall-cmd", "ufw", "--pod-network=direct")

    def test_plain_rules(self):
        self.server.run("iptables-restore", input=IPTABLES)
        self.agent.run("nft", "-f", "-", input=NFTABLES)
        self.check_pods_work("iptables", "nft")

    def test_a_firewall_that_comes_later_gets_advice_for_every_port(self):
        server = self.server
        server.start("server", "--cluster-init", "--runtime=process", "--ingress-port=81").ready()
        server.run("iptables-restore", input=IPTABLES)
        status = server.run("martlet", "status", check=False).out
        self.assertEqual(re.findall(r"--dport (\d+)", status),
                         ["8472", "6443", "2379", "2380", "81", "443"])

    def test_rules_for_other_sources_hide_no_closed_port(self):
        server, agent = self.server, self.agent
        opening = "iptables -I INPUT -p udp --dport 51820 -j ACCEPT"
        server.run("iptables-restore", input=IPTABLES)
        server.run(*"iptables -I INPUT -s 10.244.0.0/16 -j ACCEPT".split())
        server.start("server", "--cluster-init", "--runtime=process", "--pod-network=wireguard")
        self.assertIn("WireGuard, the API", server.ready().output)
        for rule in ("INPUT -s 198.51.100.7 -j ACCEPT", "INPUT -p tcp -j ACCEPT",
                     # As for a peer behind NAT, the server's own packets open no way back.
                     "OUTPUT -p udp --dport 51820 -j DROP"):
            server.run("iptables", "-I", *rule.split())
        agent.join("agent", server, "--runtime=process").ready()
        self.assertIn(opening, server.run("martlet", "status", check=False).out)
