"""What clients other than kubectl need: Java's fabric8, browsers, proxies and programs in pods."""

import base64
import datetime
import http.client
import itertools
import json
import os
import pathlib
import random
import unittest

from api_client import Client, signing_request
from cluster import MARTLET, ROOT, Cluster, run, wait_for
from identity_provider import Key

FABRIC8 = os.environ.get("MARTLET_TEST_FABRIC8")
DEFAULT = "/api/v1/namespaces/default"
MAPS = DEFAULT + "/configmaps"
TEXT, BINARY, CLOSE, PING, PONG = 1, 2, 8, 9, 10
YEAR = 365 * 86_400
POLICY = """
apiVersion: audit.k8s.io/v1
kind: Policy
rules: [{level: Metadata, resources: [{resources: [configmaps, serviceaccounts/token]}]}]
"""


class WebSocket:
    def __init__(self, client, path, headers):
        self.client = client
        client.connection.request("GET", path, headers={
            "Connection": "keep-alive, Upgrade", "Upgrade": "websocket",
            "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": "A" * 22 + "==", **headers})
        self.input = client.connection.sock.makefile("rb")
        self.status = int(self.input.readline().split()[1])
        self.headers = http.client.parse_headers(self.input)

    def send(self, opcode, payload=b""):
        head = bytes([0x80 | opcode, 0x80 | len(payload), 0, 0, 0, 0])
        self.client.connection.sock.sendall(head + payload)

    def receive(self):
        """The opcode and the payload of a message that is one frame."""
        flags, size = self.input.read(2)
        if size > 125:
            size = int.from_bytes(self.input.read(2 if size == 126 else 8))
        return flags - 0x80, self.input.read(size)

    def close(self):
        self.input.close()
        self.client.connection.close()


