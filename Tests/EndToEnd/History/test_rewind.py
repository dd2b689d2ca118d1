"""martlet changes, and undo with --to and --change."""

import datetime
import json
import os
import pathlib
import re
import unittest
from unittest import mock

from api_client import Client
from cluster import Cluster, run, wait_for
from etcd import Etcd
from pods import IDLE, container, mount
from test_history import HistoryTools, manifest

HELM = os.environ.get("MARTLET_TEST_HELM", "helm")
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}


def config(name, namespace, value="good"):
    return manifest("ConfigMap", name, namespace, data={"a": value})


def definition(plural, kind, field="size"):
    schema = {"type": "object", "properties": {field: {"type": "integer"}}}
    return manifest(
        "CustomResourceDefinition", f"{plural}.example.com", None, "apiextensions.k8s.io/v1", spec={
            "group": "example.com", "scope": "Namespaced",
            "names": {"kind": kind, "plural": plural},
            "versions": [{"name": "v1", "served": True, "storage": True,
                          "schema": {"openAPIV3Schema": schema}}]})


def workload(script, **spec):
    labels = {"app": "db"}
    main = container(script, volumeMounts=[mount("data", "/d")])
    return {"selector": {"matchLabels": labels}, "template": {
        "metadata": {"labels": labels},
        "spec": {"terminationGracePeriodSeconds": 1, "containers": [main], **spec}}}


class RewindTools(HistoryTools):
    def now(self):
        return json.loads(self.kubectl("get --raw /martlet/v1/revision").out)["revision"]

    def apply(self, *texts):
        self.kubectl("apply --validate=false -f -", input="".join(texts))

    def start(self, namespace, *texts):
        """Creates a namespace with these objects, and returns the revision after that."""
        self.apply(manifest("Namespace", namespace), *texts)
        return self.now()

    def values(self, namespace):
        return {one["metadata"]["name"]: one["data"]["a"]
                for one in self.get(f"-n {namespace} cm")["items"] if "a" in one.get("data", {})}

    def last_change(self, namespace):
        return self.items(f"changes -n {namespace}")[0]


