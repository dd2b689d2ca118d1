"""RBAC, tokens, reviews, impersonation, certificates, the audit log and Secret encryption."""

import base64
import json
import os
import pathlib
import unittest

from api_client import Client, signing_request
from cluster import Cluster, wait_for
from pods import IDLE, PodTools, container, pod

CORE = "/api/v1/namespaces/default"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
CSRS = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
AUTHN = "/apis/authentication.k8s.io/v1"
POLICY = """
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- {level: Metadata, namespaces: [audited], resources: [{resources: [secrets]}]}
- {level: RequestResponse, namespaces: [audited]}
"""


def named(name, **fields):
    return {"metadata": {"name": name}, **fields}


def rule(verbs, resources, group="", **fields):
    return {"verbs": verbs.split(), "apiGroups": [group], "resources": resources.split(), **fields}


def binding(name, role, account, kind="Role"):
    return named(name, roleRef={"kind": kind, "name": role},
                 subjects=[{"kind": "ServiceAccount", "name": account, "namespace": "default"}])


def token_secret(name, account):
    return {"type": "kubernetes.io/service-account-token", "metadata": {
        "name": name, "annotations": {"kubernetes.io/service-account.name": account}}}


def filled_token(admin, name):
    data = wait_for("a token", lambda: admin.ask("GET", f"{CORE}/secrets/{name}")[1].get("data"))
    return base64.b64decode(data["token"]).decode()


