"""Local volumes: no ordinary step loses their data, and lost data is never replaced silently."""

import os
import pathlib
import shutil
import unittest

from cluster import MARTLET, Cluster, run, wait_for
from pods import IDLE, PodTools, container, mount, pod, resource

CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}


def user(name, claim, script=None, **spec):
    main = container(script or f"echo {name} >>/d/f; cat /d/f", volumeMounts=[mount("d", "/d")])
    volumes = [{"name": "d", "persistentVolumeClaim": {"claimName": claim}}]
    return pod(name, main, nodeName="", volumes=volumes, **spec)


class VolumeTools(PodTools):
    def fill(self, claim, script=None):
        """A claim that the pod `CLAIM-1` has written to; returns its volume and directory."""
        self.create(resource("PersistentVolumeClaim", claim, spec=CLAIM),
                    user(f"{claim}-1", claim, script))
        self.output(f"{claim}-1")
        volume = self.cluster.get_json("pvc", claim)["spec"]["volumeName"]
        self.cluster.kubectl("wait", "pv", volume, "--for=jsonpath={.metadata.annotations"
                             r".martlet\.io/volume-use}=used")
        self.cluster.kubectl("delete", "pod", f"{claim}-1")
        return volume, pathlib.Path(self.cluster.get_json("pv", volume)["spec"]["local"]["path"])

    def writers(self, claim):
        self.create(user(f"{claim}-2", claim))
        return self.output(f"{claim}-2").split()

    def gone(self, volume):
        wait_for(f"the end of {volume}", lambda: not self.cluster.kubectl(
            "get", "pv", volume, "--ignore-not-found").out)

    def trashed(self, path):
        return list(path.parent.glob(f".trash/*/{path.name}"))


@unittest.skipUnless(os.getuid() == 0, "volume mounts need root")
class Volumes(VolumeTools, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()

    def test_undo_brings_the_data_back_after_either_order_of_deletion(self):
        for claim in "plain", "reversed":
            volume, path = self.fill(claim)
            if claim == "reversed":
                self.cluster.kubectl("delete", "pv", volume, "--wait=false")
            self.cluster.kubectl("delete", "pvc", claim)
            self.gone(volume)
            self.assertFalse(path.exists())
            self.assertEqual(len(self.trashed(path)), 1)
            done = run([MARTLET, "undo", f"pvc/{claim}", "--yes", "--kubeconfig",
                        self.cluster.directory + "/kubeconfig"])
            self.assertIn("trash", done.out)
            self.assertEqual(self.writers(claim), [f"{claim}-1", f"{claim}-2"])

    def test_a_lost_directory_keeps_the_pod_from_starting(self):
        _, path = self.fill("lost")
        away = path.rename(pathlib.Path(self.cluster.scratch) / "away")
        self.create(user("lost-2", "lost"))
        self.event("lost-2", f"FailedMount: .*has lost its directory {path}")
        self.assertFalse(path.exists())
        away.rename(path)
        self.assertEqual(self.output("lost-2").split(), ["lost-1", "lost-2"])

    def test_a_volume_is_the_directory_in_its_spec(self):
        volume, path = self.fill("named")
        saved = self.cluster.get_json("pv", volume)
        saved["metadata"] = {"name": "copy", "annotations": saved["metadata"]["annotations"]}
        del saved["spec"]["claimRef"], saved["status"]
        self.create(saved, resource("PersistentVolumeClaim", "copy",
                                    spec={**CLAIM, "volumeName": "copy"}))
        self.assertEqual(self.writers("copy"), ["named-1", "copy-2"])
        self.cluster.kubectl("delete", "pvc", "named")
        self.gone(volume)
        self.assertEqual((path / "f").read_text(), "named-1\ncopy-2\n")

    def test_a_stuck_volume_holds_up_no_other(self):
        stuck, path = self.fill("stuck")
        other, _ = self.fill("other")
        run(["mount", "--bind", str(path), str(path)])
        try:
            self.cluster.kubectl("delete", "pvc", "stuck")
            self.event(stuck, "VolumeFailedDelete: .*busy")
            self.cluster.kubectl("delete", "pvc", "other")
            self.gone(other)
        finally:
            run(["umount", str(path)])
        self.gone(stuck)

    def test_fs_group_leaves_a_volume_in_use_alone(self):
        def seen_by(group):
            name = f"group-{group}"
            self.create(user(name, "shared", "stat -c '%a %g' /d/key",
                             securityContext={"fsGroup": group}))
            return self.output(name).strip()

        self.create(resource("PersistentVolumeClaim", "shared", spec=CLAIM),
                    user("app", "shared", f"umask 077; touch /d/key; echo made; {IDLE}",
                         securityContext={"fsGroup": 1000}))
        self.until("app", lambda: self.cluster.kubectl("logs", "app").out)
        self.assertEqual(seen_by(2000), "600 1000")
        self.cluster.kubectl("delete", "pod", "app")
        node = pathlib.Path(self.cluster.directory) / "node-1"
        volume = self.cluster.get_json("pvc", "shared")["spec"]["volumeName"]
        wait_for("no pod uses it", lambda: not any(
            link.readlink().name == volume for link in node.glob("pods/*/volumes/d")))
        self.assertEqual(seen_by(3000), "660 3000")


@unittest.skipUnless(os.getuid() == 0, "volume mounts need root")
class Restarts(VolumeTools, unittest.TestCase):
    def test_a_moved_directory_keeps_its_volumes_and_the_trash_is_emptied(self):
        self.cluster = cluster = Cluster(replicas=1, flags=["--volume-trash-retention=1s"])
        self.addCleanup(cluster.close)
        cluster.up()
        kept, _ = self.fill("kept")
        volume, path = self.fill("deep", "set -e; cd /d; mkdir t; p=$(seq -s/ 60); for i in "
                                 "$(seq 40); do mkdir -p n/$p; mv t n/$p; mv n t; done")
        cluster.kubectl("delete", "pvc", "deep")
        self.gone(volume)
        wait_for("the trash is empty", lambda: not list(path.parent.glob(".trash/*/*")))
        cluster.stop()
        cluster.directory = shutil.move(cluster.directory, cluster.scratch + "/moved")
        cluster.flags = []
        cluster.up()
        self.assertEqual(self.writers("kept"), ["kept-1", "kept-2"])
        cluster.kubectl("delete", "pod/kept-2", "pvc/kept")
        self.gone(kept)
        path = pathlib.Path(cluster.directory) / "node-1/storage" / kept
        self.assertEqual(len(self.trashed(path)), 1)
