"""An exec outlives its token's expiry. When Martlet cuts a stream, kubectl fails and says why."""

import base64
import datetime
import json
import os
import pathlib
import signal
import subprocess
import tempfile
import time
import unittest

from api_client import Client
from certificates import Maker
from cluster import KUBECTL, Cluster, wait_for
from identity_provider import CLIENT, Key, Provider
from pods import IDLE, PodTools, container, pod
from test_entrance import ControlGroup, control_groups
from test_grants import FLAGS, MAPS, SPDY, WEBSOCKET, Grant, Stream, martlet

LIFETIME_SECONDS = 30
PROXY = "/api/v1/namespaces/default/pods/db:{}/proxy/"
# Port 81 sends a body that would end with its connection, 82 is a WebSocket, and 83 is silent.
SERVER = r"""
cd /tmp; printf 'HTTP/1.0 200 OK\r\n\r\n' >81; seq 20000 >>81; : >83
printf 'HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n' >82
printf 'Sec-WebSocket-Accept: x\r\n\r\n' >>82
for port in 81 82 83; do
  busybox nc -ll -p $port -e sh -c "read l; echo >>asked-$port; cat $port; cat >/dev/null" \
    2>/dev/null &
done
echo in
""" + IDLE


class CutStreams(PodTools, unittest.TestCase):
    def setUp(self):
        self.provider = Provider(self.enterContext(tempfile.TemporaryDirectory()) + "/provider")
        self.addCleanup(self.provider.close)
        self.cluster = Cluster(replicas=1, flags=[
            *FLAGS, "--oidc-issuer-url", self.provider.url, "--oidc-client-id", CLIENT,
            "--oidc-ca-file", self.provider.authority[0]])
        self.addCleanup(self.cluster.close)
        self.cluster.up()
        self.cluster.kubectl("create", "rolebinding", "all", "--clusterrole=cluster-admin",
                             "--group=system:authenticated")
        self.cluster.kubectl("label", "namespace", "default",
                             "pod-security.kubernetes.io/enforce=privileged")
        self.create(pod("db", container(SERVER), restartPolicy="Always"))
        self.ready("db")

    def kubectl(self, user, *words, **variables):
        config = json.loads(self.cluster.kubectl("config", "view", "--raw", "-ojson").out)
        config["users"][0]["user"] = user or config["users"][0]["user"]
        path = pathlib.Path(self.cluster.scratch, os.urandom(6).hex())
        path.write_text(json.dumps(config))
        started = self.enterContext(subprocess.Popen(
            [KUBECTL, "--kubeconfig", path, "--cache-dir", self.cluster.scratch, *words], text=True,
            env={**os.environ, **variables}, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE))
        self.addCleanup(started.kill)
        return started

    def shells(self, user=None, script="cat"):
        """Starts one by WebSocket and one by SPDY."""
        started = [self.kubectl(user, "exec", "-i", "db", "--", "sh", "-c", "echo in; " + script,
                                KUBECTL_REMOTE_COMMAND_WEBSOCKETS=choice)
                   for choice in ("true", "false")]
        self.assertEqual([shell.stdout.readline() for shell in started], ["in\n"] * 2)
        return started

    def readers(self, user=None):
        """Follows the log and downloads through the proxy, over HTTP/2 and over HTTP/1.1."""
        logs, downloads = (
            [self.kubectl(user, *words, DISABLE_HTTP2=choice) for choice in ("", "1")]
            for words in (["logs", "-f", "db"], ["get", "--raw", PROXY.format(81)]))
        self.assertEqual([one.stdout.readline() for one in logs + downloads],
                         ["in\n", "in\n", "1\n", "1\n"])
        return logs, downloads

    def are_cut(self, readers, reason, closes_connection=True):
        logs, downloads = readers
        for log in logs:
            self.assertRegex(log.stdout.read(), f"^error: the stream was cut: .*{reason}.*\n$")
            self.assertEqual(log.wait(30), 1)
        self.fail_with(downloads[:1], reason if closes_connection else "error")
        self.fail_with(downloads[1:], "error")

    def fail_with(self, shells, reason):
        for shell in shells:
            # `communicate` would close the input, and so end the command.
            subprocess.run(["cat"], stdin=shell.stdout, stdout=subprocess.DEVNULL, timeout=60,
                           check=True)
            self.assertRegex(shell.stderr.read(), reason)
            self.assertEqual(shell.wait(30), 1)

    def brief_account_token(self):
        """The API issues none for less than ten minutes."""
        self.cluster.kubectl("create", "serviceaccount", "robot")
        parts = self.cluster.kubectl("create", "token", "robot").out.split(".")
        claims = json.loads(base64.urlsafe_b64decode(parts[1] + "=="))
        claims["exp"] = int(time.time()) + LIFETIME_SECONDS
        key = Key(self.provider.maker, "ES256")
        key.path = self.cluster.directory + "/pki/service-account.key"
        return key.sign(claims, header=parts[0])

    def test_expiry_cuts_only_grants_and_certificates(self):
        token = self.provider.token(exp=int(time.time()) + LIFETIME_SECONDS)
        watch, person = Stream(Client(self.cluster, token)), self.shells({"token": token})
        token = self.brief_account_token()
        robot, deleted = (self.shells({"token": token}) for _ in range(2))
        grant = Grant(self.cluster, "ann", "--role=edit", "-ndefault",
                      f"--expires={LIFETIME_SECONDS + 3}s")
        granted = self.shells({"token": grant.token})
        end = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=LIFETIME_SECONDS)
        pair = Maker(self.cluster.scratch + "/made").issue(
            "cy", [f"{self.cluster.directory}/pki/api-ca.{part}" for part in ("crt", "key")],
            end=end.strftime("%Y%m%d%H%M%SZ"))
        user = {"client-certificate": pair[0], "client-key": pair[1]}
        certified, readers = self.shells(user), self.readers(user)
        self.fail_with(granted, "the stream was cut: the token has expired")
        self.fail_with(certified, "the stream was cut: the client certificate has expired")
        self.are_cut(readers, "the client certificate has expired")
        watch.wait()
        self.assertEqual(Client(self.cluster, token).get(MAPS), 401)
        for shell in person + robot:
            self.assertEqual((shell.communicate("row", 30)[0], shell.returncode), ("row", 0))
        self.cluster.kubectl("delete", "serviceaccount", "robot")
        self.fail_with(deleted, "the token belongs to a deleted ServiceAccount")

    def test_a_slow_reader_learns_of_a_revocation(self):
        grant = Grant(self.cluster, "bob", "--role=edit", "-ndefault")
        flooded = self.shells({"token": grant.token}, "cat /dev/zero")
        idle, readers = self.shells({"token": grant.token}), self.readers({"token": grant.token})
        socket = Stream(grant.client(), PROXY.format(82), WEBSOCKET)
        unanswered = self.kubectl({"token": grant.token}, "get", "--raw", PROXY.format(83))
        wait_for("the request", lambda: self.cluster.kubectl(
            "exec", "db", "--", "ls", "/tmp/asked-83"))
        martlet(self.cluster, "access", "revoke", "bob")
        self.fail_with([*idle, *flooded, unanswered], "the stream was cut: the token was revoked")
        self.are_cut(readers, "the token was revoked", closes_connection=False)
        socket.wait()
        self.assertEqual(socket.received,
                         b"\x88\x2b\x03\xf3the stream was cut: the token was revoked")

    def test_a_lack_of_memory_is_named(self):
        folder, reason = control_groups()
        if folder is None:
            self.skipTest(reason)
        group = ControlGroup(0, 512)
        self.addCleanup(group.remove)
        members = group.path / "cgroup.procs"
        self.addCleanup(wait_for, "an empty control group", lambda: not members.read_text())
        self.addCleanup(self.cluster.stop)
        self.cluster.stop()
        self.cluster.up(prefix=["sh", "-c", 'echo $$ >"$0" && exec "$@"', members])
        wait_for("an exec", lambda: self.cluster.kubectl("exec", "db", "--", "true"), 90)
        grant = Grant(self.cluster, "dan", "--role=edit", "-ndefault")
        shells, readers = self.shells({"token": grant.token}), self.readers({"token": grant.token})
        # Each is charged over 1 MiB of the 64 MiB for connections, and the oldest give way.
        streams = [Stream(grant.client(), "/api/v1/namespaces/default/pods/db/portforward", SPDY)
                   for _ in range(80)]
        self.fail_with(shells, "memory for this user's connections is used up")
        self.are_cut(readers, "memory for this user's connections is used up")
        self.assertFalse(streams[-1].has_ended())

    def test_the_end_of_a_process_is_never_a_success(self):
        for name, number, reason in [
                ("node-1", signal.SIGKILL, "the connection to the pod's node was lost"),
                ("replica-1", signal.SIGKILL, "error"),
                ("replica-1", signal.SIGTERM, "the server is shutting down")]:
            wait_for("an exec", lambda: self.cluster.kubectl("exec", "db", "--", "true"), 90)
            shells, readers = self.shells(), self.readers()
            os.kill(self.cluster.pid(name), number)
            self.fail_with(shells, reason)
            if reason == "error":
                self.fail_with(sum(readers, []), reason)
            else:
                self.are_cut(readers, reason, closes_connection=name == "replica-1")
