"""martlet plan, martlet fork and --runtime simulated."""

import base64
import http.server
import json
import os
import pathlib
import random
import shutil
import signal
import tempfile
import threading
import unittest

from api_client import Client, kubeconfig_of
from cluster import BINARIES, MARTLET, ROOT, Cluster, run, wait_for
from processes import arguments, children

PYTHON = os.environ.get("MARTLET_TEST_PYTHON", "python3")


def workload(name, replicas=2, cpu="100m", image="web:1", kind="Deployment", namespace="default",
             **pod):
    container = {"name": "main", "image": image, "resources": {"requests": {"cpu": cpu}}}
    return {"apiVersion": "apps/v1", "kind": kind,
            "metadata": {"name": name, "namespace": namespace},
            "spec": {"replicas": replicas, "selector": {"matchLabels": {"app": name}},
                     "template": {"metadata": {"labels": {"app": name}},
                                  "spec": {"containers": [container], **pod}}}}


def plain(version, kind, name, namespace=None, **fields):
    metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}


def text(*objects):
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})


def is_ready(pod):
    return "deletionTimestamp" not in pod["metadata"] and any(
        (c["type"], c["status"]) == ("Ready", "True") for c in pod["status"].get("conditions", []))


class Simulated(unittest.TestCase):
    nodes = 2

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(nodes=cls.nodes, replicas=1, flags=["--runtime", "simulated"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()

    def setUp(self):
        self.api = Client(self.cluster, admin=True)

    def martlet(self, *words, input="", kubeconfig=None):
        env = {**os.environ, "KUBECONFIG": kubeconfig or self.cluster.directory + "/kubeconfig"}
        return run([MARTLET, *words], input=input, check=False, env=env, timeout=120)

    def apply(self, *objects):
        status, answer = self.api.ask("POST", "/martlet/v1/apply", json.loads(text(*objects)))
        self.assertEqual(status, 200, answer)

    def pods(self, namespace="default", api=None):
        return (api or self.api).ask("GET", f"/api/v1/namespaces/{namespace}/pods")[1]["items"]

    def wait_ready(self, count, namespace="default", api=None):
        wait_for(f"{count} ready pods", lambda: [
            is_ready(pod) for pod in self.pods(namespace, api)] == [True] * count)

    def namespace(self, name):
        self.apply(plain("v1", "Namespace", name))
        self.addCleanup(self.cluster.kubectl, "delete", "namespace", name)
        return name


class PlanTests(Simulated):
    def plan(self, *words, objects=(), code=0, **options):
        done = self.martlet("plan", "-o", "json", *words, *(["-f", "-"] if objects else []),
                            input=text(*objects), **options)
        self.assertEqual(done.code, code, done)
        return {item["name"]: item for item in json.loads(done.out)["items"]}

    def effects(self, item):
        return sorted(pod["effect"] for pod in item["pods"])

    def test_a_namespace_that_another_owns_keeps_its_workloads(self):
        owner = self.cluster.get_json("namespace", self.namespace("parent"))["metadata"]
        child = plain("v1", "Namespace", "child")
        child["metadata"]["ownerReferences"] = [
            {"apiVersion": "v1", "kind": "Namespace", "name": "parent", "uid": owner["uid"]}]
        self.apply(child, workload("web", 1, namespace="child"))
        self.addCleanup(self.cluster.kubectl, "delete", "namespace", "child")
        self.wait_ready(1, "child")
        web = self.plan(objects=[workload("web", 2, namespace="child")])["web"]
        self.assertEqual(web["ready"], {"before": 1, "lowest": 1, "after": 2})

    def test_a_policy_finds_its_parameters_in_another_namespace(self):
        space, group = self.namespace("guarded"), "admissionregistration.k8s.io/v1"
        self.apply(workload("web", 1, namespace=space), plain(
            "v1", "ConfigMap", "allowed", self.namespace("rules"), data={"prefix": "web:"}))
        self.wait_ready(1, space)
        self.apply(plain(group, "ValidatingAdmissionPolicy", "images", spec={
            "paramKind": {"apiVersion": "v1", "kind": "ConfigMap"},
            "matchConstraints": {"resourceRules": [{
                "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"],
                "resources": ["pods"]}]},
            "validations": [{"expression": "object.spec.containers.all("
                                           "one, one.image.startsWith(params.data.prefix))"}]}))
        self.addCleanup(self.cluster.kubectl, "delete", "validatingadmissionpolicy", "images")
        for action, image, code in ("Deny", "web:2", 0), ("Allow", "other:1", 1):
            self.apply(plain(group, "ValidatingAdmissionPolicyBinding", "images", spec={
                "policyName": "images", "validationActions": ["Deny"], "paramRef": {
                    "name": "allowed", "namespace": "rules", "parameterNotFoundAction": action}}))
            self.plan(objects=[workload("web", 1, image=image, namespace=space)], code=code)
        self.cluster.kubectl("delete", "validatingadmissionpolicybinding", "images")

    def test_a_rollout_and_what_stops_one(self):
        space = self.namespace("rollout")
        self.apply(workload("web", 3, namespace=space))
        self.wait_ready(3, space)
        before = self.pods(space)
        new = workload("web", 3, image="web:2", namespace=space)
        web = self.plan(objects=[new])["web"]
        self.assertEqual(self.effects(web), ["restarted"] * 3)
        self.assertEqual(web["ready"], {"before": 3, "lowest": 3, "after": 3})
        new["spec"]["strategy"] = {"rollingUpdate": {"maxSurge": 0, "maxUnavailable": 2}}
        self.assertEqual(self.plan(objects=[new])["web"]["ready"]["lowest"], 1)

        huge = workload("web", 3, "99", namespace=space)
        done = self.martlet("plan", "-f", "-", input=text(huge))
        self.assertEqual(done.code, 1, done)
        self.assertRegex(done.out, r"pending web-\w+-\*: .*Insufficient cpu")
        self.assertNotIn("assumed:", done.out)

        quota = plain("v1", "ResourceQuota", "few", space, spec={"hard": {"pods": "4"}})
        web = self.plan(objects=[quota, workload("web", 6, namespace=space)], code=1)["web"]
        self.assertEqual(web["ready"]["after"], 4)
        self.assertIn("exceeded quota: few", web["blocked"][0])
        self.assertEqual(self.pods(space), before)

    def test_a_drain_and_a_lost_node(self):
        space = self.namespace("drain")
        self.cluster.kubectl("cordon", "node-2")
        self.apply(workload("web", namespace=space),
                   workload("db", 1, kind="StatefulSet", namespace=space))
        self.wait_ready(3, space)
        self.cluster.kubectl("uncordon", "node-2")
        plan = self.plan("--drain", "node-1")
        self.assertEqual([(pod["effect"], pod["from"], pod["to"]) for pod in plan["web"]["pods"]],
                         [("moved", "node-1", "node-2")] * 2)
        status, answer = self.api.ask("POST", "/martlet/v1/plan?drain=node-1&fieldManager=any")
        self.assertEqual((status, len(answer["items"])), (200, len(plan)), answer)
        for least, code, effects in (1, 0, ["moved"] * 2), (2, 1, ["blocked"] * 2):
            budget = plain("policy/v1", "PodDisruptionBudget", "web", space, spec={
                "minAvailable": least, "selector": {"matchLabels": {"app": "web"}}})
            web = self.plan("--drain", "node-1", objects=[budget], code=code)["web"]
            self.assertEqual((self.effects(web), web["ready"]["lowest"]), (effects, least))
        self.assertIn("needs 2 healthy pods and has 2", web["pods"][0]["reason"])

        plan = self.plan("--lose", "kubernetes.io/hostname=node-1", code=1)
        self.assertEqual(plan["web"]["ready"], {"before": 2, "lowest": 0, "after": 2})
        self.assertEqual((self.effects(plan["web"]), self.effects(plan["db"])),
                         (["moved"] * 2, ["lost"]))

    def test_it_shows_only_what_the_user_may_read(self):
        mine, other = self.namespace("mine"), self.namespace("other")
        pinned = {"nodeSelector": {"kubernetes.io/hostname": "node-1"}}
        self.apply(plain("scheduling.k8s.io/v1", "PriorityClass", "urgent", value=10),
                   workload("victim", 1, "30", namespace=other, **pinned))
        self.wait_ready(1, other)
        self.cluster.kubectl("create", "rolebinding", "ada", "-n", mine, "--clusterrole=admin",
                             "--user=ada")
        urgent = workload("urgent", 1, "30", namespace=mine, priorityClassName="urgent", **pinned)
        self.assertEqual(self.effects(self.plan(objects=[urgent], code=1)["victim"]),
                         ["pending", "preempted"])
        ada = kubeconfig_of(self.cluster, "ada")
        self.assertEqual(list(self.plan(objects=[urgent], kubeconfig=ada)), ["urgent"])
        for words in (["plan", "--drain", "node-1"], ["plan", "-f", "-"],
                      ["fork", "--data-dir", self.cluster.scratch + "/stolen"]):
            done = self.martlet(*words, input=text(workload("x", namespace=other)), kubeconfig=ada)
            self.assertRegex(done.err, "forbidden", done)

    def test_trouble_elsewhere_does_not_count(self):
        calm, troubled = self.namespace("calm"), self.namespace("troubled")
        self.apply(plain("v1", "ResourceQuota", "one", troubled, spec={"hard": {"pods": "1"}}),
                   plain("v1", "Pod", "loop", calm,
                         spec={"containers": [{"name": "a", "image": "a"}]}))
        self.apply(workload("stuck", 3, namespace=troubled))
        self.wait_ready(1, troubled)
        self.wait_ready(1, calm)
        owner = {"apiVersion": "v1", "kind": "Pod", "name": "loop", "controller": True,
                 "uid": self.pods(calm)[0]["metadata"]["uid"]}
        self.cluster.kubectl("-n", calm, "patch", "pod", "loop", "-p",
                             json.dumps({"metadata": {"ownerReferences": [owner]}}))
        for space in calm, troubled:
            self.assertEqual(self.plan(objects=[plain("v1", "ConfigMap", "harmless", space)]), {})
        self.plan(objects=[workload("stuck", 4, namespace=troubled)], code=1)

    def test_deletions_and_warnings(self):
        space = self.namespace("warned")
        web = workload("web", 1, namespace=space, nodeName="node-1", volumes=[{"name": "cache"}])
        self.apply(web, plain("v1", "Service", "web", space,
                              spec={"selector": {"app": "web"}, "ports": [{"port": 80}]}))
        wait_for("the endpoint", lambda: '"ready":true' in self.cluster.kubectl(
            "get", "--raw", f"/apis/discovery.k8s.io/v1/namespaces/{space}/endpointslices").out)
        out = self.martlet("plan", "--delete", "-f", "-", input=text(web)).out
        self.assertRegex(out, r"deleted web-\S+ on node-1")
        self.assertIn("warning: service/web in warned loses all its ready pods\n", out)
        self.assertEqual(len(self.pods(space)), 1)
        self.assertIn("warning: kubectl drain refuses without --delete-emptydir-data",
                      self.martlet("plan", "--drain", "node-1").out)
        absent = text(workload("absent", namespace=space))
        self.assertIn("not found", self.martlet("plan", "--delete", "-f", "-", input=absent).err)

    def test_a_deleted_claim_and_a_port_that_no_pod_has(self):
        space = self.namespace("stored")
        claim = plain("v1", "PersistentVolumeClaim", "data", space, spec={
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}})
        web = workload("web", 1, namespace=space,
                       volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}])
        service = plain("v1", "Service", "web", space,
                        spec={"selector": {"app": "web"}, "ports": [{"port": 80}]})
        self.apply(claim, web, service)
        wait_for("the endpoint", lambda: '"ready":true' in self.cluster.kubectl(
            "get", "--raw", f"/apis/discovery.k8s.io/v1/namespaces/{space}/endpointslices").out)
        for objects, code in ([claim], 1), ([claim, web], 0):
            done = self.martlet("plan", "--delete", "-f", "-", input=text(*objects))
            self.assertIn("persistentvolumeclaim/data in stored is deleted", done.out)
            self.assertEqual((done.code, "stays Terminating" in done.out), (code, bool(code)), done)
        service["spec"]["ports"][0]["targetPort"] = "absent"
        self.assertIn("service/web in stored loses all its ready pods",
                      self.martlet("plan", "-f", "-", input=text(service)).out)

    def test_a_helm_release_and_a_field_manager(self):
        space = self.namespace("chart")
        old = [workload("web", 1, namespace=space, hostname="dropped"),
               workload("extra", 1, namespace=space)]
        for one in old:
            one["metadata"]["labels"] = {"app.kubernetes.io/managed-by": "Helm"}
            one["metadata"]["annotations"] = {"meta.helm.sh/release-name": "shop",
                                              "meta.helm.sh/release-namespace": space}
        self.cluster.kubectl("create", "--field-manager=helm", "-f", "-", input=text(*old))
        self.wait_ready(2, space)
        new = [workload("web", 1, namespace=space)]
        self.assertIn("--helm-release shop", self.martlet("plan", "-f", "-", input=text(*new)).out)
        for words, expected in (
                (["--field-manager", "helm"], {"web": ["restarted"]}),
                (["--helm-release", "shop"], {"web": ["restarted"], "extra": ["deleted"]})):
            plan = self.plan("-n", space, *words, objects=new)
            self.assertEqual({name: self.effects(item) for name, item in plan.items()}, expected)
        self.assertEqual(self.plan("-n", space, "--helm-release", "shop", objects=old), {})
        upgrade = ["plan", "-n", space, "--helm-release", "shop", "-f", "-"]
        self.assertNotIn("--force-conflicts", self.martlet(*upgrade, input=text(*new)).out)
        self.cluster.kubectl("-n", space, "set", "image", "deployment/web", "main=hotfix")
        self.assertRegex(self.martlet(*upgrade, input=text(*new)).out,
                         "web has fields that kubectl-set set.*--force-conflicts")

    def test_a_new_definition_with_its_objects(self):
        schema = {"type": "object", "properties": {"size": {"type": "integer"}}}
        hats = plain("apiextensions.k8s.io/v1", "CustomResourceDefinition", "hats.example.com",
                     spec={"group": "example.com", "scope": "Namespaced",
                           "names": {"kind": "Hat", "plural": "hats"},
                           "versions": [{"name": "v1", "served": True, "storage": True,
                                         "schema": {"openAPIV3Schema": schema}}]})
        self.plan(objects=[plain("example.com/v1", "Hat", "top", size=1), hats])
        wrong = text(hats, plain("example.com/v1", "Hat", "top", size="large"))
        self.assertIn("size", self.martlet("plan", "-f", "-", input=wrong).err)

    def test_bad_input(self):
        for words, message in ((["--drain", "nowhere"], '"nowhere" not found'),
                               (["--lose", "zone=none"], "no node has the labels"),
                               (["--lose", "a in"], "lose: "), ([], "give -f, --drain or --lose"),
                               (["-f", "-"], "spec.replicas")):
            done = self.martlet("plan", *words, input=text(workload("bad", -1)))
            self.assertNotEqual(done.code, 0)
            self.assertIn(message, done.err)

    def test_the_crash_of_a_plan_leaves_the_server_alone(self):
        server, results = self.cluster.pid("replica-1"), []
        asking = threading.Thread(target=lambda: results.append(self.martlet(
            "plan", "-f", "-", input=text(workload("huge", 50_000)))))
        asking.start()

        def worker():
            return next((pid for pid in children(server) if "plan-worker" in arguments(pid)), None)

        os.kill(wait_for("the plan's process", worker, every=0.005), signal.SIGKILL)
        asking.join()
        self.assertIn("the plan ended with status 137", results[0].err)
        self.assertEqual(self.cluster.pid("replica-1"), server)
        self.assertEqual(self.plan("--drain", "node-1"), {})


