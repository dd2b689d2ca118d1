"""Tokens, joining, renewal and removal of hosts, with direct routes and the process runtime."""

import json
import os
import shutil
import socket
import ssl
import threading
import time
import unittest

from certificates import Maker
from cluster import host_file, run, wait_for
from etcd import Etcd
from hosts import SWITCH, Lan
from images import BUSYBOX, require_containerd
from processes import ending_with

PROCESS = ("--runtime", "process")
long = unittest.skipUnless(os.environ.get("MARTLET_TEST_LONG"), "runs with tools/test --long")


def plant_certificate(host, server, end):
    """Replaces the node's certificate and key, and returns the new certificate."""
    authority = [str(server.data / "pki" / name) for name in ("api-ca.crt", "api-ca.key")]
    for path in Maker(str(host.home / "made")).issue("node", authority, end=end):
        shutil.copy(path, host.data / "pki")
    return (host.home / "made/node.crt").read_text()


def is_running(pod):
    """Whether the program of a `Machine.pod` runs."""
    return bool(ending_with(pod))


class JoinTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lan = Lan()
        cls.addClassCleanup(cls.lan.close)
        cls.s1, cls.s2, cls.s3, cls.agent, cls.spare = map(
            cls.lan.add, ["s1", "s2", "s3", "Worker", "spare"])
        cls.s1.start("server", "--cluster-init", "--pod-network", "direct", "--tls-san", "api.test",
                     "--cluster-cidr", "10.50.0.0/16", "--secrets-encryption",
                     f"--audit-log-path={cls.s1.home}/audit.log", *PROCESS).ready()
        cls.expiring = cls.s1.token("agent", "--ttl", "1s")
        cls.token = cls.s1.token()

    def request(self, path, *flags):
        """The status code of a request to s1."""
        return run(["curl", "-s", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}",
                    "--cacert", str(self.s1.data / "pki/api-ca.crt"), *flags,
                    self.s1.url + path]).out

    def test_1_an_agent_joins_with_labels_and_taints(self):
        (self.agent.home / "token").write_bytes(f"\ufeff{self.token}\r\n".encode())
        self.agent.start("agent", "--server", self.s1.url, "--token-file", "token", *PROCESS,
                         "--node-label", "disk=ssd", "--node-taint", "gpu=yes:NoSchedule").ready()
        (self.agent.home / "token").unlink()
        node = self.s1.get("node", "worker")
        self.assertEqual(node["metadata"]["labels"]["disk"], "ssd")
        self.assertIn({"key": "gpu", "value": "yes", "effect": "NoSchedule"},
                      node["spec"]["taints"])
        self.assertEqual(node["spec"]["podCIDR"], "10.50.2.0/24")
        self.assertEqual(node["status"]["addresses"][0]["address"], self.agent.address)
        self.assertEqual(sorted(os.listdir(self.agent.data / "pki")),
                         ["api-ca.crt", "network.crt", "network.key", "node.crt", "node.key"])
        self.s1.wait("web", self.s1.pod("web", "worker"), 8080)
        self.assertIn(f"10.50.2.0/24 via {self.agent.address}", self.s1.run("ip", "route").out)

    def test_2_bad_input_joins_nothing(self):
        def refused(cause, token, *flags, role="agent"):
            done = self.spare.run("martlet", role, "--server", self.s1.url, "--token", token,
                                  "--dns-upstream", SWITCH, *PROCESS, *flags, check=False)
            self.assertEqual((done.code, len(done.err.splitlines())), (1, 1), done)
            self.assertIn(cause, done.err)
            self.assertEqual(os.listdir(self.spare.data), ["lock"])

        token, deleted = self.token, self.s1.token()
        self.s1.run("martlet", "token", "delete", deleted)
        wait_for("expiry", lambda: "expired" in self.s1.run("martlet", "token", "list").out)
        refused("token expired", self.expiring)
        refused("wrong or was deleted", deleted)
        refused("wrong or was deleted", token[:-32] + "0" * 32)
        refused("valid token", token[:-1])
        refused("the CA of", "M1" + "0" * 64 + token[66:])
        refused("cannot join a server", token, role="server")
        for name in ("worker", "s1"):
            refused("belongs to another host", token, "--node-name", name)
        refused("belongs to another", self.s1.token("server"), "--node-name", "s1", role="server")
        refused("invalid node name", token, "--node-name", "../x")
        refused("may not change its label", token, "--node-label", "node-role.kubernetes.io/x=y")
        refused("not an address of this host", token, "--node-ip", self.s2.address)
        refused("the cluster uses 10.50.0.0/16", token, "--cluster-cidr", "10.51.0.0/16")
        self.spare.run("ip", "route", "add", "10.50.9.0/24", "dev", "eth0")
        refused("overlaps this host's route to 10.50.9.0/24", token)
        self.spare.run("ip", "route", "delete", "10.50.9.0/24")
        self.assertEqual(self.s1.nodes(), {"s1": True, "worker": True})
        self.assertEqual(self.s1.voters(), ["s1"])

    def test_2_one_broken_handshake_is_no_refusal(self):
        def serve(listener):
            for answer in (b"", b"plain text\n"):
                with listener.accept()[0] as client:
                    client.recv(65536)
                    client.sendall(answer)

        with socket.create_server((SWITCH, 0)) as listener:
            threading.Thread(target=serve, args=[listener], daemon=True).start()
            done = self.spare.run(
                "martlet", "agent", "--server", f"https://{SWITCH}:{listener.getsockname()[1]}",
                "--token", self.token, "--dns-upstream", SWITCH, *PROCESS, check=False)
        self.assertEqual(done.code, 1, done)
        self.assertIn("what came is not TLS", done.err)

    def test_3_a_proof_holds_for_one_name_and_role(self):
        identity = host_file(self.agent.data)["member"]["identity"]
        for change, code in [({}, "200"), ({"name": "s1"}, "401"), ({"role": "server"}, "401"),
                             ({"proof": None}, "401"), ({"storePort": -1}, "400")]:
            body = json.dumps({"host": {**identity, **change}})
            self.assertEqual(self.request("/martlet/join/register", "-d", body), code, change)
        self.assertEqual(self.request("/martlet/join/list-tokens", "-d", "true"), "403")

        def audited():
            events = map(json.loads, (self.s1.home / "audit.log").read_text().splitlines())
            return {(one["requestURI"].removeprefix("/martlet/"), one["responseStatus"]["code"],
                     one.get("annotations", {}).get("martlet.io/host"))
                    for one in events if one["stage"] == "ResponseComplete"}

        wait_for("the audit events", lambda: audited() >= {
            ("join/register", 200, identity["name"]), ("join/register", 401, None),
            ("join/list-tokens", 403, None), ("health/v1/peers", 200, None)})

    def test_4_a_restart_renews_an_expired_certificate_and_keeps_pods(self):
        before = self.s1.get("pod", "web")["status"]
        self.agent.stop()
        self.s1.wait("web", before["podIP"], 8080)
        foreign = self.agent.run("martlet", "agent", "--server", self.s1.url, "--token",
                                 "M1" + "0" * 64 + self.token[66:], check=False)
        self.assertIn("pins another CA", foreign.err)
        expired = plant_certificate(self.agent, self.s1, "20210101000000Z")
        self.agent.start().ready()
        self.assertNotEqual((self.agent.data / "pki/node.crt").read_text(), expired)
        status = self.s1.get("pod", "web")["status"]
        self.assertEqual(status["containerStatuses"][0]["restartCount"], 0)

    def test_5_the_cluster_grows_to_three_servers(self):
        self.s1.kubectl("create", "secret", "generic", "shared", "--from-literal=a=b")
        for server in [server.join("server", self.s1, *PROCESS) for server in (self.s2, self.s3)]:
            server.ready()
        wait_for("three voters", lambda: self.s1.voters() == ["s1", "s2", "s3"])
        wait_for("the agent knows them", lambda: self.agent.known_servers() == ["s1", "s2", "s3"])
        self.assertEqual(self.s3.get("secret", "shared")["data"], {"a": "Yg=="})
        for path in (self.s1.data / "pki").glob("*.*"):
            if path.stem not in ("client", "network", "node"):
                self.assertEqual((self.s3.data / "pki" / path.name).read_text(), path.read_text())
        bearer = self.s2.kubectl("create", "token", "default").out.strip()
        self.assertEqual(self.request("/api", "-H", f"Authorization: Bearer {bearer}"), "200")
        context = ssl.create_default_context(cafile=self.s1.data / "pki/api-ca.crt")
        with context.wrap_socket(socket.socket(), server_hostname="api.test") as client:
            client.connect((self.s2.address, 6443))

    def test_6_a_removed_host_is_locked_out(self):
        self.spare.join("agent", self.s2, *PROCESS).ready()
        self.s1.pod("on-spare", "spare")
        wait_for("its pod", lambda: is_running("on-spare"))
        self.spare.stop()
        pair = ["--cert", f"{self.spare.data}/pki/node.crt",
                "--key", f"{self.spare.data}/pki/node.key"]
        wait_for("s1 knows the host", lambda: self.request("/api", *pair) == "200")
        self.assertEqual(self.request("/dashboard/api/links", "-d", "{}", *pair), "403")
        self.s2.run("martlet", "node", "remove", "spare")
        wait_for("the revocation", lambda: self.request("/api", *pair) == "403")
        # Without a certificate, it learns of the removal before its agent has started.
        plant_certificate(self.spare, self.s1, "20210101000000Z")
        self.assertTrue(is_running("on-spare"))
        self.assertEqual(self.spare.start().process.wait(timeout=60), 71)
        self.assertFalse(is_running("on-spare"))
        self.assertFalse((self.spare.data / "node/last-known").exists())
        self.assertIn("was removed from the cluster", self.spare.output)
        wait_for("its route is gone",
                 lambda: self.spare.address not in self.s1.run("ip", "route").out)

    def test_7_the_cluster_shrinks_and_the_agent_follows(self):
        for server in (self.s1, self.s2):
            pod = f"on-{server.name}"
            server.pod(pod, server.name)
            wait_for("its pod", lambda pod=pod: is_running(pod))
            server.run("martlet", "node", "remove", server.name)
            self.assertEqual(server.process.wait(timeout=60), 71, server.logs())
            self.assertFalse(is_running(pod), server.logs())
        self.assertEqual(self.s3.voters(), ["s3"])
        wait_for("two nodes", lambda: self.s3.nodes() == {"s3": True, "worker": True})
        wait_for("the saved list", lambda: self.s3.known_servers() == ["s3"])
        self.assertIn("only server",
                      self.s3.run("martlet", "node", "remove", "s3", check=False).err)
        self.s3.wait("later", self.s3.pod("later", "worker"), 8080)
        wait_for("the tunnel", lambda: self.s3.kubectl("logs", "later"))
        self.agent.stop()
        self.agent.start().ready()


