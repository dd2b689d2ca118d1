"""martlet dump on a cluster's files, on those of every release, and on those of a real etcd."""

import base64
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import unittest

from cluster import DUMP, MARTLET, RELEASES, Cluster, run, wait_for
from etcd import DEBIAN, WHEEL, Etcd
from pods import IDLE, container, resource

NO_ROOM = {**os.environ, "TMPDIR": "/nonexistent"}
ENCODED = base64.b64encode(b"hunter2").decode()
SECRET = "/registry/secrets/shop/key"
TEMPLATE = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container(IDLE)]}}
DEFINITION = resource(
    "CustomResourceDefinition", "widgets.example.com", apiVersion="apiextensions.k8s.io/v1", spec={
        "group": "example.com", "scope": "Namespaced",
        "names": {"kind": "Widget", "plural": "widgets", "shortNames": ["wd"]},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": {
            "openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]})
OBJECTS = [
    resource("Deployment", "web", apiVersion="apps/v1",
             spec={"selector": {"matchLabels": {"app": "web"}}, "template": TEMPLATE}),
    resource("Job", "once", apiVersion="batch/v1",
             spec={"template": {"spec": {**TEMPLATE["spec"], "restartPolicy": "Never"}}}),
    resource("Service", "web", spec={"selector": {"app": "web"}, "ports": [{"port": 80}]}),
    resource("Secret", "key", stringData={"password": "hunter2"}),
    resource("ConfigMap", "site", data={"page": "one\n  two\n", "no": "yes", "odd": " a\n\n"}),
    resource("Widget", "one", apiVersion="example.com/v1", spec={"size": 3})]


def dump(*arguments, **options):
    return run([MARTLET, "dump", *map(str, arguments)], **options)


def lines(*arguments, **options):
    return [json.loads(line) for line in dump(*arguments, "--json", **options).out.splitlines()]


def verify(*arguments):
    return run([MARTLET, "store", "snapshot", "verify", *map(str, arguments)], check=False)


class ClusterFileTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cluster = Cluster(nodes=0, replicas=1, flags=["--secrets-encryption"])
        cls.addClassCleanup(cluster.close)
        cluster.up()
        cluster.kubectl("create", "namespace", "shop")
        cluster.kubectl("apply", "-f-", input=json.dumps(DEFINITION))
        wait_for("the kind is served", lambda: cluster.kubectl("get", "wd", check=False).code == 0)
        cluster.kubectl("apply", "-n", "shop", "-f-", input="\n".join(map(json.dumps, OBJECTS)))
        wait_for("pods", lambda: len(cluster.get_json("pods", "-n", "shop")["items"]) == 2)
        cluster.store("put", "poem", "first\nsecond")
        cls.folder = pathlib.Path(cluster.scratch)
        cls.files = cls.backup, cls.export, cls.snapshot = [
            str(cls.folder / name) for name in ("c.backup", "e.db", "s.snapshot")]
        run([MARTLET, "backup", "save", cls.backup, "--data-dir", cluster.directory])
        cluster.store("export", cls.export)
        cluster.store("snapshot", "save", cls.snapshot)

    def test_one_key_needs_no_room_to_unpack(self):
        for file in self.files:
            self.assertIn("\nfirst\nsecond\n", dump(file, "get", "poem", env=NO_ROOM).out)
            self.assertIn("    first\n    second\n", dump(file, "history", "poem", env=NO_ROOM).out)
            found = dump(file, "objects", "cm/site", "-n", "shop", "-oyaml", env=NO_ROOM)
            self.assertIn("  page: |\n    one\n      two\n", found.out)
            self.assertIn("set TMPDIR", dump(file, "keys", env=NO_ROOM, check=False).err)

    def test_a_deleted_namespace_comes_back_through_kubectl(self):
        live, kubectl = self.cluster.directory, self.cluster.kubectl
        words = ["objects", "-n", "shop", "-o", "yaml", "--show-secrets"]
        saved = dump(self.backup, *words).out
        kubectl("apply", "-f-", input=saved)
        kubectl("delete", "namespace", "shop")
        revision = lines(self.backup, "hash")[0]["revision"]
        self.assertEqual(dump(live, *words, "--revision", revision).out, saved)
        self.assertEqual(len(kubectl("create", "-f-", input=saved).out.splitlines()), 7)
        self.assertEqual(self.cluster.get_json("cm/site", "-n", "shop")["data"], OBJECTS[4]["data"])
        self.assertEqual(lines(live, "objects", "wd")[0]["object"]["spec"], {"size": 3})
        kubectl("apply", "-f-", input=dump(self.backup, "objects", "-n", "shop", "-ojson").out)

    def test_manifests_leave_out_the_addresses_of_the_old_cluster(self):
        items = json.loads(dump(self.backup, "objects", "-ojson").out)["items"]
        names = {item["metadata"]["name"] for item in items}
        self.assertEqual(names & {"site", "kube-dns", "kubernetes"}, {"site"})

    def test_manifests_name_no_old_node_or_token_and_unknown_kinds_are_noted(self):
        kubectl = self.cluster.kubectl
        kubectl("create", "namespace", "ties")
        kubectl("create", "serviceaccount", "robot", "-n", "ties")
        pod = resource("Pod", "bare", spec={
            **TEMPLATE["spec"], "nodeName": "old", "serviceAccountName": "robot"})
        token = resource("Secret", "token", type="kubernetes.io/service-account-token",
                         stringData={"token": "old"})
        token["metadata"]["annotations"] = {"kubernetes.io/service-account.name": "robot"}
        self.cluster.store("put", "/registry/fish.example.com/cods/ties/one", "{}")
        self.cluster.store("put", "/registry/bird.example.com/owls/elsewhere/one", "{}")
        kubectl("create", "-n", "ties", "-f-", input=json.dumps(token))
        made = json.loads(kubectl("create", "-n", "ties", "-ojson", "-f-",
                                  input=json.dumps(pod)).out)
        found = dump(self.cluster.directory, "objects", "-n", "ties", "-ojson", "--show-secrets",
                     "--revision", made["metadata"]["resourceVersion"])
        items = {item["kind"]: item for item in json.loads(found.out)["items"]}
        self.assertNotIn("nodeName", items["Pod"]["spec"])
        self.assertNotIn("data", items["Secret"])
        self.assertIn("no known kind in /registry/fish.example.com", found.err)
        self.assertNotIn("bird", found.err)

    def test_a_cut_keyspace_is_not_called_whole(self):
        with open(self.cluster.directory + "/replica-1/keyspace/data.mdb", "rb") as file:
            (self.folder / "cut.mdb").write_bytes(file.read(8192))
        found = dump(self.folder / "cut.mdb", "keys", check=False)
        self.assertEqual(found.code, 1, found)
        self.assertIn("keys may be missing", found.err)

    def test_secrets_are_hidden_and_cannot_be_applied_so(self):
        self.cluster.kubectl("annotate", "secret/key", "-n", "shop", "copy=hunter2")
        live = self.cluster.directory
        for words in (["get", SECRET], ["log", "--key", SECRET], ["log", "--key", SECRET, "--json"],
                      ["history", SECRET], ["compare", self.snapshot],
                      ["objects", "secrets", "-oyaml"], ["objects", "secrets", "-ojson"]):
            hidden = dump(live, *words, check=False).out
            self.assertNotRegex(hidden, f"hunter2|{ENCODED}", words)
            self.assertIn("hunter2", dump(live, *words, "--show-secrets", check=False).out)
            if words[0] in ("get", "objects"):
                self.cluster.kubectl("apply", "-f-", input=hidden, check=False)
        self.assertEqual(self.cluster.get_json("secret/key", "-n", "shop")["data"],
                         {"password": ENCODED})

    def test_a_snapshot_needs_the_keys_of_its_secrets(self):
        words = [self.snapshot, "objects", "secrets", "-oyaml", "--show-secrets"]
        refused = dump(*words, check=False)
        self.assertEqual((refused.code, refused.out), (2, ""))
        self.assertIn("--secrets-keys", refused.err)
        keys = self.cluster.directory + "/pki/secrets.keys"
        self.assertIn(ENCODED, dump(*words, "--secrets-keys", keys).out)

    def test_what_can_be_restored_can_be_verified(self):
        for file in self.files:
            self.assertIn(f"{file} is in order: revision ", verify(file).out)
            cut = self.folder / "cut"
            cut.write_bytes(pathlib.Path(file).read_bytes()[:-5000])
            self.assertEqual(verify(cut).code, 1)
            self.assertIn("cut off", dump(cut, "keys", check=False).err)
        self.assertEqual(verify(self.folder).code, 0)
        self.assertEqual(dump(self.folder, "hash").out, dump(self.snapshot, "hash").out)

    @unittest.skipUnless(shutil.which("age"), "needs age")
    def test_an_encrypted_backup(self):
        key, file = str(self.folder / "identity"), str(self.folder / "encrypted")
        run(["age-keygen", "-o", key])
        run(["age", "-e", "-i", key, "-o", file, self.backup])
        self.assertIn("--backup-identity", dump(file, "stat", check=False).err)
        self.assertIn("pki/secrets.keys", dump(file, "stat", "--backup-identity", key).out)
        self.assertEqual(verify(file, "--backup-identity", key).code, 0)
        self.assertEqual(dump(self.backup, "stat", "--backup-identity", key, check=False).code, 2)

    def test_a_closed_pipe_is_quiet_and_a_full_disk_is_not(self):
        (self.folder / "martlet-dump").symlink_to(MARTLET)
        for program in DUMP, self.folder / "martlet-dump":
            reading, writing = os.pipe()
            os.close(reading)
            for target, words in (writing, r"\A\Z"), ("/dev/full", "No space"):
                with open(target, "w") as out:
                    done = subprocess.run([program, self.snapshot, "get", "poem"], stdout=out,
                                          stderr=subprocess.PIPE, text=True, check=False)
                self.assertRegex(done.stderr, words)


class ReleaseFileTests(unittest.TestCase):
    def test_the_files_of_every_release_open_and_stay_as_they_are(self):
        for archive in sorted(RELEASES.glob("[0-9]*.tar.xz")):
            with self.subTest(archive.name), tempfile.TemporaryDirectory() as name:
                run(["tar", "--no-same-owner", "--exclude=node-*", "--exclude=lock.mdb", "-xf",
                     str(archive)], cwd=name)
                listing = ["find", name, "-printf", "%p %s %T@\n"]
                before = run(listing).out
                self.check(pathlib.Path(name))
                self.assertEqual(run(listing).out, before)

    def check(self, folder):
        snapshot, file = folder / "backup.snapshot", folder / "cluster/replica-2/keyspace/data.mdb"
        for path in folder / "cluster", snapshot, file, *folder.glob("*.backup"):
            self.assertEqual(lines(path, "get", "greeting")[0]["value"], "hello")
            self.assertIn("namespace/default", dump(path, "objects", "ns").out)
            self.assertEqual([one["role"] for one in lines(path, "members")], ["voter"] * 3)
            self.assertIn("no damage", dump(path, "verify").out)
        revision = lines(snapshot, "hash")[0]["revision"]
        self.assertIn("no difference", dump(snapshot, "compare", file, "--revision", revision).out)
        tables = {one.get("name"): one for one in lines(file, "pages")}
        self.assertEqual(tables["current"]["entries"], lines(file, "hash")[0]["keys"])


class EtcdFileTests(unittest.TestCase):
    def test_snapshots_and_directories(self):
        for folder in {DEBIAN, WHEEL}:
            with self.subTest(str(folder)):
                self.check(Etcd(members=1, folder=folder))

    def check(self, etcd):
        self.addCleanup(etcd.close)
        etcd.start()
        directory, snapshot, old = map(etcd.path, ("m0", "saved.db", "old.db"))
        etcd.etcdctl("snapshot", "save", old)
        lease = etcd.etcdctl("lease", "grant", "600").out.split()[1]
        for line in ("user add ada:hunter2", "role add r", "role grant-permission r read a b",
                     "user grant-role ada r", "put a one", f"put a two --lease {lease}"):
            etcd.etcdctl(*line.split())
        etcd.etcdctl("snapshot", "save", snapshot)
        member = etcd.etcdctl("member", "list").out.split(", ")[0]
        self.assertIn("etcd is running", dump(directory, "keys", check=False).err)
        etcd.kill(0, signal.SIGTERM)
        for path in directory, snapshot:
            self.assertEqual([one["value"] for one in lines(path, "history", "a")], ["one", "two"])
            self.assertEqual([(one["id"], one["keys"]) for one in lines(path, "leases")],
                             [(lease, ["a"])])
            self.assertEqual([one["id"] for one in lines(path, "members")], [member])
            self.assertRegex(dump(path, "users").out, r"(?s)ada\n +password +hidden.*read +\[a, b")
            self.assertRegex(dump(path, "pages").out, r"\nkey +2 ")
            self.assertIn("no damage", dump(path, "verify").out)
        self.assertIn("no difference", dump(directory, "compare", snapshot).out)
        self.assertEqual([one["part"] for one in lines(old, "compare", snapshot, check=False)],
                         ["key", "lease", "role", "user", "verdict"])
        log = dump(directory, "log").out
        self.assertRegex(log, rf"(?s)addVoter {member}.*add user ada.*\n    a: one\n")
        self.assertNotRegex(log, r"hunter2|\$2a|does not decode")
        database = directory + "/member/snap/db"
        self.assertEqual(verify(database).code, 1)
        self.assertEqual(verify(database, "--skip-hash-check").code, 0)
        shutil.copy(old, database)
        self.assertIn("may lack the last writes", dump(directory, "keys").err)


if __name__ == "__main__":
    unittest.main()
