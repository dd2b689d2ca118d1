"""Imports an etcd snapshot that a real kube-apiserver wrote."""

import base64
import json
import os
import pathlib
import subprocess
import tempfile
import unittest

from cluster import KUBECTL, MARTLET, Cluster, free_ports, run, wait_for
from etcd import Etcd
from pods import IDLE, container, pod, resource

APISERVER = pathlib.Path(os.environ.get("MARTLET_TEST_KUBE_FOLDER", "/usr/bin"), "kube-apiserver")
DUMP = str(pathlib.Path(MARTLET).with_name("martlet-dump"))
SCHEMA = {"type": "object", "properties": {"spec": {"type": "object", "properties": {
    "size": {"type": "integer"}}}}}
DEFINITION = resource(
    "CustomResourceDefinition", "widgets.example.com", apiVersion="apiextensions.k8s.io/v1", spec={
        "group": "example.com", "scope": "Namespaced",
        "names": {"kind": "Widget", "plural": "widgets"},
        "versions": [{"name": "v1", "served": True, "storage": True,
                      "schema": {"openAPIV3Schema": SCHEMA}, "subresources": {"status": {}},
                      "additionalPrinterColumns": [
                          {"name": "Size", "type": "integer", "jsonPath": ".spec.size"}]}]})
OBJECTS = [
    resource("ServiceAccount", "default"),
    resource("Deployment", "web", apiVersion="apps/v1", spec={
        "selector": {"matchLabels": {"app": "web"}},
        "template": {"metadata": {"labels": {"app": "web"}},
                     "spec": {"containers": [container(IDLE)]}}}),
    resource("Service", "web", spec={"selector": {"app": "web"}, "ports": [{"port": 80}]}),
    resource("Secret", "key", stringData={"password": "hunter2"}),
    resource("ConfigMap", "long", data={"text": "0123456789" * 50}),
    resource("Widget", "one", apiVersion="example.com/v1", spec={"size": 3}),
    resource("Node", "old"),
    pod("bare", container(IDLE), nodeName="old")]
KEPT = "deploy/web svc/web secret/key cm/long widget/one crd/widgets.example.com".split()


def encryption(fill):
    def rule(name, provider):
        key = {"name": "k", "secret": base64.b64encode(fill * 32).decode()}
        return {"resources": [name], "providers": [{provider: {"keys": [key]}}]}
    return json.dumps({
        "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
        "resources": [rule("secrets", "aescbc"), rule("configmaps", "secretbox"),
                      rule("widgets.example.com", "aesgcm")]})


