"""Joined hosts get new addresses and new CAs, and their pods keep running."""

import json
import subprocess
import unittest

from cluster import host_file, wait_for
from hosts import Lan
from test_join import PROCESS

AUTHORITIES = ("ca.crt", "peer-ca.crt", "api-ca.crt")
EXTRA_SECONDS = 300
ROTATE = ("martlet", "certificate", "rotate-ca", "--pause=0")


class HostChanges(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lan = Lan()
        cls.addClassCleanup(cls.lan.close)
        cls.s1, cls.s2, cls.s3, cls.agent = map(cls.lan.add, ["s1", "s2", "s3", "a1"])
        cls.s1.start("server", "--cluster-init", *PROCESS).ready()
        cls.token = cls.s1.token()
        cls.agent.start("agent", "--server", cls.s1.url, "--token", cls.token, *PROCESS).ready()
        cls.web = cls.s1.pod("web", "a1")

    def until(self, what, condition):
        try:
            return wait_for(what, condition, seconds=90, every=0.5)
        except AssertionError as error:
            logs = "".join(host.logs() for host in self.lan.machines)
            raise AssertionError(f"{error}{logs}") from None

    def node_address(self, name):
        return self.s1.get("node", name)["status"]["addresses"][0]["address"]

    def healthy(self, *hosts):
        for host in hosts:
            self.until(f"a healthy {host.name}", lambda host=host: host.run("martlet", "status"))
        self.s1.wait("web", self.web, 8080)
        self.assertEqual(self.s1.get("pod", "web")["status"]["containerStatuses"][0]
                         ["restartCount"], 0)

    def test_1_a_running_agent_follows_its_address(self):
        self.s1.wait("web", self.web, 8080)
        self.agent.move("192.0.2.104")
        self.until("the Node's address", lambda: self.node_address("a1") == "192.0.2.104")
        self.healthy(self.agent)
        self.until("the pod's host",
                   lambda: self.s1.get("pod", "web")["status"]["hostIP"] == "192.0.2.104")

    def test_2_the_only_server_starts_at_a_new_address(self):
        self.s1.stop()
        self.s1.move("192.0.2.101")
        self.s1.start().ready()
        self.agent.stop()
        self.agent.start("agent", "--server", self.s1.url, "--token", self.token).ready()
        # A new replica dials the address that is stored with the members.
        for server in [host.join("server", self.s1, *PROCESS) for host in (self.s2, self.s3)]:
            server.ready()
        self.assertEqual(self.node_address("s1"), "192.0.2.101")
        self.healthy(self.s2)

    def test_3_a_running_server_of_three_follows_its_address(self):
        self.s1.kubectl("create", "ingress", "web", "--rule=/*=web:80")

        def published():
            status = self.s1.get("ingress", "web")["status"]["loadBalancer"]
            return {entry["ip"] for entry in status["ingress"]}
        self.until("the ingress", lambda: len(published()) == 3)
        self.s2.move("192.0.2.102")
        self.until("the Node's address", lambda: self.node_address("s2") == "192.0.2.102")
        self.healthy(self.s2, self.s1)
        self.until("the ingress", lambda: published() == {
            host.address for host in (self.s1, self.s2, self.s3)})
        self.s3.stop()
        self.until("a write by the other two",
                   lambda: self.s2.kubectl("label", "node", "s2", "moved=yes", "--overwrite"))
        self.s3.start().ready()

    def test_4_a_killed_rotation_goes_on_from_another_server(self):
        type(self).old = {name: (self.s1.data / "pki" / name).read_text() for name in AUTHORITIES}
        (self.s1.home / "old-kubeconfig").write_text((self.s1.data / "kubeconfig").read_text())
        with subprocess.Popen([*self.s1.enter, *ROTATE], stdout=subprocess.DEVNULL) as command:
            try:
                self.until("a first step", (self.s1.data / "pki/api-ca.next.key").exists)
            finally:
                command.kill()
        self.s2.run(*ROTATE, "--stop-after=trust", timeout=240)
        for host in self.lan.machines:
            trusted = (host.data / "pki/api-ca.crt").read_text()
            self.assertEqual(trusted, (self.s1.data / "pki/api-ca.crt").read_text())
            self.assertEqual(trusted.count("BEGIN CERTIFICATE"), 2)
        self.assertEqual([path.name for path in self.agent.data.glob("pki/*ca*")], ["api-ca.crt"])
        self.s1.kubectl("get", "nodes", "--kubeconfig=old-kubeconfig")
        self.assertIn("rotation is at the step trust",
                      self.s1.run("martlet", "status", check=False).out)
        self.s1.run(*ROTATE, timeout=400)
        self.healthy(self.s1, self.agent)
        self.assertIn("unknown authority", self.s1.kubectl(
            "get", "nodes", "--kubeconfig=old-kubeconfig", check=False).err)
        self.check_replaced()

    def test_5_hosts_that_miss_a_rotation_catch_up(self):
        type(self).old = {name: (self.s1.data / "pki" / name).read_text() for name in AUTHORITIES}
        identity = host_file(self.agent.data)["member"]["identity"]
        self.agent.stop()
        self.s3.stop()
        self.assertIn("--skip s3", self.s1.run(*ROTATE, check=False).err)
        self.s1.run(*ROTATE, "--skip=s3", "--skip=a1", timeout=400)
        for change in {"role": "server"}, {"name": "s3"}, {"secret": "0"}:
            answer = self.s1.run(
                "curl", "-s", "--noproxy", "*", "--cacert", "/var/lib/martlet/pki/api-ca.crt",
                "-d", json.dumps({"host": {**identity, **change}}),
                self.s1.url + "/martlet/join/register")
            self.assertEqual(json.loads(answer.out)["code"], 401, change)
        # Both still have their first token among their flags.
        for host in [host.start() for host in (self.agent, self.s3)]:
            host.ready()
        self.healthy(self.agent, self.s3)
        self.check_replaced()

    def check_replaced(self):
        for name, old in self.old.items():
            [new] = {(host.data / "pki" / name).read_text() for host in (self.s1, self.s2, self.s3)}
            self.assertNotIn(old, new)
            self.assertEqual(new.count("BEGIN CERTIFICATE"), 1)
        trusted = (self.agent.data / "pki/api-ca.crt").read_text()
        for namespace, name, key in (
                ("default", "kube-root-ca.crt", "ca.crt"),
                ("kube-system", "extension-apiserver-authentication", "client-ca-file")):
            self.until(name, lambda namespace=namespace, name=name, key=key: self.s1.get(
                "configmap", name, "-n", namespace)["data"][key] == trusted)
