"""The programs that start a pod: Martlet's CNI plugin against the standard ones, and crun."""

import json
import os
import pathlib
import re
import shutil
import signal
import unittest

from cluster import Cluster, run, wait_for
from dual_stack_cases import DUAL_STACK
from images import require_containerd
from kubelets import private_cgroups
from network import require_isolated_root
from pods import IDLE, PodTools, container, pod

STANDARD = "/usr/lib/cni:/usr/libexec/cni:/opt/cni/bin"


class Node(PodTools, unittest.TestCase):
    def start(self, *flags, path="", prefix=()):
        require_isolated_root()
        require_containerd()
        self.cluster = Cluster(replicas=1, flags=["--runtime=containerd", *flags])
        self.addCleanup(self.cluster.close)
        self.cluster.up(seconds=300, env={"PATH": path + os.environ["PATH"]}, prefix=prefix)
        self.node = pathlib.Path(self.cluster.directory, "node-1")
        self.state = (self.node / "containerd.sock").readlink().parent

    def idle(self, name):
        self.create(pod(name, container(IDLE)))
        self.ready(name)


class Network(Node):
    def start(self, *flags):
        if not shutil.which("bridge", path=STANDARD):
            self.skipTest("the standard CNI plugins are not installed")
        run(["ip", "-batch", "-"], input="link add uplink mtu 1400 up type veth peer other\n"
            "address add 192.0.2.1/24 dev uplink\n")
        self.addCleanup(run, ["ip", "link", "delete", "uplink"])
        super().start(*flags)
        self.bridge = json.loads((self.state / "cni/10-martlet.conflist").read_text())["name"]
        self.ranges = self.cluster.get_json("node", "node-1")["spec"]["podCIDRs"]
        wait_for("the trial is removed", lambda: not self.taken())

    def taken(self):
        return {path.name for path in self.state.glob("addresses/*/*")
                if re.match(r"\d|fd", path.name)}

    def ports(self):
        return {link["ifname"]: link for link in json.loads(
            run(["ip", "-json", "-details", "link", "show", "master", self.bridge]).out)}

    def call(self, plugin, command, name, has_namespace=True, check=True):
        """Runs a plugin as containerd does, with the configuration of release 0.7."""
        folder = f"{self.state}/plugins" if plugin == "martlet" else STANDARD
        settings = {
            "cniVersion": "0.4.0", "name": self.bridge, "type": plugin, "bridge": self.bridge,
            "isDefaultGateway": True, "hairpinMode": True, "ipMasq": False, "mtu": 1400,
            "ipam": {"type": "host-local", "dataDir": f"{self.state}/addresses",
                     "ranges": [[{"subnet": one}] for one in self.ranges]}}
        program = shutil.which(plugin, path=folder)
        return run([program], input=json.dumps(settings), check=check, env={
            "CNI_COMMAND": command, "CNI_CONTAINERID": name * 64, "CNI_IFNAME": "eth0",
            "CNI_NETNS": f"/run/netns/{name}" if has_namespace else "", "CNI_PATH": folder}).out

    def connect(self, plugin, name):
        """Returns the host's end and the addresses."""
        run(["ip", "netns", "add", name])
        self.addCleanup(run, ["ip", "netns", "delete", name])
        if plugin == "bridge":
            self.call("loopback", "ADD", name)
        result = json.loads(self.call(plugin, "ADD", name))
        return result["interfaces"][1]["name"], [one["address"].split("/")[0]
                                                 for one in result["ips"]]

    def describe(self, name, link, addresses):
        """The kernel's state, without what differs between any two pods."""
        def ip(*words):
            return json.loads(run(["ip", "-json", "-netns", name, *words]).out)

        inside = {one["ifname"]: [one["mtu"], one["flags"], [
            (entry["local"], entry["prefixlen"], entry.get("broadcast"), entry.get("tentative"))
            for entry in one["addr_info"] if entry["scope"] != "link"]] for one in ip("address")}
        routes = ip("-4", "route") + (ip("-6", "route") if len(addresses) > 1 else [])
        port = self.ports()[link]
        options = {key: value for key, value in port["linkinfo"]["info_slave_data"].items()
                   if isinstance(value, (bool, str)) and "id" not in key and key != "no"}
        text = json.dumps([
            inside, sorted(routes, key=str), port["mtu"], port["flags"], port["qdisc"], options,
            pathlib.Path(f"/proc/sys/net/ipv6/conf/{link}/accept_ra").read_text()], indent=1)
        for address in addresses:
            text = text.replace(f'"{address}"', "OWN")
        return text

    def compare(self, *flags):
        self.maxDiff = None
        self.start(*flags)
        old, new = self.connect("bridge", "a"), self.connect("martlet", "b")
        self.assertEqual(len(self.taken()), 2 * len(self.ranges))
        self.assertEqual(self.taken(), {*old[1], *new[1]})
        wait_for("the same state", seconds=10, condition=lambda: not self.assertEqual(
            self.describe("a", *old), self.describe("b", *new)))
        for address in old[1]:
            run(["ip", "netns", "exec", "b", "busybox", "ping", "-c1", "-w10", address])

        # Each removes what the other has made, as after an upgrade or a downgrade.
        for _ in range(2):
            self.call("martlet", "DEL", "a")
            self.assertEqual((set(self.ports()), self.taken()), ({new[0]}, set(new[1])))
        self.call("bridge", "DEL", "b")
        self.assertEqual((self.ports(), self.taken()), ({}, set()))
        self.assertFalse({*old[1], *new[1]} & set(self.connect("martlet", "c")[1]))
        self.call("martlet", "DEL", "c", has_namespace=False)
        self.assertEqual((self.ports(), self.taken()), ({}, set()))

    def test_dual_stack_is_as_with_the_standard_plugins(self):
        self.compare(*DUAL_STACK)

    def test_ipv4_is_as_with_the_standard_plugins_and_survives_the_agent(self):
        self.compare()
        self.assertIn("/run/netns/d", self.call("martlet", "ADD", "d", check=False))
        self.call("martlet", "DEL", "d")
        self.assertEqual(self.taken(), set())

        self.idle("before")
        # containerd does not know this sandbox, as if its removal had missed the agent.
        self.connect("martlet", "e")
        os.kill(self.cluster.pid("node-1"), signal.SIGKILL)
        self.idle("after")
        (self.state / "plugins/agent.sock").unlink()
        self.event("node-1", "RuntimeRepaired: the CNI configuration")
        self.idle("repaired")
        shutil.rmtree(self.state / "tmp")
        wait_for("exec", lambda: self.cluster.kubectl(
            "exec", "repaired", "--", "true", check=False).code == 0)
        names = "before", "after", "repaired"
        addresses = {self.status(name)["podIP"] for name in names}
        self.assertEqual((len(addresses), self.taken()), (3, addresses))
        self.cluster.kubectl("delete", "pod", *names)
        self.assertEqual((self.ports(), self.taken()), ({}, set()))
        self.cluster.stop()
        self.assertFalse(self.state.exists())

    def test_a_sandbox_can_stop_while_the_agent_stands_still(self):
        self.start()
        _, addresses = self.connect("martlet", "a")
        agent = self.cluster.pid("node-1")
        os.kill(agent, signal.SIGSTOP)
        try:
            self.call("martlet", "DEL", "a")
            self.assertEqual(self.taken(), set(addresses))
        finally:
            os.kill(agent, signal.SIGCONT)
        wait_for("the address is free", lambda: not self.taken())