class OnAnyStore(RewindTools):
    def test_a_namespace_goes_back(self):
        self.start("back", config("edited", "back"), config("deleted", "back"),
                   config("again", "back"), config("elsewhere", "default"))
        time = datetime.datetime.now(datetime.timezone.utc).isoformat()
        self.kubectl("-n back delete cm deleted again")
        self.apply(*(config(name, "back", "bad") for name in ("edited", "again", "newer")),
                   config("elsewhere", "default", "later"))
        self.refused(f"undo -n back --to {time}", "nothing was changed", input="n\n")
        out = self.martlet(f"undo -n back --to {time}", input="y\n").out
        self.assertIn("configmap/newer is left out: it is newer; --prune removes it", out)
        good = dict.fromkeys(("edited", "deleted", "again"), "good")
        self.assertEqual(self.values("back"), {**good, "newer": "bad"})
        self.assertEqual(self.values("default")["elsewhere"], "later")
        self.assertIn("newer removed", self.martlet(f"undo -n back --to {time} --prune -y").out)
        self.assertEqual(self.values("back"), good)
        self.assertIn("nothing to undo", self.martlet(f"undo -n back --to {time}").out)

    def test_an_undo_by_name_follows_a_deletion_and_a_creation(self):
        self.start("again", manifest("Secret", "login", "again", data={"k": "b2xk"}))
        for immutable in False, True:
            self.kubectl("replace --force -f -", input=manifest(
                "Secret", "login", "again", data={"k": "bmV3"}, immutable=immutable))
            self.assertIn("created again", self.martlet("undo -n again secret/login -y").out)
            self.assertEqual(self.get("-n again secret login")["data"], {"k": "b2xk"})
        self.kubectl("delete ns again")
        self.start("again")
        [hint] = re.findall(r"`\S*martlet (.*)`", self.martlet("undo ns/again -y", check=False).err)
        self.martlet(hint + " -y")
        self.assertEqual(self.get("-n again secret login")["data"], {"k": "b2xk"})

    def test_one_apply_is_one_change(self):
        self.start("one", config("a", "one"), config("b", "one"))
        self.apply(config("a", "one", "bad"), config("b", "one", "bad"), config("c", "one", "bad"))
        self.kubectl("-n one label cm a kept=yes --as ada --as-group system:masters")
        label, bad, first = self.items("changes -n one")
        self.assertEqual(
            [(one["user"], one["command"], one["count"]) for one in (label, bad, first)],
            [("ada", "kubectl label", 1), *[("kubernetes-admin", "kubectl apply", 3)] * 2])
        self.assertRegex(
            self.martlet("changes -n one").out,
            rf"\n{bad['revision']} +20\S+Z +kubernetes-admin +kubectl apply +updated configmap/a, "
            r"updated configmap/b, created configmap/c\n")
        elsewhere = self.martlet(f"undo --change {bad['revision']} -y -n two", check=False)
        self.assertIn("the action also changed the namespace one", elsewhere.err)
        self.martlet(f"undo --change {bad['revision']} -y -n one")
        self.assertEqual(self.values("one"), {"a": "good", "b": "good"})
        self.assertEqual(self.get("-n one cm a")["metadata"]["labels"], {"kept": "yes"})
        undo = self.last_change("one")
        self.assertEqual((undo["command"], undo["count"]), ("martlet undo", 3))
        self.martlet(f"undo --change {undo['revision']} -y")
        self.assertEqual(self.values("one"), dict.fromkeys("abc", "bad"))

    def test_the_cluster_goes_back_with_definitions_and_their_objects(self):
        self.apply(definition("caps", "Cap"), definition("pins", "Pin"))
        self.kubectl("wait crd/caps.example.com crd/pins.example.com --for=condition=Established")
        wait_for("the kinds", lambda: self.kubectl("get caps,pins"))
        then = self.start(
            "whole", config("a", "whole"), manifest("Cap", "c", "whole", "example.com/v1", size=1),
            manifest("Pin", "p", "default", "example.com/v1", size=2))
        self.kubectl("delete crd caps.example.com")
        self.kubectl("delete ns whole")
        self.kubectl("delete pin p")
        self.apply(definition("pins", "Pin", field="length"))
        self.assertIn("created cap.example.com/c", self.martlet("changes -n whole").out)
        self.martlet(f"undo -A --to {then} -y")
        self.assertEqual(wait_for("the kind", lambda: self.get("-n whole cap c"))["size"], 1)
        wait_for("the earlier schema", lambda: self.get("pin p")["size"] == 2)
        self.assertEqual(self.values("whole"), {"a": "good"})

    def test_a_broken_webhook_does_not_block_its_undo(self):
        self.start("hook", config("a", "hook"))
        self.kubectl("-n hook create rolebinding bob --clusterrole=edit --user=bob")
        name = "broken.example.com"
        hook = manifest("ValidatingWebhookConfiguration", "broken", None,
                        "admissionregistration.k8s.io/v1", webhooks=[{
                            "name": name, "sideEffects": "None", "admissionReviewVersions": ["v1"],
                            "clientConfig": {"service": {"namespace": "hook", "name": "absent"}},
                            "rules": [{"apiGroups": [""], "apiVersions": ["v1"],
                                       "operations": ["UPDATE"], "resources": ["configmaps"]}]}])
        self.addCleanup(self.kubectl,
                        "delete validatingwebhookconfiguration broken --ignore-not-found")
        self.apply(config("a", "hook", "bad"), hook)
        change = self.last_change("hook")["revision"]
        wait_for("the webhook", lambda: self.kubectl(
            "-n hook label cm a x=y --dry-run=server", check=False).code)
        self.refused("undo -n hook cm/a -y --as bob", name)
        self.assertIn(f"{name} fails, and is passed over",
                      self.martlet("undo -n hook cm/a --dry-run").out)
        self.martlet(f"undo --change {change} -y")
        self.assertEqual(self.values("hook"), {"a": "good"})


