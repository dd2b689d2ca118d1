"""Admission webhooks and policies, aggregated APIs, and priority and fairness."""

import base64
import json
import pathlib
import ssl
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor, as_completed

import extension_server
from api_client import Client
from cluster import Cluster, run, wait_for
from extension_server import Server, add, patched
from ingress_objects import BACKEND_ADDRESS
from network import require_isolated_root
from pods import IDLE, PodTools, container, mount, pod, resource

REGISTRY = "/apis/admissionregistration.k8s.io/v1/"
FLOWS = "/apis/flowcontrol.apiserver.k8s.io/v1/"
SERVICES = "/apis/apiregistration.k8s.io/v1/apiservices"


def rule(*resources, operations=("*",), versions=("*",)):
    return {"apiGroups": ["*"], "apiVersions": versions, "operations": operations,
            "resources": resources}


def named(name, **fields):
    return {"metadata": {"name": name, "labels": {"app": name}}, **fields}


def deny(_):
    return {"allowed": False, "status": {"code": 403, "message": "not today"}}


class Extensions(PodTools, unittest.TestCase):
    count = 0

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas=1, flags=["--disable=dns,ingress"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        cls.pair = pathlib.Path(cls.cluster.scratch, "hook.pem")
        certificate = run([
            "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
            "-nodes", "-keyout", str(cls.pair), "-subj", "/CN=hook", "-addext",
            "subjectAltName=IP:127.0.0.1,DNS:hook.default.svc,DNS:api.default.svc"]).out
        cls.pair.write_text(cls.pair.read_text() + certificate)
        cls.bundle = base64.b64encode(certificate.encode()).decode()

    def setUp(self):
        self.api = Client(self.cluster, admin=True)
        self.server = Server(self.pair)
        self.server.start()
        self.addCleanup(self.server.server_close)
        self.addCleanup(self.server.shutdown)
        self.gate = threading.Event()
        self.addCleanup(self.gate.set)
        Extensions.count += 1
        self.namespace = f"test-{self.count}"
        self.api.create("/api/v1/namespaces", named(self.namespace))
        self.scope = {"namespaceSelector": {"matchLabels": {"app": self.namespace}}}
        self.core = f"/api/v1/namespaces/{self.namespace}/"
        self.apps = f"/apis/apps/v1/namespaces/{self.namespace}/"
        self.maps = self.core + "configmaps"
        self.api.until(self.maps + "/kube-root-ca.crt", 200)

    def kubectl(self, *arguments, **options):
        return self.cluster.kubectl("-n", self.namespace, *arguments, **options)

    def read(self, path):
        return self.api.ask("GET", path)[1]

    def install(self, path, body):
        self.api.create(path, body)
        self.addCleanup(self.api.ask, "DELETE", f"{path}/{body['metadata']['name']}")

    def hook(self, name, answer, *rules, kind="mutating", **fields):
        self.server.hooks[name] = answer
        url = f"https://127.0.0.1:{self.server.port}/{name}"
        self.install(f"{REGISTRY}{kind}webhookconfigurations", named(name, webhooks=[{
            "name": name + ".test.dev", "rules": rules or [rule("configmaps")], **self.scope,
            "clientConfig": {"url": url, "caBundle": self.bundle}, "timeoutSeconds": 30,
            "sideEffects": "None", "admissionReviewVersions": ["v1"], **fields}]))
        # A create waits for the server's cache, which then has the webhook too.
        self.api.create(self.core + "secrets?dryRun=All", named("barrier"))

    def hang(self, _):
        self.gate.wait()
        return {}

    def deploy(self, name, replicas=1):
        self.api.create(self.apps + "deployments", named(name, spec={
            "replicas": replicas, "selector": {"matchLabels": {"app": name}},
            "template": named(name, spec={"containers": [container(IDLE)]})}))

    def available(self, name, count=1):
        wait_for(f"{count} pods of {name}", lambda: self.read(f"{self.apps}deployments/{name}")[
            "status"].get("availableReplicas", 0) == count)

    def refused(self, path, body, code, text, method="POST"):
        status, answer = self.api.ask(method, path, body)
        self.assertEqual(status, code, answer)
        self.assertIn(text, answer["message"])

    def test_a_webhook_pod_mutates_the_pods_of_a_deployment(self):
        files = "$(MARTLET_VOLUMES)/files"
        hook = pod("hook", container(
            command=["/usr/bin/python3", files + "/hook.py", files + "/pair.pem", "9443"],
            volumeMounts=[mount("files", files)],
            readinessProbe={"tcpSocket": {"port": 9443}, "periodSeconds": 1},
        ), volumes=[{"name": "files", "secret": {"secretName": "hook"}}])
        self.create({**hook, **named("hook")}, resource("Secret", "hook", stringData={
            "hook.py": pathlib.Path(extension_server.__file__).read_text(),
            "pair.pem": self.pair.read_text(),
        }), resource("Service", "hook", spec={
            "selector": {"app": "hook"}, "ports": [{"port": 443, "targetPort": 9443}]}))
        self.ready("hook")
        self.hook("inject", None, rule("pods", operations=["CREATE"]), clientConfig={
            "service": {"namespace": "default", "name": "hook", "path": "/inject"},
            "caBundle": self.bundle})
        self.deploy("web", 2)
        self.available("web", 2)
        pods = self.read(self.core + "pods")["items"]
        self.assertEqual(len(pods), 2)
        for one in pods:
            self.assertIn("kube-api-access", str(one["spec"]["initContainers"][0]["volumeMounts"]))
            self.assertEqual(self.kubectl("logs", one["metadata"]["name"], "-c", "injected").out,
                             "system:serviceaccount:kube-system:replicaset-controller\n")

    def test_order_reinvocation_dry_run_and_warnings(self):
        def append(letter):
            return lambda request: patched(
                add("/data/log", request["object"]["data"]["log"] + letter),
                add("/metadata/namespace", "kube-system"))
        self.hook("b", append("b"))
        self.hook("a", append("a"), reinvocationPolicy="IfNeeded")
        self.hook("c", deny, matchConditions=[{"name": "n", "expression": "request.name == 'no'"}])
        self.hook("d", lambda request: {"warnings": [f"dry {request['dryRun']}"]},
                  kind="validating")
        done = self.kubectl(
            "create", "cm", "m", "--from-literal=log=", "--dry-run=server", "-ojson")
        self.assertEqual(json.loads(done.out)["data"], {"log": "aba"})
        self.assertEqual(json.loads(done.out)["metadata"]["namespace"], self.namespace)
        self.assertIn("Warning: dry True", done.err)
        self.refused(self.maps, named("no", data={"log": ""}), 403,
                     'admission webhook "c.test.dev" denied the request: not today')
        self.assertEqual("".join(name for name, _ in self.server.seen), "abadabc")

    def test_garbage_and_timeouts_follow_the_failure_policy(self):
        answers = [b"<html>", b"{}", {"uid": "other"}, {"allowed": "yes"},
                   {"patchType": "JSONPatch", "patch": "!"}, patched(add("/a/b/c", 1)),
                   patched(add("/data", 7)), patched(add("", [])), None]
        for number, answer in enumerate(answers):
            for policy in "Fail", "Ignore":
                name = f"{policy.lower()}-{number}"
                self.hook(name, lambda request, answer=answer: answer or self.hang(request),
                          failurePolicy=policy, objectSelector={"matchLabels": {"app": name}},
                          timeoutSeconds=30 if answer else 1)
            self.refused(self.maps, named(f"fail-{number}"), 500, "failed calling webhook")
            self.refused(self.maps, named(f"fail-{number}"), 500, "failed to call webhook")
            self.api.create(self.maps, named(f"ignore-{number}"))

    def test_a_request_ends_at_its_timeout_and_skips_no_webhook(self):
        self.hook("slow", self.hang, failurePolicy="Ignore")
        status, answer = self.api.ask("POST", self.maps + "?timeout=300ms", named("late"))
        self.assertEqual((status, answer["reason"]), (504, "Timeout"))
        self.assertEqual(self.api.get(self.maps + "/late?timeout=1m"), 404)
        self.gate.set()
        self.api.create(self.maps + "?timeout=1m", named("late"))

    def test_a_hanging_webhook_delays_only_what_it_matches(self):
        def prefix(text):
            return [{"name": "n", "expression": f"request.name.startsWith('{text}')"}]
        self.hook("create", self.hang, rule("pods"), matchConditions=prefix("held"))
        self.hook("bind", self.hang, rule("pods/binding"), matchConditions=prefix("unbound"))
        self.hook("event", self.hang, rule("events"), matchConditions=prefix("free."))
        self.deploy("held", 2)
        self.deploy("unbound")
        wait_for("both calls", lambda: len(self.server.seen) == 2)
        self.deploy("free")
        self.available("free")
        wait_for("the third call", lambda: len(self.server.seen) >= 3)
        self.assertEqual(sorted(name for name, _ in self.server.seen), ["bind", "create", "event"])
        self.gate.set()
        self.available("held", 2)
        self.available("unbound")
        self.assertEqual(len(self.read(self.core + "pods")["items"]), 4)
        wait_for("the event", lambda: self.read(
            self.core + "events?fieldSelector=involvedObject.name=free")["items"])

    def test_a_webhook_on_everything_sees_controllers_and_agents(self):
        self.hook("all", lambda _: {}, rule("*/*"), kind="validating")
        self.hook("no", deny, rule("pods"), kind="validating")
        self.deploy("web", 2)
        wait_for("ReplicaFailure", lambda: "not today" in str(self.read(self.apps + "replicasets")))
        self.server.hooks["no"] = lambda _: {}
        self.available("web", 2)
        users = {request["userInfo"]["username"] for _, request in self.server.seen}
        self.assertLessEqual({"system:kube-scheduler", "system:node:node-1"}, users)
        self.kubectl("delete", "namespace", self.namespace)

    def test_a_webhook_on_updates_of_definitions_does_not_hold_up_their_deletion(self):
        path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
        self.hook("no", deny, rule("customresourcedefinitions", operations=["UPDATE"]),
                  kind="validating")
        self.api.create(path, named("locks.test.dev", spec={
            "group": "test.dev", "scope": "Cluster", "names": {"kind": "Lock", "plural": "locks"},
            "versions": [{"name": "v1", "served": True, "storage": True,
                          "schema": {"openAPIV3Schema": {"type": "object"}}}]}))
        self.api.until("/apis/test.dev/v1/locks", 200)
        self.assertIn("not today", self.kubectl("label", "crd/locks.test.dev", "a=b",
                                                check=False).err)
        self.api.ask("DELETE", path + "/locks.test.dev")
        self.api.until(path + "/locks.test.dev", 404)

    def test_subresources_and_equivalent_versions(self):
        self.deploy("web", 0)
        self.hook("cap", lambda _: patched(add("/spec/replicas", 1)), rule("deployments/scale"))
        self.hook("old", lambda _: patched(add("/spec/targetCPUUtilizationPercentage", 42)),
                  rule("horizontalpodautoscalers", versions=["v1"]))
        self.hook("no", deny, rule("pods/exec", "pods/eviction", "serviceaccounts/token"),
                  rule("configmaps", operations=["DELETE"]), kind="validating")
        self.kubectl("scale", "deployment/web", "--replicas=9")
        self.assertEqual(self.read(self.apps + "deployments/web")["spec"]["replicas"], 1)
        scaler = self.api.create(
            f"/apis/autoscaling/v2/namespaces/{self.namespace}/horizontalpodautoscalers",
            named("web", spec={"maxReplicas": 2, "scaleTargetRef": {
                "apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}}))
        self.assertEqual(
            scaler["spec"]["metrics"][0]["resource"]["target"]["averageUtilization"], 42)
        for path in "pods/p/exec?command=ls", "pods/p/eviction", "serviceaccounts/default/token":
            self.refused(self.core + path, named("p"), 403, "not today")
        self.refused(self.maps + "/kube-root-ca.crt", None, 403, "not today", "DELETE")
        seen = {request["kind"]["kind"]: request for _, request in self.server.seen}
        self.assertEqual(seen["PodExecOptions"]["object"]["command"], ["ls"])
        self.assertIsNone(seen["ConfigMap"]["object"])

    def policy(self, kind, resources, binding, **spec):
        self.install(f"{REGISTRY}{kind}admissionpolicies", named("p", spec={
            "matchConstraints": {"resourceRules": [resources]}, **spec}))
        self.install(f"{REGISTRY}{kind}admissionpolicybindings", named("b", spec={
            "policyName": "p", "matchResources": self.scope, **binding}))

    def test_a_validating_policy_with_parameters(self):
        self.policy(
            "validating", {**rule("secrets", versions=["v1"]), "apiGroups": [""]},
            {"validationActions": ["Deny"],
             "paramRef": {"name": "limit", "parameterNotFoundAction": "Deny"}},
            paramKind={"apiVersion": "v1", "kind": "ConfigMap"},
            variables=[{"name": "most", "expression": "int(params.data.most)"}],
            validations=[
                {"expression": "size(object.metadata.name) <= variables.most",
                 "reason": "Forbidden", "messageExpression": "'over ' + string(variables.most)"},
                {"expression": "request.name != 'bad' || object.typo == 1"},
                {"expression": "namespaceObject.metadata.name == object.metadata.namespace"},
                {"expression": "authorizer.requestResource.check('get').allowed() && !authorizer"
                 ".serviceAccount('a', 'b').group('').resource('pods').check('get').allowed()"}])
        secrets = self.core + "secrets"
        self.refused(secrets, named("ok"), 422, "no params found")
        self.api.create(self.maps, named("limit", data={"most": "3"}))
        self.api.create(secrets, named("ok"))
        self.refused(secrets, named("long"), 403, "'p' with binding 'b' denied request: over 3")
        self.refused(secrets, named("bad"), 422, "no such key: typo")
        policies = REGISTRY + "validatingadmissionpolicies"
        checked = wait_for(
            "types", lambda: self.read(policies + "/p")["status"].get("typeChecking"))
        [warning] = checked["expressionWarnings"]
        self.assertEqual(warning["fieldRef"], "spec.validations[1].expression")
        self.kubectl("patch", "validatingadmissionpolicybinding/b", "-p",
                     '{"spec": {"validationActions": ["Warn"]}}')
        self.assertIn("over 3", self.kubectl("create", "secret", "generic", "long").err)
        self.refused(policies, named("q", spec={"validations": [{"expression": "1 +"}]}), 422,
                     "spec.validations[0].expression")

    def test_a_mutating_policy_changes_the_pods_of_a_deployment(self):
        def patch(expression):
            return {"patchType": "JSONPatch", "jsonPatch": {"expression": expression}}
        self.policy(
            "mutating", rule("pods", operations=["CREATE"]), {}, reinvocationPolicy="Never",
            mutations=[
                {"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": (
                    "Object{spec: Object.spec{containers: "
                    "[Object.spec.containers{name: 'main', workingDir: '/'}]}}")}},
                patch("[JSONPatch{op: 'add', path: '/metadata/annotations',"
                      " value: {'dir': object.spec.containers[0].workingDir}}]"),
                patch("[JSONPatch{op: 'test', path: '/kind', value: 'Other'},"
                      " JSONPatch{op: 'remove', path: '/metadata/annotations'}]")])
        self.deploy("web")
        [one] = wait_for("a pod", lambda: self.read(self.core + "pods")["items"])
        self.assertEqual(one["metadata"]["annotations"], {"dir": "/"})
        self.assertEqual(one["spec"]["containers"][0]["command"][0], "sh")

    def account(self, name):
        self.api.create(self.core + "serviceaccounts", named(name))
        self.kubectl("create", "rolebinding", name, "--clusterrole=cluster-admin",
                     f"--serviceaccount={self.namespace}:{name}")
        return self.kubectl("create", "token", name).out.strip()

    def test_an_aggregated_api(self):
        require_isolated_root()
        run(["ip", "address", "replace", BACKEND_ADDRESS + "/32", "dev", "lo"])
        self.server = Server(self.pair, ("0.0.0.0", 0))
        self.server.start()
        self.addCleanup(self.server.server_close)
        self.addCleanup(self.server.shutdown)
        trust = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication"
        self.api.until(trust, 200)
        self.server.tls.load_verify_locations(
            cadata=self.read(trust)["data"]["requestheader-client-ca-file"])
        self.server.tls.verify_mode = ssl.CERT_REQUIRED
        name, base = "v1beta1.metrics.k8s.io", "/apis/metrics.k8s.io/v1beta1"
        self.install(SERVICES, named(name, spec={
            "group": "metrics.k8s.io", "version": "v1beta1", "caBundle": self.bundle,
            "groupPriorityMinimum": 100, "versionPriority": 100,
            "service": {"namespace": "default", "name": "api", "port": self.server.port}}))
        wait_for("its status", lambda: "ServiceNotFound" in str(self.read(f"{SERVICES}/{name}")))
        self.assertIn("PodMetrics", str(self.read(base)))
        self.install(SERVICES, named("v1.test.dev", spec={
            "group": "test.dev", "version": "v1", "groupPriorityMinimum": 100,
            "versionPriority": 100, "service": {"namespace": "default", "name": "missing"}}))
        self.api.until("/apis/test.dev/v1", 503)
        self.refused("/apis/test.dev/v1", None, 503, "v1.test.dev", "GET")
        self.assertIn("deployments", self.kubectl("api-resources", check=False).out)
        self.create(resource("Service", "api", spec={
            "type": "ExternalName", "externalName": "localhost"}))
        wait_for("its status", lambda: "are not allowed" in str(self.read(f"{SERVICES}/{name}")))
        self.kubectl("-n", "default", "patch", "service", "api", "-p",
                     json.dumps({"spec": {"externalName": BACKEND_ADDRESS}}))
        self.kubectl("wait", "--for=condition=Available", "apiservice/" + name)
        self.api.ask("DELETE", SERVICES + "/v1.test.dev")
        self.api.until("/apis/test.dev/v1", 404)
        self.assertEqual(self.kubectl("api-resources", "--api-group=metrics.k8s.io", "-oname").out,
                         "echoes.metrics.k8s.io\n")
        user = Client(self.cluster, self.account("user"))
        echoes = f"{base}/namespaces/{self.namespace}/echoes"
        for query in "", "?watch=1":
            _, echo = user.ask("GET", echoes + query, headers={
                "X-Remote-Group": "system:masters", "Connection": "x-remote-user",
                "X-Forwarded-For": "192.0.2.1"})
            self.assertIn(["x-forwarded-for", "192.0.2.1, 127.0.0.1"], echo["headers"])
            self.assertIn("front-proxy-client", str(echo["peer"]["subject"]))
            self.assertIn(["x-remote-user", f"system:serviceaccount:{self.namespace}:user"],
                          echo["headers"])
            self.assertNotRegex(str(echo["headers"]), "masters|Bearer")
        self.assertEqual(user.ask("POST", echoes, {"a": 1}), (200, {"a": 1}))
        large = {"a": "x" * 400_000}
        self.assertEqual(user.ask("POST", echoes, large, {"Accept-Encoding": "gzip"}), (200, large))
        self.assertEqual(user.get(base + "/echoes"), 403)
        self.server.discovery = b"[1]"
        wait_for("its status", lambda: "no JSON object" in str(self.read(f"{SERVICES}/{name}")))
        self.api.ask("DELETE", f"{SERVICES}/{name}")
        wait_for("the built-in API", lambda: "PodMetrics" in str(self.read(base)))

    def test_a_flooding_client_gets_429_and_another_is_served(self):
        flooder, other = self.account("flooder"), self.account("other")
        self.install(FLOWS + "flowschemas", named("narrow", spec={
            "priorityLevelConfiguration": {"name": "narrow"},
            "distinguisherMethod": {"type": "ByUser"}, "rules": [{
                "subjects": [{"kind": "ServiceAccount",
                              "serviceAccount": {"namespace": self.namespace, "name": "*"}}],
                "resourceRules": [{"verbs": ["create"], "apiGroups": ["*"], "resources": ["*"],
                                   "namespaces": ["*"]}]}]}))
        self.kubectl("wait", "--for=condition=Dangling", "flowschema/narrow")
        self.install(FLOWS + "prioritylevelconfigurations", named("narrow", spec={
            "type": "Limited", "limited": {
                "nominalConcurrencyShares": 1, "borrowingLimitPercent": 0, "limitResponse": {
                    "type": "Queue",
                    "queuing": {"queues": 10000, "handSize": 2, "queueLengthLimit": 2}}}}))
        self.kubectl("wait", "--for=condition=Dangling=False", "flowschema/narrow")
        self.hook("slow", self.hang)

        def create(token):
            return Client(self.cluster, token).ask("POST", self.maps + "?dryRun=All", named("m"))[0]
        with ThreadPoolExecutor(11) as pool:
            # Three seats and four places in the queues.
            flood = as_completed([pool.submit(create, flooder) for _ in range(10)])
            self.assertEqual([next(flood).result() for _ in range(3)], [429] * 3)
            self.assertEqual(Client(self.cluster, other).get(self.maps), 200)
            polite = pool.submit(create, other)
            wait_for("five waiting requests", lambda:
                     b'inqueue_requests{priority_level="narrow"} 5' in self.read("/metrics"))
            self.gate.set()
            self.assertEqual([one.result() for one in [polite, *flood]], [201] * 8)
        self.assertEqual(self.api.ask("DELETE", FLOWS + "flowschemas/catch-all")[0], 200)
        self.api.until(FLOWS + "flowschemas/catch-all", 200)

    def test_a_flood_of_long_lists_gets_429_and_another_client_is_served(self):
        flooder, other = self.account("flooder"), self.account("other")
        self.addCleanup(self.api.ask, "DELETE", self.maps)
        # More than the socket buffers hold, so that a list that is not read stays unfinished.
        for number in range(600):
            self.api.create(self.maps, named(f"m{number}", data={"a": "x" * 20_000}))
        readers = [Client(self.cluster, flooder) for _ in range(32)]
        unread = []
        for reader in readers:
            reader.connection.request("GET", self.maps, headers=reader.headers)
            unread.append(reader.connection.getresponse())
            self.addCleanup(unread[-1].close)
        self.assertEqual({one.status for one in unread}, {200})
        last = Client(self.cluster, flooder)
        self.assertEqual(last.get(self.maps), 429)
        self.assertEqual(last.get(self.maps + "?limit=5"), 200)
        self.assertEqual(Client(self.cluster, other).get(self.maps), 200)
        unread[0].close()
        readers[0].connection.close()
        last.until(self.maps, 200)
