"""Policies, Services and host ports while other programs change the kernel's state."""

import json
import os
import pathlib
import re
import shutil
import signal
import socket
import tempfile
import time
import unittest

from cluster import MARTLET, Cluster, run, wait_for
from dual_stack_cases import DUAL_STACK
from images import require_containerd
from network import HOST, NetworkCluster, Place, find_process, require_isolated_root
from pods import IDLE, PodTools, container, mount, pod
from policy_cases import pods

TABLE = "martlet-10.244.0.0"
# Notes each start, and fails if its input matches the file `refused`.
WRAPPER = """#!/bin/sh
echo "$0 $*" >>{folder}/started
[ "$1" = -f ] || exec {program} "$@"
input=$(cat)
! echo "$input" | grep -qf {folder}/refused || {{ echo refused by the test >&2; exit 1; }}
echo "$input" | {program} "$@"
"""


def shell(command):
    return run(["sh", "-ec", command]).out


def saved_ruleset():
    return "flush ruleset\n" + shell("nft list ruleset")


class Wrapped(unittest.TestCase):
    def wrap_tools(self, suffix=""):
        """Returns the environment in which a cluster finds the wrappers."""
        require_isolated_root()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.refuse("")
        programs = {name: name for name in ("nft", "ip", "conntrack")} | {
            family + end: family + suffix + end
            for family in ("iptables", "ip6tables") for end in ("", "-save", "-restore")}
        for name, program in programs.items():
            path = self.folder / name
            path.write_text(WRAPPER.format(folder=self.folder, program=shutil.which(program)))
            path.chmod(0o755)
        return {"PATH": f"{self.folder}:{os.environ['PATH']}"}

    def refuse(self, pattern):
        (self.folder / "refused").write_text(pattern)

    def status_names(self, cause):
        """Waits until `status` fails with the cause, or passes for None."""
        def check():
            result = run([MARTLET, "status", "--data-dir", self.cluster.directory], check=False)
            self.assertEqual(result.code, 1 if cause else 0, result.out)
            self.assertRegex(" ".join(result.out.split()), cause or "ok")
            return True
        wait_for(f"status to name {cause}", check, seconds=90)

    def check_deleted_link(self, name):
        link = json.loads(shell("ip -j link show type veth"))[-1]["ifname"]
        shell(f"ip link delete {link}")
        self.status_names(f"link was deleted: pod/{name} in")
        self.cluster.kubectl("delete", "pod", name)
        self.status_names(None)


class Host(Wrapped):
    """Pod a admits only pod b."""

    def start(self, *flags, suffix=""):
        env = self.wrap_tools(suffix)
        self.cluster = NetworkCluster(flags=[*flags, *DUAL_STACK])
        self.addCleanup(self.cluster.close)
        self.cluster.up(env=env)
        self.a, self.b, self.c = map(self.cluster.pod, "abc")
        self.service = self.cluster.service("web", {"pod": "a"})["clusterIP"]
        self.admit("b")
        self.holds()

    def admit(self, name, port=9):
        blocks = [{"ipBlock": {"cidr": "192.0.0.0/2", "except": ["192.0.2.0/24"]}}]
        ports = [{"port": port}, {"port": 8000, "endPort": 8080}, {"port": "other"}]
        self.cluster.kubectl("apply", "--validate=false", "-f", "-", input=json.dumps({
            "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
            "metadata": {"name": "test"},
            "spec": {**pods("a"), "ingress": [{"from": [pods(name), *blocks], "ports": ports}]}}))

    def holds(self):
        self.b.wait("a", self.service)
        for address in self.a.address, self.a.address6:
            self.c.wait("dropped", address, 8080)
            self.b.wait("a", address, 8080)

    def log(self):
        return pathlib.Path(self.cluster.directory, "network", "network.log").read_text()

    def settles(self):
        """Waits for two polls in a row that start no program."""
        started = self.folder / "started"
        wait_for("an idle host", lambda: time.time() - started.stat().st_mtime > 11, seconds=60)

    def undoes(self, listing, *edits):
        def state():
            return sorted(re.findall(r"[^\s,]+", shell(listing)))
        before = state()
        for edit in edits:
            shell(edit)
            wait_for(f"the repair of `{edit}`", lambda: self.assertEqual(state(), before) is None)


