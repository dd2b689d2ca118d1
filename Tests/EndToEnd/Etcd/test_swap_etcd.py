"""etcd is stopped, and Martlet starts on the same directories with the same flags."""

import contextlib
import http.client
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import unittest

from cluster import KUBECTL, MARTLET, free_ports, run, wait_for
from etcd import DEBIAN, WHEEL, Etcd
from members import Members
from test_move_from_kubernetes import APISERVER, DEFINITION, OBJECTS


def stop_all(etcd):
    for process in etcd.processes:
        process.send_signal(signal.SIGTERM)
    for process in etcd.processes:
        process.wait(timeout=60)


def swap(etcd, *only):
    """Starts Martlet in the place of each member, or of some."""
    for index, old in enumerate(etcd.processes):
        if only and index not in only:
            continue
        flags = old.args[old.args.index("--name"):]
        with open(etcd.path(f"m{index}.log"), "ab") as log:
            etcd.processes[index] = subprocess.Popen(
                [MARTLET, "server", *flags], stdout=log, stderr=log, start_new_session=True)


def files(etcd):
    return {path: (path.stat().st_size, path.stat().st_mtime_ns)
            for path in pathlib.Path(etcd.scratch).glob("m?/member/*/*")}


def contents(etcd):
    found = json.loads(etcd.etcdctl("get", "--prefix", "", "-w", "json").out)
    members = json.loads(etcd.etcdctl("member", "list", "-w", "json").out)["members"]
    return (found["header"]["cluster_id"], found["header"]["revision"], found["kvs"],
            sorted((member["ID"], member["name"], member["peerURLs"]) for member in members))


def serializable_status(etcd):
    """The HTTP status of a serializable read on the first member; None until it listens."""
    with contextlib.closing(http.client.HTTPConnection(etcd.host, etcd.port, timeout=20)) as link:
        try:
            link.request("POST", "/v3/kv/range", '{"key": "bmV3", "serializable": true}')
            return link.getresponse().status
        except ConnectionError:
            return None


def page(etcd, path):
    with contextlib.closing(http.client.HTTPConnection(etcd.host, etcd.port, timeout=20)) as link:
        link.request("GET", path)
        answer = link.getresponse()
        return answer.status, answer.read().decode()


