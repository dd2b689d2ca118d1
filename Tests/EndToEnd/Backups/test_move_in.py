"""A cluster of kubeadm moves to several hosts by the runbook, and its objects also as k3s's files.

k3s does not run here. Its files have the forms that its source code gives them.
"""

import base64
import contextlib
import json
import shlex
import sqlite3
import stat
import unittest
import urllib.request
import zipfile

import yaml

import kubeadm
from cluster import run, wait_for
from hosts import Lan
from pods import IDLE, container, mount, resource

PKI = "/etc/kubernetes/pki"
ISSUER = "https://issuer.corp.test"
CONFIGURATION = f"""
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
nodeRegistration: {{}}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
networking:
  serviceSubnet: 10.43.0.0/16,fd00:43::/112
  podSubnet: 10.40.0.0/15,fd00:42::/55
  dnsDomain: corp.test
apiServer:
  certSANs: [api.corp.test]
  extraArgs:
  - {{name: encryption-provider-config, value: {PKI}/encryption-config.yaml}}
  - {{name: service-account-issuer, value: "{ISSUER}"}}
"""
ENCRYPTION = json.dumps({
    "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
    "resources": [{"resources": ["secrets"], "providers": [{"aescbc": {"keys": [
        {"name": "k", "secret": base64.b64encode(b"a" * 32).decode()}]}}]}]})
STORAGE = "/var/lib/rancher/k3s/storage/pvc-1_default_data"
CLAIM = {"accessModes": ["ReadWriteOnce"], "storageClassName": "local-path"}
TAINT = {"key": "node-role.kubernetes.io/control-plane", "effect": "PreferNoSchedule"}
EXCLUDED = "node.kubernetes.io/exclude-from-external-load-balancers"
ROBOT = "system:serviceaccount:default:robot"


def described(one, **metadata):
    return {**one, "metadata": {**one["metadata"], **metadata}}


def workload(kind, name, main, **spec):
    return resource(kind, name, apiVersion="apps/v1", spec={
        "selector": {"matchLabels": {"app": name}},
        "template": {"metadata": {"labels": {"app": name}}, "spec": {
            "containers": [main], "terminationGracePeriodSeconds": 1, **spec}}})


def node(name, *taints, **labels):
    return described(resource("Node", name, spec={"taints": taints}),
                     labels={"kubernetes.io/hostname": name, **labels})


OBJECTS = [
    node("s1", TAINT, **{"node-role.kubernetes.io/control-plane": "", EXCLUDED: ""}),
    node("a1", {"key": "gpu", "value": "yes", "effect": "PreferNoSchedule"}, disk="fast",
         **{"node-role.kubernetes.io/worker": "true", EXCLUDED: ""}),
    resource("StorageClass", "local-path", apiVersion="storage.k8s.io/v1",
             provisioner="rancher.io/local-path", volumeBindingMode="WaitForFirstConsumer"),
    described(resource("PersistentVolume", "pvc-1", spec={
        **CLAIM, "capacity": {"storage": "1Gi"}, "persistentVolumeReclaimPolicy": "Delete",
        "hostPath": {"path": STORAGE, "type": "DirectoryOrCreate"},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [
            {"key": "kubernetes.io/hostname", "operator": "In", "values": ["a1"]}]}]}}}),
        annotations={"pv.kubernetes.io/provisioned-by": "rancher.io/local-path"}),
    resource("PersistentVolumeClaim", "data", spec={
        **CLAIM, "volumeName": "pvc-1", "resources": {"requests": {"storage": "1Gi"}}}),
    workload("Deployment", "site",
             container("busybox httpd -f -p 8080 -h /d & " + IDLE, volumeMounts=[mount("d", "/d")]),
             volumes=[{"name": "d", "persistentVolumeClaim": {"claimName": "data"}}],
             securityContext={"fsGroup": 65532}),
    resource("Pod", "pinned", spec={
        "nodeName": "a1", "containers": [container(IDLE)], "terminationGracePeriodSeconds": 1}),
    described(resource("Service", "site", spec={
        "type": "LoadBalancer", "selector": {"app": "site"},
        "ports": [{"port": 80, "targetPort": 8080}]}),
        finalizers=["service.kubernetes.io/load-balancer-cleanup"]),
    workload("StatefulSet", "db", container(IDLE), nodeSelector={"disk": "fast"}),
    workload("DaemonSet", "flannel", container(IDLE), hostNetwork=True,
             volumes=[{"name": "cni", "hostPath": {"path": "/etc/cni/net.d"}}]),
    resource("Secret", "key", stringData={"password": "hunter2"}),
    resource("ServiceAccount", "robot"),
    described(resource("Secret", "robot", type="kubernetes.io/service-account-token"),
              annotations={"kubernetes.io/service-account.name": "robot"})]


