"""What members say while they are down, alone, rebuilding or catching up."""

import base64
import contextlib
import http.client
import os
import pathlib
import re
import select
import shutil
import signal
import socket
import subprocess
import threading
import unittest

from cluster import MARTLET, run, wait_for
from etcd import Etcd
from members import Members


def store(endpoints, *arguments, **options):
    return run([MARTLET, "store", *arguments, "--endpoints", endpoints], **options)


def status(endpoints, summary, *flags):
    """The rows by name, as soon as the summary has these words."""
    def rows():
        done = store(endpoints, "status", *flags)
        assert summary in done.err, done
        heading, *lines = (re.split(r"  +", line) for line in done.out.splitlines())
        return {cells[1]: dict(zip(heading, cells, strict=True))
                for cells in lines if len(cells) > 1}
    return wait_for(summary, rows)


def page(port, path):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=30)) as client:
        try:
            client.request("GET", path)
        except ConnectionRefusedError:
            return 0, ""
        response = client.getresponse()
        return response.status, response.read().decode()


class Valve:
    """Forwards to a port. A connection stalls after 1.5 MB unless `is_open` is set."""

    def __init__(self, port):
        self.port, self.is_open = port, threading.Event()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client = self.listener.accept()[0]
                threading.Thread(target=self.serve, args=(client,), daemon=True).start()

    def serve(self, client):
        with (client, contextlib.suppress(OSError),
              socket.create_connection(("127.0.0.1", self.port)) as server):
            passed = 0
            while passed < 1_500_000 or self.is_open.wait():
                source = select.select([client, server], [], [])[0][0]
                if not (data := source.recv(65536)):
                    return
                (server if source is client else client).sendall(data)
                passed += len(data)

    def close(self):
        self.is_open.set()
        self.listener.close()