class ComparisonTests(Simulated):
    """Each workload is pinned to a node and has its own priority, so one outcome is right."""

    def state(self):
        """Each workload's numbers of ready and unschedulable pods; None while a pod is neither."""
        counts = {}
        for pod in self.pods():
            reasons = [c.get("reason") for c in pod["status"].get("conditions", [])]
            waits = "Unschedulable" in reasons and not pod["status"].get("nominatedNodeName")
            if not is_ready(pod) and not waits:
                return None
            counts.setdefault(pod["metadata"]["labels"]["app"], [0, 0])[waits] += 1
        return counts

    def test_plan_agrees_with_really_applying(self):
        self.apply(*[plain("scheduling.k8s.io/v1", "PriorityClass", f"p{n}", value=n)
                     for n in range(6)])
        specs, expected, seen = {}, {}, set()
        for seed in range(int(os.environ.get("MARTLET_TEST_PLAN_SEEDS", 50))):
            choice = random.Random(seed)
            number = choice.randrange(6)
            name, spec = f"w{number}", specs.setdefault(number, {"replicas": 1, "image": "web:0"})
            # A waiting pod of lower priority would race with the restarted ones for their room.
            races = any(expected.get(f"w{lower}", [0, 0])[1] for lower in range(number - 2, -1, -2))
            if choice.random() < 0.4 and not races:
                spec["image"] = f"web:{seed}"
            else:
                spec["replicas"] = choice.randrange(4)
            change = workload(name, cpu="8", priorityClassName=f"p{number}", **spec,
                              nodeSelector={"kubernetes.io/hostname": f"node-{number % 2 + 1}"})
            change["spec"]["strategy"] = {"type": "Recreate"}
            status, plan = self.api.ask("POST", "/martlet/v1/plan", change)
            self.assertEqual((status, plan.get("quiet")), (200, True), plan)
            named = {(item["name"], pod["effect"]) for item in plan["items"] for pod in item["pods"]
                     if pod["effect"] == "pending"
                     or pod["effect"] in ("restarted", "preempted") and "from" in pod}
            for item in plan["items"]:
                pending = sum(pod["effect"] == "pending" for pod in item["pods"])
                expected[item["name"]] = [item["ready"]["after"], pending]
            expected = {key: counts for key, counts in expected.items() if any(counts)}
            with self.subTest(seed=seed, change=dict(spec)):
                really = self.really(change, expected)
                self.assertEqual(named, really)
                seen |= {effect for _, effect in named}
        self.assertEqual(seen, {"restarted", "preempted", "pending"})

    def really(self, change, expected):
        name, image = change["metadata"]["name"], self.image(change["spec"]["template"])
        before = {pod["metadata"]["uid"]: pod for pod in self.pods()}
        self.apply(change)

        def is_done():
            own = [pod for pod in self.pods() if pod["metadata"]["labels"]["app"] == name]
            return ([self.image(pod) for pod in own] == [image] * change["spec"]["replicas"]
                    and self.state() == expected)

        wait_for(f"the planned state {expected}", is_done, every=0.05)
        after = {pod["metadata"]["uid"]: pod for pod in self.pods()}
        events = self.api.ask("GET", "/api/v1/events?fieldSelector=reason=Preempted")[1]["items"]
        preempted = {event["involvedObject"]["uid"] for event in events}

        def apps(pods, uids):
            return {pods[uid]["metadata"]["labels"]["app"] for uid in uids}

        gone = {uid for uid in before.keys() - after.keys() if is_ready(before[uid])}
        started = [uid for uid in after.keys() - before.keys() if is_ready(after[uid])]
        waiting = [uid for uid in after if not is_ready(after[uid])]
        return {(app, effect) for effect, found in (
            ("restarted", apps(before, gone - preempted) & apps(after, started)),
            ("preempted", apps(before, gone & preempted)),
            ("pending", apps(after, waiting))) for app in found}

    def image(self, pod):
        return pod["spec"]["containers"][0]["image"]


