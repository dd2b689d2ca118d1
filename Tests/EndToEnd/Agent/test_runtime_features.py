"""Pod fields that depend on the container runtime.

With a runtime that lacks a feature, a test checks that the pod fails by name, and counts as
skipped. To test the features themselves, put containerd 2 and runc 1.2 or later first in PATH.
"""

import json
import os
import pathlib
import signal
import unittest

from cluster import MARTLET, Cluster, run, wait_for
from images import BUSYBOX, Image, require_containerd
from pods import IDLE, PodTools, container, mount, pod, resource

CLAIMS = pathlib.Path("/run/martlet/user-namespaces")


class RuntimeFeatures(PodTools, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_containerd()
        cls.cluster = Cluster(replicas=1, flags=["--runtime=containerd"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        status = cls.cluster.get_json("node", "node-1")["status"]
        handler = status.get("runtimeHandlers", [{}])[0]
        cls.features = {**status.get("features", {}), **handler.get("features", {})}

    def require(self, name, feature, field):
        if not self.features.get(feature):
            message = self.finished(name)["message"]
            self.assertRegex(message, field + ": .*runtime lacks the feature")
            self.skipTest(f"the runtime lacks {feature}")

    def shell(self, name, script):
        return self.cluster.kubectl("exec", name, "--", "sh", "-c", script).out

    def tmpfs(self, path):
        path.mkdir(parents=True)
        run(["mount", "-t", "tmpfs", "tmpfs", str(path)])
        self.addCleanup(run, ["umount", "--lazy", str(path)])
        return path

    def test_user_namespaces(self):
        mounts = [mount("v", "/v"), mount("v", "/part", subPath="part"), mount("s", "/s")]
        volumes = [{"name": "v", "emptyDir": {}},
                   {"name": "s", "secret": {"secretName": "key", "defaultMode": 0o400}}]
        self.create(resource("Secret", "key", stringData={"k": "plum\n"}), *(
            pod(name, container(IDLE, volumeMounts=mounts), hostUsers=False, volumes=volumes)
            for name in ("one", "two")))
        self.require("one", "userNamespaces", "spec.hostUsers")
        self.ready("one")
        self.ready("two")
        maps = [self.shell(name, "cat /proc/self/uid_map").split() for name in ("one", "two")]
        for inside, outside, length in maps:
            self.assertEqual((inside, length), ("0", "65536"))
            self.assertGreater(int(outside), 65535)
        self.assertNotEqual(maps[0], maps[1])
        script = "set -e; touch /v/f /part/g /h; stat -c %u /v/f /v/part/g /h /bin/; cat /s/k"
        self.assertEqual(self.shell("one", script), "0\n0\n0\n0\nplum\n")

        os.kill(self.cluster.pid("node-1"), signal.SIGKILL)
        self.cluster.kubectl("debug", "one", "--image", BUSYBOX, "--container=late",
                             "--profile=baseline", "--", "cat", "/proc/self/uid_map")
        self.until("one", lambda: self.cluster.kubectl(
            "logs", "one", "-c", "late").out.split() == maps[0])
        self.cluster.kubectl("delete", "pod", "one", "two")
        wait_for("the ranges are released", lambda: not any(
            str(link.readlink()).startswith(self.cluster.directory) for link in CLAIMS.iterdir()))

    def test_recursive_read_only_mounts(self):
        outer = pathlib.Path(self.cluster.scratch) / "outer"
        self.tmpfs(outer / "inner")
        for mode in ("Disabled", "IfPossible", "Enabled"):
            name = mode.lower()
            self.create(pod(
                name, container("touch /v/inner/f 2>/dev/null && echo Disabled || echo Enabled",
                                volumeMounts=[
                                    mount("v", "/v", readOnly=True, recursiveReadOnly=mode)]),
                volumes=[{"name": "v", "hostPath": {"path": str(outer)}}]))
            feature = "recursiveReadOnlyMounts"
            if mode == "Enabled":
                self.require(name, feature, "recursiveReadOnly")
            effect = "Enabled" if self.features.get(feature) and mode != "Disabled" else "Disabled"
            self.assertEqual(self.output(name), effect + "\n")
            self.assertEqual(self.main(name)["volumeMounts"][0],
                             mount("v", "/v", readOnly=True, recursiveReadOnly=effect))

    def test_strict_groups_ignore_the_group_file(self):
        image = Image({"etc/group": "root:x:0:\nstaff:x:50:root\n"})
        archive = image.save(pathlib.Path(self.cluster.scratch) / "staff.tar", "staff:1")
        run([MARTLET, "image", "import", archive, "--data-dir", self.cluster.directory])
        for policy in ("Merge", "Strict"):
            self.create(pod(policy.lower(), container("id -G", image="staff:1"), securityContext={
                "runAsUser": 0, "supplementalGroups": [7], "supplementalGroupsPolicy": policy}))
        self.assertEqual(self.output("merge"), "0 7 50\n")
        self.require("strict", "supplementalGroupsPolicy", "supplementalGroupsPolicy")
        self.assertEqual(self.output("strict"), "0 7\n")

    def test_a_local_seccomp_profile(self):
        folder = pathlib.Path(self.cluster.directory) / "node-1/seccomp"
        folder.mkdir(exist_ok=True)
        (folder / "no-mkdir.json").write_text(json.dumps({
            "defaultAction": "SCMP_ACT_ALLOW",
            "syscalls": [{"names": ["mkdir", "mkdirat"], "action": "SCMP_ACT_ERRNO"}]}))
        profile = {"type": "Localhost", "localhostProfile": "no-mkdir.json"}
        self.create(pod("filtered", container("touch /tmp/f && ! mkdir /tmp/d"),
                        securityContext={"seccompProfile": profile}))
        self.assertIn("Operation not permitted", self.output("filtered"))

    def test_mounts_propagate_in_the_chosen_directions(self):
        shared = self.tmpfs(pathlib.Path(self.cluster.scratch) / "shared")
        run(["mount", "--make-shared", str(shared)])
        modes = {"none": "None", "in": "HostToContainer", "both": "Bidirectional"}
        for name, mode in modes.items():
            self.create(pod(
                name, container(IDLE, securityContext={"privileged": True},
                                volumeMounts=[mount("v", "/v", mountPropagation=mode)]),
                volumes=[{"name": "v", "hostPath": {"path": str(shared)}}]))
        for name in modes:
            self.ready(name)
        (self.tmpfs(shared / "host") / "f").touch()
        for name in modes:
            self.shell(name, f"mkdir /v/{name}; mount -t tmpfs tmpfs /v/{name}; touch /v/{name}/f")
        self.assertEqual([self.shell(name, "ls /v/host") for name in modes], ["", "f\n", "f\n"])
        self.assertEqual([(shared / name / "f").exists() for name in modes], [False, False, True])