class SwapEtcd(unittest.TestCase):
    def log(self, etcd, index):
        return pathlib.Path(etcd.path(f"m{index}.log")).read_text()

    def test_three_members_convert_from_the_newest_log(self):
        etcd = Etcd(folder=DEBIAN, flags=["--log-level", "info"])
        etcd.peer_host = "localhost"
        self.addCleanup(etcd.close)
        etcd.start()
        lease = etcd.etcdctl("lease", "grant", "600").out.split()[1]
        etcd.etcdctl("put", "leased", "1", "--lease", lease)
        etcd.kill(2, signal.SIGTERM)
        first = {"endpoints": etcd.endpoints[0]}
        wait_for("a write", lambda: etcd.etcdctl(
            "put", "late", "2", check=False, **first).code == 0)
        # More than one piece of a transfer.
        for number in range(6):
            etcd.etcdctl("put", f"large{number}", input=os.urandom(750_000).hex(), **first)
        before = contents(etcd)
        for index in (0, 1):
            etcd.kill(index)
        untouched = files(etcd)
        swap(etcd)
        etcd.wait()
        self.assertEqual(contents(etcd), before)
        self.assertIn("fetching its data", self.log(etcd, 2))
        self.assertEqual(etcd.etcdctl("get", "late", endpoints=etcd.endpoints[2]).out, "late\n2\n")
        self.assertIn("granted with TTL(600s)", etcd.etcdctl("lease", "timetolive", lease).out)
        etcd.etcdctl("put", "new", "4")
        stop_all(etcd)
        self.assertEqual(files(etcd), untouched)

        # Alone after a restart, a member shows nothing of its copy.
        swap(etcd, 0)
        self.assertEqual(wait_for("the port", lambda: serializable_status(etcd)), 503)
        stop_all(etcd)

        # The way back has the data as of the swap. After a write there, neither is the newer.
        etcd.start()
        self.assertEqual(contents(etcd), before)
        etcd.etcdctl("put", "other", "5")
        for endpoint in etcd.endpoints:
            etcd.etcdctl("get", "other", endpoints=endpoint)
        stop_all(etcd)
        swap(etcd)
        self.assertEqual(etcd.processes[0].wait(timeout=60), 71)
        self.assertIn("since Martlet's replica was made", self.log(etcd, 0))

    def test_members_with_their_own_salts_convert_and_may_restart_meanwhile(self):
        etcd = Etcd(folder=DEBIAN, flags=["--log-level", "info"])
        self.addCleanup(etcd.close)
        etcd.start()
        for line in ("user add root:pw", "user grant-role root root", "auth enable",
                     "--user root:pw put key value"):
            etcd.etcdctl(*line.split())

        def read(index, *flags):
            return etcd.etcdctl("--user", "root:pw", "get", "key", *flags,
                                endpoints=etcd.endpoints[index]).out.split()

        for index in range(3):
            read(index)
        stop_all(etcd)
        swap(etcd, 0, 1)
        wait_for("a reason", lambda: "it waits for m2 at" in self.log(etcd, 0))
        self.assertEqual(page(etcd, "/livez"), (200, "ok\n"))
        self.assertEqual(page(etcd, "/readyz"), (503, "converting etcd's data\n"))
        etcd.kill(0, signal.SIGTERM)
        etcd.kill(1)
        swap(etcd)
        for index in range(3):
            wait_for("service", lambda index=index: "is ready to serve" in self.log(etcd, index))
            self.assertEqual(read(index), ["key", "value"])
        self.assertEqual(list(pathlib.Path(etcd.scratch).glob("m?/converting")), [])

        # A member that may have voted does not begin again from etcd's data.
        etcd.kill(2)
        os.remove(etcd.path("m2/cluster.json"))
        shutil.rmtree(etcd.path("m2/replica-3"))
        swap(etcd, 2)
        wait_for("its warning", lambda: "no vote until replaced" in self.log(etcd, 2))

    def test_the_data_tells_whether_etcd_has_run(self):
        etcd = Etcd(members=1, folder=DEBIAN)
        self.addCleanup(etcd.close)
        etcd.start()
        etcd.etcdctl("put", "key", "before")
        stop_all(etcd)
        folder = pathlib.Path(etcd.path("m0"))
        swap(etcd)
        etcd.wait()
        etcd.etcdctl("put", "key", "after")
        stop_all(etcd)
        applied = (folder / "etcd-stamp").read_text().split()[0]

        def as_release_0_4_left_it():
            (folder / "etcd-stamp").unlink()
            (folder / "converted-from-etcd").write_text(f"{applied} 1700000000 5\n")

        for _ in range(2):
            for path in files(etcd):
                os.utime(path)
            swap(etcd)
            etcd.wait()
            self.assertEqual(etcd.etcdctl("get", "key").out.split(), ["key", "after"])
            stop_all(etcd)
            as_release_0_4_left_it()
        # A write that reaches only the log.
        database = (folder / "member/snap/db").read_bytes()
        etcd.start()
        etcd.etcdctl("put", "key", "other")
        stop_all(etcd)
        (folder / "member/snap/db").write_bytes(database)
        swap(etcd)
        self.assertEqual(etcd.processes[0].wait(timeout=60), 71)
        self.assertIn("error: etcd has run on", self.log(etcd, 0))

    def test_a_restore_by_etcd_into_a_converted_directory_is_noticed(self):
        etcd = Etcd(members=1)
        self.addCleanup(etcd.close)
        etcd.start()
        etcd.etcdctl("put", "key", "saved")
        etcd.etcdctl("snapshot", "save", etcd.path("saved.db"))
        peer = contents(etcd)[3][0][2][0]
        stop_all(etcd)
        folder = pathlib.Path(etcd.path("m0"))

        def restore():
            shutil.rmtree(folder / "member", ignore_errors=True)
            shutil.rmtree(etcd.path("new"), ignore_errors=True)
            run([WHEEL / "etcdutl", "snapshot", "restore", etcd.path("saved.db"), "--name", "m0",
                 "--data-dir", etcd.path("new"), "--initial-cluster", f"m0={peer}",
                 "--initial-advertise-peer-urls", peer])
            pathlib.Path(etcd.path("new/member")).rename(folder / "member")

        def assert_serves(value):
            swap(etcd)
            etcd.wait()
            self.assertEqual(etcd.etcdctl("get", "key").out.split(), ["key", value])
            etcd.etcdctl("put", "key", "later")
            stop_all(etcd)

        def assert_refuses():
            swap(etcd)
            self.assertEqual(etcd.processes[0].wait(timeout=60), 71)

        restore()
        assert_serves("saved")
        assert_serves("later")
        restore()
        assert_refuses()
        shutil.rmtree(folder / "member")
        assert_serves("later")
        restore()
        assert_refuses()
        (folder / "cluster.json").unlink()
        shutil.rmtree(folder / "replica-1")
        assert_serves("saved")

    @unittest.skipUnless(APISERVER.exists(), "needs kube-apiserver in MARTLET_TEST_KUBE_FOLDER")
    def test_kube_apiserver_finds_every_object(self):
        etcd = Etcd(members=1)
        self.addCleanup(etcd.close)
        etcd.start()
        folder, port = pathlib.Path(etcd.scratch), free_ports(1)
        (folder / "tokens").write_text("admin,admin,1,system:masters\n")
        run(["openssl", "genrsa", "-out", str(folder / "sa.key"), "2048"])

        def kubectl(*arguments, **options):
            return run([KUBECTL, "--kubeconfig=/dev/null", f"--server=https://127.0.0.1:{port}",
                        "--token=admin", "--insecure-skip-tls-verify",
                        f"--cache-dir={folder}/cache", *arguments], **options).out

        def serve():
            with (folder / "log").open("a") as log:
                server = subprocess.Popen([
                    APISERVER, f"--etcd-servers={etcd.url}", f"--secure-port={port}",
                    "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
                    "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.43.0.0/16",
                    f"--cert-dir={folder}", f"--token-auth-file={folder}/tokens",
                    "--authorization-mode=RBAC", "--service-account-issuer=old",
                    f"--service-account-key-file={folder}/sa.key",
                    f"--service-account-signing-key-file={folder}/sa.key"], stdout=log, stderr=log)
            self.addCleanup(server.wait)
            self.addCleanup(server.kill)
            wait_for("kube-apiserver", lambda: kubectl("get", "--raw=/readyz"), 180, every=1)
            return server

        def objects():
            kinds = "sa,deploy,svc,secret,cm,widgets,nodes,pods"
            return json.loads(kubectl("get", kinds, "-ojson"))["items"]

        server = serve()
        kubectl("create", "--validate=false", "-f-", input=json.dumps(DEFINITION))
        wait_for("widgets", lambda: kubectl("get", "widgets", "-ojson"), every=0.5)
        kubectl("create", "--validate=false", "-f-", input=json.dumps(
            {"apiVersion": "v1", "kind": "List", "items": OBJECTS}))
        listed = objects()
        server.kill()
        server.wait()
        # Behind whatever kube-apiserver had under way.
        etcd.etcdctl("put", "last", "1")
        stored = contents(etcd)
        stop_all(etcd)
        swap(etcd)
        etcd.wait()
        self.assertEqual(contents(etcd), stored)
        serve()
        self.assertEqual(objects(), listed)
        kubectl("create", "configmap", "after")

    def test_a_unit_of_type_notify_hears_of_the_start(self):
        members = Members()
        self.addCleanup(members.close)
        for name in (f"{members.folder}/notify", f"@{members.folder}"):
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
                manager.bind(name.replace("@", "\0"))
                manager.settimeout(60)
                members.start(1, members.place(1), {"NOTIFY_SOCKET": name})
                self.assertEqual(manager.recv(100), b"READY=1")
            members.ctl("put", "key", "value")
            self.assertEqual(members.stop(1), 0)
        self.assertIn("ready to serve client requests", members.log(1))

    def test_an_old_member_does_not_undo_a_restore(self):
        etcd = Etcd()
        self.addCleanup(etcd.close)
        etcd.start()
        etcd.etcdctl("put", "key", "saved")
        first = {"endpoints": etcd.endpoints[0]}
        etcd.etcdctl("get", "key", **first)
        etcd.etcdctl("snapshot", "save", etcd.path("saved.db"), **first)
        stop_all(etcd)
        for index in range(3):
            shutil.rmtree(etcd.path(f"m{index}"))
        swap(etcd)
        etcd.wait()
        # The third member is left from the old cluster, and then from the first restore.
        for _ in range(2):
            for _ in range(5):
                etcd.etcdctl("put", "key", "bad")
            old = contents(etcd)[0]
            self.restore_members(etcd, 0, 1)
            wait_for("a quorum", lambda: etcd.etcdctl("get", "key", check=False, **first).code == 0)
            found = json.loads(etcd.etcdctl("get", "key", "-w", "json", **first).out)
            self.assertEqual([pair["value"] for pair in found["kvs"]], ["c2F2ZWQ="])
            self.assertNotEqual(found["header"]["cluster_id"], old)
            self.restore_members(etcd, 2)
            etcd.wait()

    def restore_members(self, etcd, *indexes):
        for index in indexes:
            process = etcd.processes[index]
            process.terminate()
            process.wait(timeout=60)
            shutil.rmtree(etcd.path(f"m{index}"))
            flags = [part for name in ("name", "data-dir", "initial-cluster")
                     for part in process.args[process.args.index(f"--{name}"):][:2]]
            run([MARTLET, "store", "snapshot", "restore", etcd.path("saved.db"), *flags])
        swap(etcd, *indexes)

    def test_restored_members_commit_a_token_secret(self):
        etcd = Etcd()
        self.addCleanup(etcd.close)
        etcd.start()
        for words in ("put key saved", "user add root:pw", "user grant-role root root",
                      "auth enable"):
            etcd.etcdctl(*words.split())
        login = "--user=root:pw"
        etcd.etcdctl(login, "get", "key", endpoints=etcd.endpoints[0])
        etcd.etcdctl(login, "snapshot", "save", etcd.path("saved.db"), endpoints=etcd.endpoints[0])
        self.restore_members(etcd, 0, 1, 2)
        for endpoint in etcd.endpoints:
            wait_for("a login", lambda at=endpoint: "saved" in etcd.etcdctl(
                login, "get", "key", endpoints=at).out)
        self.assertIn("user name is empty", etcd.etcdctl("get", "key", check=False).err)

    def test_a_snapshot_of_etcd_is_restored_for_one_member(self):
        etcd = Etcd(members=1)
        self.addCleanup(etcd.close)
        etcd.start()
        etcd.etcdctl("put", "key", "value")
        etcd.etcdctl("snapshot", "save", etcd.path("saved.db"))
        before = contents(etcd)
        stop_all(etcd)
        pathlib.Path(etcd.path("m0")).rename(etcd.path("old"))
        peer = before[3][0][2][0]
        run([MARTLET, "store", "snapshot", "restore", etcd.path("saved.db"), "--name", "m0",
             "--data-dir", etcd.path("m0"), "--initial-cluster", f"m0={peer}",
             "--initial-advertise-peer-urls", peer])
        swap(etcd)
        etcd.wait()
        self.assertEqual(contents(etcd)[1:], (before[1] + 1_000_000_000, *before[2:]))
        self.assertNotEqual(contents(etcd)[0], before[0])
