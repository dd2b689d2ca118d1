"""Data directories and snapshots of released versions open whole and cause no rollout."""

import pathlib
import tempfile
import unittest

from cluster import MARTLET, Cluster, run, wait_for

ARCHIVES = sorted((pathlib.Path(__file__).parent / "releases").glob("*.tar.xz"))
KINDS = "deployments,replicasets,services,secrets,configmaps,serviceaccounts,namespaces"


class ReleaseTests(unittest.TestCase):
    def unpacked(self):
        self.assertTrue(ARCHIVES)
        for archive in ARCHIVES:
            folder = self.enterContext(tempfile.TemporaryDirectory(prefix="martlet-release-"))
            run(["tar", "--no-same-owner", "-xf", str(archive), "-C", folder])
            yield pathlib.Path(folder)

    def test_data_directory(self):
        for folder in self.unpacked():
            self.check(Cluster(folder / "cluster"), folder)

    def test_snapshot(self):
        for folder in self.unpacked():
            run([MARTLET, "store", "snapshot", "restore", str(folder / "backup.snapshot"),
                 "--data-dir", str(folder / "restored"), "--replicas", "1"])
            self.check(Cluster(folder / "restored", replicas=1), folder)

    def check(self, cluster, folder):
        self.addCleanup(cluster.close)
        cluster.up()
        objects = {o["metadata"]["uid"]: o for o in cluster.get_json(KINDS, "-A")["items"]}
        lines = [line.split() for line in (folder / "objects.txt").read_text().splitlines()]
        for kind, name, uid, *values in lines:
            found = objects[uid]
            self.assertEqual((found["kind"], found["metadata"]["name"]), (kind, name))
            present = [str(value) for value in found.get("spec", found.get("data", {})).values()]
            for value in values:
                self.assertIn(value, present)

        # The stored status says ready too, so only new log lines show that the pods run.
        pods = cluster.kubectl("get", "pods", "-l", "app=web", "-o", "name").out.split()
        self.assertEqual(len(pods), 3)
        for pod in pods:
            wait_for(f"{pod} answers its probe",
                     lambda pod=pod: "response:200" in cluster.kubectl("logs", pod).out)
        # A write gives the Deployment today's defaults.
        cluster.kubectl("patch", "deployment", "web", "-p", '{"spec":{"replicas":4}}')
        cluster.kubectl("rollout", "status", "deployment/web")
        self.assertEqual([o["metadata"]["uid"] for o in cluster.get_json("replicasets")["items"]],
                         [line[2] for line in lines if line[0] == "ReplicaSet"])
        self.assertLess(set(pods), set(cluster.kubectl("get", "pods", "-o", "name").out.split()))
        # The retention period starts at the upgrade.
        cluster.etcdctl("get", "/registry/namespaces/default", "--rev=2", "--keys-only")
        self.assertEqual(cluster.stop(), 0)