class Crun(Node):
    def handler(self, name):
        identifier = self.main(name)["containerID"].split("/")[-1]
        [found] = [one for one in ("runc", "crun")
                   if (self.state / one / "k8s.io" / identifier).exists()]
        return found

    def shell(self, name, script):
        return self.cluster.kubectl("exec", name, "--", "sh", "-c", script).out

    def restart_agent(self):
        os.kill(self.cluster.pid("node-1"), signal.SIGKILL)

    def check_sandboxes(self, count):
        """Their short seccomp profile lets them sleep, and start another sleep after a signal."""
        bundles = [path.parent for path in self.state.glob("state/*.task/k8s.io/*/config.json")
                   if "2147483647" in path.read_text()]
        self.assertEqual(len(bundles), count)
        for bundle in bundles:
            shell = int((bundle / "init.pid").read_text())
            self.assertIn("Seccomp:\t2", pathlib.Path(f"/proc/{shell}/status").read_text())

            def sleeper(former="", shell=shell):
                child = run(["pgrep", "--parent", str(shell)]).out.split()[0]
                place = pathlib.Path(f"/proc/{child}/wchan").read_text()
                return child != former and "nanosleep" in place and child
            first = wait_for("the sandbox sleeps", sleeper)
            os.kill(int(first), signal.SIGKILL)
            wait_for("it sleeps again", lambda first=first: sleeper(first))

    def test_it_is_the_default_once_it_works_and_running_pods_keep_theirs(self):
        program = shutil.which("crun")
        require_isolated_root()
        if not program:
            self.skipTest("crun is not installed")
        folder = pathlib.Path("/run/martlet/programs")
        folder.mkdir()
        sabotage = 'case "$*" in *" create "*) [ -e "$0.works" ] || exit 1; esac'
        (folder / "crun").write_text(f'#!/bin/sh\n{sabotage}; exec {program} "$@"\n')
        (folder / "crun").chmod(0o755)
        self.start(path=f"{folder}:", prefix=self.enterContext(private_cgroups()))
        self.idle("first")
        self.assertIn("no sandbox starts with crun", (self.node / "agent.log").read_text())

        (folder / "crun.works").touch()
        self.restart_agent()
        self.idle("second")

        (self.node / "containerd.d").mkdir(exist_ok=True)
        (self.node / "containerd.d/runc.toml").write_text(
            'plugins."io.containerd.grpc.v1.cri".containerd.default_runtime_name = "runc"')
        self.restart_agent()
        self.idle("third")
        names = "first", "second", "third"
        self.assertEqual([self.handler(name) for name in names], ["runc", "crun", "runc"])
        for name in names:
            self.until(name, lambda name=name: self.shell(name, "echo alive") == "alive\n")
            self.assertEqual(self.main(name)["restartCount"], 0)
        self.check_sandboxes(len(names))
        self.cluster.kubectl("delete", "pod", *names)
        self.assertEqual(list(self.state.glob("*run*/k8s.io/[0-9a-f]*")), [])

    def test_it_does_not_take_pods_out_of_the_nodes_cgroup_of_v1(self):
        require_isolated_root()
        if not shutil.which("crun") or not os.path.exists("/sys/fs/cgroup/memory/tasks"):
            self.skipTest("needs crun and cgroups v1")
        nest = 'mkdir "$0"; echo 0 >"$0/cgroup.procs"; exec "$@"'
        self.start(prefix=[*self.enterContext(private_cgroups()),
                           "sh", "-ec", nest, "/sys/fs/cgroup/memory/service"])
        self.idle("kept")
        self.assertEqual(self.handler("kept"), "runc")
        self.assertNotIn("crun", (self.node / "agent.log").read_text())
