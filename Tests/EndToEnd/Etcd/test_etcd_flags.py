"""`martlet server` with etcd's flags and variables: the three-member example of etcd's documentation."""

import base64
import http.client
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import unittest

from cluster import ETCDCTL, MARTLET, run, wait_for
from members import Members, get
from prometheus import Metrics


class EtcdFlagsTests(unittest.TestCase):
    def members(self, *flags, **environment):
        members = Members(flags, environment)
        self.addCleanup(members.close)
        return members

    def test_the_example_of_the_documentation(self):
        members = self.members()
        members.start_all()
        members.ctl("put", "foo", "bar")
        self.assertEqual(members.ctl("get", "foo", number=3).out, "foo\nbar\n")
        self.assertEqual(
            {name: (member["peerURLs"], member["clientURLs"])
             for name, member in members.listed().items()},
            {f"infra{n}": ([members.peer(n)], [members.client(n)]) for n in (1, 2, 3)})
        # A member that is killed and one that is stopped come back as they were.
        members.stop(2, signal.SIGKILL)
        members.ctl("put", "foo", "while one is down", number=1)
        self.assertEqual(members.stop(3), 0)
        members.start(2)
        members.start(3)
        wait_for("both are back", lambda: members.ctl(
            "get", "foo", "--print-value-only", number=2).out == "while one is down\n")
        wait_for("both are back", lambda: members.ctl(
            "get", "foo", "--print-value-only", number=3).out == "while one is down\n")
        # The pages have a port of their own, and clients are not served there.
        self.assertEqual(get(members.metrics_port(1), "/health")[0], 200)
        status, text = get(members.metrics_port(1), "/metrics")
        self.assertEqual((status, Metrics(text).value("etcd_server_has_leader")), (200, 1))
        self.assertEqual(get(members.metrics_port(1), "/v3/kv/range")[0], 404)
        self.assertIn("--enable-pprof is ignored", members.log(1))
        self.check_retention(members)

    def check_retention(self, members):
        """None by default, and else the shortest. A member that has one saves it when it stops."""
        def saved(number):
            members.stop(number)
            return any(pathlib.Path(members.data(number)).rglob("retention.json"))

        for number, period in (2, "7d"), (3, "1s"):
            self.assertEqual(members.ctl("get", "foo", "--rev=2").out, "foo\nbar\n")
            self.assertFalse(saved(number))
            members.start(number, [*members.arguments(number), "--history-retention", period])
            wait_for("it is back", lambda number=number: members.ctl("get", "foo", number=number))
        wait_for("compaction", lambda: "compacted" in members.ctl(
            "get", "foo", "--rev=2", number=2, check=False).err)
        self.assertTrue(saved(2))

    def test_a_new_cluster_begins_when_all_are_there(self):
        members = self.members()
        members.start(1)
        members.start(2)
        place = members.peer(3).removeprefix("http://")
        for number in (1, 2):
            wait_for("its word", lambda: f"it waits for infra3 at {place}" in members.log(number))
        self.assertNotEqual(members.ctl("put", "a", "1", check=False).code, 0)
        members.start(3)
        wait_for("it begins", lambda: members.ctl("put", "a", "1", check=False).code == 0)
        # One that waits can be stopped.
        other = self.members()
        other.start(1)
        wait_for("its word", lambda: "it waits for infra2 at " in other.log(1))
        self.assertEqual(other.stop(1), 0)

    def joined(self, members, name):
        """Waits until it is a voter, and has said its name and where clients find it."""
        def votes():
            member = members.listed().get(name, {})
            return member.get("clientURLs") and not member.get("isLearner") and member
        return wait_for(f"{name} votes", votes)

    def test_a_fourth_joins_by_what_etcdctl_prints(self):
        members = self.members()
        members.peer_host = "localhost"
        members.start_all()
        self.assertEqual(members.listed()["infra2"]["peerURLs"], [members.peer(2)])
        members.ctl("put", "foo", "bar")
        out = members.ctl("member", "add", "infra4", f"--peer-urls={members.peer(4)}").out
        printed = dict(re.findall(r'^(ETCD_\w+)="(.*)"$', out, re.MULTILINE))
        self.assertEqual(printed["ETCD_INITIAL_CLUSTER_STATE"], "existing")
        members.start(4, members.place(4), printed)
        member = self.joined(members, "infra4")
        self.assertEqual(
            (member["peerURLs"], member["clientURLs"]), ([members.peer(4)], [members.client(4)]))
        # Of four voters three must agree: it counts, and comes back by the same words.
        members.stop(1)
        wait_for("three of four write", lambda: members.ctl(
            "put", "foo", "three", number=4, check=False).code == 0)
        members.stop(4)
        members.start(4, members.place(4), printed)
        wait_for("its return", lambda: members.ctl(
            "get", "foo", "--print-value-only", number=4, check=False).out == "three\n")
        self.assertEqual(members.listed(4)["infra4"]["ID"], member["ID"])

    def test_a_fourth_joins_by_what_martlet_prints(self):
        members = self.members()
        members.start_all()
        members.ctl("put", "foo", "bar")
        address = members.peer(4).removeprefix("http://")
        out = run([MARTLET, "store", "member", "add", "infra4", address, "--endpoints",
                   members.client(2)]).out
        line = re.search(r"^ *martlet server (.*)$", out, re.MULTILINE)[1].split()
        # As etcd, it makes the missing parents of its directory.
        members.start(4, line + [
            "--data-dir", members.data(4) + "/data", "--listen-client-urls", members.client(4),
            "--advertise-client-urls", members.client(4)])
        self.joined(members, "infra4")
        self.assertEqual(members.ctl("get", "foo", number=4).out, "foo\nbar\n")

    def lose(self, members, number):
        """Its disk is gone; whoever looks after it starts it again as ever."""
        members.stop(number, signal.SIGKILL)
        shutil.rmtree(members.data(number))
        members.start(number)
        wait_for("its word", lambda: "no vote until replaced" in members.log(number))

    def replace(self, members, member, name):
        endpoints = ",".join(members.client(number) for number in (1, 2, 3))
        out = run([MARTLET, "store", "member", "replace", member, "--endpoints", endpoints]).out
        self.assertTrue(out.startswith(f"{name} is rebuilt; "), out)

    def test_a_founder_that_lost_its_disk_does_not_vote(self):
        members = self.members()
        members.start_all()
        members.ctl("put", "foo", "bar")
        self.lose(members, 3)
        members.ctl("put", "foo", "two of three")
        members.stop(1)
        # What infra1 and infra2 have acknowledged is safe: the empty one helps nobody to lead.
        refused = members.ctl(
            "put", "doubtful", "1", "--command-timeout=3s", number=2, check=False)
        self.assertNotEqual(refused.code, 0)
        members.start(1)
        wait_for("two of three write", lambda: members.ctl(
            "put", "foo", "again", check=False).code == 0)
        # By its name, and by its id as etcdctl prints it.
        self.replace(members, "infra3", "infra3")
        self.assertEqual(members.ctl("get", "foo", number=3).out, "foo\nagain\n")
        self.lose(members, 2)
        self.replace(members, format(members.listed()["infra2"]["ID"], "x"), "infra2")
        self.assertEqual(members.ctl("get", "foo", number=2).out, "foo\nagain\n")
        members.stop(1)
        wait_for("the two rebuilt ones write", lambda: members.ctl(
            "put", "foo", "more", number=3, check=False).code == 0)

    def test_who_was_away_when_it_was_removed_is_told(self):
        members = self.members()
        members.start_all()
        members.stop(3)
        members.ctl("member", "remove", format(members.listed()["infra3"]["ID"], "x"))
        members.start(3)
        self.assertEqual(members.processes[3].wait(timeout=60), 71, members.log(3))
        self.assertIn("this replica was removed from the cluster", members.log(3))
        # And the next start says it at once.
        members.start(3)
        self.assertEqual(members.processes[3].wait(timeout=60), 71, members.log(3))

    def test_the_last_member_goes_on_alone(self):
        """etcd's --force-new-cluster: it starts with the flags that it always had."""
        members = self.members()
        members.start_all()
        members.ctl("put", "foo", "bar")
        for number in (1, 2, 3):
            members.stop(number)
        for number in (1, 2):
            shutil.rmtree(members.data(number))
        up = run([MARTLET, "up", "--data-dir", members.data(3)], check=False)
        self.assertEqual(up.code, 1)
        self.assertIn("a member that etcd's flags describe", up.err)
        out = run([MARTLET, "store", "recover", "--force-new-cluster", "--data-dir",
                   members.data(3)]).out
        self.assertIn("next: start infra3 with its flags", out)
        members.start(3)
        wait_for("it serves", lambda: members.ctl(
            "put", "foo", "alone", number=3, check=False).code == 0)
        listed = members.listed(3)
        self.assertEqual(
            {name: member["peerURLs"] for name, member in listed.items()},
            {"infra3": [members.peer(3)]})

    def test_variables_quota_and_compaction(self):
        members = self.members(
            "--quota-backend-bytes", "3000000", "--election-timeout", "1000",
            ETCD_AUTO_COMPACTION_MODE="periodic", ETCD_AUTO_COMPACTION_RETENTION="1s",
            ETCD_NAME="not this one", ETCD_NO_SUCH_THING="1")
        members.start_all()
        self.assertIn("ETCD_NAME is ignored: --name is given", members.log(1))
        self.assertIn("ETCD_NO_SUCH_THING is no variable of etcd", members.log(1))
        # One and a half election timeouts, in whole seconds.
        self.assertIn("granted with TTL(2s)", members.ctl("lease", "grant", "1").out)
        for value in range(5):
            members.ctl("put", "old", str(value))
        revision = json.loads(members.ctl("get", "old", "-w", "json").out)["header"]["revision"]
        wait_for("history goes by the clock", lambda: "compacted" in members.ctl(
            "get", "old", f"--rev={revision - 2}", check=False).err)
        self.assertEqual(members.ctl("get", "old").out, "old\n4\n")
        connection = http.client.HTTPConnection("127.0.0.1", members.first, timeout=30)
        connection.request("POST", "/v3/maintenance/status", "{}")
        self.assertEqual(json.loads(connection.getresponse().read())["dbSizeQuota"], "3000000")
        connection.close()
        # Beyond the quota: etcd's alarm, and etcd's words.
        value = "x" * 500_000
        refused = None
        for index in range(40):
            done = members.ctl("put", f"big/{index}", input=value, check=False)
            if done.code != 0:
                refused = done
                break
        self.assertIsNotNone(refused, "the quota was never reached")
        self.assertIn("etcdserver: mvcc: database space exceeded", refused.err)
        wait_for("the alarm", lambda: "alarm:NOSPACE" in members.ctl("alarm", "list").out)
        self.assertIn("its quota is 3000000", members.log(1) + members.log(2) + members.log(3))
        members.ctl("del", "big/", "--prefix")
        wait_for("there is room again", lambda: members.ctl(
            "put", "small", "v", check=False).code == 0, seconds=60)

    def test_transactions_of_thousands_and_requests_of_megabytes(self):
        members = self.members("--max-txn-ops", "10000", ETCD_MAX_REQUEST_BYTES="10485760")
        members.start_all()
        follower = wait_for("a follower", lambda: self.follower(members))
        many = "".join(f"put many/{number} {number}\n" for number in range(1000))
        self.assertIn("SUCCESS", members.ctl("txn", input=f"\n{many}\n\n", number=follower).out)
        found = members.ctl("get", "--prefix", "many/", "--keys-only", "-w", "json").out
        self.assertEqual(json.loads(found)["count"], 1000)
        more = "".join(f"put many/{number} x\n" for number in range(10_001))
        refused = members.ctl("txn", input=f"\n{more}\n\n", number=follower, check=False)
        self.assertIn("too many operations in txn request", refused.err)

        # Beyond etcd's default, and as much as etcdctl sends; then more, which other clients do.
        members.ctl("put", "large", input="l" * 1_900_000, number=follower)
        value = os.urandom(4_000_000).hex()
        watch = subprocess.Popen(
            [ETCDCTL, "--endpoints", members.client(follower % 3 + 1), "watch", "larger", "--rev=1"],
            stdout=subprocess.PIPE, text=True, env={**os.environ, "ETCDCTL_API": "3"})
        self.addCleanup(watch.wait)
        self.addCleanup(watch.stdout.close)
        self.addCleanup(watch.kill)
        self.assertEqual(self.put(members, follower, "larger", value), (200, ""))
        seen = [watch.stdout.readline().rstrip("\n") for _ in range(3)]
        # Not assertEqual, which would print megabytes.
        self.assertTrue(seen == ["PUT", "larger", value], [text[:20] for text in seen])
        self.assertEqual(
            self.put(members, follower, "largest", "x" * 10_485_760),
            (400, "etcdserver: request is too large"))

        for number in (1, 2, 3):
            members.stop(number, signal.SIGKILL)
        members.start_all()
        for number in (1, 2, 3):
            found = members.ctl("get", "larger", "--print-value-only", number=number).out
            self.assertTrue(found == value + "\n", f"at infra{number}: {len(found)} bytes")

    @staticmethod
    def follower(members):
        for number in (1, 2, 3):
            out = members.ctl("endpoint", "status", "-w", "json", number=number).out
            status = json.loads(out)[0]["Status"]
            if status.get("leader", 0) not in (0, status["header"]["member_id"]):
                return number
        return None

    @staticmethod
    def put(members, number, key, value):
        """Through the JSON gateway; answers the status and what is said of an error."""
        connection = http.client.HTTPConnection("127.0.0.1", members.port(number), timeout=30)
        body = {name: base64.b64encode(text.encode()).decode()
                for name, text in (("key", key), ("value", value))}
        connection.request("POST", "/v3/kv/put", json.dumps(body))
        response = connection.getresponse()
        answer = json.loads(response.read())
        connection.close()
        return response.status, answer.get("message", "")

    def refuse(self, *arguments, **environment):
        done = subprocess.run(
            [MARTLET, "server", *arguments], capture_output=True, text=True, timeout=20,
            env={**os.environ, **environment}, cwd=self.scratch())
        self.assertNotEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stderr

    def scratch(self):
        folder = tempfile.mkdtemp(prefix="martlet-e2e-")
        self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        return folder

    def test_refusals_say_what_to_write_instead(self):
        for arguments, words in [
            (["--unsafe-no-fsync"], "an acknowledged write is durable"),
            (["--discovery-srv", "example.com"], "martlet store member add"),
            (["--force-new-cluster=true"], "martlet store recover"),
            (["--listen-client-urls", "http://10.1.2.3:2379"], "plaintext beyond loopback"),
            (["--initial-cluster", "other=http://127.0.0.1:2380"], "couldn't find local name"),
            (["--no-such-flag"], "--no-such-flag"),
            (["--election-timeout", "100"], "at least as 5 times"),
            (["--initial-cluster-state", "existing"], "as `etcdctl member add` prints them"),
            (["--listen-client-urls", "https://127.0.0.1:2379"], "--cert-file"),
            (["--replica", "1", "--name", "x"], "does not go with --replica"),
            (["--max-txn-ops", "1000000"], "--max-txn-ops: 1000000 is not within 1 and 131072"),
        ]:
            with self.subTest(arguments=arguments):
                self.assertIn(words, self.refuse(*arguments))
        self.assertIn("ETCD_WAL_DIR is not supported", self.refuse(ETCD_WAL_DIR="/x"))


if __name__ == "__main__":
    unittest.main()
