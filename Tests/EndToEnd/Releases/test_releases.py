"""Data directories and snapshots of released versions open whole and cause no rollout."""

import json
import os
import pathlib
import re
import shutil
import unittest

from cluster import DUMP, KUBECTL, MARTLET, RELEASES, Cluster, run, wait_for
from network import require_isolated_root

# The volumes of the samples name a directory here.
FOLDER = pathlib.Path("/srv/sample")


class ReleaseChecks:
    """Each archive has a data directory, a snapshot of it, and a list of its objects."""

    remembers_flags = True

    def setUp(self):
        require_isolated_root()
        run(["mount", "-t", "tmpfs", "tmpfs", str(FOLDER.parent)])
        self.addCleanup(run, ["umount", "-l", str(FOLDER.parent)])
        FOLDER.mkdir()
        run(["tar", "--no-same-owner", "-xf", f"{RELEASES}/{self.release}.tar.xz"], cwd=FOLDER)

    def test_data_directory(self):
        self.check(Cluster(FOLDER / "cluster"))

    def test_snapshot(self):
        run([MARTLET, "store", "snapshot", "restore", str(FOLDER / "backup.snapshot"),
             "--data-dir", str(FOLDER / "restored"), "--replicas", "1", "--bump-revision=0"])
        # A snapshot holds no volumes.
        for volumes in (FOLDER / "cluster").glob("*/storage"):
            shutil.copytree(volumes, FOLDER / "restored" / volumes.parent.name / "storage")
        self.check(Cluster(FOLDER / "restored", replicas=1))

    def test_a_start_without_flags_keeps_the_settings(self):
        self.start()

    def start(self, **variables):
        """Starts the sample, whose ports are not the usual ones, and checks what it remembers."""
        place = "--data-dir", str(FOLDER / "cluster")
        self.addCleanup(run, [MARTLET, "stop", "--now", *place], check=False)
        run([MARTLET, "start", *place], cwd=FOLDER, timeout=120,
            env={**(variables or os.environ), "HOME": str(FOLDER)})
        kubeconfig = FOLDER / "cluster/kubeconfig"
        members = run([MARTLET, "store", "member", "list", *place]).out
        if self.remembers_flags:
            self.assertRegex(kubeconfig.read_text(), "server: https://127.0.0.1:16443")
            self.assertIn("127.0.0.1:12379", members)
        self.assertEqual(sorted(re.findall(r"replica-\d", members)),
                         ["replica-1", "replica-2", "replica-3"])
        found = json.loads(run([KUBECTL, "--kubeconfig", str(kubeconfig), "get", "-o", "json",
                                "node/node-1", "servicecidr/kubernetes"]).out)["items"]
        self.assertRegex(found[0]["status"]["nodeInfo"]["containerRuntimeVersion"], "^martlet://")
        self.assertEqual(found[1]["spec"]["cidrs"], ["10.96.0.0/16"])
        # The upgrade has changed none of the cluster's settings.
        self.assertEqual(len(run([MARTLET, "config", "history", *place]).out.splitlines()), 1)

    def check_keys(self, cluster):
        """The store has every key of the snapshot, byte for byte, at the snapshot's revision."""
        snapshot = str(FOLDER / "backup.snapshot")
        revision = json.loads(
            run([MARTLET, "store", "snapshot", "status", snapshot, "-w", "json"]).out)["revision"]
        saved = map(json.loads, run([DUMP, snapshot, "export", "--show-secrets"]).out.splitlines())
        served = json.loads(
            cluster.etcdctl("get", "--prefix", "", f"--rev={revision}", "-w", "json").out)["kvs"]
        self.assertEqual(*({one["key"]: (one["mod_revision"], one.get("value")) for one in keys}
                           for keys in (saved, served)))
        self.assertEqual(cluster.etcdctl("get", "greeting").out, "greeting\nhello\n")

    def check(self, cluster):
        self.addCleanup(cluster.close)
        cluster.up()
        self.check_keys(cluster)
        lines = [line.split() for line in (FOLDER / "objects.txt").read_text().splitlines()]
        kinds = ",".join(sorted({line[0] for line in lines}))
        objects = {o["metadata"]["uid"]: o for o in cluster.get_json(kinds, "-A")["items"]}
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
        self.check_features(cluster)
        self.assertEqual(cluster.stop(), 0)