@unittest.skipUnless(APISERVER.exists(), "needs kube-apiserver in MARTLET_TEST_KUBE_FOLDER")
class MoveFromKubernetes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.snapshot = str(folder / "etcd.db")
        (folder / "right").write_text(encryption(b"a"))
        (folder / "wrong").write_text(encryption(b"b"))
        (folder / "tokens").write_text("admin,admin,1,system:masters\n")
        run(["openssl", "genrsa", "-out", str(folder / "sa.key"), "2048"])
        etcd = Etcd(members=1)
        cls.addClassCleanup(etcd.close)
        etcd.start()
        port = free_ports(1)

        def kubectl(*arguments, **options):
            return run([KUBECTL, "--kubeconfig=/dev/null", f"--server=https://127.0.0.1:{port}",
                        "--token=admin", "--insecure-skip-tls-verify",
                        f"--cache-dir={folder}/cache", *arguments], **options).out

        with (folder / "log").open("w") as log, subprocess.Popen([
                APISERVER, f"--etcd-servers={etcd.url}", f"--secure-port={port}",
                "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
                "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.43.0.0/16",
                f"--cert-dir={folder}", f"--token-auth-file={folder}/tokens",
                "--authorization-mode=RBAC", "--service-account-issuer=old", "--watch-cache=false",
                f"--service-account-key-file={folder}/sa.key",
                f"--service-account-signing-key-file={folder}/sa.key",
                f"--encryption-provider-config={folder}/right"], stdout=log, stderr=log) as server:
            try:
                wait_for("kube-apiserver", lambda: kubectl("get", "--raw=/readyz"), 180, every=1)
                kubectl("create", "--validate=false", "-f-", input=json.dumps(DEFINITION))
                wait_for("widgets", lambda: kubectl("get", "widgets", "-ojson"), every=0.5)
                kubectl("create", "--validate=false", "-f-", input=json.dumps(
                    {"apiVersion": "v1", "kind": "List", "items": OBJECTS}))
                cls.before = json.loads(kubectl("get", *KEPT, "pod/bare", "-ojson"))["items"]
                etcd.etcdctl("snapshot", "save", cls.snapshot)
            finally:
                server.kill()

    def take(self, *flags):
        cluster = Cluster(replicas=1)
        self.addCleanup(cluster.close)
        return cluster, cluster.store("import", self.snapshot, "--replicas=1", *flags, check=False)

    def test_objects_keep_their_identity_and_the_deployment_runs(self):
        cluster, done = self.take(
            "--kubernetes", f"--encryption-provider-config={self.folder}/right")
        self.assertEqual(done.code, 0, done)
        self.assertIn("left out: 1 nodes (old)", done.out)
        self.assertNotRegex(done.out, "unreadable|does not serve|no such resource|unknown field")
        cluster.flags = ["--runtime=process"]
        cluster.up()
        cluster.kubectl("wait", "deploy/web", "--for=condition=Available", "--timeout=50s")
        cluster.kubectl("wait", "pod/bare", "--for=condition=Ready", "--timeout=50s")
        after = cluster.get_json(*KEPT, "pod/bare")["items"]
        self.assertEqual([one["metadata"]["uid"] for one in after],
                         [one["metadata"]["uid"] for one in self.before])
        for old, new in zip(self.before[:-1], after[:-1], strict=True):
            self.assertEqual(new.get("spec", new.get("data")), old.get("spec", old.get("data")))
        self.assertRegex(cluster.kubectl("get", "widgets").out, r"SIZE\none +3")
        self.assertEqual(cluster.get_json("svc/kubernetes")["spec"]["clusterIP"], "10.43.0.1")
        data = pathlib.Path(cluster.directory, "replica-1/keyspace/data.mdb")
        with data.open("rb") as file:
            self.assertNotIn(base64.b64encode(b"hunter2"), file.read(32 << 20))

    def test_encrypted_objects_need_the_right_key(self):
        cluster, done = self.take("--kubernetes")
        self.assertRegex(done.err, "nothing is imported: .* is encrypted; give --encryption-prov")
        self.assertEqual((done.code, os.listdir(cluster.scratch)), (1, []))
        cluster, done = self.take(
            "--kubernetes", f"--encryption-provider-config={self.folder}/wrong")
        self.assertNotEqual(done.code, 0)
        self.assertRegex(done.err, "nothing is imported: no .* key .* decrypts /registry/")
        self.assertEqual(os.listdir(cluster.scratch), [])

    def test_the_dump_makes_manifests_of_the_snapshot(self):
        cluster = Cluster(nodes=0, replicas=1)
        self.addCleanup(cluster.close)
        cluster.up()
        words = [DUMP, self.snapshot, "objects", "-oyaml", "--encryption-provider-config",
                 str(self.folder / "right")]
        self.assertNotRegex(run(words).out, "hunter2|aHVudGVyMg")
        cluster.kubectl("create", "-f-", input=run([*words, "crd"]).out)
        wait_for("the kind", lambda: cluster.kubectl("get", "widgets", check=False).code == 0)
        manifests = run([*words, "deploy,svc,secret,cm,widget", "-n", "default", "--show-secrets"])
        cluster.kubectl("apply", "-f-", input=manifests.out)
        self.assertEqual(cluster.get_json("deploy/web")["spec"], self.before[0]["spec"])
        self.assertEqual(cluster.get_json("secret/key")["data"], self.before[2]["data"])

    def test_the_dump_prints_protobuf_objects(self):
        cluster, _ = self.take()
        replica = cluster.directory + "/replica-1"
        found = run([DUMP, replica, "get", "/registry/deployments/default/web", "--json"])
        self.assertEqual(json.loads(found.out)["object"]["spec"], self.before[0]["spec"])
        self.assertIn("encrypted by aescbc",
                      run([DUMP, replica, "get", "/registry/secrets/default/key"]).out)
