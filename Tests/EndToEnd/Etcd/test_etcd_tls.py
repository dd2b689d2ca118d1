"""One member of `martlet server` on https: etcd's certificate flags, and who a certificate or a JWT
says its holder is."""

import base64
import json
import os
import re
import shutil
import socket
import ssl
import subprocess
import tempfile
import unittest
import urllib.error
import urllib.request

from certificates import Maker
from cluster import ETCDCTL, MARTLET, free_ports, run, wait_for


def b64(text):
    return base64.b64encode(text.encode()).decode()


def jwt_part(text):
    return json.loads(base64.urlsafe_b64decode(text + "=" * (-len(text) % 4)))


class Member:
    def __init__(self, *flags, client_certificates):
        self.folder = tempfile.mkdtemp(prefix="martlet-e2e-")
        self.made = Maker(self.folder + "/pki")
        self.authority = self.made.authority("clients-and-servers")
        self.server = self.made.issue("server", self.authority)
        first = free_ports(3)
        self.client_port, self.peer_port = first, first + 1
        self.client_url = f"https://127.0.0.1:{first}"
        self.metrics_url = f"https://127.0.0.1:{first + 2}"
        peer = f"https://127.0.0.1:{first + 1}"
        tls = ["--cert-file", self.server[0], "--key-file", self.server[1],
               "--peer-cert-file", self.server[0], "--peer-key-file", self.server[1],
               "--peer-trusted-ca-file", self.authority[0]]
        if client_certificates:
            tls += ["--trusted-ca-file", self.authority[0]]
        self.log = open(self.folder + "/log", "w")
        self.process = subprocess.Popen(
            [MARTLET, "server", "--data-dir", self.folder + "/data", "--listen-client-urls",
             self.client_url, "--advertise-client-urls", self.client_url, "--listen-peer-urls",
             peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default=" + peer,
             "--listen-metrics-urls", self.metrics_url, *tls, *flags],
            stdout=self.log, stderr=self.log, cwd=self.folder)

    def ctl(self, *arguments, pair=None, check=True):
        command = [ETCDCTL, "--endpoints", self.client_url, "--cacert", self.authority[0]]
        if pair:
            command += ["--cert", pair[0], "--key", pair[1]]
        return run([*command, *arguments], check=check, env={**os.environ, "ETCDCTL_API": "3"})

    def gateway(self, path, body, token=None, pair=None):
        """Status and JSON of the answer."""
        context = ssl.create_default_context(cafile=self.authority[0])
        if pair:
            context.load_cert_chain(*pair)
        request = urllib.request.Request(
            self.client_url + path, data=json.dumps(body).encode(),
            headers={"Authorization": token} if token else {})
        try:
            with urllib.request.urlopen(request, timeout=10, context=context) as answer:
                return answer.status, json.load(answer)
        except urllib.error.HTTPError as error:
            return error.code, json.load(error)

    def health(self, url, pair=None):
        """Status of the page that `--listen-metrics-urls` has too."""
        context = ssl.create_default_context(cafile=self.authority[0])
        if pair:
            context.load_cert_chain(*pair)
        with urllib.request.urlopen(url + "/health", timeout=10, context=context) as answer:
            return answer.status

    def shown(self):
        """The certificates that new connections see at the ports for clients and for peers."""
        return [ssl.PEM_cert_to_DER_cert(ssl.get_server_certificate(("127.0.0.1", port)))
                for port in (self.client_port, self.peer_port)]

    def said(self, words):
        with open(self.folder + "/log") as file:
            return words in file.read()

    def enable_auth(self, pair=None):
        """With root, and alice who may write below alice/."""
        for line in ("user add root:pw", "user grant-role root root", "role add alices",
                     "role grant-permission alices readwrite alice/ --prefix=true",
                     "user add alice:secret", "user grant-role alice alices", "auth enable"):
            self.ctl(*line.split(), pair=pair)

    def close(self):
        self.process.terminate()
        self.process.wait(timeout=20)
        self.log.close()
        shutil.rmtree(self.folder, ignore_errors=True)