class StoreStatusTests(unittest.TestCase):
    def setUp(self):
        self.members = self.enterContext(contextlib.closing(Members()))

    def start_alone(self):
        members = self.members
        members.start(1, ["--name", "infra1", *members.place(1),
                          "--initial-advertise-peer-urls", members.peer(1),
                          "--initial-cluster", f"infra1={members.peer(1)}"])

    def assert_busy(self, number, progress):
        """The member is alive, is not ready, and says why."""
        members = self.members
        for port in members.port(number), members.metrics_port(number):
            for path in "/readyz", "/health":
                def says(port=port, path=path):
                    code, text = page(port, path)
                    self.assertRegex(text, progress)
                    return code == 503
                wait_for(progress, says)
            self.assertEqual(page(port, "/livez"), (200, "ok\n"))
            self.assertEqual(page(port, "/health?exclude=NOSPACE&serializable=true")[0], 200)
        wait_for("the log", lambda: re.search(progress, members.log(number)))
        wait_for("the status", lambda: re.search(
            progress, store(members.client(number), "status", check=False).out))

    def test_one_endpoint_shows_all_members(self):
        members = self.members
        for number, flags in (1, ["--leader-priority", "1"]), (2, []), (3, ["--witness"]):
            members.start(number, members.arguments(number) + flags)
        follower = members.client(2)

        def is_settled():
            rows = status(follower, "3 of 3 voters working: the store survives 1 more failure")
            self.assertEqual(
                [(name, row["ROLE"], row["KIND"], row["LAG"]) for name, row in rows.items()],
                [("infra2", "follower", "voter", "0"), ("infra1", "leader", "voter", "0"),
                 ("infra3", "follower", "witness", "0")])
            return True
        wait_for("all are current", is_settled)

        # A frozen member keeps its connections open.
        for how, reason in (signal.SIGSTOP, "no answer"), (signal.SIGKILL, "connection refused"):
            members.processes[3].send_signal(how)
            wait_for(reason, lambda reason=reason: reason in status(
                follower, "2 of 3 voters working: the store survives 0")["infra3"]["STATE"])
        witness = status(follower, "survives 0")["infra3"]
        self.assertEqual([witness[column] for column in ("ROLE", "KIND", "REVISION")],
                         ["unreachable", "witness", "unknown"])

    def test_commands_pass_over_a_member_that_hangs(self):
        members = self.members
        members.start_all()
        wait_for("infra2 leads", lambda: store(
            members.client(2), "transfer-leader", "infra2", check=False).code == 0)
        members.processes[1].send_signal(signal.SIGSTOP)
        status(members.client(2), "2 of 3 voters working")
        both = f"{members.client(1)},{members.client(2)}"
        wait_for("the refusal", lambda: "not enough started members" in store(
            both, "member", "set", "infra1", "infra2", check=False).err)
        store(both, "put", "k", "v")
        self.assertEqual(store(both, "get", "k", "--print-value-only").out, "v\n")

    def test_a_member_keeps_the_writes_that_the_others_have_lost(self):
        members = self.members
        members.start_all()
        members.stop(3)
        older = shutil.copytree(members.data(3), f"{members.folder}/older")
        members.start(3)
        status(members.client(2), "3 of 3 voters working")
        wait_for("infra2 leads", lambda: store(
            members.client(2), "transfer-leader", "infra2", check=False).code == 0)
        store(members.client(1), "put", "seen", "by all")
        members.stop(1)
        store(members.client(2), "put", "kept", "yes")
        members.stop(3)
        members.stop(2)
        shutil.rmtree(members.data(3))
        os.rename(older, members.data(3))
        members.start(1)
        members.start(3)
        # The new history needs a later term than any that infra2 has seen.
        for name in "infra3", "infra1", "infra3":
            wait_for("a new term", lambda name=name: store(
                members.client(1), "transfer-leader", name, check=False).code == 0)
        members.start(2)
        wait_for("the alarm", lambda: "CORRUPT" in store(members.client(1), "alarm", "list").out)
        self.assertIn("conflict", store(members.client(2), "status", check=False).out)
        self.assertEqual(store(members.client(2), "get", "kept", "--serializable",
                               "--print-value-only").out, "yes\n")
        store(members.client(1), "member", "remove", "infra2")
        wait_for("writes", lambda: store(members.client(1), "put", "k", "v", check=False).code == 0)

    def test_etcd(self):
        etcd = self.enterContext(contextlib.closing(Etcd()))
        etcd.start()
        self.assertEqual(list(status(etcd.endpoints[1], "survives 1")), ["m1", "m0", "m2"])
        etcd.kill(2)
        lost = status(etcd.endpoints[1], "2 of 3 voters working: the store survives 0")["m2"]
        self.assertEqual((lost["ROLE"], lost["LAG"]), ("unreachable", "unknown"))
        self.assertEqual(store(etcd.endpoints[2], "status", check=False).code, 1)

    def test_a_survivor_gives_root_a_snapshot_and_all_a_reason(self):
        members, root = self.members, "--user=root:secret"
        members.start_all()
        survivor, file = members.client(1), members.folder + "/saved"
        for command in ("put key value", "user add root:secret", "user grant-role root root",
                        "user add guest:secret", "auth enable"):
            members.ctl(*command.split())
        savers = [("snapshot", "save", file), ("export", file + ".db")]
        for saver in savers:
            self.assertEqual(store(survivor, *saver, root).err, "")
        refused = store(survivor, "status", check=False)
        self.assertRegex(refused.err, "user name is empty.*give --user")
        self.assertNotIn("unreachable", refused.out)
        members.stop(2, signal.SIGKILL)
        members.stop(3, signal.SIGKILL)
        for is_restarted in False, True:
            if is_restarted:
                members.stop(1, signal.SIGKILL)
                members.start(1)
            rows = status(survivor, "no quorum: 1 of 3 voters answered", root)
            self.assertEqual([row["ROLE"] for row in rows.values()],
                             ["no leader", "unreachable", "unreachable"])
            for saver in savers:
                done = store(f"{members.client(2)},{survivor}", *saver, root, check=False)
                self.assertEqual(done.code, 3)
                self.assertIn("revision 2,", done.out)
                self.assertIn("possibly behind", done.err)
            members.ctl("--dial-timeout=30s", root, "snapshot", "save", file + ".etcdctl")
            self.assertIn(b"value", pathlib.Path(file + ".etcdctl").read_bytes())
        self.assertIn("possibly behind", members.log(1))

        for command in *savers, ("status",):
            for user, reason in (([], "user name is empty"), (["--user=root:wrong"], "no quorum"),
                                 (["--user=guest:secret"], "no quorum")):
                done = store(survivor, *command, *user, check=False)
                self.assertEqual(done.code, 1)
                self.assertIn(reason, done.out + done.err)
        for command in ("get key", "put key other", "del key", "watch key", "compact 2",
                        "member add new 127.0.0.1:1", "member remove infra2", "member set infra1",
                        "member promote infra2", "member replace infra2", "transfer-leader"):
            done = store(f"{survivor},{members.client(2)}", *command.split(), root, check=False)
            self.assertIn("no quorum: it reaches 1 of 3 voters", done.err, command)

    def test_a_slow_start_passes_liveness_probes_only(self):
        members = self.members
        self.start_alone()
        wait_for("a write", lambda: store(members.client(1), "put", "key", "value"))
        members.stop(1, signal.SIGKILL)
        # The opening waits at this pipe for the keyspace's mark.
        pipe = pathlib.Path(members.folder, "pipe")
        mark = next(pathlib.Path(members.folder).glob("**/keyspace/boot"))
        os.mkfifo(pipe)
        mark.unlink()
        mark.symlink_to(pipe)
        self.start_alone()
        self.assert_busy(1, "opening its keyspace and log")
        for command in "get key", "scrub", "defrag", "alarm list", "member list", "export file":
            done = store(members.client(1), *command.split(), check=False, cwd=members.folder)
            self.assertEqual(done.code, 1)
            self.assertIn("out of service: opening", done.out + done.err, command)
        wait_for("the words on which etcd's clients fail over", lambda: (
            "there is no connection available" in members.ctl(
                "--command-timeout=500ms", "put", "key", "early", check=False).err))
        # This client keeps its connection.
        client = self.enterContext(subprocess.Popen(
            [MARTLET, "store", "put", "--stdin", "--endpoints", members.client(1)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1))
        client.stdin.write("other value\n")
        self.assertIn("out of service: opening", client.stdout.readline())
        with open(pipe, "w") as end:
            mark.unlink()
            mark.write_text("running\n")
            end.write("running\n")
        wait_for("it is ready", lambda: page(members.metrics_port(1), "/readyz")[0] == 200)
        self.assertEqual(client.communicate("other value\n", timeout=60)[0], "OK\n")
        self.assertEqual(members.ctl("get", "key").out, "key\nvalue\n")
        self.assertEqual(page(members.metrics_port(1), "/v3/kv/range")[0], 404)

    def test_a_catch_up_shows_progress(self):
        members = self.members
        leader = members.client(1)

        def fill():
            lines = "".join(
                f"{n} {base64.b64encode(os.urandom(300_000)).decode()}\n" for n in range(10))
            self.assertEqual(store(leader, "put", "--stdin", input=lines).out, "OK\n" * 10)

        def learner():
            return next(row for row in status(leader, "1 of 1 voter working").values()
                        if row["KIND"] == "learner")

        self.start_alone()
        status(leader, "1 of 1 voter working")
        valve = self.enterContext(contextlib.closing(Valve(members.port(2) + 1)))
        store(leader, "member", "add", "--learner", "infra2", valve.url.removeprefix("http://"))
        for progress in r"receiving a snapshot: \d+ MiB", r"leader's log: entry \d+ of \d+":
            fill()
            valve.is_open.clear()
            members.start(2, [
                "--name", "infra2", *members.place(2), "--initial-advertise-peer-urls", valve.url,
                "--initial-cluster", f"infra1={members.peer(1)},infra2={valve.url}",
                "--initial-cluster-state", "existing"])
            self.assert_busy(2, progress)
            wait_for("the leader shows it",
                     lambda progress=progress: re.search(progress, learner()["STATE"]))
            wait_for("its lag", lambda: int(learner()["LAG"].replace("unknown", "0")) > 0)
            valve.is_open.set()
            wait_for("it has caught up", lambda: learner()["STATE"] == "ok")
            members.stop(2)
