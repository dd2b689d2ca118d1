"""Running pods get their network back after something on the host has changed their bridge."""

import json
import os
import pathlib
import signal
import unittest

from cluster import Cluster, run
from images import require_containerd
from network import require_isolated_root
from pods import IDLE, PodTools, container, pod


class Repair(PodTools, unittest.TestCase):
    def connected(self):
        self.until("old", lambda: self.cluster.kubectl(
            "exec", "old", "--", "busybox", "nc", "-w2", "10.96.0.1", "443", "-e", "true"))

    def check(self, runtime):
        require_isolated_root()
        self.cluster = Cluster(replicas=1, flags=["--runtime=" + runtime])
        self.addCleanup(self.cluster.close)
        self.cluster.up(seconds=300)
        self.create(pod("old", container(IDLE)))
        self.connected()
        [bridge] = [link["ifname"] for link in json.loads(
            run(["ip", "-json", "address", "show", "to", "10.244.1.1"]).out) if "ifname" in link]

        forwarding = pathlib.Path("/proc/sys/net/ipv4/ip_forward")
        run(["ip", "link", "set", bridge, "down"])
        forwarding.write_text("0")
        self.until("old", lambda: forwarding.read_text() == "1\n")
        self.connected()

        run(["ip", "link", "delete", bridge])
        self.event("node-1", "RuntimeRepaired: pods are connected")
        self.connected()
        self.assertIn("hairpin on", run(["ip", "-details", "link", "show", "master", bridge]).out)

        # The next agent makes the bridge at its start, and has not seen the old one.
        agent = self.cluster.pid("node-1")
        os.kill(agent, signal.SIGSTOP)
        run(["ip", "link", "delete", bridge])
        os.kill(agent, signal.SIGKILL)
        self.connected()

    def test_containerd(self):
        require_containerd()
        self.check("containerd")

    def test_processes(self):
        self.check("process")
