"""martlet history, diff, undo and apply --atomic."""

import datetime
import json
import os
import pathlib
import unittest

from cluster import MARTLET, Cluster, run, wait_for
from etcd import Etcd


def manifest(kind, name, namespace=None, version="v1", **fields):
    metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
    return "---\n" + json.dumps(
        {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}) + "\n"


class HistoryTools:
    """For a TestCase with a `cluster`."""

    def martlet(self, line, input="", check=True):
        env = {**os.environ, "KUBECONFIG": self.cluster.directory + "/kubeconfig"}
        return run([MARTLET, *line.split()], input=input, check=check, env=env)

    def refused(self, line, message, input=""):
        done = self.martlet(line, input=input, check=False)
        self.assertNotEqual(done.code, 0, done)
        self.assertIn(message, done.err)

    def kubectl(self, line, **options):
        return self.cluster.kubectl(*line.split(), **options)

    def get(self, line):
        return self.cluster.get_json(*line.split())

    def items(self, line):
        return json.loads(self.martlet(line + " -o json").out)["items"]


class OnAnyStore(HistoryTools):
    def paint(self, name, colour):
        self.kubectl("apply -f -", input=manifest("ConfigMap", name, data={"colour": colour}))
        return self.get(f"cm {name}")["metadata"]["resourceVersion"]

    def test_history_spans_deletions(self):
        self.paint("story", "red")
        revision = self.paint("story", "blue")
        self.kubectl("delete cm story --as ada --as-group system:masters")
        out = self.martlet("history configmap/story").out
        self.assertRegex(out, rf"{revision} +20\S+Z +kubernetes-admin +updated +data\.colour\n")
        self.assertRegex(out, r"20\S+Z +ada +deleted")
        self.paint("story", "green")
        self.assertEqual([item["operation"] for item in self.items("history cm story")],
                         ["created", "deleted", "updated", "created"])

    def test_diff_between_revisions_and_times(self):
        first = self.paint("wall", "red")
        time = datetime.datetime.now(datetime.timezone.utc).isoformat()
        second = self.paint("wall", "blue")
        self.paint("wall", "green")
        self.assertIn("- data.colour: red\n  + data.colour: blue",
                      self.martlet(f"diff --from {first} --to {second}").out)
        self.assertIn("- data.colour: red\n  + data.colour: green",
                      self.martlet(f"diff --from {time} -n default").out)
        self.assertNotIn("wall", self.martlet(f"diff --from {first} -n kube-public").out)
        self.assertIn("oldest time available is 20", self.martlet("diff --from 9d -n default").out)
        self.refused(f"diff --from {second} --to {first}", "later than")

    def test_undo_asks_reverts_and_restores(self):
        first = self.paint("door", "red")
        self.refused("undo cm/door --yes", "nothing to undo")
        self.paint("door", "blue")
        self.paint("door", "green")
        for answer in ("n\n", ""):
            self.refused("undo cm/door", "nothing was changed", input=answer)
        self.assertIn("+ data.colour: blue", self.martlet("undo cm/door", input="y\n").out)
        self.assertEqual(self.get("cm door")["data"], {"colour": "blue"})
        self.martlet(f"undo cm/door --yes --to-revision {first}")
        self.kubectl("delete cm door")
        self.martlet("undo cm/door --yes")
        self.assertEqual(self.get("cm door")["data"], {"colour": "red"})

    def test_undo_of_a_namespace(self):
        self.kubectl("create ns shop")
        for line in ["deployment web --image=web --replicas=2", "service nodeport web --tcp=80",
                     "secret generic key --from-literal=k=v", "quota q --hard=pods=9", "sa robot",
                     "job once --image=web", "cm earlier"]:
            self.kubectl("-n shop create " + line)
        self.kubectl("apply -f -", input=manifest("PersistentVolumeClaim", "disk", "shop", spec={
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}))
        address = self.get("-n shop svc web")["spec"]["clusterIP"]
        self.kubectl("-n shop delete cm earlier")
        self.kubectl("delete ns shop")
        self.refused("undo secret/key -n shop --yes", "namespace/shop was deleted too")
        out = self.martlet("undo namespace/shop --yes").out
        self.assertIn("disk comes back unbound: it had no volume", out)
        self.assertNotIn("earlier", out)
        self.assertEqual(self.get("-n shop secret key")["data"], {"k": "dg=="})
        self.assertEqual(self.get("-n shop svc web")["spec"]["clusterIP"], address)
        wait_for("pods", lambda: len(self.get("-n shop pods -l app=web")["items"]) == 2)
        [replicas] = self.get("-n shop rs")["items"]
        self.assertEqual(replicas["metadata"]["ownerReferences"][0]["uid"],
                         self.get("-n shop deploy web")["metadata"]["uid"])

    def test_an_earlier_namespace_needs_cluster_wide_permission(self):
        self.kubectl("create ns flat")
        for name in ("key", "former"):
            self.kubectl(f"-n flat create secret generic {name} --from-literal=k=former")
        old = self.get("-n flat secret former")["metadata"]["resourceVersion"]
        listing = "get --raw /api/v1/namespaces/flat/secrets?"
        token = json.loads(self.kubectl(listing + "limit=1").out)["metadata"]["continue"]
        for line in ["label ns flat tenant=former", "delete ns flat", "create ns flat",
                     "-n flat create secret generic key --from-literal=k=present",
                     "-n flat create rolebinding eve --clusterrole=cluster-admin --user=eve"]:
            self.kubectl(line)
        wait_for("the binding", lambda: self.kubectl("-n flat get secrets --as eve"))
        flags = " -n flat --show-secrets"
        for line in ["history secret/key --diff", "history ns/flat --diff", f"diff --from {old}",
                     f"diff --from 1 --to {old}"]:
            self.assertIn("former", self.martlet(line + flags).out)
            self.assertNotIn("former", self.martlet(line + flags + " --as eve").out)
        for line in ["history secret/key --diff", "diff --from 1"]:
            self.assertIn("present", self.martlet(line + flags + " --as eve").out)
        for line in ["history secret/former --diff", "undo secret/former --dry-run",
                     f"undo secret/key --dry-run --to-revision {old}"]:
            self.assertIn("former", self.martlet(line + flags).out)
            self.refused(line + flags + " --as eve", "cluster-wide")
        deleted = "get --raw /martlet/v1/deleted?namespace=flat"
        self.assertIn("former", self.kubectl(deleted).out)
        self.assertNotIn("former", self.kubectl(deleted + " --as eve").out)
        new = self.get("-n flat secret key")["metadata"]["resourceVersion"]
        for query in ["resourceVersion={}&resourceVersionMatch=Exact", "resourceVersion={}&limit=5",
                      "resourceVersion={}&watch=1&timeoutSeconds=1", "continue=" + token]:
            line = listing + query.format(old)
            self.assertIn("Zm9ybWVy", self.kubectl(line).out)
            self.assertIn("cluster-wide", self.kubectl(line + " --as eve", check=False).err)
        for query in [f"resourceVersion={new}&limit=5", f"resourceVersion={old}"]:
            self.assertIn("cHJlc2VudA", self.kubectl(listing + query + " --as eve").out)

    def test_zz_compacted_history(self):
        first = self.paint("old", "red")
        second = self.paint("old", "blue")
        self.cluster.etcdctl("compact", self.paint("marker", "any"))
        self.assertIn("oldest time available", self.martlet("history cm/old").out)
        self.refused(f"undo cm/old -y --to-revision {first}", "oldest time available is 20")
        self.paint("old", "green")
        self.assertIn("- data.colour: blue", self.martlet(f"diff --from {first}").out)
        self.martlet(f"undo cm/old -y --to-revision {second}")
        self.assertEqual(self.get("cm old")["data"], {"colour": "blue"})