class Repairs(Host):
    def test_each_edit_is_undone(self):
        self.start()
        self.settles()
        shell(f"nft 'add chain ip {TABLE} brief; delete chain ip {TABLE} brief';"
              "nft add table ip other; nft delete table ip other")
        self.settles()
        self.assertNotRegex(self.log(), "rewriting|restored|not protected")
        bridge = json.loads(shell(f"ip -j route get {self.a.address}"))[0]["dev"]
        self.assertEqual(shell(f"cat /proc/sys/net/ipv6/conf/{bridge}/accept_ra"), "0\n")
        self.undoes(
            "; ".join(f"nft list table ip {TABLE}{end}" for end in ("", "-guard", "-policy")),
            f"nft flush map ip {TABLE}-policy ingress", f"nft flush set ip {TABLE} hairpins",
            f"nft insert rule ip {TABLE}-guard output accept",
            f"nft 'add table ip {TABLE} {{ flags dormant; }}'", "nft flush ruleset")
        self.assertIn("has changed the set ingress", self.log())
        self.undoes(
            "ip route; ip -6 route show root fd00::/8; cd /proc/sys/net;"
            "cat ipv4/ip_forward bridge/bridge-nf-call-iptables",
            "ip link delete mth0af40000", "ip link set mth0af40000 down",
            "ip address flush mth0af40000", "ip route replace blackhole 10.96.0.0/16",
            "ip route prepend blackhole 10.96.0.0/16", "ip route delete 10.244.1.0/24",
            "sysctl net.ipv4.ip_forward=0 net.bridge.bridge-nf-call-iptables=0")
        self.holds()

    def test_status_names_the_links_that_the_agent_cannot_repair(self):
        self.start()
        bridge = json.loads(shell(f"ip -j route get {self.a.address}"))[0]["dev"]
        wrapper = self.folder / "ip"
        working = wrapper.read_text()
        wrapper.write_text("#!/bin/sh\necho out of order >&2; exit 1\n")
        shell(f"ip link delete {bridge}")
        self.status_names("the pods' links.*out of order")
        wrapper.write_text(working)
        self.holds()
        self.check_deleted_link("c")

    def check_iptables(self, suffix):
        self.start("--proxy-mode=iptables", suffix=suffix)
        spec = self.cluster.service(
            "all", {"app": "web"}, type="LoadBalancer", sessionAffinity="ClientIP",
            ipFamilyPolicy="RequireDualStack", externalTrafficPolicy="Local",
            loadBalancerSourceRanges=["0.0.0.0/0", "192.0.2.7/32", "::/0"])
        wait_for("its rules", lambda: HOST.ask(spec["clusterIP"])[0] in "abc")
        iptables = "iptables" + suffix
        self.addCleanup(shell, f"{iptables} -P FORWARD ACCEPT")
        shell(f"{iptables} -P FORWARD DROP; ip6tables{suffix} -N OTHER; ip6tables{suffix} -X OTHER")
        wait_for("the openings", lambda: shell(f"{iptables} -S").count(TABLE) == 4)
        self.settles()
        self.assertNotIn("rewriting", self.log())
        self.undoes(f"{iptables} -S; {iptables} -t nat -S", f"{iptables} -F FORWARD",
                    f"{iptables} -t nat -R MT0af40000-SERVICES 1 -j RETURN")
        self.holds()

    def test_iptables(self):
        self.check_iptables("")

    def test_legacy_iptables(self):
        require_isolated_root()
        if run(["sh", "-c", "iptables-legacy -t nat -S && ip6tables-legacy -t nat -S"],
               check=False).code:
            self.skipTest("needs legacy iptables")
        self.check_iptables("-legacy")