class VariantTests(unittest.TestCase):
    def setUp(self):
        self.lan = Lan()
        self.addCleanup(self.lan.close)
        self.s1 = self.lan.add("s1")

    def test_a_name_stays_in_the_certificate_until_it_is_forgotten(self):
        def certified():
            context = ssl.create_default_context(cafile=self.s1.data / "pki/api-ca.crt")
            with context.wrap_socket(socket.socket(), server_hostname=self.s1.address) as client:
                client.connect((self.s1.address, 6443))
                return ("DNS", "api.test") in client.getpeercert()["subjectAltName"]

        for flags, expected in ((("--cluster-init", "--tls-san=api.test", *PROCESS), True),
                                ((), True), (("--forget=tls-san",), False), ((), False)):
            self.s1.start("server", *flags).ready()
            self.assertEqual(certified(), expected, flags)
            self.s1.stop()

    def test_state_in_etcd(self):
        etcd = Etcd(members=1, tls=True, host=SWITCH)
        self.addCleanup(etcd.close)
        etcd.start()
        self.s1.start("server", "--cluster-init", *etcd.martlet_flags, *PROCESS).ready()
        agent = self.lan.add("a1").join("agent", self.s1, *PROCESS).ready()
        s2 = self.lan.add("s2").start(*self.s1.arguments)
        self.assertEqual(s2.process.wait(timeout=60), 1)
        self.assertIn("already holds a cluster", s2.output)
        s2.join("server", self.s1, *PROCESS).ready()
        wait_for("the agent knows both", lambda: agent.known_servers() == ["s1", "s2"])
        self.s1.stop()
        s2.run("martlet", "node", "remove", "s1")
        s2.wait("web", s2.pod("web", "a1"), 8080)
        self.assertEqual(s2.nodes(), {"s2": True, "a1": True})

    @long
    def test_own_cni_configuration(self):
        require_containerd()
        folder = self.s1.home / "net.d"
        folder.mkdir()
        ipam = {"type": "host-local", "routes": [{"dst": "0.0.0.0/0"}], "ranges": [[
            {"subnet": "10.244.0.0/30", "gateway": "10.244.0.2"}, {"subnet": "10.244.77.0/24"}]]}
        (folder / "10-own.conflist").write_text(json.dumps(
            {"cniVersion": "0.4.0", "name": "own", "plugins": [{"type": "ptp", "ipam": ipam}]}))
        self.s1.start("server", "--cluster-init", "--pod-network", "cni", "--cni-conf-dir", "net.d",
                      "--cni-bin-dir", "/usr/lib/cni").ready()
        self.s1.kubectl("run", "look", f"--image={BUSYBOX}", "--", "sh", "-c",
                        "nslookup kubernetes.default.svc.cluster.local; sleep 600")
        wait_for("DNS", lambda: "10.96.0.1" in self.s1.kubectl("logs", "look").out)
        self.assertEqual(self.s1.get("pod", "look")["status"]["podIP"], "10.244.77.2")
        self.assertIn("10.244.0.1 from the CNI plugin is reserved",
                      self.s1.kubectl("get", "events").out)
        self.assertEqual(self.s1.run("ip", "link", "show", "type", "vxlan").out, "")

    @long
    def test_a_running_node_repairs_itself(self):
        self.s1.start("server", "--cluster-init", *PROCESS).ready()
        agent = self.lan.add("a1").join("agent", self.s1, "--node-label", "a=b", *PROCESS).ready()
        address = self.s1.pod("web", "a1")
        self.s1.wait("web", address, 8080)
        self.s1.kubectl("delete", "node", "a1")
        wait_for("the Node is back", lambda: self.s1.nodes().get("a1"))
        self.assertEqual(self.s1.get("node", "a1")["metadata"]["labels"]["a"], "b")
        agent.run("ip", "link", "delete", "mtv0af40000")
        self.s1.wait("web", address, 8080)
        soon = time.strftime("%Y%m%d000000Z", time.gmtime(time.time() + 30 * 86400))
        ending = plant_certificate(agent, self.s1, soon)
        wait_for("renewal", lambda: (agent.data / "pki/node.crt").read_text() != ending,
                 seconds=120)

    @long
    def test_ingress_and_iptables_across_hosts(self):
        def published():
            status = self.s1.get("ingress", "web")["status"]["loadBalancer"]
            return sorted(entry["ip"] for entry in status.get("ingress", []))

        self.s1.start("server", "--cluster-init", "--proxy-mode", "iptables", *PROCESS).ready()
        s2 = self.lan.add("s2").join("server", self.s1, *PROCESS).ready()
        self.s1.kubectl("run", "web", "--image=python", "--port=8000", "--expose", "--command",
                        '--overrides={"spec":{"nodeName":"s1"}}', "--", "busybox", "httpd", "-f",
                        "-p", "8000", "-h", "/etc")
        self.s1.kubectl("create", "ingress", "web", "--rule=/*=web:8000")
        service = self.s1.get("service", "web")["spec"]["clusterIP"]
        for target in (f"{service}:8000", s2.address):
            wait_for(target, lambda target=target: "web" in s2.run(
                "curl", "-sSf", "-m", "5", "--noproxy", "*", f"http://{target}/hosts").out)
        self.assertIn(service, s2.run("iptables-save").out)
        wait_for("both addresses", lambda: published() == [self.s1.address, s2.address])
        self.s1.run("martlet", "node", "remove", "s2")
        wait_for("one address", lambda: published() == [self.s1.address])

    @long
    def test_a_server_that_lost_its_replica_is_rebuilt(self):
        self.s1.start("server", "--cluster-init", *PROCESS).ready()
        s2, _ = [self.lan.add(name).join("server", self.s1, *PROCESS).ready()
                 for name in ("s2", "s3")]
        wait_for("three voters", lambda: len(s2.voters()) == 3)
        self.s1.stop()
        shutil.rmtree(self.s1.data / "replica-1")
        self.s1.start()
        wait_for("the advice", lambda: "martlet store member replace s1" in self.s1.output)
        s2.run("martlet", "store", "member", "replace", "s1", "--data-dir", "/var/lib/martlet")
        self.s1.ready()
        wait_for("three voters", lambda: self.s1.voters() == ["s1", "s2", "s3"])