class ForkTests(Simulated):
    def start(self, *words):
        fork = Cluster(nodes=None, replicas=None)
        self.addCleanup(fork.close)
        done = self.martlet("fork", "--data-dir", fork.directory, *words)
        self.assertEqual(done.code, 0, done)
        self.assertIn("left out: admission webhook configurations (1)", done.out)
        fork.up()
        return fork

    def test_what_a_fork_of_the_present_lacks(self):
        space = self.namespace("present")
        service = {"namespace": space, "name": "absent"}
        added = [plain("apiextensions.k8s.io/v1", "CustomResourceDefinition", "caps.example.com",
                       spec={"group": "example.com", "scope": "Namespaced",
                             "names": {"kind": "Cap", "plural": "caps"},
                             "conversion": {"strategy": "Webhook", "webhook": {
                                 "conversionReviewVersions": ["v1"],
                                 "clientConfig": {"service": service}}},
                             "versions": [{"name": "v1", "served": True, "storage": True,
                                           "schema": {"openAPIV3Schema": {"type": "object"}}}]}),
                 plain("apiregistration.k8s.io/v1", "APIService", "v1.far.example.com", spec={
                     "group": "far.example.com", "version": "v1", "service": service,
                     "groupPriorityMinimum": 100, "versionPriority": 1})]
        self.addCleanup(self.cluster.kubectl, "delete", "-f", "-", input=text(*added))
        self.apply(plain("v1", "Event", "noise", space, involvedObject={"namespace": space}),
                   plain("v1", "ServiceAccount", "robot", space), *added)
        for word in "earlier", "open-sesame":
            self.apply(plain("v1", "Secret", "key", space, stringData={"k": word}))
        token = self.cluster.kubectl("create", "token", "robot", "-n", space).out.strip()
        fork = Cluster(nodes=None, replicas=None)
        self.addCleanup(fork.close)
        out = self.martlet("fork", "--data-dir", fork.directory).out
        self.assertIn("left out: aggregated APIs (1)", out)
        self.assertIn("left out: conversion webhooks (1)", out)
        fork.up()
        api = Client(fork, admin=True)
        self.assertEqual(api.ask("GET", f"/api/v1/namespaces/{space}/events/noise")[0], 404)
        past = api.ask("GET", f"/martlet/v1/history?resource=secret&namespace={space}&name=key")
        self.assertEqual(len(past[1]["items"]), 1, past)
        self.assertEqual([Client(one, token).ask("GET", "/api")[0] for one in (self.cluster, fork)],
                         [200, 401])
        value = fork.get_json("secret", "key", "-n", space)["data"]["k"]
        self.assertEqual(base64.b64decode(value), b"open-sesame")
        keys = [path.read_text() for one in (fork, self.cluster)
                for path in pathlib.Path(one.directory).glob("pki/secrets.keys")]
        own = pathlib.Path(fork.directory, "pki/secrets.keys").read_text()
        self.assertEqual(keys.count(own), 1)
        stored = fork.etcdctl("get", f"/registry/secrets/{space}/key", "-w", "json").out
        self.assertNotIn(value.encode(), base64.b64decode(json.loads(stored)["kvs"][0]["value"]))

    def test_forks_of_the_past_and_of_a_backup(self):
        hook = plain("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "guard",
                     webhooks=[{"name": "guard.example.com", "sideEffects": "None",
                                "admissionReviewVersions": ["v1"],
                                "clientConfig": {"url": "https://127.0.0.1:1/"},
                                "rules": [{"apiGroups": [""], "apiVersions": ["v1"],
                                           "operations": ["CREATE"], "resources": ["services"]}]}])
        self.apply(workload("web"), hook, plain("v1", "Secret", "key", stringData={"k": "hush"}))
        self.addCleanup(self.cluster.kubectl, "delete", "-f", "-", input=text(hook))
        self.wait_ready(2)
        pods = {pod["metadata"]["uid"] for pod in self.pods()}
        revision = self.api.ask("GET", "/martlet/v1/revision")[1]["revision"]
        backup = self.cluster.scratch + "/backup"
        run([MARTLET, "backup", "save", backup, "--data-dir", self.cluster.directory])
        self.cluster.kubectl("delete", "deployment", "web")
        for words in ["--at", str(revision)], ["--from", backup]:
            fork = self.start(*words)
            api = Client(fork, admin=True)
            self.assertEqual({pod["metadata"]["uid"] for pod in self.pods(api=api)}, pods)
            self.assertEqual(base64.b64decode(fork.get_json("secret", "key")["data"]["k"]), b"hush")
            fork.kubectl("expose", "deployment", "web", "--port=80")
            fork.kubectl("set", "image", "deployment/web", "main=web:2")
            fork.kubectl("rollout", "status", "deployment/web")
            for name in "api-ca.crt", "service-account.key":
                self.assertNotEqual(*(pathlib.Path(one.directory, "pki", name).read_text()
                                      for one in (fork, self.cluster)))
            fork.stop()
        for words, message in ((["--at", "30d"], "before the retained history"),
                               (["--from", "/etc/passwd"], "error: ")):
            done = self.martlet("fork", "--data-dir", self.cluster.scratch + "/none", *words)
            self.assertIn(message, done.err)
            self.assertEqual(list(pathlib.Path(self.cluster.scratch).glob("none*")), [])