class TLSTests(unittest.TestCase):
    def member(self, *flags, client_certificates=False, pair=None):
        member = Member(*flags, client_certificates=client_certificates)
        self.addCleanup(member.close)
        pair = member.made.issue("root", member.authority) if client_certificates else None
        wait_for("it serves", lambda: member.ctl(
            "endpoint", "health", pair=pair, check=False).code == 0)
        return member, pair

    def test_the_name_on_a_certificate_is_a_user(self):
        member, root = self.member("--client-cert-auth", client_certificates=True)
        alice = member.made.issue("alice", member.authority)
        stranger = member.made.issue("mallory", member.authority)
        self.assertNotEqual(member.ctl("get", "x", check=False).code, 0)
        member.enable_auth(pair=root)
        member.ctl("put", "private", "p", pair=root)
        member.ctl("put", "alice/1", "a", pair=alice)
        self.assertEqual(member.ctl("get", "alice/1", pair=alice).out, "alice/1\na\n")
        for pair in (alice, stranger):
            done = member.ctl("get", "private", pair=pair, check=False)
            self.assertIn("permission denied", done.err)
        # A password says more than a certificate.
        done = member.ctl("get", "private", "--user", "alice:secret", pair=root, check=False)
        self.assertIn("permission denied", done.err)
        # Behind the gateway there may be a proxy, whose certificate is not its clients'.
        status, answer = member.gateway("/v3/kv/range", {"key": b64("private")}, pair=root)
        self.assertEqual((status, answer["message"]), (400, "etcdserver: user name is empty"))

    def test_an_authority_for_clients_is_enough_to_ask_for_certificates(self):
        """Without --client-cert-auth, whose own is only that a name on a certificate is a user."""
        member, root = self.member(client_certificates=True)
        self.assertNotEqual(member.ctl("get", "x", check=False).code, 0)
        for url in (member.client_url, member.metrics_url):
            self.assertEqual(member.health(url, root), 200)
            self.assertRaises(OSError, member.health, url)
        member.enable_auth(pair=root)
        done = member.ctl("get", "x", pair=root, check=False)
        self.assertIn("user name is empty", done.err)

    def test_new_certificates_need_no_restart(self):
        member, _ = self.member()
        old = member.shown()
        new = member.made.issue("renewed", member.authority)
        with open(new[0]) as file:
            renewed = ssl.PEM_cert_to_DER_cert(file.read())
        certificate, key = member.server
        shutil.copy(new[0], certificate)
        wait_for("its words", lambda: member.shown() == old and member.said(
            f"{key} is not the key of {certificate}: new connections show"))
        member.ctl("put", "x", "1")
        shutil.copy(new[1], key)
        wait_for("the new one", lambda: member.shown() == [renewed, renewed])
        self.assertEqual(member.ctl("get", "x").out, "x\n1\n")

    def test_json_web_tokens(self):
        folder = tempfile.mkdtemp(prefix="martlet-e2e-")
        self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        private, public = folder + "/jwt.key", folder + "/jwt.pub"
        run(["openssl", "genrsa", "-out", private, "2048"])
        run(["openssl", "rsa", "-in", private, "-pubout", "-out", public])
        member, _ = self.member(
            "--auth-token", f"jwt,sign-method=RS256,priv-key={private},pub-key={public},ttl=10m")
        member.enable_auth()
        root = ["--user", "root:pw"]
        member.ctl("put", "private", "p", *root)
        self.assertEqual(member.ctl("get", "private", *root).out, "private\np\n")
        done = member.ctl("get", "private", "--user", "alice:secret", check=False)
        self.assertIn("permission denied", done.err)
        status, answer = member.gateway(
            "/v3/auth/authenticate", {"name": "alice", "password": "secret"})
        self.assertEqual(status, 200)
        token = answer["token"]
        head, claims, signature = token.split(".")
        self.assertEqual(jwt_part(head), {"alg": "RS256", "typ": "JWT"})
        self.assertEqual(jwt_part(claims)["username"], "alice")
        self.assertGreater(jwt_part(claims)["revision"], 1)
        put = {"key": b64("alice/1"), "value": b64("a")}
        self.assertEqual(member.gateway("/v3/kv/put", put, token)[0], 200)
        # Another's claims under this signature.
        forged = base64.urlsafe_b64encode(json.dumps(
            {**jwt_part(claims), "username": "root"}).encode()).decode().rstrip("=")
        status, answer = member.gateway("/v3/kv/put", put, f"{head}.{forged}.{signature}")
        self.assertEqual((status, answer["message"]), (401, "etcdserver: invalid auth token"))
        # As in etcd a change of users asks everybody to log in again.
        member.ctl("role", "add", "another", *root)
        status, answer = member.gateway("/v3/kv/put", put, token)
        self.assertEqual(
            (status, answer["message"]), (400, "etcdserver: revision of auth store is old"))

    def test_a_member_without_peers_needs_no_peer_authority_and_no_fixed_client_port(self):
        # Later flags win, and an empty value is none.
        member = Member("--peer-trusted-ca-file=", "--listen-client-urls", "https://127.0.0.1:0",
                        client_certificates=False)
        self.addCleanup(member.close)
        wait_for("it serves", lambda: member.said("ready to serve client requests"))
        self.assertTrue(member.said("no other member can connect"))
        with open(member.folder + "/log") as log:
            member.client_url = "https://" + re.search(r"listens on (\S+)", log.read())[1]
        member.ctl("put", "key", "value")

        # Not even its own certificate opens the peer port.
        context = ssl.create_default_context(cafile=member.authority[0])
        context.load_cert_chain(*member.server)
        with socket.create_connection(("127.0.0.1", member.peer_port), timeout=10) as plain:
            with self.assertRaisesRegex(ssl.SSLError, "UNKNOWN_CA"):
                context.wrap_socket(plain, server_hostname="127.0.0.1").recv(1)

        peer = f"https://127.0.0.1:{member.peer_port}"
        done = run([*member.process.args, "--data-dir", member.folder + "/other",
                    "--initial-cluster", f"default={peer},other=https://127.0.0.1:1"], check=False)
        self.assertNotEqual(done.code, 0)
        self.assertIn("https needs --peer-trusted-ca-file", done.err)

    def test_keys_that_do_not_do_are_said(self):
        folder = tempfile.mkdtemp(prefix="martlet-e2e-")
        self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        with open(folder + "/key", "w") as file:
            file.write("not a key\n")
        for options, words in ((f"sign-method=ES256,priv-key={folder}/key", "do not do for ES256"),
                               (f"sign-method=ES256,priv-key={folder}/none", f"{folder}/none")):
            done = run([MARTLET, "server", "--data-dir", folder + "/data", "--auth-token",
                        "jwt," + options], check=False)
            self.assertNotEqual(done.code, 0)
            self.assertIn("--auth-token", done.err)
            self.assertIn(words, done.err)


if __name__ == "__main__":
    unittest.main()