class OnEtcd(OnAnyStore, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        etcd = Etcd(members=1)
        cls.addClassCleanup(etcd.close)
        etcd.start()
        cls.cluster = Cluster(replicas=1, nodes=0, etcd=etcd)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()


class OnOwnStore(OnAnyStore, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas=1, nodes=0)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()

    def test_a_live_namespace_goes_to_a_revision_in_one_commit(self):
        then = self.start("live", config("edited", "live"), config("gone", "live"))
        self.apply(config("edited", "live", "bad"))
        self.kubectl("-n live delete cm gone")
        self.martlet(f"undo namespace/live --to-revision {then} -y")
        self.assertEqual(self.values("live"), {"edited": "good", "gone": "good"})
        first = self.get("-n live cm edited")["metadata"]["resourceVersion"]
        self.assertIn("live/gone", self.cluster.etcdctl(
            "get", "/registry/configmaps/live/gone", "--keys-only", "--rev", first).out)

    def test_local_times_and_the_earliest_time(self):
        self.start("local", config("a", "local"))
        time = datetime.datetime.now(datetime.timezone(datetime.timedelta(hours=5.5)))
        self.apply(config("a", "local", "bad"))
        with mock.patch.dict(os.environ, TZ="IST-5:30"):
            self.martlet(f"undo -n local --to {time:%FT%T.%f} -y")
        self.assertEqual(self.values("local"), {"a": "good"})
        point = "2001-01-01"
        for words in "oldest time available", "earliest time for it":
            error = self.martlet(f"undo -n local --to {point} -y", check=False).err
            [point] = re.findall(words + r" is (\S+)", error)
        self.assertIn("it is newer", self.martlet(f"undo -n local --to {point} --dry-run").out)

    def test_a_wrong_delete_of_a_file_comes_back_whole(self):
        file = config("a", "file") + manifest("Namespace", "file")
        self.start("file", config("a", "file"), config("b", "file"))
        for undo in (lambda: "namespace/file",
                     lambda: f"--change {self.last_change('file')['revision']}"):
            self.kubectl("delete -f -", input=file)
            self.martlet(f"undo {undo()} -y")
            self.assertEqual(self.values("file"), {"a": "good", "b": "good"})

    def test_controllers_are_left_to_themselves(self):
        self.start("echo")
        self.kubectl("-n echo create deployment web --image=one")
        self.kubectl("-n echo wait deploy/web --for=jsonpath={.status.observedGeneration}=1")
        then = self.now()
        self.kubectl("-n echo set image deploy/web one=two")
        self.kubectl("-n echo wait deploy/web --for=jsonpath={.status.observedGeneration}=2")
        [change] = self.items(f"changes -n echo --since {then}")
        self.assertEqual([(one["name"], one["paths"]) for one in change["objects"]],
                         [("web", ["spec.template.spec.containers[0].image"])])
        self.assertRegex(self.martlet(f"diff -n echo --from {then} --summary").out,
                         r"(?s)^deployment.apps/web updated [^\n]* by kubernetes-admin at 20"
                         r".*other changes.*replicaset")
        result = json.loads(self.martlet(f"undo -n echo --to {then} --prune -y -o json").out)
        self.assertEqual([[field["path"] for field in one["fields"]] for one in result["items"]],
                         [["spec.template.spec.containers[0].image"]])
        self.assertEqual(result["notes"], [])

    def test_what_an_operator_does_is_no_change(self):
        self.start("operated", config("owner", "operated"))
        self.kubectl("-n operated create rolebinding robot --clusterrole=edit "
                     "--serviceaccount=operated:robot")
        owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "controller": True,
                 "uid": self.get("-n operated cm owner")["metadata"]["uid"]}
        then = self.now()
        for name, owners in ("response", [owner]), ("own", []):
            made = {"apiVersion": "v1", "kind": "Secret",
                    "metadata": {"name": name, "ownerReferences": owners}}
            wait_for("the binding", lambda made=made: self.kubectl(
                "-n operated create -f - --as system:serviceaccount:operated:robot",
                input=json.dumps(made)))
        self.assertEqual([one["name"] for item in self.items(f"changes -n operated --since {then}")
                          for one in item["objects"]], ["own"])

    def test_what_an_update_cannot_reach_is_replaced(self):
        def web(app):
            spec = json.loads(json.dumps(workload(IDLE, volumes=[{"name": "data"}]))
                              .replace('"db"', f'"{app}"'))
            return manifest("Deployment", "web", "swap", "apps/v1", spec=spec)

        def apps():
            return [pod["metadata"]["labels"]["app"] for pod in self.get("-n swap pods")["items"]]

        then = self.start("swap", web("old"))
        self.kubectl("replace --force --validate=false -f -", input=web("new"))
        wait_for("the new pod", lambda: apps() == ["new"])
        self.refused(f"undo -n swap --to {then} -y", "--prune replaces it")
        self.assertIn("spec.selector cannot be changed",
                      self.martlet(f"undo -n swap --to {then} --prune -y").out)
        wait_for("the old pod", lambda: apps() == ["old"])

    def test_nothing_to_undo_means_that_nothing_differs(self):
        then = self.start("differs")
        self.apply(config("newer", "differs"))
        self.assertNotIn("nothing to undo", self.martlet(f"undo -n differs --to {then}").out)

    def test_the_check_names_a_workload_that_stays_unready(self):
        self.start("nowhere")
        self.kubectl("-n nowhere create deployment web --image=one")
        self.kubectl("-n nowhere delete deployment web --cascade=foreground")
        line = "undo -n nowhere deploy/web --dry-run"
        self.assertIn("in a trial run, deployment/web in nowhere does not get all its pods ready",
                      self.martlet(line).out)
        self.assertNotIn("trial", self.martlet(line + " --no-check").out)

    def test_a_creation_with_later_work_needs_prune(self):
        self.start("shared")
        self.apply(config("a", "shared"))
        creation = self.last_change("shared")["revision"]
        self.kubectl("-n shared label cm a by=ada")
        self.assertIn("it was edited later", self.martlet(f"undo --change {creation} -y").out)
        self.assertEqual(self.values("shared"), {"a": "good"})
        self.martlet(f"undo --change {self.last_change('shared')['revision']} -y")
        self.martlet(f"undo --change {creation} -y")
        self.assertEqual(self.values("shared"), {})

    def test_a_provisioned_volume_is_not_pruned(self):
        then = self.start("driver")
        spec = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"],
                "storageClassName": "driver", "csi": {"driver": "example.com", "volumeHandle": "a"}}
        self.apply(*(manifest("PersistentVolume", name, None, spec=spec)
                     for name in ("by-hand", "provisioned")))
        self.addCleanup(self.kubectl, "delete pv by-hand provisioned")
        self.kubectl("annotate pv provisioned pv.kubernetes.io/provisioned-by=example.com")
        out = self.martlet(f"undo -A --to {then} --prune --dry-run").out
        self.assertIn("by-hand", out)
        self.assertNotIn("provisioned", out)

    def test_a_client_without_a_session_has_an_action_for_each_write(self):
        then = self.start("plain")
        client, path = Client(self.cluster, admin=True), "/api/v1/namespaces/plain/configmaps"
        client.create(path, {"metadata": {"name": "a"}})
        client.ask("DELETE", path + "/a")
        self.assertEqual([one["objects"][0]["operation"]
                          for one in self.items(f"changes -n plain --since {then}")],
                         ["deleted", "created"])
        page = json.loads(self.martlet("changes -n plain --limit 1 -o json").out)
        older = self.items(f"changes -n plain --limit 1 --until {page['continue']}")
        self.assertEqual(older[0]["objects"][0]["operation"], "created")

    def test_what_is_refused_changes_nothing(self):
        then = self.start("stop", config("a", "stop"), config("z", "stop"))
        self.apply(config("a", "stop", "bad"))
        plan = json.loads(self.martlet(f"undo -n stop --to {then} --dry-run -o json").out)["plan"]
        self.apply(manifest("ConfigMap", "z", "stop", data={"a": "bad"}, immutable=True))
        status, answer = Client(self.cluster, admin=True).ask(
            "POST", f"/martlet/v1/rewind?namespace=stop&to={then}&plan={plan}")
        self.assertEqual(status, 409)
        self.assertIn("changed since the preview", answer["message"])
        for line, message in [
            (f"-n stop --to {then}", "configmap/z: "), ("-n stop --to 9d", "oldest time available"),
            ("-n stop --to 2999-01-01T00:00:00Z", "future"), ("-n stop --to x", "not a revision"),
            (f"-n absent --to {then}", "did not exist"), ("--to 1s", "-A for the whole cluster"),
            ("cm/a --to 1s", "exactly one"), ("cm/a --prune", "--prune"),
            ("--change 9223372036854775807", "after the newest"), ("--change 1", "not a change"),
            (f"-n stop --to {then} --exclude gadget", 'resource type "gadget"'),
        ]:
            self.refused(f"undo {line} -y", message)
        self.assertEqual(self.values("stop"), {"a": "bad", "z": "bad"})
        self.martlet(f"undo -n stop --to {then} --exclude configmaps -y")
        self.assertEqual(self.values("stop"), {"a": "bad", "z": "bad"})
        out = self.martlet(f"undo -n stop --to {then} --exclude cm/z -y").out
        self.assertIn("configmap/z is left out", out)
        self.assertEqual(self.values("stop"), {"a": "good", "z": "bad"})

    def test_the_rights_of_the_caller_apply(self):
        earlier = self.now()
        self.start("team", config("a", "team"), manifest("Secret", "hidden", "team"))
        for user, verbs in [("eve", "list"), ("bob", "list,update")]:
            self.kubectl(f"-n team create role {user} --verb={verbs} --resource=configmaps")
            self.kubectl(f"-n team create rolebinding {user} --role={user} --user={user}")
        then = self.now()
        self.apply(config("a", "team", "bad"), config("newer", "team"),
                   manifest("Secret", "hidden", "team", stringData={"k": "v"}))
        change = self.last_change("team")["revision"]
        self.assertNotIn("hidden", self.martlet("changes -n team --as eve -o json").out)
        for line, message in [
            ("changes -A --as eve", "forbidden"), (f"undo -A --to {then} -y --as bob", "forbidden"),
            (f"undo -n team --to {then} -y --as eve", "cannot patch"),
            (f"undo -n team --to {then} -y --prune --as bob", "cannot delete"),
            (f"undo -n team --to {earlier - 1} -y --as bob", "cluster-wide"),
            (f"undo --change {change} -y --as bob", 'cannot list resource "secrets"'),
            (f"undo --change {change} -y --as nobody", "not a change that you can see"),
        ]:
            self.refused(line, message)
        out = self.martlet(f"undo -n team --to {then} -y --as bob").out
        self.assertRegex(out, "lack of permission.* secrets")
        self.assertEqual(self.values("team"), {"a": "good", "newer": "good"})
        self.assertEqual(self.get("-n team secret hidden")["data"], {"k": "dg=="})