class DenyOneNamespace(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["content-length"])))
        asked = review["spec"].get("resourceAttributes", {})
        review["status"] = {"allowed": False, "denied": (
            review["spec"]["user"], asked.get("resource"), asked.get("namespace")
        ) == ("ada", "configmaps", "kube-public")}
        body = json.dumps(review).encode()
        self.send_response(200)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class AuthorizerTests(unittest.TestCase):
    def test_forks_and_plans_ask_every_authorizer_about_what_they_read(self):
        hook = http.server.ThreadingHTTPServer(("127.0.0.1", 0), DenyOneNamespace)
        self.addCleanup(hook.server_close)
        threading.Thread(target=hook.serve_forever, daemon=True).start()
        self.addCleanup(hook.shutdown)
        cluster = Cluster(replicas=1, nodes=0)
        self.addCleanup(cluster.close)
        config = pathlib.Path(cluster.scratch, "hook")
        config.write_text(json.dumps({"clusters": [
            {"name": "hook", "cluster": {"server": f"http://127.0.0.1:{hook.server_port}/"}}]}))
        cluster.flags = ["--authorization-mode", "Node,Webhook,RBAC",
                         "--authorization-webhook-config-file", str(config)]
        cluster.up()
        cluster.kubectl("create", "configmap", "held", "-n", "kube-public")
        cluster.kubectl("create", "clusterrolebinding", "all", "--clusterrole=cluster-admin",
                        "--user=ada", "--user=bob")
        export = ["get", "--raw", "/martlet/v1/export", "--as"]
        wait_for("the binding", lambda: cluster.kubectl(*export, "bob"))
        self.assertIn('"configmaps"', cluster.kubectl(*export, "ada", check=False).err)
        plan = [MARTLET, "plan", "--kubeconfig", cluster.directory + "/kubeconfig", "-f", "-"]
        held = text(plain("v1", "ConfigMap", "held", "kube-public"))
        run([*plan, "--as", "bob"], input=held)
        self.assertIn('"configmaps"', run([*plan, "--as", "ada"], input=held, check=False).err)


