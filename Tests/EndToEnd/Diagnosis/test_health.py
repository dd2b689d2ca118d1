"""Faults between real hosts show in `martlet status` on every host, and in the shipped alerts."""

import json
import os
import re
import shutil
import signal
import time
import unittest

from cluster import wait_for
from hosts import Lan
from test_alerts import PROMTOOL, evaluate, expectation
from wrong_clock import clock_library

PROCESS = "--runtime=process"
long = unittest.skipUnless(os.environ.get("MARTLET_TEST_LONG"), "runs with tools/test --long")


def checks(host):
    return json.loads(host.run("martlet", "status", "-o", "json", check=False).out)["checks"]


def drop(host, *matches, hook="input"):
    rules = "".join(f"{match} drop;" for match in matches)
    host.run("nft", f"table inet wall {{ chain {hook} {{ type filter hook {hook} priority 0;"
             f" {rules} }}; }}")


def heal(*hosts):
    for host in hosts:
        host.run("nft", "delete table inet wall")


def series(server):
    """The server's metrics, as if they stayed so. The clock of promtool starts at 0."""
    pki = server.data / "pki"
    page = server.run("curl", "-sf", "--noproxy", "*", "--cacert", f"{pki}/ca.crt", "--cert",
                      f"{pki}/client.crt", "--key", f"{pki}/client.key",
                      f"https://{server.address}:2379/metrics").out
    sample = r"(?m)^((?:martlet|etcd_server)\w+)\{?(.*?)\}? (\d+)$"
    for name, labels, value in re.findall(sample, page):
        shift = int(time.time()) if name.endswith("timestamp_seconds") else 0
        yield {"series": f'{name}{{job="martlet",instance="{server.name}",{labels}}}',
               "values": f"{int(value) - shift}+0x20"}