class FailingClosed(Host):
    def test_policies_hold_without_any_repair(self):
        self.start()
        saved = saved_ruleset()
        original, held = (re.search(rf"(?ms)^table ip {TABLE}-policy{end}.*?^}}", saved)[0]
                          for end in (" ", "-held-"))
        self.assertEqual(original[original.index("\tset"):], held[held.index("\tset"):])
        self.assertIn("flags owner", held)
        network = self.cluster.pid("network")
        os.kill(network, signal.SIGSTOP)
        try:
            shell("nft flush ruleset; sysctl net.bridge.bridge-nf-call-iptables=0")
            for address in self.a.address, self.a.address6:
                self.assertEqual(self.c.ask(address, 8080, seconds=0.5), ["dropped"])
                self.b.wait("a", address, 8080)
            self.status_names("the network process is stopped")
        finally:
            os.kill(network, signal.SIGCONT)
        self.admit("c")
        self.b, self.c = self.c, self.b
        self.holds()
        for text in saved, saved.replace("flags owner", ""):
            run(["nft", "-f", "-"], input=text)
            self.assertEqual(self.c.ask(self.a.address, 8080, seconds=0.5), ["dropped"])
            self.holds()

    def test_a_ruleset_that_was_just_saved_and_edited_loads(self):
        self.start()
        for number in range(3):
            edited = saved_ruleset() + f"table inet own{number} {{}}\n"
            self.assertIn("flags owner", edited)
            for flags in ["--check"], []:
                run(["nft", *flags, "-f", "-"], input=edited)
            self.assertEqual(self.c.ask(self.a.address, 8080, seconds=0.5), ["dropped"])
            shell(f"nft delete table inet own{number}")
            self.holds()
        self.assertEqual(shell("nft list tables ip").count("-held-"), 1)

    def test_pods_are_cut_off_while_their_rules_are_refused(self):
        self.start()
        # First one rule fails, and then `nft` as a whole.
        for pattern, uses_cutoff in ("dport.* 4321", False), (".", True):
            self.refuse(pattern)
            self.admit("c", port=4321)
            for address in self.a.address, self.a.address6:
                self.b.wait("dropped", address, 8080)
                self.c.wait("dropped", address, 8080)
                HOST.wait("a", address, 8080)
            self.a.wait("b", self.b.address, 8080)
            self.assertEqual("-cutoff" in shell("nft list tables"), uses_cutoff)
            wait_for("the event", lambda: re.search(
                "are cut off.*refused by the test", self.cluster.kubectl("get", "events").out))
            self.refuse("")
            self.c.wait("a", self.service)
            self.admit("b")
            self.holds()


class LinkLocal(PodTools, unittest.TestCase):
    """In an IPv4 cluster no policy sees IPv6, so pods must not reach each other with it."""

    def fetch(self, client, host):
        return self.cluster.kubectl("exec", client, "--", "busybox", "timeout", "3", "busybox",
                                    "wget", "-qO-", f"http://{host}/", check=False).out

    def check(self, runtime):
        self.cluster = Cluster(replicas=1, flags=["--runtime", runtime])
        self.addCleanup(self.cluster.close)
        self.cluster.up(seconds=300)
        tag = f"link-local-{self.cluster.api_port}"
        script = f"echo secret >/www/index.html; busybox httpd -h /www; {IDLE}"
        self.create(
            pod("db", container(command=["sh", "-c", script, tag],
                                volumeMounts=[mount("www", "/www")]),
                volumes=[{"name": "www", "emptyDir": {}}]),
            pod("other", container(IDLE)))
        self.until("other", lambda: self.fetch("other", self.status("db")["podIP"]) == "secret\n")
        self.assertEqual(self.fetch("db", "[::1]"), "secret\n")
        db = Place(find_process(tag))
        self.create({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
                     "metadata": {"name": "closed"}, "spec": {"podSelector": {}}})
        address = self.status("db")["podIP"]
        wait_for("the policy", lambda: self.fetch("other", address) == "")
        mac = json.loads(db.run("ip", "-j", "link", "show", "eth0").out)[0]["address"].split(":")
        link_local = "fe80::{:x}{}:{}ff:fe{}:{}{}".format(int(mac[0], 16) ^ 2, *mac[1:])
        self.assertEqual(self.fetch("other", f"[{link_local}%eth0]"), "")

        def addresses():
            return db.run("ip", "-6", "-o", "address", "show", "dev", "eth0").out

        self.assertEqual(addresses(), "")

        # An agent may end before it has set up a pod's interface, which is left to the next one.
        agent = self.cluster.pid("node-1")
        os.kill(agent, signal.SIGSTOP)
        try:
            db.run("sysctl", "net.ipv6.conf.eth0.disable_ipv6=0")
            wait_for("a link-local address", lambda: "fe80::" in addresses())
        finally:
            os.kill(agent, signal.SIGKILL)
        wait_for("its removal", lambda: addresses() == "", seconds=60)

    def test_processes_have_ipv6_only_on_loopback(self):
        require_isolated_root()
        self.check("process")

    def test_containers_have_ipv6_only_on_loopback(self):
        require_containerd()
        self.check("containerd")