class APIClients(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas=1, nodes=0, flags=["--disable=proxy,dns,ingress"])
        cls.addClassCleanup(cls.cluster.close)
        cls.log = pathlib.Path(cls.cluster.scratch, "audit.log")
        policy = pathlib.Path(cls.cluster.scratch, "policy.yaml")
        policy.write_text(POLICY)
        cls.cluster.flags += [f"--audit-log-path={cls.log}", f"--audit-policy-file={policy}"]
        cls.cluster.up()

    def setUp(self):
        self.api = Client(self.cluster, admin=True)

    def martlet(self, *words):
        return run([MARTLET, *words, "--data-dir", self.cluster.directory]).out

    def socket(self, path, headers=None, admin=True):
        opened = WebSocket(Client(self.cluster, admin=admin), path, headers or {})
        self.addCleanup(opened.close)
        return opened

    def response(self, path, headers):
        client = Client(self.cluster, admin=True)
        self.addCleanup(lambda: client.connection.close())
        client.connection.request("GET", path, headers=headers)
        return client.connection.getresponse()

    def logged(self, audit_id):
        events = map(json.loads, self.log.read_text().split("\n")[:-1])
        return {one["stage"]: one for one in events if one["auditID"] == audit_id}

    @unittest.skipUnless(FABRIC8, "needs fabric8; run `source tools/clients`")
    def test_a_fabric8_informer_works_with_the_printed_kubeconfig(self):
        config = pathlib.Path(self.cluster.scratch, "printed")
        config.write_text(self.martlet("kubeconfig"))
        # Without performance data, which the processes of other namespaces would share in /tmp.
        done = run(["java", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Xlog:disable", "-cp",
                    f"{FABRIC8}/*", str(ROOT / "Tests/Harness/clients/Informer.java")],
                   env={"PATH": os.environ["PATH"], "KUBECONFIG": str(config)}, timeout=240)
        self.assertEqual(done.out.splitlines(),
                         ["added {step=1}", "updated {step=2}", "deleted {step=2}"])

    def test_a_websocket_has_the_events_of_a_plain_watch_one_in_each_message(self):
        chance = random.Random(1)

        def create(number):
            self.api.create(MAPS, {"metadata": {"name": f"m{number}", "labels": {"same": ""}},
                                   "data": {"text": "ü\n" * chance.choice([0, 100, 30_000])}})

        for number in range(20):
            create(number)
        path = (MAPS + "?watch=1&labelSelector=same&sendInitialEvents=true"
                "&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true")
        protobuf = {"Accept": "application/vnd.kubernetes.protobuf"}
        text, binary = self.socket(path), self.socket(path, protobuf)
        lines, framed = self.response(path, {}), self.response(path, protobuf)
        create(20)
        self.api.ask("DELETE", MAPS + "?labelSelector=same")

        def changes(read):
            """Each watch has bookmarks at revisions of its own."""
            events = (one for one in iter(read, None) if b"BOOKMARK" not in one[1])
            return list(itertools.islice(events, 42))

        self.assertEqual(changes(text.receive), changes(lambda: (TEXT, lines.readline())))
        self.assertEqual(changes(binary.receive),
                         changes(lambda: (BINARY, framed.read(int.from_bytes(framed.read(4))))))

    def test_a_browser_passes_its_token_as_a_subprotocol(self):
        for words in ["serviceaccount browser", "role browser --verb=watch --resource=configmaps",
                      "rolebinding browser --role=browser --serviceaccount=default:browser",
                      "configmap browser"]:
            self.cluster.kubectl("create", *words.split())
        valid = self.cluster.kubectl("create", "token", "browser").out.strip()

        def watch(path, token):
            encoded = base64.urlsafe_b64encode(token.encode()).decode().rstrip("=")
            offer = f"base64url.bearer.authorization.k8s.io.{encoded}, base64.binary.k8s.io"
            return self.socket(path + "?watch=1&fieldSelector=metadata.name=browser",
                               {"Sec-WebSocket-Protocol": offer}, admin=False)

        opened = watch(MAPS, valid)
        self.assertEqual(opened.headers["Sec-WebSocket-Protocol"], "base64.binary.k8s.io")
        self.assertEqual(json.loads(opened.receive()[1])["type"], "ADDED")
        self.assertEqual(watch(MAPS, "forged").status, 401)
        self.assertEqual(watch("/api/v1/namespaces//configmaps", valid).status, 403)

    def test_either_side_ends_a_websocket(self):
        path = MAPS + "?watch=1&labelSelector=absent"
        self.assertEqual(self.socket(path, {"Sec-WebSocket-Version": "8"}).status, 400)
        self.assertEqual(self.socket(path + "&timeoutSeconds=soon").status, 400)
        polite, abrupt = self.socket(path), self.socket(path)
        brief = self.socket(path + "&timeoutSeconds=1")
        polite.send(TEXT, b"ignored")
        polite.send(PING, b"hello")
        self.assertEqual(polite.receive(), (PONG, b"hello"))
        polite.send(CLOSE)
        abrupt.close()
        talkative = self.socket(path)
        for _ in range(41):
            talkative.send(TEXT, b"x" * 100)
        for opened in polite, brief:
            self.assertEqual(opened.receive(), (CLOSE, (1000).to_bytes(2)))
        brief.close()
        wait_for("the end of the watches", lambda: all(
            "ResponseComplete" in self.logged(one.headers["Audit-ID"])
            for one in (polite, abrupt, brief, talkative)))

    def test_the_audit_log_has_what_a_proxy_says(self):
        for number, (chain, real, sources) in enumerate([
                ("192.0.2.1,unknown, 2001:DB8::1", "192.0.2.1", ["192.0.2.1", "2001:db8::1"]),
                ("127.0.0.1", "192.0.2.2", ["127.0.0.1", "192.0.2.2"]), ("127.0.0.1", "x", []),
                ("192.0.2.1," * 99 + "192.0.2.2", "", ["192.0.2.1"] * 31 + ["192.0.2.2"])]):
            self.api.get(MAPS, {"Audit-ID": f"proxy-{number}", "X-Forwarded-For": chain,
                                "X-Real-IP": real})
            self.assertEqual(self.logged(f"proxy-{number}")["ResponseComplete"]["sourceIPs"],
                             [*sources, "127.0.0.1"])
        for path in MAPS, MAPS + "/absent", MAPS + "?watch=1", DEFAULT, "/version":
            for name in "one", "other":
                self.assertEqual(self.response(path, {"Audit-ID": name}).headers["Audit-ID"], name)
        for name in "", "x" * 257, "a\tb":
            self.assertRegex(self.response(MAPS, {"Audit-ID": name}).headers["Audit-ID"],
                             "^[0-9a-f-]{36}$")

    def test_only_the_default_token_of_a_pod_is_extended(self):
        self.api.create(DEFAULT + "/serviceaccounts", {"metadata": {"name": "app"}})
        self.api.create(DEFAULT + "/pods", {"metadata": {"name": "app"}, "spec": {
            "serviceAccountName": "app", "containers": [{"name": "main", "image": "app"}]}})
        [volume] = self.api.ask("GET", DEFAULT + "/pods/app")[1]["spec"]["volumes"]
        usual = volume["projected"]["sources"][0]["serviceAccountToken"]["expirationSeconds"]
        tokens = []

        def life(seconds=usual, **spec):
            answer = self.api.create(DEFAULT + "/serviceaccounts/app/token", {"spec": {
                "expirationSeconds": seconds,
                "boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": "app"}, **spec}})
            tokens.append(answer["status"]["token"])
            claims = json.loads(base64.urlsafe_b64decode(tokens[-1].split(".")[1] + "=="))
            told = datetime.datetime.fromisoformat(answer["status"]["expirationTimestamp"])
            self.assertEqual(told.timestamp() - claims["iat"], seconds)
            self.assertEqual(answer["spec"]["expirationSeconds"], seconds)
            self.assertEqual(claims["kubernetes.io"].get("warnafter", claims["exp"]),
                             told.timestamp())
            return claims["exp"] - claims["iat"]

        self.assertEqual([life(), life(3600), life(audiences=["vault"]), life(boundObjectRef=None)],
                         [YEAR, 3600, usual, usual])
        holder = Client(self.cluster, token=tokens[0])
        self.assertEqual(holder.get("/api"), 200)
        self.api.ask("DELETE", DEFAULT + "/pods/app")
        holder.until("/api", 401)

    def test_the_audit_log_has_a_tokens_id_and_its_late_use(self):
        self.api.create(DEFAULT + "/serviceaccounts", {"metadata": {"name": "late"}})

        def noted(audit_id, key):
            event = wait_for("the event", lambda: self.logged(audit_id)["ResponseComplete"])
            return event["annotations"].get(key, "")
        answer = self.api.ask("POST", DEFAULT + "/serviceaccounts/late/token", {"spec": {}},
                              {"Audit-ID": "issued"})[1]
        header, body, _ = answer["status"]["token"].split(".")
        claims = json.loads(base64.urlsafe_b64decode(body + "=="))
        self.assertEqual(noted("issued", "authentication.kubernetes.io/issued-credential-id"),
                         "JTI=" + claims["jti"])
        key = Key(None, "ES256", self.cluster.directory + "/pki/service-account.key")
        late = r"^subject: system:serviceaccount:default:late, .* threshold: 1\d{3}$"
        for offset, pattern in (1000, "^$"), (-1000, late), (-2**63 - claims["iat"], "^$"):
            claims["kubernetes.io"]["warnafter"] = claims["iat"] + offset
            holder = Client(self.cluster, token=key.sign(claims, header))
            # The first request verifies the token, and later ones take a shorter way.
            for name in (f"use{offset}-{number}" for number in range(3)):
                self.assertEqual(holder.get(MAPS, {"Audit-ID": name}), 403)
                self.assertRegex(noted(name, "authentication.k8s.io/stale-token"), pattern)

    def test_each_certificate_of_a_user_has_its_own_uid(self):
        authority = self.cluster.directory + "/pki/api-ca"
        pair = self.cluster.scratch + "/ann.crt", self.cluster.scratch + "/ann.key"
        # Without a name for the attribute, openssl leaves it out.
        names = pathlib.Path(self.cluster.scratch, "names.cnf")
        names.write_text("oid_section=own\n[own]\nkubeUID=1.3.6.1.4.1.57683.2\n"
                         "[req]\ndistinguished_name=own\n")
        for uids, expected in (["1"], "1"), (["2"], "2"), ([], None), (["1", "2"], None):
            subject = "/CN=ann" + "".join(f"/kubeUID={uid}" for uid in uids)
            run(["openssl", "x509", "-req", "-CA", authority + ".crt", "-CAkey", authority + ".key",
                 "-out", pair[0]], input=signing_request(pair[1], subject, "-config", str(names)))
            client = Client(self.cluster, pair=pair)
            for _ in range(3):
                user = client.create("/apis/authentication.k8s.io/v1/selfsubjectreviews",
                                     {})["status"]["userInfo"]
                self.assertEqual(user.get("uid"), expected)

    def test_a_bindings_labels_reach_policies_and_its_pod(self):
        group = "/apis/admissionregistration.k8s.io/v1/validatingadmission"
        rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"],
                "resources": ["pods/binding"]}
        self.api.create(group + "policies", {"metadata": {"name": "racks"}, "spec": {
            "matchConstraints": {"resourceRules": [rule]},
            "validations": [{"expression": "object.metadata.labels.rack != 'closed'"}]}})
        self.api.create(group + "policybindings", {"metadata": {"name": "racks"}, "spec": {
            "policyName": "racks", "validationActions": ["Deny"]}})
        self.api.create(DEFAULT + "/pods", {
            "metadata": {"name": "bound", "labels": {"app": "a", "rack": "none"}},
            "spec": {"containers": [{"name": "main", "image": "app"}]}})

        def bind(rack, query=""):
            return self.api.ask("POST", DEFAULT + "/pods/bound/binding" + query, {
                "metadata": {"labels": {"rack": rack}}, "target": {"name": "node"}})
        wait_for("the policy", lambda: "racks" in bind("closed", "?dryRun=All")[1]["message"])
        self.assertEqual([bind("Not valid!")[0], bind("open")[0]], [422, 201])
        self.assertEqual(self.api.ask("GET", DEFAULT + "/pods/bound")[1]["metadata"]["labels"],
                         {"app": "a", "rack": "open"})
