"""Hosts that are set up from configuration files alone, and the usual settings in those files."""

import base64
import gzip
import json
import shutil
import unittest

from cluster import MARTLET, Cluster, run, wait_for
from hosts import SWITCH, Lan
from images import Image, require_containerd

TOKEN, AGENT_TOKEN = "a secret for the servers", "another-one-for-the-agents"
IMAGE = "example.test/preloaded:1"
UNINITIALIZED = "node.cloudprovider.kubernetes.io/uninitialized"
ADMISSION = {
    "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration",
    "plugins": [{"name": "PodSecurity", "configuration": {
        "apiVersion": "pod-security.admission.config.k8s.io/v1", "kind": "PodSecurityConfiguration",
        "defaults": {"enforce": "baseline", "enforce-version": "latest"},
        "exemptions": {"namespaces": ["kube-system"], "usernames": []}}}]}


def apply(machine, role, changes):
    """Changes the machine's configuration file, in which None deletes a key, and starts it anew."""
    path = machine.home / "config.yaml"
    config = {**(json.loads(path.read_text()) if path.exists() else {}), **changes}
    machine.stop()
    path.write_text(json.dumps({key: value for key, value in config.items() if value is not None}))
    return machine.start(role, "--config", str(path))


def claims(token):
    return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))


def status(machine, token):
    """The status code of a request with this token."""
    return run(["curl", "-s", "--noproxy", "*", "-w", "\n%{http_code}", "--cacert",
                str(machine.data / "pki/api-ca.crt"), "-H", "Authorization: Bearer " + token,
                machine.url + "/api"]).out.split()[-1]


class UnattendedTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_containerd()
        cls.lan = Lan()
        cls.addClassCleanup(cls.lan.close)
        cls.s1, cls.s2, cls.a1, cls.spare = map(cls.lan.add, ["s1", "s2", "a1", "spare"])
        (cls.lan.folder / "admission.yaml").write_text(json.dumps(ADMISSION))
        folder = cls.a1.data / "agent/images"
        folder.mkdir(parents=True)
        with open(Image().save(cls.a1.home / "image.tar", IMAGE), "rb") as archive:
            (folder / "image.tar.gz").write_bytes(gzip.compress(archive.read(), 1))
        (folder / "broken.tar").write_text("no archive")
        servers = {"token": TOKEN, "runtime": "process",
                   "admission-control-config-file": str(cls.lan.folder / "admission.yaml")}
        apply(cls.a1, "agent", {
            "server": cls.s2.url, "token": AGENT_TOKEN, "node-label": ["a=1", "b=1", "c=1"],
            "node-taint": ["old=1:PreferNoSchedule"],
            "kubelet-arg": ["cloud-provider=external", "provider-id=test://a1",
                            "container-log-max-size=4Ki", "container-log-max-files=2"]})
        apply(cls.s2, "server", {"server": cls.s1.url, "token": TOKEN, "runtime": "process",
                                 "agent-token": AGENT_TOKEN})
        for host in cls.a1, cls.s2:
            wait_for("it to wait", lambda host=host: "waiting for the cluster" in host.output)
        apply(cls.s1, "server", {
            "cluster-init": True, "agent-token": AGENT_TOKEN, "cluster-domain": "corp.test",
            "service-node-port-range": "20000-20009", **servers})
        for host in cls.s1, cls.s2, cls.a1:
            host.ready()

    def refusal(self, role, *flags):
        done = self.spare.run("martlet", role, "--server", self.s1.url, "--runtime", "process",
                              "--dns-upstream", SWITCH, *flags, check=False)
        self.assertNotEqual(done.code, 0, done)
        return done.err

    def report(self):
        done = self.s1.run("martlet", "status", check=False)
        return done.out + done.err

    def tokens(self):
        """The id of each role's token."""
        rows = self.s1.run("martlet", "token", "list").out.splitlines()
        return {row.split()[1]: row.split()[0] for row in rows if "chosen on" in row}

    def lookup(self, name):
        return self.a1.run("dig", "+short", "+time=1", "+tries=1", "@10.244.0.1", name,
                           check=False).out.strip()

    def test_1_only_the_chosen_tokens_join(self):
        self.assertEqual(self.s1.nodes(), {"s1": True, "s2": True, "a1": True})
        self.assertEqual(self.s1.get("node", "s1")["spec"]["podCIDR"], "10.244.1.0/24")
        self.assertIn("chooses the server token", self.s1.output)
        self.assertIn("token is wrong", self.refusal("agent", "--token", TOKEN + "x"))
        self.assertIn("at least 16 characters", self.refusal("agent", "--token", "short"))
        self.assertIn("cannot join a server", self.refusal("server", "--token", AGENT_TOKEN))
        self.assertIn("the cluster uses corp.test",
                      self.refusal("agent", "--token", TOKEN, "--cluster-domain", "other.test"))
        self.assertNotIn("secret for", (self.s1.data / "host.json").read_text())

    def test_2_a_waiting_host_can_be_stopped(self):
        self.spare.start("agent", "--server", self.spare.url, "--token", TOKEN, "--runtime=process")
        wait_for("it to wait", lambda: "waiting for the cluster" in self.spare.output)
        self.spare.process.terminate()
        self.spare.process.wait(timeout=10)

    def test_3_a_cloud_provider_initializes_the_node(self):
        node = self.s1.get("node", "a1")
        self.assertEqual(node["spec"]["providerID"], "test://a1")
        self.assertIn(UNINITIALIZED, [taint["key"] for taint in node["spec"]["taints"]])
        self.assertEqual(node["metadata"]["annotations"]["alpha.kubernetes.io/provided-node-ip"],
                         self.a1.address)
        added = {"op": "add", "path": "/status/addresses/-",
                 "value": {"type": "ExternalIP", "address": "198.51.100.7"}}
        self.s1.kubectl("patch", "node", "a1", "--subresource=status", "--type=json",
                        "-p", json.dumps([added]))
        self.s1.kubectl("taint", "node", "a1", UNINITIALIZED + "-")

    def test_4_a_pod_has_the_image_the_domain_and_short_logs(self):
        self.assertIn("cannot import", self.a1.output)
        script = ("seq 1000; until [ -e /tmp/go ]; do sleep 0.1; done; seq 2001 3000;"
                  " exec sleep 600")
        self.s1.create("Pod", "app", {"nodeName": "a1", "containers": [{
            "name": "main", "image": IMAGE, "imagePullPolicy": "Never",
            "command": ["sh", "-c", script]}]})
        logs = self.a1.home / "log/pods"
        wait_for("a rotation", lambda: list(logs.glob("default_app_*/main/0.log.1")))
        self.assertIn("default.svc.corp.test",
                      self.s1.kubectl("exec", "app", "--", "cat", "/etc/resolv.conf").out)
        self.assertIn("10.96.0.1", self.s1.kubectl(
            "exec", "app", "--", "nslookup", "-type=a", "kubernetes.default.svc.corp.test").out)
        self.s1.kubectl("exec", "app", "--", "touch", "/tmp/go")
        wait_for("the first file to go",
                 lambda: "1000" not in self.s1.kubectl("logs", "app").out.split())
        self.assertEqual(list(logs.glob("default_app_*/main/0.log.2")), [])

    def test_5_labels_and_taints_follow_the_file(self):
        self.s1.kubectl("label", "node", "a1", "--overwrite", "a=edited")
        self.s1.kubectl("taint", "node", "a1", "admin=1:PreferNoSchedule")

        def marks():
            node = self.s1.get("node", "a1")
            labels = node["metadata"]["labels"]
            return ({key: value for key, value in labels.items() if "/" not in key},
                    sorted(taint["key"] for taint in node["spec"]["taints"]
                           if "/" not in taint["key"] or taint["key"] == UNINITIALIZED))

        apply(self.a1, "agent", {"node-label": ["a=1", "b=2", "d=1"],
                                 "node-taint": ["new=1:PreferNoSchedule"]}).ready()
        wait_for("the change",
                 lambda: marks() == ({"a": "edited", "b": "2", "d": "1"}, ["admin", "new"]))
        self.assertNotIn("imported " + IMAGE, self.a1.output)
        apply(self.a1, "agent", {"node-label": ["node-role.kubernetes.io/x=y"],
                                 "node-taint": None}).ready()
        wait_for("the refusal", lambda: "may not change its label" in self.a1.logs())
        wait_for("the taint to go", lambda: marks()[1] == ["admin"])
        apply(self.a1, "agent", {"node-label": None}).ready()
        wait_for("the labels to go", lambda: marks()[0] == {})
        self.assertIn("198.51.100.7", json.dumps(self.s1.get("node", "a1")["status"]["addresses"]))

    def test_6_a_joined_server_has_the_clusters_settings(self):
        token = self.s2.kubectl("create", "token", "default").out.strip()
        self.assertEqual(claims(token)["iss"], "https://kubernetes.default.svc.corp.test")
        self.assertEqual(status(self.s1, token), "200")
        self.s1.pod("web", "s1")
        spec = {"type": "NodePort", "selector": {"app": "web"},
                "ports": [{"port": 80, "targetPort": 8080}]}
        port = self.s2.create("Service", "web", spec)["spec"]["ports"][0]["nodePort"]
        self.assertIn(port, range(20000, 20010))
        self.spare.wait("web", self.s2.address, port)
        self.assertIn("valid ports is 20000-20009", self.s2.kubectl(
            "create", "service", "nodeport", "b", "--tcp=80", "--node-port=30000", check=False).err)

    def test_6_the_ingress_knows_the_domain(self):
        self.s1.kubectl("run", "site", "--image=python", "--port=8000", "--expose", "--command",
                        '--overrides={"spec":{"nodeName":"s1"}}', "--", "busybox", "httpd", "-f",
                        "-p", "8000", "-h", "/etc")
        self.s1.create("Service", "alias", {
            "type": "ExternalName", "externalName": "site.default.svc.corp.test"})
        self.s1.kubectl("annotate", "ingressclass", "martlet", "martlet.io/external-names=*")
        self.s1.kubectl("create", "ingress", "site", "--rule=/*=alias:8000")
        wait_for("the site", lambda: "site" in self.spare.run(
            "curl", "-sSf", "-m", "5", "--noproxy", "*", f"http://{self.s2.address}/hosts").out)

    def test_7_pod_security_has_a_default(self):
        words = ["run", "root", "--image=none", "--privileged", "--dry-run=server"]
        for host in self.s1, self.s2:
            self.assertIn('violates PodSecurity "baseline', host.kubectl(*words, check=False).err)
        self.assertIn("the same on all servers", self.report())
        self.s1.kubectl(*words, "-n", "kube-system")
        self.s1.create("ReplicaSet", "root", {
            "selector": {"matchLabels": {"app": "root"}},
            "template": {"metadata": {"labels": {"app": "root"}}, "spec": {
                "hostPID": True, "containers": [{"name": "main", "image": "none"}]}}}, "apps/v1")
        wait_for("the controller's refusal", lambda: "violates PodSecurity" in json.dumps(
            self.s1.get("replicaset", "root")["status"]))

    def test_8_dns_has_the_users_names(self):
        rules = ("hosts {\n  192.0.2.50 nas.example.test\n"
                 "  192.0.2.51 web.default.svc.corp.test\n  fallthrough\n}\n"
                 "rewrite name api.example.test kubernetes.default.svc.corp.test\ntemplate ANY\n")
        self.s1.kubectl("-n", "kube-system", "create", "configmap", "coredns-custom",
                        "--from-literal=own.override=" + rules)
        wait_for("the name", lambda: self.lookup("nas.example.test") == "192.0.2.50")
        self.assertEqual(self.lookup("api.example.test"), "10.96.0.1")
        self.assertEqual(self.lookup("web.default.svc.corp.test"), "192.0.2.51")
        wait_for("the event", lambda: "template ANY" in json.dumps(
            self.s1.get("events", "-n", "kube-system")))
        self.s1.kubectl("-n", "kube-system", "delete", "configmap", "coredns-custom")
        wait_for("the name to go", lambda: self.lookup("nas.example.test") != "192.0.2.50")

    def test_9_revoked_tokens_stay_revoked_and_a_dropped_default_ends(self):
        before = self.tokens()
        self.s1.run("martlet", "token", "delete", before["server"])
        apply(self.s1, "server", {"agent-token": AGENT_TOKEN + "-2",
                                  "admission-control-config-file": None}).ready()
        self.assertIn("token is wrong", self.refusal("agent", "--token", AGENT_TOKEN))
        after = self.tokens()
        self.assertEqual(list(after), ["agent"])
        self.assertIn("Pod Security level differs between s1 and s2", self.report())
        wait_for("s2 to follow",
                 lambda: "podSecurity" not in (self.s2.data / "host.json").read_text())
        apply(self.s2, "server", {}).ready()
        wait_for("s2 to skip its token", lambda: "stays invalid" in self.s2.logs())
        self.assertEqual(self.tokens(), after)
        self.assertIn("the same on all servers", self.report())