def create(kubectl, *objects):
    kubectl("create", "--validate=false", "-f-",
            input=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))


def page(machine):
    """What port 80 answers, once it does."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def fetch():
        with contextlib.suppress(OSError), opener.open(
                f"http://{machine.address}/", timeout=2) as answer:
            return answer.read().decode()
        return None

    return wait_for("the site", fetch)


@unittest.skipUnless(kubeadm.is_installed(), "needs upstream's programs")
class MoveIn(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lan = lan = Lan()
        cls.addClassCleanup(lan.close)
        cls.s1, cls.s2, cls.a1 = s1, s2, a1 = lan.add("s1"), lan.add("s2"), lan.add("a1")
        save, rehearse, move = kubeadm.blocks("Move in")
        with kubeadm.Kubeadm(s1) as old:
            s1.run("sh", "-c", f"mkdir {PKI} && cat >{PKI}/encryption-config.yaml",
                   input=ENCRYPTION)
            old.init(CONFIGURATION)
            cls.fill(old)
            kubeadm.shell(s1, save)
            cls.values = json.loads(kubeadm.shell(s1, save.replace(
                "snapshot save old.db", "get --prefix /registry/ -w json")).out)["kvs"]
            cls.rehearsal = kubeadm.shell(s1, rehearse).out
            cls.was_untouched = not s1.data.exists()
        cls.directory = a1.data.parent / STORAGE.removeprefix("/var/lib/")
        cls.directory.mkdir(parents=True)
        (cls.directory / "index.html").write_text("42 orders")
        (cls.directory / "index.html").chmod(0o600)
        cls.move = [*shlex.split(move)[1:], "--runtime=process"]
        s1.start(*cls.move).ready()
        s2.join("server", s1, "--runtime=process")
        a1.join("agent", s1, "--runtime=process")
        s2.ready()
        a1.ready()

    @classmethod
    def fill(cls, old):
        s1 = cls.s1
        old.phase("addon all")
        old.until("the account default", lambda: old.kubectl("get", "serviceaccount/default"))
        create(old.kubectl, *OBJECTS)
        # A kubelet would publish these.
        for name in "kube-apiserver", "kube-controller-manager":
            pod = yaml.safe_load(s1.run("cat", f"/etc/kubernetes/manifests/{name}.yaml").out)
            pod["metadata"].setdefault("annotations", {})["kubernetes.io/config.mirror"] = "hash"
            pod["spec"]["nodeName"] = "s1"
            create(old.kubectl, pod)

        def get(*words):
            return json.loads(old.kubectl("get", *words, "-ojson").out)

        create(old.kubectl, described(resource("ConfigMap", "owned"), ownerReferences=[{
            "apiVersion": "v1", "kind": "Node", "name": "s1",
            "uid": get("node/s1")["metadata"]["uid"]}]))
        old.until("the CA", lambda: get("-nkube-system", "configmap/kube-root-ca.crt"))
        old.until("the old controllers' pods", lambda: all(
            name in old.kubectl("get", "pods", "-A").out for name in ("coredns-", "site-", "db-0")))
        old.until("the claim", lambda: get("pvc/data")["status"]["phase"] == "Bound")
        cls.secret_token = base64.b64decode(
            old.until("a token", lambda: get("secret/robot").get("data"))["token"]).decode()
        cls.token = old.kubectl("create", "token", "robot").out.strip()
        cls.before = get("deploy,rs,statefulset")["items"]
        cls.address = get("svc/site")["spec"]["clusterIP"]

    def user(self, machine, token, authority=f"{PKI}/ca.crt"):
        """Whom a server takes the token for, asked from a machine that has the old CA's file."""
        asker = self.s1 if authority.startswith(PKI) else machine
        done = asker.run(
            "kubectl", "--kubeconfig=/dev/null", "--server", machine.url, "--token", token,
            "--certificate-authority", authority, "--tls-server-name=api.corp.test", "auth",
            "whoami", "-ojsonpath={.status.userInfo.username}", check=False)
        return done.out or done.err

    def test_1_the_rehearsal_changes_nothing_and_tells_what_the_move_does(self):
        self.assertTrue(self.was_untouched)
        for line in ("keeps: Services in 10.43.0.0/16,fd00:43::/112, pods in"
                     " 10.40.0.0/15,fd00:42::/55, and the domain corp.test",
                     "keeps: ports 80 and 443 for default/site",
                     "takes over: the pod network, in place of default/flannel",
                     "takes over: DNS, in place of kube-system/coredns",
                     "takes over: the local-path volumes of default/data, where they lie on a1"):
            self.assertIn(line, self.rehearsal)
            self.assertIn(line, self.s1.output)
        self.assertNotRegex(self.rehearsal, "breaks:|unknown field|does not serve")

    def test_2_the_old_kubeconfig_and_tokens_work_on_each_server(self):
        for server in self.s1, self.s2:
            done = self.s1.run("kubectl", "--kubeconfig=/etc/kubernetes/admin.conf", "--server",
                               server.url, "get", "secret/key", "-ojsonpath={.data.password}")
            self.assertEqual(base64.b64decode(done.out), b"hunter2")
            for token in self.token, self.secret_token:
                self.assertEqual(self.user(server, token), ROBOT)
        claims = self.s2.kubectl("create", "token", "robot").out.split(".")[1]
        self.assertEqual(json.loads(base64.urlsafe_b64decode(claims + "=="))["iss"], ISSUER)

    def test_3_a_token_ends_when_its_secret_is_replaced(self):
        self.s1.kubectl("delete", "secret/robot")
        create(self.s1.kubectl, OBJECTS[-1])
        wait_for("a new token", lambda: self.s1.get("secret/robot").get("data"))
        wait_for("the refusal", lambda: "Unauthorized" in self.user(self.s1, self.secret_token))

    def test_4_nodes_keep_their_labels_and_taints(self):
        wait_for("all nodes", lambda: self.s1.nodes() == {"s1": True, "s2": True, "a1": True})
        s1, a1 = self.s1.get("node/s1", "node/a1")["items"]
        self.assertEqual(s1["metadata"]["labels"]["node-role.kubernetes.io/control-plane"], "")
        self.assertEqual(a1["metadata"]["labels"]["node-role.kubernetes.io/worker"], "true")
        self.assertNotIn(EXCLUDED, s1["metadata"]["labels"] | a1["metadata"]["labels"])
        self.assertIn(TAINT, s1["spec"]["taints"])
        self.assertIn("gpu", [taint["key"] for taint in a1["spec"]["taints"]])
        self.assertRegex(" ".join(a1["spec"]["podCIDRs"]), r"^10\.40\.\d+\.0/24 fd00:42:")

    def test_5_the_workloads_run_without_a_rollout_and_keep_their_ports(self):
        self.s1.kubectl("wait", "pod/db-0", "pod/pinned", "--for=condition=Ready", "--timeout=60s")
        self.assertEqual(self.s1.get("pod/pinned")["spec"]["nodeName"], "a1")
        self.assertNotIn("ownerReferences", self.s1.get("configmap/owned")["metadata"])
        for machine in self.s1, self.s2, self.a1:
            self.assertEqual(page(machine), "42 orders")
        self.assertEqual(
            {one["metadata"]["uid"] for one in self.s1.get("deploy,rs,statefulset")["items"]},
            {one["metadata"]["uid"] for one in self.before})
        self.assertEqual(len(self.s1.get("controllerrevisions")["items"]), 1)
        self.assertNotRegex(self.s1.kubectl("get", "pods,rs,daemonsets", "-A").out,
                            "coredns|kube-proxy|flannel|kube-apiserver")
        self.assertIn(self.address, self.s1.run(
            "busybox", "nslookup", "-type=a", "site.default.svc.corp.test", "10.43.0.10").out)

    def test_6_the_adopted_volume_is_backed_up_and_moves(self):
        data = "--data-dir=/var/lib/martlet"
        self.s1.run("martlet", "backup", "save", "one.backup", "--with-volumes", data, timeout=90)
        self.s1.run("martlet", "backup", "extract", "one.backup", "--claim=default/data",
                    "--to=out")
        self.assertEqual([path.read_text() for path in self.s1.home.glob("out/**/index.html")],
                         ["42 orders"])
        self.s1.run("martlet", "volume", "move", "default/data", "--to=s2", "--yes", data,
                    timeout=120)
        self.assertEqual([path.read_text() for path in self.s2.data.glob("node/storage/*/*.html")],
                         ["42 orders"])
        self.assertEqual(page(self.s2), "42 orders")
        self.assertEqual((self.directory / "index.html").read_text(), "42 orders")
        # Kubernetes applies no fsGroup to a hostPath volume.
        for path in self.directory / "index.html", *self.s2.data.glob("node/storage/*/*.html"):
            self.assertEqual(stat.S_IMODE(path.stat().st_mode), 0o600, path)

    def test_7_the_ports_stay_until_a_server_forgets_that(self):
        def served():
            return self.s2.get("node/s2")["metadata"]["annotations"]["martlet.io/served-ports"]

        self.s1.kubectl("delete", "svc/site", "--timeout=20s")
        self.s2.stop()
        self.s2.start("server").ready()
        self.assertNotRegex(self.s2.output + served(), r"ingress: |\b80/")
        self.s2.stop()
        self.s2.start("server", "--forget=disable").ready()
        self.assertIn("ingress: http://192.0.2.2:80", self.s2.output)

    def test_8_secrets_without_their_key_stop_the_import(self):
        machine = self.lan.add("keyless")
        done = machine.run("martlet", "server", "--cluster-init", "--runtime=process",
                           f"--restore={self.s1.home}/old.db", check=False)
        self.assertRegex(done.err, "nothing is restored: /registry/secrets/.* is encrypted; give")
        self.assertLessEqual({path.name for path in machine.data.iterdir()}, {"lock"})

    def test_9_repeating_the_move_tells_how_to_restart_and_protects_the_volumes(self):
        self.s1.stop()
        (self.s1.data / "node/storage/pvc-2").mkdir(parents=True)
        self.assertRegex(self.s1.run("martlet", *self.move, check=False).err,
                         "needs only `martlet server`.*another --data-dir.*node/storage holds")

    def k3s_keys(self, machine):
        """Two CAs of P-256, and a signing key that has replaced the one of the old tokens."""
        (machine.home / "server/tls").mkdir(parents=True)
        (machine.home / "server/cred").mkdir()
        (machine.home / "server/cred/encryption-config.json").write_text(ENCRYPTION)
        (machine.home / "server/tls/former.key").write_text(self.s1.run("cat", PKI + "/sa.key").out)
        machine.run("bash", "-ec", """cd server/tls
            pair() {
              openssl ecparam -genkey -noout -name prime256v1 -out $1.key
              openssl req -x509 -key $1.key -out $1.crt -days 9 -subj "$2" "${@:3}"
            }
            for name in server client request-header; do
              pair $name-ca /CN=k3s-$name-ca@1 -addext subjectKeyIdentifier=0102030405060708 \
                -addext authorityKeyIdentifier=none
            done
            leaf=(-addext basicConstraints=CA:FALSE)
            pair client-admin /O=system:masters/CN=system:admin -CA client-ca.crt \
              -CAkey client-ca.key "${leaf[@]}"
            pair serving-kube-apiserver /CN=kube-apiserver -CA server-ca.crt -CAkey server-ca.key \
              "${leaf[@]}" -addext subjectAltName=DNS:api.corp.test
            openssl genrsa -traditional -out service.current.key 2048
            cat service.current.key former.key >service.key""")

    def test_9_the_sqlite_file_of_k3s_moves_in_with_its_log(self):
        machine = self.lan.add("k3s")
        self.k3s_keys(machine)
        rows = [(base64.b64decode(one["key"]).decode(), 0, base64.b64decode(one["value"]))
                for one in self.values]

        def config_map(name, word, deleted=0):
            one = described(resource("ConfigMap", name, data={"word": word}), namespace="default",
                            uid=name)
            return f"/registry/configmaps/default/{name}", deleted, json.dumps(one).encode()

        with contextlib.closing(sqlite3.connect(machine.home / "state 1?.db", isolation_level=None)
                                ) as database:
            database.executescript("""PRAGMA journal_mode=WAL; PRAGMA wal_autocheckpoint=0;
                CREATE TABLE kine (id INTEGER PRIMARY KEY AUTOINCREMENT, name INTEGER,
                    created INTEGER, deleted INTEGER, create_revision INTEGER,
                    prev_revision INTEGER, lease INTEGER, value BLOB, old_value BLOB);
                CREATE INDEX kine_name_index ON kine (name); PRAGMA synchronous=OFF""")
            insert = "INSERT INTO kine (name, deleted, value) VALUES (?, ?, ?)"
            database.executemany(insert, [
                ("compact_rev_key", 0, b""), ("gap-2", 1, None), config_map("changed", "old"),
                config_map("gone", "old"), *rows])
            database.execute("PRAGMA wal_checkpoint(TRUNCATE)")
            self.assertIn("--old-pki lacks the CA in the old cluster's", machine.run(
                "martlet", "server", "--cluster-init", "--restore=state 1?.db",
                "--old-pki=server/tls", "--dry-run", check=False).err)
            root = described(resource("ConfigMap", "kube-root-ca.crt", data={
                "ca.crt": (machine.home / "server/tls/server-ca.crt").read_text()}),
                namespace="kube-system", uid="root")
            database.executemany(insert, [
                config_map("changed", "new"), config_map("gone", "old", 1),
                ("/registry/configmaps/kube-system/kube-root-ca.crt", 0,
                 json.dumps(root).encode())])
            machine.start("server", "--cluster-init", "--restore=state 1?.db",
                          "--old-pki=server/tls", "--runtime=process").ready()
        self.assertRegex(machine.output, "breaks: this host's old labels .* a1, s1")
        listed = machine.run(
            "kubectl", "--kubeconfig=/dev/null", "--server=https://127.0.0.1:6443",
            "--certificate-authority=server/tls/server-ca.crt",
            "--client-certificate=server/tls/client-admin.crt",
            "--client-key=server/tls/client-admin.key", "get", "configmaps",
            "-ojsonpath={.items[*].data.word}")
        self.assertEqual(listed.out, "new")
        self.assertEqual(self.user(machine, self.token, "server/tls/server-ca.crt"), ROBOT)
        # OpenSSL, unlike Go, compares the identifier of the CA's key.
        run(["openssl", "verify", "-CAfile", machine.home / "server/tls/server-ca.crt",
             machine.data / "pki/node.crt"])

    def test_9_a_zipped_snapshot_is_read_if_it_is_whole(self):
        home = self.s1.home
        with zipfile.ZipFile(home / "whole.zip", "w", zipfile.ZIP_DEFLATED) as archive:
            archive.write(home / "old.db", "on-demand-s1-1")
        (home / "cut.zip").write_bytes((home / "whole.zip").read_bytes()[:-5000])

        def rehearse(name):
            return self.s1.run("martlet", "server", "--cluster-init", "--restore", name,
                               "--dry-run", "--old-pki", PKI, "--data-dir=other", check=False)

        self.assertEqual(rehearse("whole.zip").out, self.rehearsal)
        self.assertRegex(rehearse("cut.zip").err, "the file in .*cut.zip")
        self.assertIn("is none of these", rehearse("kubeadm.yaml").err)
        self.assertFalse((home / "other").exists())


if __name__ == "__main__":
    unittest.main()