class Access(PodTools, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.folder = pathlib.Path(cls.cluster.scratch)
        (cls.folder / "policy.yaml").write_text(POLICY)
        cls.cluster.flags += [f"--audit-log-path={cls.folder}/audit.log",
                              f"--audit-policy-file={cls.folder}/policy.yaml"]
        cls.cluster.up()

    def setUp(self):
        self.admin = Client(self.cluster, admin=True)

    def token(self, name, **spec):
        path = f"{CORE}/serviceaccounts/{name}/token"
        return self.admin.create(path, {"spec": spec})["status"]["token"]

    def account(self, name, *rules, kind="Role"):
        self.admin.create(CORE + "/serviceaccounts", named(name))
        scope = RBAC + ("/namespaces/default/" if kind == "Role" else "/cluster")
        self.admin.create(scope + "roles", named(name, rules=rules))
        self.admin.create(scope + "rolebindings", binding(name, name, name, kind))
        return Client(self.cluster, self.token(name))

    def routes(self):
        """The discovery paths, and every method and path of the resources that they list."""
        groups = self.admin.ask("GET", "/apis")[1]["groups"]
        roots = ["/api/v1", *("/apis/" + v["groupVersion"] for g in groups for v in g["versions"])]
        routes = []
        for root in roots:
            for resource in self.admin.ask("GET", root)[1]["resources"]:
                plural, _, part = resource["name"].partition("/")
                base = f"{root}{'/namespaces/default' * resource['namespaced']}/{plural}"
                routes += [(method, f"{base}/x/{part}".rstrip("/"))
                           for method in ("GET", "PUT", "PATCH", "DELETE")]
                routes += [("POST", f"{base}/x/{part}")] if part else [
                    ("GET", base), ("POST", base), ("DELETE", base),
                    ("GET", f"{root}/{plural}?watch=1&timeoutSeconds=1")]
        return roots, routes

    def test_an_empty_account_uid_does_not_delete_a_token_secret(self):
        self.admin.create(f"{CORE}/secrets", token_secret("blank", "default"))
        filled_token(self.admin, "blank")
        path = f"{CORE}/secrets/blank"
        secret = self.admin.ask("GET", path)[1]
        secret["metadata"]["annotations"]["kubernetes.io/service-account.uid"] = ""
        del secret["data"]["ca.crt"]
        self.assertEqual(self.admin.ask("PUT", path, secret)[0], 200)
        wait_for("the CA to return",
                 lambda: "ca.crt" in self.admin.ask("GET", path)[1].get("data", {}))

    def test_every_route_refuses_anonymous_and_unprivileged_users(self):
        roots, routes = self.routes()
        self.assertGreater(len(routes), 500)
        public = ["/healthz", "/livez", "/readyz", "/version"]
        known = [*roots, "/api", "/apis", "/openapi/v3", "/openid/v1/jwks",
                 "/.well-known/openid-configuration"]
        closed = ["/", "/metrics", "//metrics", "/unknown", CORE + "/pods/x/proxy/healthz"]
        routes += [(method, path) for path in public + known + closed for method in ("GET", "POST")]
        reviews = {("POST", path) for method, path in routes
                   if method == "POST" and "/selfsubject" in path}
        self.assertEqual(len(reviews), 3)
        for client, paths, others in [(Client(self.cluster), public, set()),
                                      (self.account("nobody"), public + known, reviews)]:
            served = {route for route in routes if client.ask(*route)[0] != 403}
            self.assertEqual(served, {("GET", path) for path in paths} | others)

    def test_history_and_dashboard_routes_refuse_them_too(self):
        anonymous, nobody = Client(self.cluster), self.account("stranger")
        target = "?resource=namespaces&name=default"
        namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "theirs"}}
        for route in [("GET", "/martlet/v1/history" + target),
                      ("POST", "/martlet/v1/undo" + target),
                      ("POST", "/martlet/v1/rewind?namespace=default&to=now"),
                      ("GET", "/martlet/v1/changes"),
                      ("POST", "/martlet/v1/apply", namespace),
                      ("GET", "/dashboard/api/store"), ("GET", "/dashboard/api/store/sizes")]:
            self.assertEqual((anonymous.ask(*route)[0], nobody.ask(*route)[0]), (401, 403), route)
        for path in "/martlet/v1/diff?from=1", "/martlet/v1/deleted":
            self.assertEqual(anonymous.get(path), 401)
            self.assertEqual(nobody.ask("GET", path)[1].get("items", []), [])

    @unittest.skipUnless(os.getuid() == 0, "mounts and Services need root")
    def test_a_pod_gets_exactly_its_role(self):
        self.account("app", rule("list", "configmaps"))
        script = """cd /var/run/secrets/kubernetes.io/serviceaccount; own=$(cat namespace)
            ask() { curl -sS --noproxy '*' --retry 9 --retry-all-errors --connect-timeout 5 \
                -o /dev/null -w '%{http_code} ' --cacert ca.crt -X $1 \
                -H "Authorization: Bearer $(cat token)" \
                https://$KUBERNETES_SERVICE_HOST/api/v1/namespaces/$2; }
            ask GET $own/configmaps; ask GET $own/secrets; ask DELETE $own/configmaps/x
            ask GET kube-system/configmaps; cat token"""
        self.create(pod("caller", container(script), serviceAccountName="app"))
        *codes, token = self.output("caller").split()[-5:]
        self.assertEqual(codes, ["200", "403", "403", "403"])
        review = self.admin.create(AUTHN + "/tokenreviews", {"spec": {"token": token}})
        self.assertEqual(
            review["status"]["user"]["extra"]["authentication.kubernetes.io/node-name"], ["node-1"])
        self.cluster.kubectl("delete", "pod", "caller")
        Client(self.cluster, token).until("/api", 401)

    def test_bad_tokens_get_401(self):
        client = self.account("holder")
        header, claims, signature = self.token("holder").split(".")
        foreign = self.token("holder", audiences=["vault"])
        for token in ["x", "..", f"{header}.{claims}.", f"eyJhbGciOiJub25lIn0.{claims}.", foreign,
                      f"{header}.{self.token('holder').split('.')[1]}.{signature}"]:
            self.assertEqual(Client(self.cluster, token).get("/api"), 401, token)
        review = {"spec": {"token": foreign, "audiences": ["other", "vault"]}}
        self.assertEqual(
            self.admin.create(AUTHN + "/tokenreviews", review)["status"]["audiences"], ["vault"])
        for seconds in (599, 2**63 - 1):
            self.assertEqual(self.admin.ask("POST", CORE + "/serviceaccounts/holder/token",
                                            {"spec": {"expirationSeconds": seconds}})[0], 422)
        offer = base64.urlsafe_b64encode(self.token("holder").encode()).decode().rstrip("=")
        self.assertEqual(Client(self.cluster).get("/api", {
            "Sec-WebSocket-Protocol": "a, base64url.bearer.authorization.k8s.io." + offer}), 200)

        self.admin.create(CORE + "/secrets", token_secret("lasting", "holder"))
        lasting = Client(self.cluster, filled_token(self.admin, "lasting"))
        self.assertEqual((client.get("/api"), lasting.get("/api")), (200, 200))
        self.admin.ask("DELETE", CORE + "/serviceaccounts/holder")
        self.admin.create(CORE + "/serviceaccounts", named("holder"))
        client.until("/api", 401)
        lasting.until("/api", 401)
        self.admin.until(CORE + "/secrets/lasting", 404)

    def test_names_subresources_and_revocation(self):
        client = self.account(
            "narrow", rule("get list patch", "configmaps", resourceNames=["one"]),
            rule("get", "pods pods/exec nodes"))
        select = "/configmaps?fieldSelector=metadata.name"
        for path, status in {
                "/configmaps/one": 404, "/configmaps/two": 403, "/configmaps": 403,
                select + "=one": 200, select + "!=one": 403, "/pods/x": 404, "/pods/x/log": 403,
                "/pods/x/exec": 403, "/nodes/node-1": 403}.items():
            self.assertEqual(client.get(CORE + path), status, path)
        status, answer = client.ask(
            "PATCH", CORE + "/configmaps/one?fieldManager=m",
            named("one", apiVersion="v1", kind="ConfigMap"),
            {"Content-Type": "application/apply-patch+yaml"})
        self.assertEqual(status, 403, answer)
        self.admin.ask("DELETE", RBAC + "/namespaces/default/rolebindings/narrow")
        client.until(CORE + "/pods/x", 403)

    def test_nobody_grants_more_than_they_hold(self):
        group = "rbac.authorization.k8s.io"
        client = self.account(
            "granter", rule("create", "roles rolebindings", group), rule("get", "pods"),
            rule("bind", "clusterroles", group, resourceNames=["view"]))
        for plural, body, status in [
                ("roles", named("same", rules=[rule("get", "pods")]), 201),
                ("roles", named("more", rules=[rule("*", "pods")]), 403),
                ("rolebindings", binding("same", "same", "x"), 201),
                ("rolebindings", binding("later", "missing", "x"), 404),
                ("rolebindings", binding("all", "cluster-admin", "x", "ClusterRole"), 403),
                ("rolebindings", binding("view", "view", "x", "ClusterRole"), 201)]:
            answer = client.ask("POST", f"{RBAC}/namespaces/default/{plural}", body)
            self.assertEqual(answer[0], status, answer)

    def test_aggregation_and_access_reviews(self):
        kubectl = self.cluster.kubectl
        kubectl("create", "rolebinding", "ann", "--clusterrole=admin", "--user=ann")
        role = named("widgets", rules=[rule("get", "widgets", "example.com")])
        role["metadata"]["labels"] = {"rbac.authorization.k8s.io/aggregate-to-view": "true"}
        self.admin.create(RBAC + "/clusterroles", role)
        wait_for("a rule", lambda: "widgets" in kubectl("auth", "can-i", "--list", "--as=ann").out)
        question = ["auth", "can-i", "create", "deployments", "--as=ann"]
        self.assertEqual(kubectl(*question).out, "yes\n")
        self.assertEqual(kubectl(*question, "-nkube-system", check=False).out, "no\n")

    def test_pretty_indents_an_object_a_long_list_and_an_error(self):
        def read(path, **headers):
            self.admin.connection.request("GET", path, headers=headers)
            return self.admin.connection.getresponse().read()

        self.admin.create("/api/v1/namespaces", named("pretty"))
        maps = "/api/v1/namespaces/pretty/configmaps"
        for number in range(30):
            self.admin.create(maps, named(f"m{number}", data={"a": '{"b":[' * 10_000}))
        selected = maps + "?fieldSelector=metadata.name!%3Dkube-root-ca.crt&"
        for path in maps + "/m0?", maps + "/absent?", "/apis?", "/api/v1?", selected:
            indented = read(path + "pretty=true").decode()
            self.assertEqual(indented.strip(), json.dumps(json.loads(indented), indent=2))
            compact = read(path + "pretty=false")
            self.assertNotIn(b"\n ", compact)
            self.assertEqual(json.loads(compact).get("items"), json.loads(indented).get("items"))
        self.assertEqual(len(json.loads(indented)["items"]), 30)
        self.assertEqual(read(maps + "/m0?pretty=true", Accept="application/yaml"),
                         read(maps + "/m0", Accept="application/yaml"))

    def test_impersonation_needs_a_permission_for_each_part(self):
        client = self.account(
            "actor", rule("impersonate", "users", resourceNames=["bo"]), kind="ClusterRole")
        bo = {"Impersonate-User": "bo"}
        self.assertEqual(client.ask("POST", AUTHN + "/selfsubjectreviews", {}, bo)[1]["status"],
                         {"userInfo": {"username": "bo", "groups": ["system:authenticated"]}})
        for part in ("User", "Group", "Uid", "Extra-Scope"):
            self.assertEqual(client.get("/api", {**bo, "Impersonate-" + part: "other"}), 403)
        self.assertEqual(self.admin.get("/api", {"Impersonate-Group": "g"}), 400)

    def test_constrained_impersonation_allows_only_the_named_actions(self):
        self.cluster.kubectl("create", "rolebinding", "cy", "--clusterrole=edit", "--user=cy")
        client = self.account(
            "deputy",
            rule("impersonate:user-info", "users", "authentication.k8s.io", resourceNames=["cy"]),
            rule("impersonate-on:user-info:list", "configmaps nodes"),
            rule("impersonate-on:user-info:get", "pods/exec"), kind="ClusterRole")
        cy = {"Impersonate-User": "cy"}
        self.assertEqual(client.get(CORE + "/configmaps", cy), 200)
        for path in CORE + "/secrets", CORE + "/pods/a/exec?command=id", "/api/v1/nodes":
            self.assertEqual(client.get(path, cy), 403, path)
        for headers in {}, {"Impersonate-User": "bo"}, {**cy, "Impersonate-Group": "other"}:
            self.assertEqual(client.get(CORE + "/configmaps", headers), 403, headers)
        for headers, verb in (cy, "impersonate-on:user-info:list"), (
                {"Impersonate-User": "bo"}, "impersonate"):
            self.assertIn(f"cannot {verb} resource",
                          client.ask("GET", CORE + "/secrets", None, headers)[1]["message"])

    def request_certificate(self, client, name, subject, signer="kube-apiserver-client"):
        pem = signing_request(f"{self.folder}/{name}.key", subject)
        return client.ask("POST", CSRS, named(name, spec={
            "request": base64.b64encode(pem.encode()).decode(), "username": "somebody-else",
            "signerName": "kubernetes.io/" + signer, "usages": ["client auth"]}))

    def certified_user(self, name):
        issued = wait_for("a certificate", lambda: self.admin.ask(
            "GET", f"{CSRS}/{name}")[1]["status"].get("certificate"))
        (self.folder / f"{name}.crt").write_bytes(base64.b64decode(issued))
        client = Client(self.cluster, pair=[f"{self.folder}/{name}.{e}" for e in ("crt", "key")])
        return client.create(AUTHN + "/selfsubjectreviews", {})["status"]["userInfo"]

    def test_an_approved_request_gives_a_working_certificate(self):
        client = self.account("asker", rule("create update", "*", "certificates.k8s.io"),
                              kind="ClusterRole")
        request = self.request_certificate(client, "cy", "/O=dev/CN=cy")[1]
        self.assertEqual(request["spec"]["username"], "system:serviceaccount:default:asker")
        request["status"] = {"conditions": [{"type": "Approved", "status": "True"}]}
        self.assertEqual(client.ask("PUT", CSRS + "/cy/approval", request)[0], 403)
        self.cluster.kubectl("certificate", "approve", "cy")
        self.assertEqual(self.certified_user("cy"),
                         {"username": "cy", "groups": ["dev", "system:authenticated"]})
        self.assertEqual(self.request_certificate(client, "m", "/O=system:masters/CN=m")[0], 403)

    def test_a_node_gets_only_its_own_credentials(self):
        base = self.cluster.directory + "/pki/node-1"
        node = Client(self.cluster, pair=(base + ".crt", base + ".key"))
        stranger = self.account(
            "impostor", rule("create", "certificatesigningrequests", "certificates.k8s.io"),
            kind="ClusterRole")
        for client, name, status in [(node, "node-0", 403), (stranger, "node-0", 201),
                                     (node, "node-1", 201)]:
            answer = self.request_certificate(
                client, name, "/O=system:nodes/CN=system:node:" + name,
                "kube-apiserver-client-kubelet")
            self.assertEqual(answer[0], status, answer)
        self.assertEqual(self.certified_user("node-1")["username"], "system:node:node-1")
        self.assertEqual(self.admin.ask("GET", CSRS + "/node-0")[1]["status"], {})
        other = self.admin.create(CORE + "/pods", pod("far", container("true"), nodeName="node-0"))
        reference = {"kind": "Pod", "name": "far", "uid": other["metadata"]["uid"]}
        for spec in ({}, {"boundObjectRef": reference}):
            self.assertEqual(
                node.ask("POST", CORE + "/serviceaccounts/default/token", {"spec": spec})[0], 403)
        self.assertEqual(node.get(CORE + "/secrets"), 403)

    def test_the_audit_log_follows_its_policy(self):
        self.admin.create("/api/v1/namespaces", {"metadata": {
            "name": "audited", "labels": {"pod-security.kubernetes.io/audit": "restricted"}}})
        base = "/api/v1/namespaces/audited"
        self.admin.create(base + "/pods?dryRun=All", pod("loose", container("true")))
        self.cluster.kubectl("-naudited", "create", "secret", "generic", "s", "--from-literal=a=b")
        self.admin.get(base + "/pods", {"Impersonate-User": "di"})
        Client(self.cluster, "wrong").get(base + "/pods")
        events = list(map(json.loads, (self.folder / "audit.log").read_text().splitlines()))
        self.assertEqual([one["responseStatus"]["code"] for one in events], [201, 201, 403, 401])
        loose, secret, refused, _ = events
        self.assertIn("pod-security.kubernetes.io/audit-violations", loose["annotations"])
        self.assertEqual(loose["responseObject"]["metadata"]["name"], "loose")
        self.assertEqual(secret["objectRef"]["name"], "s")
        self.assertFalse({"requestObject", "responseObject"} & set(secret))
        self.assertEqual(refused["sourceIPs"], ["127.0.0.1"])
        self.assertEqual(refused["user"]["username"], "kubernetes-admin")
        self.assertEqual(refused["impersonatedUser"]["username"], "di")

        self.admin.create(base + "/pods", pod("shell", container(IDLE)))
        self.addCleanup(self.cluster.kubectl, "-naudited", "delete", "pod", "shell", "--now")
        self.cluster.kubectl("-naudited", "wait", "pod/shell", "--for=condition=Ready")
        self.cluster.kubectl("-naudited", "exec", "shell", "--", "true")

        def stages():
            lines = (self.folder / "audit.log").read_text().splitlines()
            return [(one["stage"], one.get("responseStatus", {}).get("code"))
                    for one in map(json.loads, lines)
                    if one["objectRef"].get("subresource") == "exec"]

        wait_for("the end of the exec", lambda: len(stages()) == 2)
        self.assertEqual(stages(), [("ResponseStarted", None), ("ResponseComplete", 101)])


