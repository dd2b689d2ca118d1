"""What is restored, imported or swapped comes back as what it was."""

import json
import os
import pathlib
import socket
import ssl
import struct
import unittest

from cluster import MARTLET, Cluster, run, wait_for
from etcd import WHEEL, Etcd
from hosts import Lan
from network import require_isolated_root
from test_swap_etcd import stop_all, swap


class RestoredStore(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.old = old = Cluster(nodes=0, replicas=1, flags=["--store-only"])
        cls.addClassCleanup(old.close)
        old.up()
        # As kube-apiserver writes it, which does not make this a cluster of Martlet.
        old.etcdctl("put", "/registry/namespaces/default", input="k8s\0")
        old.store("put", "/stock/apples", "10")
        cls.snapshot, cls.export, cls.backup = (
            f"{old.scratch}/saved.{kind}" for kind in ("snapshot", "db", "backup"))
        old.store("snapshot", "save", cls.snapshot)
        old.store("export", cls.export)
        run([MARTLET, "backup", "save", cls.backup, "--data-dir", old.directory])

    def new(self, *flags):
        cluster = Cluster(nodes=None, replicas=1, flags=flags)
        self.addCleanup(cluster.close)
        return cluster

    def assert_runs_as_the_store(self, cluster, revision):
        out = cluster.up()
        self.assertIn("ready: store at", out)
        found = json.loads(cluster.etcdctl("get", "", "--prefix", "-w", "json").out)
        self.assertEqual((found["count"], found["header"]["revision"]), (2, revision))
        cluster.stop()
        return out

    def test_the_store_commands(self):
        restore = "snapshot", "restore"
        for *words, revision, why in (
                (*restore, self.snapshot, 1_000_000_003, "which is 1000000000 above the saved 3"),
                (*restore, self.snapshot, "--bump-revision=0", 3, "as saved, with its history"),
                (*restore, self.export, "--bump-revision=0", "--mark-compacted", 3,
                 "as saved, without"),
                ("import", self.export, "--bump-revision=7", 10, "which is 7 above the saved 3")):
            with self.subTest(words):
                cluster = self.new()
                out = cluster.store(*words, "--replicas=1").out
                self.assertIn(f"starts at revision {revision}, {why}", out)
                self.assertTrue(out.endswith(" --store-only\n"), out)
                self.assert_runs_as_the_store(cluster, revision)

    def test_the_restore_flag(self):
        for file in self.snapshot, self.export, self.backup:
            with self.subTest(file):
                cluster = self.new("--restore", file)
                out = self.assert_runs_as_the_store(cluster, 1_000_000_003)
                self.assertIn("1000000003, which is 1000000000 above the saved 3", out)
                cluster.flags = []
                self.assert_runs_as_the_store(cluster, 1_000_000_003)

    def test_only_a_flag_adds_kubernetes_and_then_it_stays(self):
        cluster = self.new("--store-only")
        cluster.up()
        cluster.stop()
        for flags, ready in (([], "store at"), (["--no-store-only"], "1 replica"),
                             ([], "1 replica"), (["--store-only"], "store at"), ([], "store at")):
            cluster.flags = flags
            self.assertIn("ready: " + ready, cluster.up())
            cluster.stop()

    def test_the_status_of_an_export(self):
        words = ["snapshot", "status", self.export, "-w", "json"]
        ours = json.loads(run([MARTLET, "store", *words]).out)
        theirs = json.loads(run([str(WHEEL / "etcdutl"), *words]).out)
        self.assertEqual((int(ours["hash"], 16), ours["revision"], ours["totalKey"]),
                         (theirs["hash"], 3, 2))
        whole, bad = pathlib.Path(self.export).read_bytes(), pathlib.Path(self.export + ".bad")
        for content in whole.replace(b"apples", b"applet"), whole[:-5], whole[:8192]:
            bad.write_bytes(content)
            self.assertEqual(run([MARTLET, "store", *words[:2], bad], check=False).code, 1)

    def test_a_client_that_drops_a_connection_causes_no_warning(self):
        address = ("127.0.0.1", self.old.store_port)
        hello = ssl.MemoryBIO()
        with self.assertRaises(ssl.SSLWantReadError):
            ssl.create_default_context().wrap_bio(
                ssl.MemoryBIO(), hello, server_hostname="localhost").do_handshake()
        for sent in b"", hello.read():
            for resets in 0, 1:
                with socket.create_connection(address) as link:
                    link.setsockopt(
                        socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", resets, 0))
                    link.sendall(sent)
        with socket.create_connection(address) as link:
            link.sendall(b"GET / HTTP/1.1\r\n\r\n")
            wait_for("a real mistake is logged", lambda: "HTTP without TLS" in self.old.logs())
        self.assertEqual(self.old.logs().count("TLS from"), 1, self.old.logs())


class RestoredCluster(unittest.TestCase):
    def test_pods_never_get_the_old_clusters_volumes(self):
        require_isolated_root()
        old, new = Cluster(nodes=1, replicas=1), Cluster(nodes=1, replicas=1)
        for cluster in old, new:
            self.addCleanup(cluster.close)

        def write(cluster, name):
            cluster.kubectl("create", "-f", "-", input=json.dumps({
                "apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {
                    "restartPolicy": "Never",
                    "volumes": [{"name": "d", "persistentVolumeClaim": {"claimName": "data"}}],
                    "containers": [{
                        "name": "c", "image": "none",
                        "command": ["sh", "-c", f"echo {name} >>/mnt/rows"],
                        "volumeMounts": [{"name": "d", "mountPath": "/mnt"}]}]}}))

        def rows(cluster):
            found = pathlib.Path(cluster.directory).glob("node-1/storage/pvc-*/rows")
            return [row for path in found for row in path.read_text().split()]

        old.up()
        old.kubectl("create", "-f", "-", input=json.dumps({
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"},
            "spec": {"accessModes": ["ReadWriteOnce"],
                     "resources": {"requests": {"storage": "1Mi"}}}}))
        write(old, "old")
        wait_for("the row", lambda: rows(old) == ["old"])
        wait_for("the volume's use", lambda: '"used"' in old.kubectl("get", "pv", "-ojson").out)
        old.kubectl("delete", "pod", "old")
        old.store("snapshot", "save", old.scratch + "/saved")
        old.stop()

        out = new.store("snapshot", "restore", old.scratch + "/saved", "--replicas=1").out
        self.assertIn("the data of 1 local volume is missing (default/data)", out)
        new.up()
        write(new, "new")
        wait_for("the event", lambda: "has lost its directory" in new.kubectl("get", "events").out)
        run(["cp", "-a", old.directory + "/node-1/storage", new.directory + "/node-1"])
        wait_for("the row in the copy", lambda: rows(new) == ["old", "new"])
        self.assertEqual(rows(old), ["old"])

    def test_no_join_token_from_before_is_accepted(self):
        lan = Lan()
        self.addCleanup(lan.close)
        server, agent = lan.add("server"), lan.add("agent")
        server.start("server", "--cluster-init", "--runtime=process").ready()
        token = server.token()
        server.run("martlet", "backup", "save", "saved.backup")
        server.stop()
        server.run("martlet", "reset")
        server.data.rename(server.home / "old")
        server.start("server", "--cluster-init", "--restore=saved.backup").ready()
        refused = agent.run("martlet", "agent", "--server", server.url, "--token", token,
                            "--runtime=process", check=False)
        self.assertIn("when a cluster is restored", refused.err)
        agent.join("agent", server, "--runtime=process").ready()


class SwappedQuota(unittest.TestCase):
    def test_the_room_that_etcd_had_is_left(self):
        quota = 5_500_000
        etcd = Etcd(members=1, flags=[f"--quota-backend-bytes={quota}"])
        self.addCleanup(etcd.close)
        etcd.start()
        for batch in range(10):
            puts = "".join(f"put /data/{batch}{key:02} {'v' * 4000}\n" for key in range(100))
            etcd.etcdctl("txn", input=f"\n{puts}\n\n")
        # The second start has to remember what the conversion found.
        for _ in range(2):
            stop_all(etcd)
            swap(etcd)
            wait_for("a write", lambda: etcd.etcdctl("put", "more", "1"))
        [status] = json.loads(etcd.etcdctl("endpoint", "status", "-w", "json").out)
        self.assertGreater(status["Status"]["dbSizeInUse"], quota)
        wait_for("the quota still holds", lambda: "space exceeded" in etcd.etcdctl(
            "put", "large", input=os.urandom(150_000).hex(), check=False).err)
        [large] = json.loads(etcd.etcdctl("get", "large", "--keys-only", "-w", "json").out)["kvs"]
        self.assertGreaterEqual(large["version"], 4)


if __name__ == "__main__":
    unittest.main()
