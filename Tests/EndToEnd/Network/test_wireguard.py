"""WireGuard between hosts: through NAT, never in the clear, and in a cluster that switches."""

import contextlib
import json
import os
import socket
import unittest

from cluster import wait_for
from hosts import Lan
from network import HOST, exchange
from policy_cases import PROXY

SECRET = b"what only the two pods may read"
PROCESS = "--runtime=process"
EXTERNAL = "198.51.100.1"
# An emulated machine takes minutes.
PATIENCE = 300
# Those behind it reach the server only at its external address, and no other machine at all.
ROUTER = f"""table ip router {{
chain in {{ type nat hook prerouting priority -100; ip daddr {EXTERNAL} dnat to 192.0.2.1; }}
chain own {{ type nat hook output priority -100; ip daddr {EXTERNAL} dnat to 192.0.2.1; }}
chain out {{ type nat hook postrouting priority 100; oifname eth0 masquerade random; }}
chain pass {{ type filter hook forward priority 0; policy drop; ct status dnat accept; }}
}}
"""


@contextlib.contextmanager
def capture(machine):
    """Gives a buffer that afterwards holds all frames on the machine's cable."""
    frames = bytearray()
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as tap:
        tap.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8 << 20)
        every_protocol = 3
        tap.bind((machine.port, every_protocol))
        yield frames
        with contextlib.suppress(BlockingIOError):
            while True:
                frames += tap.recv(1 << 17, socket.MSG_DONTWAIT)


def devices(machine):
    """The kinds of its tunnels, by name."""
    links = json.loads(machine.run("ip", "-json", "-details", "link").out)
    return {link["ifname"]: link["linkinfo"]["info_kind"] for link in links
            if link["ifname"].startswith(("mtv", "mtw"))}


def status(machine):
    return machine.run("martlet", "status", check=False).out


class Hosts(unittest.TestCase):
    def overheard(self, machine, client, target, family=socket.AF_INET):
        """The frames on a cable while one pod echoes many full packets for another."""
        address = target.address if family == socket.AF_INET else target.address6
        client.wait(target.name, address, 8080, seconds=PATIENCE)
        message = SECRET * 300
        with capture(machine) as frames, client.open_socket(seconds=60, family=family) as stream:
            stream.connect((address, 8081))
            stream.sendall(message)
            stream.shutdown(socket.SHUT_WR)
            with stream.makefile("rb") as answer:
                self.assertEqual(answer.read(), message)
        self.assertGreater(len(frames), 2 * len(message))
        return frames


class BehindNAT(Hosts):
    @classmethod
    def setUpClass(cls):
        cls.lan = Lan()
        cls.addClassCleanup(cls.lan.close)
        cls.server, cls.router = cls.lan.add("server"), cls.lan.add("router")
        cls.home = cls.lan.add("home", "203.0.113.2")
        port = cls.home.port
        HOST.run("ip", "link", "set", port, "netns", str(cls.router.pid))
        cls.router.run("ip", "-batch", "-", input=f"address add 203.0.113.1/24 dev {port}\n"
                       f"link set {port} up\nroute add {EXTERNAL} dev eth0\n")
        cls.router.run("sysctl", "net.ipv4.ip_forward=1")
        cls.router.run("nft", "-f", "-", input=ROUTER, timeout=PATIENCE)
        cls.home.run("ip", "route", "add", "default", "via", "203.0.113.1")
        cls.server.start("server", "--cluster-init", "--pod-network=wireguard", PROCESS,
                         "--node-external-ip", EXTERNAL).ready(PATIENCE)
        cls.server.url = f"https://{EXTERNAL}:6443"
        cls.home.join("agent", cls.server, PROCESS).ready(PATIENCE)
        cls.near, cls.far = cls.server.ready_pod("server"), cls.server.ready_pod("home")

    def test_a_capture_shows_no_bytes_of_a_pod(self):
        for client, target in (self.near, self.far), (self.far, self.near):
            self.assertNotIn(SECRET, self.overheard(self.router, client, target))
            self.assertEqual(client.wait(target.name, target.address, 8080)[1], client.address)
        has_module = "MARTLET_TEST_KERNEL_WIREGUARD" in os.environ \
            or os.path.exists("/sys/module/wireguard")
        for machine in self.server, self.home:
            self.assertEqual([*devices(machine).values()], ["wireguard" if has_module else "tun"])

    def test_agents_without_a_path_go_through_a_server(self):
        office = self.lan.add("office")
        office.start("agent", "--server", self.server.address, "--token", self.server.token(),
                     PROCESS).ready()
        pod = self.server.ready_pod("office")
        self.assertNotIn(SECRET, self.overheard(self.server, pod, self.far))
        self.assertRegex(status(office), "network +ok +WireGuard reaches 2 other hosts")

        # A policy still knows the proxy, for which a socket with its hop limit stands in.
        self.server.create("NetworkPolicy", "proxy", {
            "podSelector": {"matchLabels": {"app": pod.name}}, "ingress": [{"from": [PROXY]}]},
            "networking.k8s.io/v1")
        self.addCleanup(self.server.kubectl, "delete", "networkpolicy", "proxy")
        self.home.wait("dropped", pod.address, 8080, seconds=PATIENCE)
        with self.home.open_socket(seconds=60) as client:
            client.setsockopt(socket.IPPROTO_IP, socket.IP_TTL, 255)
            self.assertEqual(exchange(client, pod.address, 8080)[0], pod.name)

    def test_the_external_address_is_published_and_served(self):
        self.assertIn({"type": "ExternalIP", "address": EXTERNAL},
                      self.server.get("node", "server")["status"]["addresses"])
        self.server.create("Service", "web", {
            "type": "LoadBalancer", "selector": {"app": self.far.name}, "ports": [{"port": 8080}]})
        self.router.wait(self.far.name, EXTERNAL, 8080)
        self.server.create("Ingress", "web", {
            "defaultBackend": {"service": {"name": "web", "port": {"number": 8080}}}},
            "networking.k8s.io/v1")
        wait_for("the Ingress's address", lambda: [EXTERNAL] == [
            point["ip"] for point in
            self.server.get("ingress", "web")["status"]["loadBalancer"].get("ingress", [])])
        self.assertEqual(self.server.kubectl("exec", self.far.name, "--", "echo", "hi").out, "hi\n")
        self.far.run("curl", "--silent", "--noproxy", "*", "--max-time", "30", "--cacert",
                     str(self.server.data / "pki/api-ca.crt"), "https://10.96.0.1/version")

    def test_wrong_flags_are_refused(self):
        for flags, cause in [
            ("--node-external-ip=127.0.0.1", "is a unicast address"),
            ("--node-external-ip=192.0.2.7,192.0.2.8", "is a unicast address"),
            ("--node-external-ip=10.244.9.9", "is in --cluster-cidr"),
            ("--node-external-ip=2001:db8::1", "uses only IPv4"),
            ("--pod-network=vxlan", "the cluster uses wireguard"),
        ]:
            refusal = self.router.run("martlet", "server", "--server", self.server.url, "--token",
                                      self.server.token("server"), PROCESS, flags, check=False)
            self.assertIn(cause, refusal.err)


