"""Upstream's kubelet joins with a bootstrap token, as docs/guides/hosts.md says."""

import base64
import hashlib
import hmac
import json
import os
import shlex
import subprocess
import unittest

import yaml

from cluster import KUBECTL, wait_for
from hosts import Lan, is_ready
from images import require_containerd
from kubelets import KUBELET, containerd, join_script
from pods import IDLE, container, mount, pod, resource

HISTORY = "/martlet/v1/history"
AS_NODE = ["--as=system:node:guest", "--as-group=system:nodes"]


@unittest.skipUnless(os.path.exists(KUBELET), "needs upstream's kubelet")
class KubeletJoins(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_containerd()
        lan = Lan()
        cls.addClassCleanup(lan.close)
        cls.server, cls.guest = lan.add("server"), lan.add("guest")
        cls.server.start("server", "--cluster-init", "--runtime=process").ready()
        cls.kubectl = cls.server.kubectl
        prepare, command = join_script(cls.server, cls.guest)
        cls.enterClassContext(containerd(cls.guest, f"{prepare}; {shlex.join(command)}"))
        cls.until("the node is Ready", lambda: cls.server.nodes()["guest"])
        cls.create(
            resource("Secret", "used", stringData={"word": "old\n"}),
            resource("Secret", "unused", stringData={"word": "other\n"}))
        cls.old = cls.server.get("secret", "used")["metadata"]["resourceVersion"]
        cls.kubectl("patch", "secret", "used", "-p", '{"stringData": {"word": "plum\\n"}}')
        main = container("echo started; httpd -p 80 -h /s; " + IDLE,
                         volumeMounts=[mount("s", "/s")])
        cls.create(pod("web", main, nodeName=None, nodeSelector={"kubernetes.io/hostname": "guest"},
                       volumes=[{"name": "s", "secret": {"secretName": "used"}}]))
        cls.until("the pod is Ready", lambda: is_ready(cls.server.get("pod", "web")))

    @classmethod
    def create(cls, *objects):
        cls.kubectl("create", "--validate=false", "-f", "-", input=json.dumps(
            {"apiVersion": "v1", "kind": "List", "items": objects}))

    @classmethod
    def log(cls):
        return (cls.guest.home / "peers.log").read_text()

    @classmethod
    def until(cls, what, condition):
        try:
            return wait_for(what, condition, seconds=120, every=0.5)
        except AssertionError as error:
            errors = "\n".join(line[:400] for line in cls.log().splitlines() if line[:1] in "EF")
            raise AssertionError(f"{error}\n{errors[-1200:] or cls.log()[-1200:]}") from None

    def whoami(self, token):
        done = self.kubectl(
            "--kubeconfig=bootstrap.conf", "--token", token, "auth", "whoami", "-ojson",
            check=False)
        return json.loads(done.out)["status"]["userInfo"] if done.code == 0 else None

    def token(self, name, **fields):
        secret = resource(
            "Secret", "bootstrap-token-" + name, type="bootstrap.kubernetes.io/token",
            stringData={"token-id": name, "token-secret": "0123456789abcdef",
                        "usage-bootstrap-authentication": "true", **fields})
        secret["metadata"]["namespace"] = "kube-system"
        self.create(secret)
        return name + ".0123456789abcdef"

    def test_logs_and_exec(self):
        self.assertEqual(self.kubectl("logs", "web").out, "started\n")
        for websockets in "true", "false":
            done = self.server.run(
                "env", "KUBECTL_REMOTE_COMMAND_WEBSOCKETS=" + websockets, KUBECTL, "exec", "-i",
                "web", "--", "sh", "-c", "cat - /s/word; echo oops >&2; exit 3",
                input="typed\n", check=False)
            self.assertEqual((done.code, done.out), (3, "typed\nplum\n"), done)
            self.assertIn("oops", done.err)

    def test_port_forward_proxies_and_usage(self):
        forward = self.enterContext(subprocess.Popen(
            [*self.server.enter, KUBECTL, "port-forward", "web", "18080:80"],
            stdout=subprocess.PIPE))
        self.addCleanup(forward.kill)
        self.assertIn(b"Forwarding", forward.stdout.readline())
        self.assertEqual(self.server.run(
            "curl", "-s", "--noproxy", "*", "http://127.0.0.1:18080/word").out, "plum\n")
        for path, text in [("namespaces/default/pods/web/proxy/word", "plum\n"),
                           ("nodes/guest/proxy/healthz", "ok")]:
            self.assertEqual(self.kubectl("get", "--raw", "/api/v1/" + path).out, text)
        self.until("usage", lambda: "guest" in self.kubectl("top", "node", "guest").out)

    def test_a_pod_is_deleted_and_the_kubelet_was_refused_nothing(self):
        self.create(pod("brief", container("true"), nodeName="guest"))
        self.until("the end",
                   lambda: self.server.get("pod", "brief")["status"]["phase"] == "Succeeded")
        self.kubectl("delete", "pod", "brief", timeout=120)
        self.assertTrue(self.server.get("node", "guest")["spec"]["podCIDR"])
        refused = [
            line for line in self.log().splitlines() if '"system:node:guest\\" cannot' in line]
        self.assertEqual([line for line in refused if "brief" not in line], [])

    def test_a_node_reads_only_what_its_pods_need(self):
        for request, is_allowed in {
                "create nodes": True, "list services -A": True, "get secrets/used": True,
                "get leases/guest -n kube-node-lease": True, "get pods/web": True,
                "get leases/server -n kube-node-lease": False, "get nodes/server": False,
                "list nodes": False, "list pods -A": False, "get secrets/unused": False,
                "list secrets": False, "update secrets/used": False,
                "get secrets/used -n kube-system": False,
                "create pods/web --subresource exec": False}.items():
            done = self.kubectl("auth", "can-i", *request.split(), *AS_NODE, check=False)
            self.assertEqual(done.out.strip(), "yes" if is_allowed else "no", request)
        self.assertEqual(self.kubectl(
            "get", "pods", "--field-selector=spec.nodeName=guest", "-oname", *AS_NODE).out,
            "pod/web\n")
        past = ("/api/v1/namespaces/default/secrets?fieldSelector=metadata.name=used"
                f"&resourceVersionMatch=Exact&resourceVersion={self.old}")
        self.assertIn("b2xkCg==", self.kubectl("get", "--raw", past).out)
        self.assertIn("too old", self.kubectl("get", "--raw", past, *AS_NODE, check=False).err)
        self.assertIn("a node may not", self.kubectl(
            "get", "--raw", HISTORY, *AS_NODE, check=False).err)
        other = json.dumps(resource("Node", "other"))
        self.assertIn("own Node", self.kubectl(
            "create", "--validate=false", "-f", "-", *AS_NODE, input=other, check=False).err)

    def test_a_node_reads_the_volumes_of_its_pods_and_their_secrets(self):
        common = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
        source = {"driver": "disks.test", "volumeHandle": "1",
                  "nodeStageSecretRef": {"namespace": "kube-system", "name": "login"}}
        self.create(
            resource("PersistentVolume", "disk",
                     spec={**common, "capacity": {"storage": "1Mi"}, "csi": source}),
            resource("PersistentVolumeClaim", "data", spec={
                **common, "volumeName": "disk", "resources": {"requests": {"storage": "1Mi"}}}),
            pod("user", container("true"), nodeName="server",
                volumes=[{"name": "d", "persistentVolumeClaim": {"claimName": "data"}}]))
        self.until("bound", lambda: self.server.get("pvc", "data")["status"]["phase"] == "Bound")
        for request in ("get pvc/data", "patch pvc/data --subresource status", "get pv/disk",
                        "get secrets/login -n kube-system"):
            answers = [self.kubectl("auth", "can-i", *request.split(), "--as=system:node:" + node,
                                    AS_NODE[1], check=False).out for node in ("server", "guest")]
            self.assertEqual(answers, ["yes\n", "no\n"], request)

    def test_tokens_sign_in_only_while_they_are_valid(self):
        token = self.token("plain1")
        self.assertEqual(self.whoami(token), {
            "username": "system:bootstrap:plain1",
            "groups": ["system:bootstrappers", "system:authenticated"]})
        for bad in (token[:-1] + "0",
                    self.token("unused", **{"usage-bootstrap-authentication": ""}),
                    self.token("master", **{"auth-extra-groups": "system:masters"}),
                    self.token("lapsed", expiration="2020-01-01T00:00:00Z")):
            self.assertIsNone(self.whoami(bad), bad)
        self.until("the expired token is deleted", lambda: "lapsed" not in self.kubectl(
            "get", "secrets", "-n", "kube-system", "-oname").out)

    def test_anyone_reads_cluster_info_with_its_signatures(self):
        def encode(data):
            return base64.urlsafe_b64encode(data).decode().rstrip("=")

        def info():
            return json.loads(self.guest.run(
                "curl", "-sk", "--noproxy", "*",
                self.server.url + "/api/v1/namespaces/kube-public/configmaps/cluster-info").out)[
                    "data"]

        self.token("signer", **{"usage-bootstrap-signing": "true"})
        signature = self.until("a signature", lambda: info()["jws-kubeconfig-signer"])
        text, header = info()["kubeconfig"], encode(b'{"alg":"HS256","kid":"signer"}')
        code = hmac.digest(b"0123456789abcdef", f"{header}.{encode(text.encode())}".encode(),
                           hashlib.sha256)
        self.assertEqual(signature, f"{header}..{encode(code)}")
        self.assertEqual(yaml.safe_load(text)["clusters"][0]["cluster"]["server"], self.server.url)
        self.kubectl("delete", "secret", "-n", "kube-system", "bootstrap-token-signer")
        self.until("no signature", lambda: "jws-kubeconfig-signer" not in info())

    def test_a_token_gets_no_certificate_for_the_node_of_an_agent(self):
        for name in "server", "newcomer":
            request = self.server.run(
                "openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                "-nodes", "-keyout", "key", "-subj", "/O=system:nodes/CN=system:node:" + name).out
            self.kubectl(
                "--kubeconfig=bootstrap.conf", "create", "--validate=false", "-f", "-",
                input=json.dumps({
                    "apiVersion": "certificates.k8s.io/v1", "kind": "CertificateSigningRequest",
                    "metadata": {"name": name},
                    "spec": {"request": base64.b64encode(request.encode()).decode(),
                             "signerName": "kubernetes.io/kube-apiserver-client-kubelet",
                             "usages": ["digital signature", "client auth"]}}))
        self.until("a certificate",
                   lambda: self.server.get("csr", "newcomer")["status"]["certificate"])
        self.assertEqual(self.server.get("csr", "server")["status"], {})
