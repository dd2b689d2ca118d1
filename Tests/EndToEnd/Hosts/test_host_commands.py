"""`martlet check`, `martlet reset`, the configuration file and the logs."""

import json
import shutil
import unittest

from cluster import wait_for
from hosts import Lan, is_ready
from images import BUSYBOX, require_containerd


class HostCommands(unittest.TestCase):
    def setUp(self):
        require_containerd()
        self.lan = Lan()
        self.addCleanup(self.lan.close)
        self.host = self.lan.add("one")
        self.config = self.host.home / "config.yaml"

    def refusal(self, *arguments):
        done = self.host.run("martlet", *arguments, check=False)
        self.assertNotEqual(done.code, 0)
        return done.out + done.err

    def test_check(self):
        self.assertIn("ok      VXLAN", self.host.run("martlet", "check").out)
        self.host.run("mount", "--bind", "/dev/null", shutil.which("conntrack"))
        self.assertIn("MISSING conntrack: install", self.refusal("check"))

    def test_bad_configuration_is_named(self):
        for text, message in [
                ("cluster_init: true", 'unknown key "cluster_init"'), ("- a", "flag: value"),
                ("cluster-init: 3", "true or false"), ("node-name: [a]", "one string"),
                ("token: a\ntoken: b", "duplicate"), ("a: b\n c: [", "line 2"),
                ("token: a\n---\nserver: b", "more than one"),
                ("log-level: loud", "not loud"), ("# empty\n", "cluster-init or server"),
                ("cluster-init: true\nplugin: /tmp", "not an executable")]:
            self.config.write_text(text)
            self.assertIn(message, self.refusal("server", "--config", self.config))
        self.config.write_text("# empty\n")
        self.assertIn("must set server", self.refusal("agent", "--config", self.config))
        self.assertIn("missing.yaml", self.refusal("up", "--config=missing.yaml"))
        self.assertFalse(self.host.data.exists())

    def test_configuration_is_read_as_written(self):
        for value in "010", "0x1f", "1_000", "no", "1.10":
            text = f"%YAML 1.1\r\n  # mine\r\n \r\n---\r\nlog-level: {value} # why\r\n"
            for encoding in "utf-8-sig", "utf-16":
                self.config.write_bytes(text.encode(encoding))
                self.assertIn(f"not {value};", self.refusal("server", "--config", self.config))
        self.config.write_bytes(b"node-name: \xe9")
        self.assertIn("not UTF-8", self.refusal("server", "--config", self.config))

    def test_joined_hosts_start_without_the_keys_for_joining(self):
        self.host.start("server", "--cluster-init", "--runtime=process").ready()
        agent = self.lan.add("two").join("agent", self.host, "--runtime=process").ready()
        self.config.write_text("# empty\n")
        for host, role in (self.host, "server"), (agent, "agent"):
            host.stop()
            host.start(role, "--config", self.config).ready()
            self.assertIn(f"ready: {role} {host.name}", host.output)

    def test_configured_host_and_its_reset(self):
        host = self.host

        def traces():
            return host.run("sh", "-c", "ip -br link; ip route; cat /proc/mounts; pgrep -fx"
                            " 'sleep 4321'; nft list ruleset | grep -E 'martlet|MT|10.244'; :").out

        before = traces()
        self.config.write_text(
            "\ufeffcluster-init: true\r\nnode-name: file\r\nnode-label:\r\n- a=b\r\n- c=d\r\n"
            "log-format: json\r\nproxy-mode: iptables\r\n")
        host.start("server", "--config", self.config, "--node-name", "flag").ready()
        self.assertEqual(host.get("node", "flag")["metadata"]["labels"]["c"], "d")
        host.create("NetworkPolicy", "all", {"podSelector": {}}, "networking.k8s.io/v1")
        host.create("Pod", "p", {
            "volumes": [{"name": "v", "emptyDir": {"medium": "Memory"}}],
            "containers": [{"name": "c", "image": BUSYBOX, "command": ["sleep", "4321"],
                            "ports": [{"containerPort": 1, "hostPort": 9999}],
                            "volumeMounts": [{"name": "v", "mountPath": "/v", "subPath": "a"}]}]})
        wait_for("the pod", lambda: is_ready(host.get("pod", "p")))
        self.assertIn("is locked", self.refusal("reset", "--delete-data"))
        host.stop()
        log = host.data / "replica-1" / "server.log"
        self.assertIn("info", [json.loads(line)["level"] for line in log.read_text().splitlines()])
        self.assertNotEqual(traces(), before)
        host.run("martlet", "reset")
        self.assertEqual(traces(), before)

        log.unlink()
        host.start(*host.arguments, "--log-level=warning").ready()
        wait_for("the pod is back", lambda: host.kubectl("exec", "p", "--", "true"))
        host.stop()
        self.assertNotIn('"info"', log.read_text())
        self.refusal("reset", "--delete-data", "--data-dir", host.home)
        host.run("martlet", "reset", "--delete-data")
        self.assertEqual((traces(), host.data.exists(), self.config.exists()),
                         (before, False, True))