class Release01Tests(ReleaseChecks, unittest.TestCase):
    release = "0.1"
    remembers_flags = False

    def check_features(self, cluster):
        """Objects of this release have no managedFields until their first server-side apply."""
        cluster.kubectl("apply", "--server-side", "-f", "-", input=json.dumps({
            "apiVersion": "v1", "kind": "Namespace",
            "metadata": {"name": "shop", "labels": {"new": "yes"}}}))
        found = cluster.get_json("namespace", "shop", "--show-managed-fields")["metadata"]
        self.assertIn("before-first-apply", [one["manager"] for one in found["managedFields"]])


class Release02Tests(ReleaseChecks, unittest.TestCase):
    release = "0.2"
    remembers_flags = False

    def check_features(self, cluster):
        row = (FOLDER / "volume.txt").read_text()
        wait_for("the pod reads its volume", lambda: cluster.kubectl("logs", "db-0").out == row)
        self.assertEqual(len(cluster.get_json("controllerrevisions")["items"]), 1)
        self.assertEqual(cluster.get_json("hat", "fedora")["spec"], {"size": 7})
        changes = json.loads(run([
            MARTLET, "history", "configmap/c", "-o", "json", "--kubeconfig",
            cluster.directory + "/kubeconfig"]).out)["items"]
        self.assertEqual([(one["revision"], one["user"]) for one in changes],
                         [(175, "kubernetes-admin"), (142, "kubernetes-admin")])


class Release03Tests(ReleaseChecks, unittest.TestCase):
    release = "0.3"

    def check_features(self, cluster):
        row = (FOLDER / "volume.txt").read_text()
        wait_for("the pod reads its volume", lambda: cluster.kubectl("logs", "db-0").out == row)
        self.assertEqual(cluster.get_json("hat", "top")["spec"], {"replicas": 7})


class Release04Tests(Release03Tests):
    release = "0.4"


class Release05Tests(Release03Tests):
    release = "0.5"
    standard_class = "d4f46c76-078d-4695-a185-a7df3d21a01a"

    def check_features(self, cluster):
        super().check_features(cluster)
        standard = cluster.get_json("storageclass", "standard")
        self.assertEqual((standard["metadata"]["uid"], standard["provisioner"]),
                         (self.standard_class, "martlet.io/local-path"))
        own = run([MARTLET, "--version"]).out.split()[1]
        wait_for("the node's new release", lambda: own == cluster.get_json(
            "node", "node-1")["metadata"]["annotations"]["martlet.io/release"])

        def config(*words):
            return run([MARTLET, "config", *words, "--data-dir", cluster.directory]).out.strip()

        # The stored settings take a change, and the upgrade itself has made none.
        config("set", "history-retention", "7h")
        self.assertEqual(config("get", "history-retention"), "7h")
        stored, for_hosts = (json.loads(cluster.etcdctl(
            "get", "/martlet/settings/" + key, "--print-value-only").out)
            for key in ("cluster", "hosts"))
        self.assertEqual([change["after"] for change in stored["history"]],
                         [{"history-retention": "7h"}])
        self.assertEqual(for_hosts["values"], {
            "history-retention": "7h", "pod-topology-labels": "true",
            "standard-kubelet-port": "true"})

    def test_a_start_without_flags_keeps_the_settings(self):
        """It also keeps the environment and the seals, and raises the cluster version."""
        directory = FOLDER / "cluster"
        remembered = json.loads((directory / "flags.json").read_text())["environment"]
        replicas = [directory / f"replica-{number}" for number in (1, 2, 3)]
        files = [replica / "keyspace/data.mdb" for replica in replicas]
        opened = [self.enterContext(file.open("rb")) for file in files]
        shell = {name: value for name, value in os.environ.items() if name not in remembered}
        self.start(**{**shell, "PATH": "/usr/bin"})
        pid = int((directory / "replica-1.pid").read_text())
        variables = pathlib.Path(f"/proc/{pid}/environ").read_text().split("\0")
        remembered["PATH"] = ":".join(dict.fromkeys(remembered["PATH"].split(":")))
        self.assertEqual({"=".join(pair) for pair in remembered.items()} - set(variables), set())
        # A replica that rejected its seal would have made a new file.
        self.assertEqual([file.stat().st_ino for file in files],
                         [os.fstat(file.fileno()).st_ino for file in opened])
        for replica in replicas:
            wait_for("version 0.8", lambda replica=replica:
                     (replica / "cluster-version").read_bytes()[4:] == bytes([8, 0]))
            self.assertNotIn("taken from its members", (replica / "server.log").read_text())


class Release06Tests(Release05Tests):
    release = "0.6"
    standard_class = "b1c4c430-635d-41d3-9b4d-c2672ffdb808"


class Release07Tests(Release06Tests):
    release = "0.7"
    standard_class = "d05af70a-f83b-4867-99a6-63e6304a86e7"