@unittest.skipUnless(os.getuid() == 0, "volume mounts need root")
class WithData(RewindTools, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()

    def helm(self, line):
        env = {**os.environ, "HOME": self.cluster.scratch,
               "KUBECONFIG": self.cluster.directory + "/kubeconfig"}
        return run([HELM, "-n", "shop", *line.split()], env=env, cwd=self.cluster.scratch,
                   timeout=120).out

    def shell(self, namespace, target, script):
        return wait_for(f"{script} in {target}", lambda: self.cluster.kubectl(
            "-n", namespace, "exec", target, "--", "sh", "-c", script)).out

    def write_chart(self):
        volume = {"name": "data", "persistentVolumeClaim": {"claimName": "data"}}
        spec = {**workload("{{ .Values.script }}", volumes=[volume]),
                "strategy": {"type": "Recreate"}}
        chart = pathlib.Path(self.cluster.scratch, "db")
        (chart / "templates").mkdir(parents=True)
        (chart / "Chart.yaml").write_text("{apiVersion: v2, name: db, version: 1.0.0}")
        (chart / "values.yaml").write_text(json.dumps({"script": IDLE, "mode": "good"}))
        (chart / "templates/all.yaml").write_text(
            config("settings", None, "{{ .Values.mode }}")
            + config("for-{{ .Values.mode }}", None)
            + manifest("PersistentVolumeClaim", "data", spec=CLAIM)
            + manifest("Deployment", "db", None, "apps/v1", spec=spec))

    def test_a_bad_helm_upgrade_and_a_deleted_claim(self):
        self.write_chart()
        self.helm("install db ./db --create-namespace")
        self.shell("shop", "deploy/db", "echo ada >/d/rows")
        time = datetime.datetime.now(datetime.timezone.utc).isoformat()
        # What a program writes later is not taken back.
        self.shell("shop", "deploy/db", "echo bob >>/d/rows")
        self.helm("upgrade db ./db --set script=exit,mode=bad")
        self.kubectl("-n shop scale deploy/db --replicas=0")
        self.kubectl("-n shop delete pvc data")
        wait_for("the volume is gone", lambda: all(
            one["spec"]["claimRef"]["namespace"] != "shop" for one in self.get("pv")["items"]))
        self.assertEqual([one["command"] for one in self.items("changes -n shop")], [
            "kubectl delete", "kubectl scale", "helm upgrade db", "helm install db"])

        self.martlet(f"undo -n shop --to {time} --prune -y")
        self.assertEqual(self.shell("shop", "deploy/db", "cat /d/rows"), "ada\nbob\n")
        self.assertEqual(self.values("shop"), {"settings": "good", "for-good": "good"})
        [record] = json.loads(self.helm("history db -o json"))
        self.assertEqual((record["revision"], record["status"]), (1, "deployed"))

        self.helm("upgrade db ./db --set mode=next --wait")
        self.assertEqual(self.values("shop"), {"settings": "next", "for-next": "good"})
        second = self.last_change("shop")["revision"]
        self.helm("upgrade db ./db --set mode=last")
        self.refused(f"undo --change {second} -y", "has a later revision")
        self.martlet(f"undo --change {self.last_change('shop')['revision']} -y")
        self.assertEqual(self.values("shop"), {"settings": "next", "for-next": "good"})
        self.martlet(f"undo -n shop --to {second - 1} -y")
        self.assertEqual(len(json.loads(self.helm("history db -o json"))), 1)

    def check_a_fork_lacks(self, data):
        def has(folder):
            return any(path.read_bytes() == data for path in pathlib.Path(folder).rglob("rows"))

        fork = self.cluster.scratch + "/fork"
        self.martlet(f"fork --data-dir {fork}")
        self.assertEqual((has(self.cluster.directory), has(fork)), (True, False))

    def test_a_claim_is_rescued_and_put_in_place_of_an_empty_one(self):
        claims = [{"metadata": {"name": "data"}, "spec": CLAIM}]
        self.start("set", manifest("StatefulSet", "db", "set", "apps/v1", spec={
            **workload(IDLE), "volumeClaimTemplates": claims}))
        self.shell("set", "db-0", "echo precious >/d/rows")
        then, before = self.now(), self.get("-n set pvc data-db-0")
        volume = before["spec"]["volumeName"]
        self.check_a_fork_lacks(b"precious\n")
        for undo in ("pvc/data-db-0", f"--to {then}"):
            self.kubectl("-n set delete pvc data-db-0 --wait=false")
            self.kubectl(f"delete pv {volume} --wait=false")
            self.assertIn("keeps its data", self.martlet(f"undo -n set {undo} -y").out)
            for line in ("-n set pvc data-db-0", f"pv {volume}"):
                self.assertNotIn("deletionTimestamp", self.get(line)["metadata"])
        self.kubectl("-n set delete pod db-0")
        self.assertEqual(self.shell("set", "db-0", "cat /d/rows"), "precious\n")

        self.kubectl("-n set scale sts/db --replicas=0")
        self.kubectl("-n set delete pvc data-db-0")
        self.kubectl("-n set scale sts/db --replicas=1")
        self.assertEqual(self.shell("set", "db-0", "ls /d"), "")
        out = self.martlet(f"undo -n set --to {then} -y").out
        self.assertIn("the new one has been in use", out)
        self.assertNotIn("--prune", out)
        self.martlet(f"undo -n set --to {then} --prune -y")
        self.assertEqual(self.shell("set", "db-0", "cat /d/rows"), "precious\n")

    def test_claims_follow_their_set_in_both_directions(self):
        self.start("owned")
        self.apply(manifest("StatefulSet", "db", "owned", "apps/v1", spec={
            **workload(IDLE), "persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Delete"},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": CLAIM}]}))
        creation = self.last_change("owned")["revision"]
        self.shell("owned", "db-0", "echo precious >/d/rows")
        self.assertIn("data-db-0 keeps its data", self.martlet(f"undo --change {creation} -y").out)
        self.kubectl("-n owned wait --for=delete pod/db-0")
        self.martlet("undo -n owned sts/db -y")
        self.assertEqual(self.shell("owned", "db-0", "cat /d/rows"), "precious\n")
        wait_for("its owner", lambda: self.get("-n owned pvc data-db-0")["metadata"].get(
            "ownerReferences"))
        self.kubectl("-n owned delete sts db")
        self.kubectl("-n owned wait --for=delete pvc/data-db-0")
        self.assertIn("data-db-0 restored", self.martlet("undo -n owned sts/db -y").out)
        self.assertEqual(self.shell("owned", "db-0", "cat /d/rows"), "precious\n")

    def test_the_check_names_pods_and_restarts_them(self):
        spec = workload(IDLE, volumes=[{"name": "data"}], serviceAccountName="robot")
        spec["template"]["spec"]["containers"][0]["envFrom"] = [{"configMapRef": {"name": "env"}}]
        self.start("check", config("env", "check"), manifest("ServiceAccount", "robot", "check"))
        self.apply(config("env", "check", "bad"))
        self.apply(manifest("StatefulSet", "db", "check", "apps/v1", spec=spec))
        self.assertEqual(self.shell("check", "db-0", "echo $a"), "bad\n")
        self.kubectl("-n check wait pod/db-0 --for=condition=Ready")
        out = self.martlet("undo -n check cm/env", input="y\ny\n").out
        self.assertIn("pod/db-0 keeps the values that it read from configmap/env", out)
        wait_for("the good value", lambda: self.shell("check", "db-0", "echo $a") == "good\n")
        self.kubectl("-n check wait pod/db-0 --for=condition=Ready")

        self.kubectl("-n check delete sa robot")
        self.assertIn("pod/db-0 keeps a token", self.martlet("undo -n check sa/robot -y").out)

        self.kubectl('-n check patch sts/db -p {"spec":{"template":{"spec":{"nodeSelector":'
                     '{"disk":"typo"}}}}}')
        wait_for("a stuck pod", lambda: "nodeSelector" in self.get("-n check pod db-0")["spec"])
        self.assertNotIn("db-0", self.martlet("undo -n check sts/db --dry-run --no-check").out)
        self.assertIn("pod/db-0 stays on the template",
                      self.martlet("undo -n check sts/db -y --restart").out)
        self.assertEqual(self.shell("check", "db-0", "echo $a"), "good\n")