class Switching(Hosts):
    def test_a_running_cluster_switches_and_never_falls_back(self):
        lan = Lan()
        self.addCleanup(lan.close)
        server, agent = lan.add("s1"), lan.add("a1")
        flags = ("server", "--cluster-init", PROCESS, "--cluster-cidr=10.244.0.0/16,fd00:244::/56",
                 "--service-cidr=10.96.0.0/16,fd00:96::/112")
        server.start(*flags, "--pod-network=vxlan").ready()
        agent.join("agent", server, PROCESS).ready()
        first, second = server.ready_pod("s1"), server.ready_pod("a1")
        self.assertIn(SECRET, self.overheard(agent, first, second))

        def config(words):
            return server.run("martlet", "config", *words.split(), check=False)

        def wait_for_devices(prefix):
            wait_for(prefix, lambda: [name[:3] for machine in lan.machines
                                      for name in devices(machine)] == [prefix] * 2, seconds=60)

        self.assertIn("from or to cni", config("set pod-network cni").err)
        self.assertIn("needs an IPv6 address", config("set pod-network direct").err)
        other_vpn = agent.open_socket(socket.SOCK_DGRAM)
        self.addCleanup(other_vpn.close)
        other_vpn.bind(("", 51820))
        self.assertIn("is now wireguard", config("set pod-network wireguard").out)
        self.assertIn("cannot be unset", config("unset pod-network").err)
        wait_for_devices("mtw")
        for family in socket.AF_INET, socket.AF_INET6:
            self.assertNotIn(SECRET, self.overheard(agent, first, second, family))

        # The tunnel outlives a stop, and a flag that is only repeated changes nothing.
        server.stop()
        self.assertNotIn(SECRET, self.overheard(agent, first, second))
        self.assertIn("the cluster's pod-network is wireguard", server.start().ready().output)

        agent.run("ip", "route", "add", "default", "via", server.address)
        agent.run("mount", "--bind", "/dev/null", "/usr/bin/wg")
        agent.run("ip", "link", "delete", *devices(agent))
        with capture(agent) as frames, second.open_socket(socket.SOCK_DGRAM) as datagrams:
            datagrams.sendto(SECRET, (first.address, 8080))
            self.assertRegex(status(agent), "network +FAILED .* the package wireguard-tools")
        self.assertNotIn(SECRET, frames)

        self.assertIn("is now vxlan", config("undo").out)
        wait_for_devices("mtv")
        self.assertIn(SECRET, self.overheard(agent, first, second))
        wait_for("its report", lambda: server.get("node", "a1")["metadata"]["annotations"][
            "martlet.io/pod-networks"] == "vxlan")
        self.assertIn("a1 cannot use it", config("set pod-network wireguard").err)

        # A changed flag switches too. It cuts off a host that cannot follow, until that can.
        server.stop()
        server.start(*flags, "--pod-network=wireguard").ready()
        wait_for("the end of VXLAN", lambda: not devices(agent), seconds=60)
        self.assertRegex(status(server), "network +FAILED +no WireGuard handshake with a1")
        agent.run("umount", "/usr/bin/wg")
        self.assertNotIn(SECRET, self.overheard(agent, first, second))
        agent.stop()
        agent.run("martlet", "reset")
        self.assertEqual(devices(agent), {})