class Health(unittest.TestCase):
    def setUp(self):
        self.lan = Lan()
        self.addCleanup(self.lan.close)
        self.s1, self.a1 = self.lan.add("s1"), self.lan.add("a1")

    def until(self, check):
        """Waits until `check` raises no more."""
        wait_for("the state", lambda: check() or True, seconds=180, every=2)

    def expect(self, host, **failing):
        """Waits until exactly these checks fail, each with details that match its pattern."""
        def compare():
            found = {one["name"]: one["detail"] for one in checks(host) if not one["healthy"]}
            self.assertEqual(found.keys(), failing.keys(), found)
            for name, pattern in failing.items():
                self.assertRegex(found[name], pattern)

        self.until(compare)

    def expect_alerts(self, servers, *names):
        self.until(lambda: evaluate([expectation(
            [one for server in servers for one in series(server)],
            ["Martlet" + name for name in names], "20m")]))

    @unittest.skipUnless(PROMTOOL, "MARTLET_TEST_PROMTOOL names promtool")
    def test_every_host_and_the_alerts_see_the_faults(self):
        s1, a1, s2, witness = self.s1, self.a1, self.lan.add("s2"), self.lan.add("w")
        clock = s2.home / "clock"
        s2.enter += [f"LD_PRELOAD={clock_library(s2.home)}", f"CLOCK_FILE={clock}"]
        s1.start("server", "--cluster-init", PROCESS).ready()
        a1.join("agent", s1, PROCESS)
        s2.join("server", s1, PROCESS).ready()
        self.expect(s1)
        witness.join("server", s1, "--witness").ready()
        a1.ready()
        s1.create("NetworkPolicy", "closed", {
            "podSelector": {}, "policyTypes": ["Ingress", "Egress"]}, "networking.k8s.io/v1")
        s1.create("Pod", "mistaken", {
            "nodeName": "a1", "containers": [{"name": "main", "image": "busybox"}],
            "volumes": [{"name": "v", "configMap": {"name": "absent"}}]})
        self.expect(witness)
        self.expect_alerts([s1, s2])

        drop(a1, "ip saddr 192.0.2.1 udp dport 8472", "udp dport 53", "tcp dport 6444")
        drop(a1, "ip length > 1400", hook="forward")
        # It still accepts connections, but no message reaches it.
        drop(witness, "tcp dport 2380 ip length > 60", "tcp sport 2380")
        clock.write_text("20")
        faults = {
            "store": "^w: .*TCP port 2380", "clocks": "s2 .* ahead of that of s1",
            "probes": "a1 .*TCP port 6444.*a1 .*UDP port 53.*s1 .*those on a1: .*UDP port 8472"
                      ".*s2 .*full-size packets to those on a1: "}
        for host in s1, witness:
            self.expect(host, **faults)
        self.expect(a1, network="nft insert rule", **faults)
        self.expect_alerts([s1, s2], "MemberIsDown", "PathIsBlocked", "ClockIsWrong")

        heal(a1, witness)
        clock.unlink()
        for host in self.lan.machines:
            self.expect(host)
        self.expect_alerts([s1, s2])

    @long
    @unittest.skipUnless(PROMTOOL, "MARTLET_TEST_PROMTOOL names promtool")
    def test_a_dead_host_is_no_blocked_path_and_probes_write_nothing(self):
        s1, a1 = self.s1, self.a1
        s1.start("server", "--cluster-init", "--pod-network=direct", PROCESS).ready()
        a1.join("agent", s1, PROCESS).ready()
        s1.create("PersistentVolumeClaim", "data", {
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}})
        s1.kubectl("annotate", "pvc/data", "volume.kubernetes.io/selected-node=a1")
        drop(a1, "ip saddr 10.244.0.0/16", hook="prerouting")
        self.expect(s1, probes="s1 .*those on a1: .*pod addresses")
        heal(a1)
        self.expect(s1)
        before = s1.get("node", "s1")
        a1.connect(False)
        self.expect(s1, nodes="a1 is not Ready")
        self.assertEqual(s1.get("node", "s1"), before)
        self.expect_alerts([s1], "NodeIsUnhealthy")

        s1.run("martlet", "node", "remove", "a1")
        s1.kubectl("create", "-f-", input=json.dumps({
            "apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": "dead"},
            "kind": "ValidatingWebhookConfiguration", "webhooks": [{
                "name": "dead.example.test", "sideEffects": "None",
                "admissionReviewVersions": ["v1"],
                "clientConfig": {"service": {"namespace": "default", "name": "absent"}},
                "rules": [{"apiGroups": ["batch"], "apiVersions": ["v1"], "resources": ["jobs"],
                           "operations": ["CREATE"]}]}]}))
        self.expect(s1, volumes="volume move default/data --to s1", webhooks="service/absent")
        self.expect_alerts([s1], "ClaimIsStranded", "WebhookIsDown")

    @unittest.skipUnless(PROMTOOL, "MARTLET_TEST_PROMTOOL names promtool")
    def test_a_server_learns_what_another_host_does_not_enforce(self):
        s1, a1, nft = self.s1, self.a1, shutil.which("nft")
        s1.start("server", "--cluster-init", PROCESS).ready()
        a1.join("agent", s1, PROCESS).ready()
        s1.ready_pod("a1")

        def says(pattern):
            for host in s1, a1:
                self.assertRegex(host.run("martlet", "status", check=False).out,
                                 "enforcement +FAILED .*" + pattern)

        a1.run("mount", "--bind", "/bin/false", nft)
        s1.create("NetworkPolicy", "closed", {"podSelector": {}}, "networking.k8s.io/v1")
        self.until(lambda: says("networkpolicy/closed in default is not enforced on a1: .*nft"))
        self.assertIn("is not enforced on a1", s1.run("martlet", "why", check=False).out)
        self.expect_alerts([s1], "NetworkIsNotEnforced")
        a1.run("umount", "--lazy", nft)
        self.expect(s1)

        # Its successor can leave no report, so that of the dead process stays on the disk.
        (a1.data / "network/report.json.new").mkdir()
        os.kill(int((a1.data / "network.pid").read_text()), signal.SIGKILL)
        self.until(lambda: says("node/a1 .*the network process is not running"))
        (a1.data / "network/report.json.new").rmdir()
        self.expect(s1)
        self.assertNotRegex(str(s1.get("node", "a1")["status"]), "NotEnforced|NetworkFailing")

    def test_a_legacy_table_is_read_or_reported(self):
        s1, legacy = self.s1, shutil.which("iptables-legacy")
        if not legacy or s1.run(legacy, "-S", check=False).code:
            self.skipTest("needs legacy iptables")
        s1.start("server", "--cluster-init", PROCESS).ready()
        s1.run(legacy, "-A", "FORWARD", "-j", "DROP")
        self.expect(s1, network="iptables(-legacy)? -I FORWARD")
        s1.run("mount", "--bind", "/bin/false", legacy)
        self.assertIn("not checked: the legacy table of iptables is unreadable", str(checks(s1)))