class RuntimeTests(unittest.TestCase):
    def test_without_root_and_across_a_restart(self):
        folder = tempfile.mkdtemp(prefix="martlet-e2e-")
        self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        os.chmod(folder, 0o777)
        cluster = Cluster(folder + "/data", nodes=3, replicas=1, flags=["--runtime", "simulated"])
        self.addCleanup(cluster.close)
        # The copy is where the user can reach it.
        program = shutil.copy(MARTLET, folder)
        as_nobody = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "sh", "-c",
                     f'shift; exec {program} "$@"', "sh"]
        cluster.up(prefix=as_nobody)
        database = workload("db", 2, kind="StatefulSet",
                            initContainers=[{"name": "i", "image": "i"}])
        database["spec"]["volumeClaimTemplates"] = [{"metadata": {"name": "data"}, "spec": {
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}]
        cluster.kubectl("apply", "-f", "-", input=text(database))
        cluster.kubectl("create", "job", "once", "--image=none")
        cluster.kubectl("wait", "--for=condition=Complete", "job/once", "--timeout=60s")
        cluster.kubectl("rollout", "status", "statefulset/db")
        before = cluster.get_json("pods", "-l", "app=db")["items"]
        cluster.stop()
        cluster.flags = []
        cluster.up(prefix=as_nobody)
        self.assertEqual(len(cluster.get_json("nodes")["items"]), 3)
        self.assertEqual(cluster.get_json("pods", "-l", "app=db")["items"], before)
        cluster.kubectl("delete", "statefulset/db", "pvc/data-db-0", "pvc/data-db-1")
        wait_for("the volumes are gone", lambda: not cluster.get_json("pv")["items"])

    def test_the_python_example(self):
        run([PYTHON, str(ROOT / "examples/test_with_simulated_nodes.py")], timeout=180,
            env={**os.environ, "PATH": f"{BINARIES}:{os.environ['PATH']}"})


if __name__ == "__main__":
    unittest.main()
