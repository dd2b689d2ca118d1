"""`martlet why`: its scopes, its permissions, and what it does not know."""

import json
import unittest

from api_client import Client
from cluster import MARTLET, Cluster, run, wait_for
from images import Image, require_containerd
from pods import resource
from test_plan_findings import definition


class Why(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas=1, flags=["--runtime", "simulated"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()

    def start(self, namespace, *lines):
        self.namespace = namespace
        self.kubectl("create ns " + namespace, *lines)

    def kubectl(self, *lines, **options):
        return [self.cluster.kubectl("-n", self.namespace, *line.split(), **options).out
                for line in lines][-1]

    def why(self, line, check=True):
        return run([MARTLET, "why", *line.split(), "--kubeconfig",
                    self.cluster.directory + "/kubeconfig"], check=check)

    def findings(self, line=""):
        return json.loads(self.why(f"-n {self.namespace} -o json {line}").out)["items"]

    def test_an_object_leads_to_the_cause_of_its_symptom(self):
        self.start("chain", "create cm mode --from-literal=a=b", "create deploy web --image=web",
                   "set env deploy/web --from=cm/mode", "expose deploy/web --port=80",
                   "create ingress site --rule=chain.test/*=web:80",
                   "create deploy other --image=web", "rollout status deploy/web")
        healthy = json.loads(self.kubectl("get --raw /martlet/v1/revision"))["revision"]
        self.kubectl("delete cm mode", "delete pods -l app=web")
        wait_for("the symptom", lambda: self.findings("ingress site"))
        pod = self.kubectl("get pods -l app=web -o name")
        for subject in "ing/site", "svc/web", "deploy/web", "cm/mode", "ns/chain", pod:
            [finding] = self.findings(subject)
            self.assertEqual((finding["reason"], finding["cause"]["command"]),
                             ("MissingConfigMap", "kubectl delete"), subject)
        self.assertRegex(self.why("-n chain deploy/other").out,
                         "^found nothing wrong with deploy/other\nchecked: references.*\n$")
        self.assertIn("deleted configmap/mode", self.why("-A").out)
        self.assertRegex(self.why("-n default").out,
                         "^found nothing wrong with namespace default\nchecked: 1 Service, .*\n$")
        past = self.kubectl(f"get --raw /martlet/v1/why?namespace=chain&revision={healthy}")
        self.assertEqual(json.loads(past)["items"], [])

    def test_a_caller_learns_only_what_they_may_read(self):
        self.start("team", "create secret generic key --from-literal=a=b --from-literal=hidden=c",
                   "create deploy web --image=web", "set env deploy/web --from=secret/key --keys=a",
                   "expose deploy/web --port=80", "create ingress site --rule=team.test/*=web:80",
                   "create secret generic private", "rollout status deploy/web",
                   "create rolebinding view --clusterrole=view --user=ada",
                   'patch secret key -p {"data":{"a":null}}', "delete svc/web secret/private")
        self.assertIn("hidden", self.why("-n team").out)
        seen = self.why("-n team --as ada").out
        for text in "hidden", "private", "secret/key", "undo:":
            self.assertNotIn(text, seen)
        self.assertRegex(seen, "(?s)deleted service/web.*to read all.*not checked.*secrets")
        for line in "-n team secret/key", "-n default", "-n absent", "-A":
            done = self.why(line + " --as ada", check=False)
            self.assertEqual((done.code, done.out), (1, ""), line)
            self.assertIn("forbidden", done.err)

    def test_an_earlier_namespace_of_the_name_stays_hidden(self):
        self.start("reused", "create ingress old --rule=reused.test/*=gone:80")
        then = json.loads(self.kubectl("get --raw /martlet/v1/revision"))["revision"]
        self.kubectl("delete ns reused", "create ns reused",
                     "create rolebinding view --clusterrole=view --user=ada")
        line = f"get --raw /martlet/v1/why?namespace=reused&revision={then}"
        self.assertIn("ingress/old", self.kubectl(line))
        self.assertEqual(json.loads(self.kubectl(line + " --as ada"))["items"], [])

    def test_no_change_is_blamed_for_what_a_controller_did(self):
        self.start("owned", "create cm parent")
        child = resource("Service", "web", spec={"type": "ExternalName", "externalName": "a.test"})
        child["metadata"]["ownerReferences"] = [{
            "apiVersion": "v1", "kind": "ConfigMap", "name": "parent",
            "uid": self.kubectl("get cm parent -o jsonpath={.metadata.uid}")}]
        self.kubectl("create -f -", input=json.dumps(child))
        self.kubectl("create ingress site --rule=owned.test/*=web:80", "delete cm parent")
        wait_for("the finding", self.findings)
        self.assertRegex(self.why("-n owned").out, r"cause: +not known: .+\n  changes: +candidates")
        self.kubectl("create deploy other --image=web", "set env deploy/other A=b",
                     "create role other --verb=get --resource=pods")
        short, verbose = self.why("-n owned").out, self.why("-n owned --verbose").out
        self.assertIn("deleted configmap/parent", short)
        self.assertLessEqual(len(short.splitlines()), 12)
        for name in "deployment.apps/other", "role.rbac.authorization.k8s.io/other":
            self.assertNotIn(name, short)
            self.assertIn(name, verbose)

    def test_candidates_are_what_the_caller_may_read_also_after_heartbeats(self):
        self.start("beats", "create service externalname stock --external-name=a.test",
                   "create secret generic private", "create cm pulse", "create sa operator",
                   "create role hidden --verb=get --resource=pods",
                   "create rolebinding view --clusterrole=view --user=ada",
                   "create rolebinding edit --clusterrole=edit --serviceaccount=beats:operator",
                   "create deploy web --image=web -- serve http://stock/",
                   "rollout status deploy/web", "delete svc/stock secret/private",
                   "delete role hidden", "-n default create cm foreign",
                   "-n default delete cm foreign", "annotate pods --all martlet.io/fault=exit=1")
        operator = Client(self.cluster, token=self.kubectl("create token operator").strip())
        # Together with their previous values, these are more than a search reads.
        for beat in range(200):
            body = resource("ConfigMap", "pulse", data={"beat": str(beat), "rest": "x" * 60_000})
            path = "/api/v1/namespaces/beats/configmaps/pulse"
            self.assertEqual(operator.ask("PUT", path, body)[0], 200)

        def deleted(finding):
            return [(one["relation"], one["count"], [item["name"] for item in one["objects"]])
                    for one in finding["cause"]["candidates"] if one["command"] == "kubectl delete"]

        self.assertEqual(sorted(deleted(wait_for("the crash", self.findings, 120)[0])[:2]),
                         [("backend", 2, ["stock", "private"]), ("policy", 1, ["hidden"])])
        [seen] = wait_for("the crash", lambda: self.findings("--as ada"), 120)
        self.assertEqual(deleted(seen), [("backend", 1, ["stock"])])
        self.assertNotRegex(json.dumps(seen), "private|hidden|foreign")

    def test_an_undo_that_would_not_help_is_not_offered(self):
        self.start("edited", "create ingress site --rule=edited.test/*=gone:80")
        self.assertIn("undo", self.findings()[0]["cause"])
        self.kubectl("label ingress site team=a")
        cause = self.findings()[0]["cause"]
        self.assertEqual((cause["command"], cause.get("undo")), ("kubectl create ingress", None))
        self.assertIn("is left out", cause["note"])

    def test_no_undo_removes_a_first_install(self):
        self.start("first", "create service clusterip web --tcp=80")
        self.assertIn("would only remove what that installed", self.findings()[0]["cause"]["note"])

    def test_a_pod_that_worked_for_an_instant_clears_earlier_changes(self):
        self.start("instant", "create role old --verb=get --resource=pods", "delete role old",
                   "create deploy web --image=web", "rollout status deploy/web",
                   "set resources deploy/web --requests=cpu=500")
        cause = wait_for("the finding", self.findings)[0]["cause"]
        self.assertEqual((cause["command"], cause["candidates"]), ("kubectl set resources", []))
        self.assertIn("lastWorked", cause)

    def test_an_undo_is_offered_only_if_it_worked_before_and_the_caller_may(self):
        def point(service):
            self.kubectl("patch ingress site --type=json -p " + json.dumps([{
                "op": "replace", "path": "/spec/rules/0/http/paths/0/backend/service/name",
                "value": service}], separators=(",", ":")))

        self.start("twice", "create deploy web --image=web", "expose deploy/web --port=80",
                   "create rolebinding view --clusterrole=view --user=ada",
                   "create ingress site --rule=twice.test/*=web:80", "rollout status deploy/web")
        point("wbe")
        self.assertIn("undo", self.findings()[0]["cause"])
        viewers = self.findings("--as ada")[0]["cause"]
        point("bew")
        for cause, note in ((viewers, "permission to update ingresses"),
                            (self.findings()[0]["cause"], "did not work before")):
            self.assertNotIn("undo", cause)
            self.assertIn(note, cause["note"])

    def test_a_deletion_and_a_creation_are_undone_together(self):
        self.start("again", "create secret generic key --from-literal=a=b",
                   "create deploy web --image=web", "set env deploy/web --from=secret/key",
                   "rollout status deploy/web", "delete secret key",
                   "create secret generic key --from-literal=c=d")
        answer = self.why("-n again").out
        self.assertIn("replaced secret/key", answer)
        run(["sh", "-c", answer.split("undo:")[1].strip() + " --yes"])
        self.assertEqual(self.findings(), [])

    def test_no_undo_removes_what_is_needed(self):
        self.start("needed", "create ingress site --rule=needed.test/*=web:80",
                   "create service clusterip web --tcp=81")
        [cause] = [one["cause"] for one in self.findings("ingress/site")]
        self.assertNotIn("undo", cause)
        self.assertIn("would only remove service/web", cause["note"])

    def test_a_claim_leads_to_the_creation_of_its_statefulset(self):
        self.start("claims")
        labels = {"app": "db"}
        claim = resource("PersistentVolumeClaim", "data", spec={
            "storageClassName": "gp2", "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": {"storage": "1Mi"}}})
        self.kubectl("create -f -", input=json.dumps(resource(
            "StatefulSet", "db", apiVersion="apps/v1", spec={
                "selector": {"matchLabels": labels}, "volumeClaimTemplates": [claim],
                "template": {"metadata": {"labels": labels},
                             "spec": {"containers": [{"name": "db", "image": "db"}]}}})))
        self.kubectl("label sts db team=a")
        cause = wait_for("the finding", self.findings)[0]["cause"]
        self.assertEqual((cause["command"], cause.get("undo")), ("kubectl create", None))
        self.assertIn("volumeClaimTemplates", cause["note"])

    def test_a_custom_resource_is_judged_by_its_conditions(self):
        self.start("custom")
        self.kubectl("create -f -", input=json.dumps(definition("a.test", "Cart")))
        for status, reasons in ("False", ["BadCondition"]), ("True", []):
            cart = json.dumps(resource("Cart", "a", apiVersion="a.test/v1", status={
                "conditions": [{"type": "Ready", "status": status}]}))
            wait_for("the kind", lambda cart=cart: self.kubectl("apply -f -", input=cart))
            self.assertEqual([one["reason"] for one in self.findings("cart/a")], reasons)

    def test_bad_questions(self):
        for line, code, text in [
                ("deploy/absent", 1, "not found in namespace default"),
                ("-n absent", 1, "not found"),
                ("thing/a", 1, "resource type"), ("web", 64, "KIND/NAME"), ("-A -n a", 64, "-A"),
                ("-n A_", 1, "not a valid namespace")]:
            done = self.why(line, check=False)
            self.assertEqual(done.code, code, done)
            self.assertIn(text, done.err)
        self.assertIn("no rule examines", self.why("-n kube-node-lease lease/node-1").out)


class Imports(unittest.TestCase):
    def test_an_image_with_new_contents_is_a_candidate(self):
        require_containerd()
        cluster = Cluster(replicas=1, flags=["--runtime=containerd"])
        self.addCleanup(cluster.close)
        cluster.up(seconds=300)

        def cause():
            done = run([MARTLET, "why", "--kubeconfig", cluster.directory + "/kubeconfig"])
            return done.out.partition("cause:")[2]

        def load(script):
            path = Image(Cmd=["sh", "-c", script]).save(cluster.scratch + "/tar", "app.test/app:1")
            run([MARTLET, "image", "import", path, "--data-dir", cluster.directory], timeout=120)

        load("sleep 1000")
        cluster.kubectl("create", "deploy", "app", "--image=app.test/app:1")
        cluster.kubectl("rollout", "status", "deploy/app", timeout=120)
        load("exit 3")
        cluster.kubectl("delete", "pods", "--all", "--now")
        answer = wait_for("the crash", cause, 120)
        self.assertRegex(answer, "nearest first.*\n +image app.test/app:1 was imported")
