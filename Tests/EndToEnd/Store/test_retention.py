"""A cluster compacts its history by itself."""

import base64
import os
import pathlib
import shutil
import tempfile
import unittest

from api_client import Client
from cluster import MARTLET, Cluster, run, wait_for
from test_disk_budget import leave


class RetentionTests(unittest.TestCase):
    def test_the_keyspace_file_stops_growing(self):
        cluster = Cluster(replicas=1, flags=["--history-retention", "1s"])
        self.addCleanup(cluster.close)
        cluster.up()
        file = pathlib.Path(cluster.directory) / "replica-1/keyspace/data.mdb"
        sizes = []
        for _ in range(10):
            for _ in range(8):
                value = os.urandom(1 << 19).hex()
                out = cluster.etcdctl("put", "steady", "-w", "fields", input=value).out
            before = int(out.split('"Revision" : ')[1].split()[0]) - 1
            wait_for("compaction", lambda before=before: "compacted" in cluster.etcdctl(
                "get", "absent", f"--rev={before}", check=False).err)
            sizes.append(file.stat().st_blocks * 512 >> 20)
        # The last six rounds wrote 48 MiB.
        self.assertLessEqual(sizes[-1] - sizes[3], 16, sizes)
        self.assertEqual(cluster.etcdctl("get", "steady", "--print-value-only").out.strip(), value)
        cluster.kubectl("create", "deployment", "web", "--image=web", "--", "sleep", "600")
        cluster.kubectl("rollout", "status", "deployment/web")

    def test_which_clusters_compact(self):
        """A replica that compacts saves its checkpoints when it stops."""
        for starts in ([([], True), (["--history-retention", "0"], False), ([], True)],
                       [(["--store-only"], False),
                        (["--store-only", "--history-retention", "1h30m"], True)]):
            cluster = Cluster(replicas=1, nodes=0)
            self.addCleanup(cluster.close)
            saved = pathlib.Path(cluster.directory, "replica-1/retention.json")
            for cluster.flags, compacts in starts:
                saved.unlink(missing_ok=True)
                cluster.up()
                cluster.stop()
                self.assertEqual(saved.exists(), compacts, cluster.flags)

    @unittest.skipUnless(os.getuid() == 0, "mounts need root")
    def test_low_space_shortens_only_a_history_that_is_worth_it(self):
        cluster = Cluster(replicas=1, nodes=0, flags=["--store-only", "--history-retention", "7d"])
        os.mkdir(cluster.directory)
        self.addCleanup(cluster.close)
        run(["mount", "-t", "tmpfs", "-o", "size=400m,mode=700", "tmpfs", cluster.directory])
        self.addCleanup(run, ["umount", "--lazy", cluster.directory])
        self.addCleanup(cluster.stop)
        cluster.up()
        for number in range(4):
            cluster.etcdctl("put", "key", str(number))
        # The disk is low from 150 MiB on, and raises the alarm at 50.
        filler = leave(cluster.directory, 100)
        wait_for("the decision", lambda: "the history is kept" in cluster.logs())
        self.assertEqual(cluster.etcdctl("get", "key", "--rev=2").out.split(), ["key", "0"])

        filler.unlink()
        for _ in range(60):
            cluster.etcdctl("put", "bulk", input=os.urandom(500_000).hex())
        leave(cluster.directory, 130)
        wait_for("compaction", lambda: "compacted" in cluster.etcdctl(
            "get", "key", "--rev=2", check=False).err, seconds=90)
        # About 25 of the 60 versions are enough.
        self.assertEqual(cluster.etcdctl("get", "bulk", "--rev=50", "--keys-only").out.strip(),
                         "bulk")

    @unittest.skipUnless(os.getuid() == 0, "mounts need root")
    def test_a_busy_object_leaves_other_namespaces_their_history(self):
        """In full, its versions would leave the disk low on space."""
        cluster = Cluster(replicas=1, nodes=0)
        os.mkdir(cluster.directory)
        self.addCleanup(cluster.close)
        run(["mount", "-t", "tmpfs", "-o", "size=112m,mode=700", "tmpfs", cluster.directory])
        self.addCleanup(run, ["umount", "--lazy", cluster.directory])
        self.addCleanup(cluster.stop)
        cluster.up()
        client = Client(cluster, admin=True)
        contents = {"quiet": "small", "busy": base64.b64encode(os.urandom(83_250)).decode()}
        snapshots = pathlib.Path(cluster.directory, "replica-1/snapshots")
        revisions = {}
        for namespace, patches in (("quiet", 1), ("busy", 600)):
            path = f"/api/v1/namespaces/{namespace}/configmaps"
            client.create("/api/v1/namespaces", {"metadata": {"name": namespace}})
            made = client.create(path, {
                "metadata": {"name": "item"}, "data": {"content": contents[namespace]}})
            revisions[namespace] = made["metadata"]["resourceVersion"]
            for number in range(patches):
                status, answer = client.ask(
                    "PATCH", path + "/item", {"data": {"a": str(number)}},
                    {"Content-Type": "application/merge-patch+json"})
                self.assertEqual(status, 200, answer)
                # A snapshot yields the CPU, and on a loaded machine the log would fill this disk.
                wait_for("the snapshot", lambda: not any(snapshots.glob("*.new")), seconds=300)
        # The history also outlasts a rebuild, and retention looks at the disk when it starts.
        cluster.stop()
        run([MARTLET, "dump", cluster.directory + "/replica-1", "verify"], timeout=180)
        shutil.rmtree(cluster.directory + "/replica-1/keyspace")
        cluster.up()
        for namespace, revision in revisions.items():
            run([MARTLET, "undo", "configmap/item", "--to-revision", revision, "--yes",
                 "-n", namespace, "--kubeconfig", cluster.directory + "/kubeconfig"])
            self.assertEqual(cluster.get_json("configmap/item", "-n", namespace)["data"],
                             {"content": contents[namespace]})
        self.assertNotIn("space is low", cluster.logs())

    def test_bad_flags(self):
        for flags, message in [
            (["--history-retention=soon"], "is not 0 or a duration"),
            (["--history-retention=-1h"], "is not 0 or a duration"),
            (["--history-retention=99999999999999999999h"], "is not 0 or a duration"),
            (["--history-retention=1h", "--store-endpoints=http://127.0.0.1:1"],
             "--store-compaction-interval"),
        ]:
            with tempfile.TemporaryDirectory() as folder:
                done = run([MARTLET, "up", "--data-dir", folder, *flags], check=False)
            self.assertIn(message, done.err)