class HostPorts(PodTools, Wrapped):
    def start(self, *flags):
        env = self.wrap_tools()
        require_containerd()
        self.cluster = Cluster(replicas=1, flags=["--runtime=containerd", *flags])
        self.addCleanup(self.cluster.close)
        self.cluster.up(seconds=300, env=env)

    def portmap_rules(self, network, address, port, save):
        """What the command `save` prints where `portmap` serves a port, as in release 0.5."""
        plugin = shutil.which("portmap", path="/usr/lib/cni:/usr/libexec/cni:/opt/cni/bin")
        call = "CNI_COMMAND=ADD CNI_CONTAINERID=old CNI_NETNS=/none CNI_IFNAME=eth0 CNI_PATH=/none"
        return run(["unshare", "--net", "sh", "-ec", f"{call} {plugin} >&2; {save}"],
                   input=json.dumps({
            "cniVersion": "0.4.0", "name": network, "type": "portmap",
            "prevResult": {"ips": [{"version": "4", "address": address + "/24"}]},
            "runtimeConfig": {"portMappings": [
                {"hostPort": port, "containerPort": 80, "protocol": one}
                for one in ("tcp", "udp")]}})).out

    def closes(self, port):
        command = ["curl", "-sm2", "--noproxy", "*", f"http://10.244.1.1:{port}"]
        wait_for(f"port {port} to refuse", lambda: run(command, check=False).code == 7)
        wait_for("its rules to go", lambda: f"dport {port}" not in shell("nft list ruleset"))

    def serve(self, name, port):
        script = f"echo {name} >/tmp/index.html; httpd -h /tmp; {IDLE}"
        self.create(pod(name, container(script, ports=[
            {"containerPort": 80, "hostPort": port, "protocol": one} for one in ("TCP", "UDP")])))
        self.answers(name, port)

    def answers(self, name, port):
        for host in "10.244.1.1", "127.0.0.1":
            command = ["curl", "-sm2", "--noproxy", "*", f"http://{host}:{port}"]
            self.until(name, lambda command=command: run(command).out == name + "\n")
        self.until(name, lambda: name in self.cluster.kubectl(
            "exec", name, "--", "timeout", "5", "wget", "-qO-", f"10.244.1.1:{port}").out)

    def test_they_outlast_a_flush_and_an_old_copy(self):
        self.start()
        self.serve("old", 8025)
        saved = saved_ruleset()
        self.assertIn("dport 8025", saved)
        self.assertNotIn("CNI-", saved)
        shell("nft flush ruleset")
        self.answers("old", 8025)
        self.cluster.kubectl("delete", "pod", "old")
        self.closes(8025)
        self.serve("new", 8025)
        run(["nft", "-f", "-"], input=saved)
        self.answers("new", 8025)
        self.serve("later", 8026)
        self.cluster.stop()
        self.assertNotIn("martlet", shell("nft list tables"))

    def start_client(self):
        """Returns the sysctl of its bridge, and a check that it does not reach the loopback."""
        listener = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        listener.bind(("0.0.0.0", 40514))
        listener.settimeout(30)
        self.create(pod("client", container(IDLE)))
        self.ready("client")
        bridge = json.loads(shell("ip -j route get 10.244.1.9"))[0]["dev"]

        def check():
            # traceroute sends a packet of this size to the port after the given one.
            for target, size in ("127.0.0.1", "100"), ("10.244.1.1", "300"):
                self.cluster.kubectl("exec", "client", "--", "busybox", "traceroute", "-nieth0",
                                     "-m1", "-q1", "-w1", "-p40513", target, size)
            self.assertGreater(len(listener.recv(999)), 200)
        return pathlib.Path(f"/proc/sys/net/ipv4/conf/{bridge}/route_localnet"), check

    def check_neighbour(self, port):
        """Another machine sends packets for 127.0.0.1 to this one."""
        self.addCleanup(shell, "ip netns delete neighbour; ip link delete lan || true")
        shell("ip netns add neighbour; ip link add lan up type veth peer eth0 netns neighbour;"
              "ip address add 192.0.2.1/24 dev lan; ip netns exec neighbour sh -ec '"
              "sysctl net.ipv4.conf.all.route_localnet=1; ip link set eth0 up;"
              "ip address add 192.0.2.2/24 dev eth0; ip route add 127.0.0.1 via 192.0.2.1'")

        def reaches(host):
            return run(["ip", "netns", "exec", "neighbour", "curl", "-sm2", "--noproxy", "*",
                        f"http://{host}:{port}"], check=False).code == 0
        wait_for("the host port", lambda: reaches("192.0.2.1"))
        self.assertFalse(reaches("127.0.0.1"))

    def test_they_do_not_open_the_loopback_to_pods(self):
        self.start()
        setting, check = self.start_client()
        self.serve("mail", 8025)
        check()
        self.check_neighbour(8025)
        self.cluster.kubectl("delete", "pod", "mail")
        wait_for("the setting to be off", lambda: setting.read_text() == "0\n")
        # As the CNI plugin portmap does.
        setting.write_text("1")
        check()

    def test_they_do_not_open_the_loopback_without_nft(self):
        env = self.wrap_tools()
        require_containerd()
        self.addCleanup(shell, "nft flush ruleset")
        (self.folder / "nft").unlink()
        program = os.path.realpath(shutil.which("nft"))
        run(["mount", "--bind", os.devnull, program])
        self.addCleanup(run, ["umount", program])
        self.cluster = Cluster(replicas=1, flags=["--runtime=containerd", "--proxy-mode=iptables"])
        self.addCleanup(self.cluster.close)
        self.cluster.up(seconds=300, env=env)
        setting, check = self.start_client()
        self.serve("mail", 8025)
        self.assertEqual(setting.read_text(), "1\n")
        check()
        self.check_neighbour(8025)
        shell("iptables -t mangle -F")
        wait_for("the repair", lambda: shell("iptables -t mangle -S").count("-loopback") == 3)
        check()
        self.cluster.stop()
        self.assertNotIn("-loopback", shell("iptables -t mangle -S"))

    def test_saved_rules_of_portmap_expose_no_pod(self):
        require_isolated_root()
        require_containerd()
        self.addCleanup(shell, "nft flush ruleset")
        run(["nft", "-f", "-"],
            input=self.portmap_rules("mt00000000", "10.244.1.3", 8030, "nft list ruleset"))
        self.start()
        self.closes(8030)
        self.serve("web", 8025)
        address = self.cluster.kubectl("get", "pod", "web", "-ojsonpath={.status.podIP}").out
        bridge = json.loads(shell(f"ip -j route get {address}"))[0]["dev"]
        for network, save, load in ((bridge, "nft list ruleset", ["nft", "-f", "-"]),
                                    (bridge, "iptables-save", ["iptables-restore"]),
                                    ("mt00000000", "iptables-save", ["iptables-restore"])):
            saved = self.portmap_rules(network, address, 8030, save)
            self.assertIn("dport 8030", saved)
            run(load, input=saved)
            self.closes(8030)
            self.assertNotIn("CNI-DN", shell("iptables -t nat -S"))
            self.answers("web", 8025)

    def test_status_names_a_port_that_cannot_be_repaired(self):
        self.start("--proxy-mode=iptables")
        self.serve("web", 8025)
        self.refuse("chain ports")
        shell("nft flush ruleset")
        self.status_names("host ports.*refused by the test")
        self.refuse("")
        self.answers("web", 8025)
        self.check_deleted_link("web")