class Restarts(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(replicas=1, nodes=0)
        self.addCleanup(self.cluster.close)

    def restart(self, *flags):
        self.cluster.stop()
        self.cluster.flags = flags
        self.cluster.up()
        return Client(self.cluster, admin=True)

    def stored(self, name):
        found = self.cluster.etcdctl("get", "/registry/secrets/default/" + name, "-wjson").out
        return base64.b64decode(json.loads(found)["kvs"][0]["value"])

    def test_encryption_rotation_and_default_roles(self):
        admin = self.restart()
        admin.create(CORE + "/secrets", named("old", data={"word": "cGx1bXBsdW1z"}))
        self.assertIn(b"cGx1bXBsdW1z", self.stored("old"))
        admin.ask("DELETE", RBAC + "/clusterrolebindings/system:discovery")
        role = admin.ask("GET", RBAC + "/clusterroles/system:kube-scheduler")

        admin = self.restart("--secrets-encryption")
        self.assertEqual(admin.ask("GET", RBAC + "/clusterroles/system:kube-scheduler"), role)
        wait_for("encryption", lambda: b"cGx1bXBsdW1z" not in self.stored("old"))
        admin.create(CORE + "/secrets", token_secret("new", "default"))
        token = filled_token(admin, "new")
        before = self.stored("old")
        self.assertNotIn(b"metadata", self.stored("new"))

        keys = pathlib.Path(self.cluster.directory, "pki/secrets.keys")
        first = keys.read_bytes()
        self.cluster.stop()
        keys.unlink()
        self.cluster.start()
        wait_for("the error", lambda: "secrets.keys is missing" in self.cluster.logs())
        keys.write_bytes(base64.b64encode(os.urandom(32)) + b"\n" + first)
        admin = self.restart()
        wait_for("the new key's ID", lambda: self.stored("old")[16:20] != before[16:20])
        self.assertEqual(admin.ask("GET", CORE + "/secrets/old")[1]["data"]["word"], "cGx1bXBsdW1z")
        self.assertEqual(Client(self.cluster, token).get("/api"), 200)

    def test_a_bad_audit_policy_is_named(self):
        path = pathlib.Path(self.cluster.scratch, "policy.yaml")
        path.write_text(POLICY + "- {level: None, user: [x]}")
        with self.assertRaisesRegex(AssertionError, r'policy.yaml: rules\[2\]: unknown field'):
            self.restart(f"--audit-log-path={path}.log", f"--audit-policy-file={path}")
        self.assertIsNotNone(self.cluster.process.poll())
