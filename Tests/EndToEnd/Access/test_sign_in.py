"""Users of an OIDC provider, and webhooks that authenticate and authorize."""

import json
import os
import pathlib
import tempfile
import time
import unittest

from api_client import Client
from browser import chromium, keep_addresses_stable, new_page
from cluster import KUBECTL, MARTLET, Cluster, run, wait_for
from identity_provider import CLIENT, SECRET, Key, Provider, encode

VERSION = "apiserver.config.k8s.io/v1"
MAPS = "/api/v1/namespaces/default/configmaps"
SERVICES = "/api/v1/namespaces/default/services"


def review(client):
    return client.ask(
        "POST",
        "/apis/authentication.k8s.io/v1/selfsubjectreviews",
        {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"},
    )


class WithProvider(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.provider = Provider(cls.folder + "/provider")
        cls.addClassCleanup(cls.provider.close)

    def user(self, token):
        status, answer = review(Client(self.cluster, token))
        self.assertEqual(status, 201, answer)
        return answer["status"]["userInfo"]

    def refusal(self, token):
        status, answer = review(Client(self.cluster, token))
        self.assertEqual(status, 401, answer)
        return answer["message"]


class ConfigurationFiles(WithProvider):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        keep_addresses_stable()
        provider = cls.provider
        webhook = {
            "timeout": "20s",
            "subjectAccessReviewVersion": "v1",
            "failurePolicy": "NoOpinion",
            "matchConditionSubjectAccessReviewVersion": "v1",
            "matchConditions": [
                {"expression": "has(request.resourceAttributes)"},
                {"expression": "!request.user.startsWith('system:')"},
            ],
            "connectionInfo": {
                "type": "KubeConfigFile",
                "kubeConfigFile": provider.kubeconfig("permit"),
            },
        }
        chain = provider.maker.write(
            "chain.yaml",
            json.dumps(
                {
                    "apiVersion": VERSION,
                    "kind": "AuthorizationConfiguration",
                    "authorizers": [
                        {"type": "Node", "name": "node"},
                        {"type": "Webhook", "name": "w", "webhook": webhook},
                        {"type": "RBAC", "name": "rbac"},
                    ],
                }
            ),
        )
        cls.cluster = Cluster(
            replicas=1,
            nodes=0,
            flags=[
                "--authentication-config",
                cls.configure(),
                "--authorization-config",
                chain,
                "--authentication-token-webhook-config-file",
                provider.kubeconfig("authenticate"),
                "--dashboard-oidc-client-secret-file",
                provider.maker.write("secret", SECRET + "\n"),
            ],
        )
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        cls.cluster.kubectl("create", "clusterrole", "maps", "--verb=*", "--resource=configmaps")
        cls.cluster.kubectl(
            "create", "clusterrolebinding", "dev", "--clusterrole=maps", "--group=oidc:dev"
        )

    @classmethod
    def configure(cls, prefix="oidc:"):
        issuer = {
            "url": cls.provider.url,
            "audiences": [CLIENT],
            "certificateAuthority": pathlib.Path(cls.provider.authority[0]).read_text(),
        }
        path = cls.provider.maker.write(
            "next.yaml",
            json.dumps(
                {
                    "apiVersion": VERSION,
                    "kind": "AuthenticationConfiguration",
                    "anonymous": {"enabled": True, "conditions": [{"path": "/livez"}]},
                    "jwt": [
                        {
                            "issuer": issuer,
                            "claimValidationRules": [
                                {"claim": "hd", "requiredValue": "example.com"},
                                {
                                    "expression": "!has(claims.locked)",
                                    "message": "the account is locked",
                                },
                            ],
                            "claimMappings": {
                                "username": {"claim": "email", "prefix": ""},
                                "uid": {"expression": "'u' + claims.sub"},
                                "groups": {"claim": "groups", "prefix": prefix},
                                "extra": [
                                    {
                                        "key": "example.com/tenant",
                                        "valueExpression": "claims.?tenant.orValue('')",
                                    }
                                ],
                            },
                            "userValidationRules": [
                                {
                                    "expression": "!user.username.startsWith('system:')",
                                    "message": "reserved name",
                                }
                            ],
                        }
                    ],
                }
            ),
        )
        os.replace(path, cls.folder + "/authentication.yaml")
        return cls.folder + "/authentication.yaml"

    def test_kubectl_works_with_a_token(self):
        command = [
            KUBECTL,
            "--kubeconfig=/dev/null",
            "--cache-dir",
            self.folder,
            f"--server=https://127.0.0.1:{self.cluster.api_port}",
            "--token",
            self.provider.token(),
            "--certificate-authority",
            self.cluster.directory + "/pki/api-ca.crt",
        ]
        self.assertIn("ann@example.com", run([*command, "auth", "whoami"]).out)
        run([*command, "create", "configmap", "mine"])
        self.assertIn(
            'User "ann@example.com" cannot list resource "nodes"',
            run([*command, "get", "nodes"], check=False).err,
        )

    def test_claims_become_the_user(self):
        for key in self.provider.keys:
            self.assertEqual(
                self.user(self.provider.token(key, tenant="t", aud=["x", CLIENT])),
                {
                    "username": "ann@example.com",
                    "uid": "u1234",
                    "extra": {"example.com/tenant": ["t"]},
                    "groups": ["oidc:dev", "system:authenticated"],
                },
            )

    def test_bad_tokens_get_401_with_the_cause(self):
        token, now = self.provider.token, int(time.time())
        stranger = Key(self.provider.maker, "ES256")
        stranger.id = self.provider.keys[1].id
        head, _, signature = token().split(".")
        for cause, bad in [
            ("has expired", token(exp=now - 1)),
            ("no expiry", token(exp=None)),
            ("not valid yet", token(nbf=now + 3600)),
            ("another audience", token(aud="other")),
            ("another audience", token(aud=None)),
            ("identity providers", token(iss="https://other.test")),
            ("accepted algorithm", f"{encode({'alg': 'none'})}.{encode(self.provider.claims())}."),
            (
                "accepted algorithm",
                f"{encode({'alg': 'HS256'})}.{encode(self.provider.claims())}.{signature}",
            ),
            ("not signed by its issuer", token(stranger)),
            (
                "not signed by its issuer",
                f"{head}.{encode(self.provider.claims(sub='1'))}.{signature}",
            ),
            ("claim hd", token(hd="other.test")),
            ("account is locked", token(locked=True)),
            ("not verified", token(email_verified=False)),
            ("no user name", token(email=None)),
            ("reserved name", token(email="system:admin")),
            ("not strings", token(groups=[1])),
        ]:
            self.assertIn(cause, self.refusal(bad))

    def test_a_new_key_works_at_once_and_a_withdrawn_one_stops(self):
        new = Key(self.provider.maker, "ES256")
        self.provider.keys.append(new)
        self.assertEqual(self.user(self.provider.token(new))["uid"], "u1234")
        self.provider.keys[-1] = Key(self.provider.maker, "ES256")
        self.assertEqual(self.user(self.provider.token(self.provider.keys[-1]))["uid"], "u1234")
        self.assertIn("not signed", self.refusal(self.provider.token(new, sub="later")))

    def test_a_provider_that_is_down_stops_nobody_else(self):
        self.user(self.provider.token())
        self.cluster.kubectl("create", "serviceaccount", "robot")
        self.provider.is_down = True
        self.addCleanup(setattr, self.provider, "is_down", False)
        account = self.cluster.kubectl("create", "token", "robot").out.strip()
        self.assertEqual(self.user(account)["username"], "system:serviceaccount:default:robot")
        self.assertEqual(Client(self.cluster, admin=True).get(MAPS), 200)
        ann = Client(self.cluster, self.provider.token(sub="during"))
        self.assertEqual(ann.get(MAPS), 200)
        self.assertEqual(ann.get("/api/v1/nodes"), 500)
        self.assertIn(
            "cannot be reached",
            self.refusal(self.provider.token(Key(self.provider.maker, "ES256"))),
        )

    def test_status_names_a_provider_that_does_not_answer(self):
        def status():
            return run([MARTLET, "status", "--data-dir", self.cluster.directory], check=False)

        self.provider.is_down = True
        self.addCleanup(setattr, self.provider, "is_down", False)
        failed = status()
        self.assertEqual(failed.code, 1)
        self.assertIn(f"OIDC provider {self.provider.url}: ", failed.out)
        self.provider.is_down = False
        self.assertNotIn("providers", status().out)

    def test_webhooks_authenticate_allow_and_deny(self):
        self.assertEqual(
            self.user("opaque"),
            {
                "username": "bob",
                "extra": {"site": ["a"]},
                "groups": ["ops", "system:authenticated"],
            },
        )
        self.refusal("unknown")
        bob = Client(self.cluster, "opaque")
        self.assertEqual((bob.get(SERVICES), bob.get(MAPS)), (200, 403))
        asked = len(self.provider.reviews)
        self.assertEqual(
            self.provider.reviews[-1]["spec"]["resourceAttributes"],
            {
                "namespace": "default",
                "verb": "list",
                "group": "",
                "version": "v1",
                "resource": "configmaps",
                "subresource": "",
                "name": "",
            },
        )
        self.assertEqual((bob.get(SERVICES), bob.get("/api")), (200, 200))
        self.assertEqual(len(self.provider.reviews), asked)
        status, answer = Client(self.cluster, self.provider.token()).ask("GET", MAPS + "/forbidden")
        self.assertEqual((status, answer["message"][-14:]), (403, ": not that one"))
        self.assertEqual(
            self.cluster.kubectl("auth", "can-i", "list", "services", "--as=bob").out, "yes\n"
        )

    def test_anonymous_requests_reach_only_the_listed_paths(self):
        self.assertEqual(
            [Client(self.cluster).get(path) for path in ("/livez", "/version")], [200, 401]
        )

    def test_the_file_is_reloaded_unless_it_is_invalid(self):
        def group():
            return self.user(self.provider.token())["groups"][0]

        self.configure(prefix="new:")
        wait_for("the new prefix", lambda: group() == "new:dev")
        self.configure(prefix=None)
        wait_for("a warning", lambda: "groups.prefix is required" in self.cluster.logs())
        self.assertEqual(group(), "new:dev")
        self.configure()
        wait_for("the old prefix", lambda: group() == "oidc:dev")

    def test_the_dashboard_signs_in_through_the_provider(self):
        self.user(self.provider.token())
        with chromium() as browser:
            page = new_page(browser)
            origin = f"https://127.0.0.1:{self.cluster.api_port}"
            page.goto(origin + "/dashboard/?code=1&state=made-up")
            page.get_by_text("This sign-in was not begun here.").wait_for()
            page.goto(origin + "/dashboard/#/r/configmaps")
            page.get_by_role("button", name="Continue with 127.0.0.1").click()
            page.locator("aside footer").get_by_text("ann@example.com").wait_for()
            self.assertEqual(page.url, origin + "/dashboard/#/r/configmaps")
            wait_for(
                "a renewed token",
                lambda: (
                    self.user(page.evaluate("sessionStorage.token"))["extra"][
                        "authentication.kubernetes.io/credential-id"
                    ]
                    == ["JTI=renewed"]
                ),
                every=1,
            )


class Flags(WithProvider):
    def test_the_flags_of_kube_apiserver_and_a_provider_that_starts_late(self):
        self.provider.is_down = True
        self.cluster = Cluster(
            replicas=1,
            nodes=0,
            flags=[
                "--oidc-issuer-url",
                self.provider.url,
                "--oidc-client-id",
                CLIENT,
                "--oidc-ca-file",
                self.provider.authority[0],
                "--oidc-groups-claim=groups",
                "--oidc-required-claim=hd=example.com",
                "--anonymous-auth=false",
                "--authorization-mode=Node,RBAC,Webhook",
                "--authorization-webhook-cache-unauthorized-ttl=0s",
                "--authorization-webhook-config-file",
                self.provider.kubeconfig("permit"),
            ],
        )
        self.addCleanup(self.cluster.close)
        self.cluster.up()
        self.assertIn("cannot be reached", self.refusal(self.provider.token()))
        self.provider.is_down = False
        self.assertEqual(
            self.user(self.provider.token()),
            {"username": self.provider.url + "#1234", "groups": ["dev", "system:authenticated"]},
        )
        self.assertIn(
            "accepted algorithm", self.refusal(self.provider.token(self.provider.keys[1]))
        )
        self.assertIn("claim hd", self.refusal(self.provider.token(hd=None)))
        self.assertEqual(Client(self.cluster).get("/livez"), 401)
        ann = Client(self.cluster, self.provider.token())
        self.assertEqual((ann.get(MAPS), ann.get(MAPS)), (403, 403))
        self.assertEqual([one["spec"]["group"][0] for one in self.provider.reviews], ["dev", "dev"])

    def test_bad_settings_stop_the_start_with_their_cause(self):
        def file(kind, **content):
            text = json.dumps(
                {"apiVersion": VERSION, "kind": kind.capitalize() + "Configuration", **content}
            )
            return [f"--{kind}-config", self.provider.maker.write(str(hash(text)), text)]

        issuer = {"url": "https://a.test", "audiences": ["a"]}
        name = {"username": {"claim": "sub", "prefix": ""}}
        for cause, flags in [
            (
                "jwt[0].issuer.url must be an https URL",
                file(
                    "authentication",
                    jwt=[{"issuer": {**issuer, "url": "http://a.test"}, "claimMappings": name}],
                ),
            ),
            (
                "jwt[0].claimMapping is not a supported field",
                file("authentication", jwt=[{"issuer": issuer, "claimMapping": name}]),
            ),
            (
                "username.expression does not compile",
                file(
                    "authentication",
                    jwt=[{"issuer": issuer, "claimMappings": {"username": {"expression": "x"}}}],
                ),
            ),
            (
                "must use claims.email_verified",
                file(
                    "authentication",
                    jwt=[
                        {
                            "issuer": issuer,
                            "claimMappings": {"username": {"expression": "claims.email"}},
                        }
                    ],
                ),
            ),
            (
                "webhook.timeout is required",
                file("authorization", authorizers=[{"type": "Webhook", "name": "w"}]),
            ),
            ("No such file", ["--authorization-config", self.folder + "/missing"]),
            ("needs --oidc-client-id", ["--oidc-issuer-url=https://a.test"]),
            ("cannot be combined", ["--oidc-client-id=a", *file("authentication")]),
        ]:
            done = run([MARTLET, "up", "--data-dir", self.folder + "/data", *flags], check=False)
            self.assertNotEqual(done.code, 0)
            self.assertIn(cause, done.err)