class ServiceAccountKeyTests(unittest.TestCase):
    def test_keys_and_issuers_overlap_and_come_back_with_a_restore(self):
        lan = Lan()
        self.addCleanup(lan.close)
        server = lan.add("s1")
        apply(server, "server", {"cluster-init": True, "runtime": "process"}).ready()

        def token():
            return wait_for(
                "a token", lambda: server.kubectl("create", "token", "default").out.strip())

        plain = server.enter
        for leftover in "", "short", "a-placeholder-that-is-long":
            server.enter = [*plain, "env", "MARTLET_TOKEN=" + leftover]
            apply(server, "server", {}).ready()
            self.assertNotIn("chosenTokens", (server.data / "host.json").read_text())
        server.enter = plain

        first, key = token(), str(server.home / "new.key")
        run(["openssl", "ecparam", "-genkey", "-name", "prime256v1", "-out", key])
        apply(server, "server", {"service-account-signing-key-file": key,
                                 "service-account-issuer": ["https://a.test"]}).ready()
        second = token()
        self.assertEqual((claims(second)["iss"], claims(second)["aud"]),
                         ("https://a.test", ["https://a.test"]))
        self.assertEqual([status(server, each) for each in (first, second)], ["200", "200"])
        published = json.loads(server.kubectl("get", "--raw", "/openid/v1/jwks").out)
        self.assertEqual(len(published["keys"]), 2)

        apply(server, "server", {"service-account-key-file": [key], "service-account-issuer": [
            "https://b.test", "https://a.test"]}).ready()
        third = token()
        self.assertEqual([status(server, each) for each in (first, second, third)],
                         ["401", "200", "200"])

        run(["openssl", "ecparam", "-genkey", "-name", "prime256v1", "-out", key])
        apply(server, "server", {"token": TOKEN}).ready()
        self.assertEqual(status(server, third), "200")

        backup = str(server.home / "cluster.backup")
        server.run("martlet", "backup", "save", backup)
        server.stop()
        server.run("martlet", "reset")
        shutil.rmtree(server.data, ignore_errors=True)
        apply(server, "server", {
            "restore": backup, "service-account-signing-key-file": None,
            "service-account-key-file": None, "service-account-issuer": None}).ready()
        self.assertEqual([status(server, each) for each in (first, second, third)],
                         ["401", "200", "200"])
        wait_for("the chosen token",
                 lambda: "chosen on s1" in server.run("martlet", "token", "list").out)
        server.kubectl("create", "configmap", "later")
        apply(server, "server", {"service-account-issuer": ["https://b.test"]}).ready()
        self.assertEqual([status(server, each) for each in (second, third)], ["401", "200"])
        server.kubectl("get", "configmap", "later")


class LocalClusterTests(unittest.TestCase):
    def test_the_domain_stays(self):
        cluster = Cluster(replicas=1, flags=["--cluster-domain=corp.test"])
        self.addCleanup(cluster.close)
        cluster.up()
        token = wait_for("a token", lambda: cluster.kubectl("create", "token", "default").out)
        self.assertEqual(claims(token)["iss"], "https://kubernetes.default.svc.corp.test")
        cluster.stop()
        done = run([MARTLET, "up", "--data-dir", cluster.directory, "--cluster-domain=other.test"],
                   check=False)
        self.assertIn("the cluster uses corp.test", done.err)