class OnEtcd(OnAnyStore, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        etcd = Etcd(members=1)
        cls.addClassCleanup(etcd.close)
        etcd.start()
        cls.cluster = Cluster(replicas=1, nodes=0, etcd=etcd)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()

    def test_atomic_apply_is_refused(self):
        self.refused("apply --atomic -f -", "external etcd",
                     input=manifest("ConfigMap", "one") + manifest("ConfigMap", "two"))
        self.assertEqual(self.kubectl("get cm one two --ignore-not-found").out, "")


class OnOwnStore(OnAnyStore, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas=1, nodes=0)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()

    def test_apply_is_all_or_nothing(self):
        pod = {"serviceAccountName": "robot", "containers": [{"name": "a", "image": "a"}]}
        port = {"type": "NodePort", "ports": [{"port": 80, "nodePort": 30007}]}
        good = (manifest("Pod", "a", "new", spec=pod) + manifest("Service", "a", "new", spec=port)
                + manifest("ResourceQuota", "q", "new", spec={"hard": {"pods": "1"}})
                + manifest("ServiceAccount", "robot", "new") + manifest("Namespace", "new"))
        for bad, message in [
            (manifest("ConfigMap", "Bad_Name", "new"), "Bad_Name"),
            (manifest("Pod", "b", "new", spec=pod), "exceeded quota"),
            (manifest("Service", "b", "new", spec=port), "already allocated"),
            (manifest("ConfigMap", "c", "new", dta={}), "dta"),
            (manifest("Namespace", "new"), "more than once"),
            (manifest("Gadget", "g"), "no matches for kind"),
            ("---\na: b: c\n", "line 12"),
        ]:
            self.refused("apply --atomic -f -", message, input=good + bad)
        self.martlet("apply --atomic --dry-run -f -", input=good)
        self.refused("history ns/new", "not found")
        self.assertEqual(self.martlet("apply --atomic -f -", input=good).out.count("created"), 5)
        first = self.get("ns new")["metadata"]["resourceVersion"]
        self.assertIn("new/a", self.cluster.etcdctl(
            "get", "/registry/pods/new/a", "--keys-only", "--rev", first).out)
        self.assertEqual(self.martlet("apply --atomic -f -", input=good).out.count("unchanged"), 5)

    def test_apply_continues_from_kubectl_apply(self):
        self.paint("shared", "red")
        self.martlet("apply --atomic -f -", input=manifest("ConfigMap", "shared", data={"a": "b"}))
        self.assertEqual(self.get("cm shared")["data"], {"a": "b"})
        self.paint("shared", "blue")
        self.assertEqual(self.get("cm shared")["data"], {"colour": "blue"})

    def test_apply_is_forced_and_defines_kinds_only_for_later(self):
        self.kubectl("apply --server-side --field-manager=other -f -",
                     input=manifest("ConfigMap", "taken", data={"a": "theirs"}))
        mine = manifest("ConfigMap", "taken", data={"a": "mine"})
        self.assertIn("- data.a: theirs\n  + data.a: mine",
                      self.martlet("apply --atomic --dry-run -f -", input=mine).out)
        self.martlet("apply --atomic -f -", input=mine)
        entries = self.get("cm taken --show-managed-fields")["metadata"]["managedFields"]
        self.assertEqual([(one["manager"], one["operation"]) for one in entries],
                         [("kubectl", "Apply")])
        self.refused("apply --atomic -f -", "must be applied before its objects", input=manifest(
            "CustomResourceDefinition", "socks.example.com", None, "apiextensions.k8s.io/v1",
            spec={"group": "example.com", "scope": "Namespaced",
                  "names": {"kind": "Sock", "plural": "socks"},
                  "versions": [{"name": "v1", "served": True, "storage": True,
                                "schema": {"openAPIV3Schema": {"type": "object"}}}]},
        ) + manifest("Sock", "left", version="example.com/v1"))

    def test_a_binding_applies_only_after_its_apply(self):
        self.kubectl("create ns bound")
        self.kubectl("-n bound create role binder --verb=get,create --resource=rolebindings")
        self.kubectl("-n bound create role editor --verb=bind --resource=clusterroles")
        for role in "binder", "editor":
            self.kubectl(f"-n bound create rolebinding {role} --role={role} --user=bob")
        binding = manifest(
            "RoleBinding", "edit", "bound", "rbac.authorization.k8s.io/v1",
            subjects=[{"kind": "User", "name": "bob"}],
            roleRef={"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole",
                     "name": "edit"})
        line, config = "apply --atomic -f - --as bob", manifest("ConfigMap", "c", "bound")
        wait_for("the roles", lambda: self.martlet(line + " --dry-run", input=binding))
        self.refused(line, 'resource "configmaps"', input=binding + config)
        self.martlet(line, input=binding)
        wait_for("the binding", lambda: self.martlet(line, input=config))

    def test_files_folders_and_the_context(self):
        folder = pathlib.Path(self.cluster.scratch, "app")
        (folder / "more").mkdir(parents=True)
        for path in "app.yaml", "more/extra.yaml":
            (folder / path).write_text(manifest("ConfigMap", pathlib.Path(path).stem))
        config = json.loads(self.kubectl("config view --flatten -o json").out)
        config["contexts"].append({"name": "public", "context": {
            **config["contexts"][0]["context"], "namespace": "kube-public"}})
        (folder / "config").write_text(json.dumps(config))
        self.martlet(f"apply --atomic -f {folder}/app.yaml -f {folder}/more/ "
                     f"--kubeconfig {folder}/config --context public")
        self.assertEqual(len(self.get("-n kube-public cm app extra")["items"]), 2)

    def test_the_whole_cluster_is_compared_without_events(self):
        self.kubectl("create -f -", input=manifest(
            "Lease", "noise", None, "coordination.k8s.io/v1",
            spec={"renewTime": "2026-01-01T00:00:00.000000Z"}))
        first = self.paint("near", "red")
        self.kubectl("create -f -", input=manifest("ConfigMap", "far", "kube-public") + manifest(
            "Event", "noise", involvedObject={"namespace": "default", "name": "near"}))
        self.kubectl('patch lease noise -p {"spec":{"renewTime":"2026-01-01T00:00:10.000000Z"}}')
        self.paint("near", "blue")
        compared = {item["name"] for item in self.items(f"diff --from {first}")}
        listed = {one["name"] for item in self.items("changes -A") for one in item["objects"]}
        for names in compared, listed:
            self.assertEqual(names & {"near", "far", "noise"}, {"near", "far"})

    def test_undo_passes_over_controllers(self):
        self.kubectl("create deployment app --image=one")
        self.kubectl("set image deploy/app one=two")
        self.kubectl("wait deploy/app --for=jsonpath={.status.observedGeneration}=2")
        self.assertIn("deployment-controller", self.martlet("history deployments.apps/app").out)
        on_terminal = run(
            ["script", "-qec", f"{MARTLET} history deploy/app", "/dev/null"], input="",
            env={**os.environ, "KUBECONFIG": self.cluster.directory + "/kubeconfig"}).out
        for text in " status", "containers[0].image":
            self.assertIn(text, on_terminal)
        self.assertNotIn("status.", on_terminal)
        self.assertIn("status.", self.martlet("history deploy/app").out)
        everything, edits = (
            [field["path"] for item in self.items("history deploy/app" + flag)
             if item["operation"] == "updated" for field in item["fields"]]
            for flag in ("", " --hide-status"))
        self.assertLess(len(edits), len(everything))
        self.assertIn("spec.template.spec.containers[0].image", edits)
        self.martlet("undo deploy/app --yes")
        [container] = self.get("deploy app")["spec"]["template"]["spec"]["containers"]
        self.assertEqual(container["image"], "one")

    def test_undo_of_a_pod_a_retained_volume_and_a_taken_port(self):
        common = {"accessModes": ["ReadWriteOnce"], "storageClassName": "manual"}
        size = {"storage": "1Gi"}
        self.kubectl("create -f -", input=manifest("PersistentVolume", "kept", spec={
            **common, "capacity": size, "hostPath": {"path": self.cluster.scratch},
        }) + manifest("PersistentVolumeClaim", "kept", spec={
            **common, "resources": {"requests": size}}))
        bound = "wait pvc/kept pv/kept --for=jsonpath={.status.phase}=Bound"
        for line in [bound, "run kept --image=a",
                     "create service nodeport kept --tcp=80 --node-port=30009"]:
            self.kubectl(line)
        spec = self.get("pod kept")["spec"]
        self.kubectl("delete pvc,pod,svc kept")
        self.kubectl("create service nodeport other --tcp=80 --node-port=30009")
        for kind, note in [("pvc", "bound again"), ("pod", "starts again"), ("svc", "new address")]:
            self.assertIn(note, self.martlet(f"undo {kind}/kept --yes").out)
        self.kubectl(bound)
        self.assertEqual(self.get("pod kept")["spec"], spec)
        self.kubectl("create -f - --raw /api/v1/namespaces/default/pods/kept/eviction",
                     input=manifest("Eviction", "kept", version="policy/v1").removeprefix("---\n"))
        self.assertRegex(self.martlet("history pod/kept --limit 1").out, "-admin +deleted")

    def test_undo_goes_through_admission(self):
        for line in ["create ns tight", "-n tight create secret generic s",
                     "-n tight delete secret s", "-n tight create quota q --hard=secrets=0"]:
            self.kubectl(line)
        self.refused("undo secret/s -n tight --yes", "exceeded quota")

    def test_a_stale_preview_is_refused(self):
        self.paint("race", "red")
        self.paint("race", "blue")
        plan = json.loads(self.martlet("undo cm/race --dry-run -o json").out)["plan"]
        self.paint("race", "green")
        done = self.kubectl(f"create -f - --raw /martlet/v1/undo?resource=cm&name=race&plan={plan}",
                            input="", check=False)
        self.assertIn("changed since the preview", done.err)

    def test_secrets_and_permissions(self):
        for word in ("hunter1", "hunter2"):
            self.kubectl("apply -f -", input=manifest("Secret", "vault", stringData={"k": word}))
            self.paint("open", word[-1])
        for line in ["history secret/vault --diff", "diff --from 1 -n default",
                     "undo secret/vault --dry-run"]:
            self.assertNotRegex(self.martlet(line + " -o json").out, "hunter|aHVudGVy")
            self.assertIn("data.k: hunter2", self.martlet(line + " --show-secrets").out)
        self.kubectl("annotate secret vault copy=hunter3")
        self.assertNotIn("hunter3", self.martlet("history secret/vault --diff").out)
        self.assertIn("hunter3", self.martlet("history secret/vault --diff --show-secrets").out)
        self.kubectl("create role reader --verb=get,list --resource=configmaps")
        self.kubectl("create rolebinding reader --role=reader --user=bob")
        self.assertIn("data.colour", self.martlet("history cm/open --as bob").out)
        self.assertEqual({item["kind"] for item in self.items("diff --from 1 -n default --as bob")},
                         {"ConfigMap"})
        for line in ["history secret/vault", "undo cm/open -y", "diff --from 1 -A",
                     "history cm/open -n kube-system", "apply --atomic -f -"]:
            self.refused(line + " --as bob", "forbidden", input=manifest("ConfigMap", "bobs"))

    def test_custom_resources(self):
        schema = {"type": "object", "properties": {"size": {"type": "integer"}}}
        self.kubectl("create -f -", input=manifest(
            "CustomResourceDefinition", "hats.example.com", None, "apiextensions.k8s.io/v1", spec={
                "group": "example.com", "scope": "Namespaced",
                "names": {"kind": "Hat", "plural": "hats"},
                "versions": [{"name": name, "served": True, "storage": name == "v1",
                              "schema": {"openAPIV3Schema": schema}} for name in ("v2", "v1")]}))
        wait_for("the kind", lambda: self.kubectl("get hats"))
        for size in (1, 2):
            self.martlet("apply --atomic -f -",
                         input=manifest("Hat", "top", version=f"example.com/v{size}", size=size))
        self.assertRegex(self.martlet("history hat/top").out, "updated +size")
        self.martlet("undo hat/top -y")
        self.kubectl("delete hat top")
        self.martlet("undo hat/top -y")
        self.assertEqual(self.get("hat top")["size"], 1)
        self.martlet("apply --atomic -f -", input=manifest("Namespace", "rack")
                     + manifest("Hat", "cap", "rack", version="example.com/v1", size=5))
        self.kubectl("delete ns rack")
        self.kubectl("delete crd hats.example.com")
        self.assertIn("hats.example.com is restored", self.martlet("undo ns/rack --dry-run").out)
        self.martlet("undo crd/hats.example.com -y")
        self.kubectl("wait crd/hats.example.com --for=condition=Established")
        self.assertEqual(wait_for("the kind", lambda: self.get("hat top"))["size"], 1)
        self.martlet("undo ns/rack -y")
        self.assertEqual(self.get("hat cap -n rack")["size"], 5)

    def test_bad_arguments(self):
        for line, message in [
            ("history configmap", "KIND/NAME"), ("history gadget/a", 'resource type "gadget"'),
            ("history cm/absent", "not found"), ("history cm/a --context x", 'context "x"'),
            ("history cm/a --token x", "token"), ("diff --from soon", "is not a revision"),
            ("diff --from 9223372036854775807", "after the newest"),
            ("undo cm/a --to-revision 0", "positive"), ("apply --atomic -f -", "no objects"),
            ("apply --atomic -f /absent.yaml", "/absent.yaml"),
        ]:
            self.refused(line, message)
