"""A node gets over a disk full of old images, a pull that stalls, a corrected clock and the
loss of its folder in /run."""

import json
import os
import pathlib
import re
import shutil
import socket
import unittest

from cluster import MARTLET, Cluster, run
from images import Image, Registry, require_containerd
from network import require_isolated_root
from pods import IDLE, PodTools, container, mount, pod
from wrong_clock import clock_library


class Images(PodTools, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_containerd()
        cls.hub = Registry()
        cls.addClassCleanup(cls.hub.close)
        silent = cls.enterClassContext(socket.create_server(("127.0.0.1", 0)))
        cls.cluster = Cluster(replicas=1, flags=[
            f"--registry-mirror=two.test=http://127.0.0.1:{silent.getsockname()[1]}",
            f"--registry-mirror=two.test={cls.hub.url}",
            "--runtime=containerd", f"--registry-mirror=docker.io={cls.hub.url}",
            "--kubelet-arg=minimum-image-ttl-duration=0s",
            "--kubelet-arg=housekeeping-interval=1h"])
        node = pathlib.Path(cls.cluster.directory, "node-1")
        node.mkdir(parents=True)
        run(["mount", "-t", "tmpfs", "-o", "size=300m", "tmpfs", str(node)])
        cls.addClassCleanup(cls.cluster.close)
        cls.addClassCleanup(run, ["umount", "--lazy", str(node)])
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.up()

    def test_a_second_shim_of_a_pod_survives_the_removal_of_another_pod(self):
        # On a busy host, containerd gives up on a pod's shim and starts one for the next container.
        script = "until test -e /tmp/end; do sleep 0.1; done"
        self.create(pod("split", container(script), container(IDLE, "second"),
                        initContainers=[container(script, "gate")]),
                    pod("other", container("true")))
        self.addCleanup(self.cluster.kubectl, "delete", "pod", "split")

        def running(name):
            status = self.status("split")
            return [one["containerID"].split("//")[1]
                    for one in status["initContainerStatuses"] + status["containerStatuses"]
                    if one["name"] == name and "running" in one["state"]]

        def end(name):
            self.cluster.kubectl("exec", "split", "-c", name, "--", "touch", "/tmp/end",
                                 check=False)

        [gate] = self.until("split", lambda: running("gate"))
        [bundle] = pathlib.Path("/run/martlet").glob(f"*/state/*.task/k8s.io/{gate}")
        # containerd 2 has no such file, and does not look for the shim again.
        for address in bundle.glob("address"):
            os.unlink(address.read_text().removeprefix("unix://"))
        end("gate")
        self.until("split", lambda: running("second") and running("main"))
        end("main")
        self.until("split", lambda: not running("main"))
        self.finished("other")
        self.cluster.kubectl("delete", "pod", "other")
        self.create(pod("later", container("true")))
        self.finished("later")
        self.cluster.kubectl("exec", "split", "-c", "second", "--", "true")

    def test_unused_images_give_way_to_a_pull(self):
        # Each is on the disk twice: as its layers, and unpacked.
        for name in "old", "new":
            self.hub.push(f"library/{name}:1", Image({name: bytes(80 << 20)}))
            self.create(pod(name, container("echo ran", image=f"{name}:1")))
            self.assertEqual(self.output(name), "ran\n")
            self.cluster.kubectl("delete", "pod", name)
        log = pathlib.Path(self.cluster.directory, "node-1/agent.log").read_text()
        self.assertIn("removed the unused image", log)

    def test_a_volume_in_memory_stays_within_the_pods_limit(self):
        main = container("df -m /v | tail -n 1", volumeMounts=[mount("v", "/v")],
                         resources={"limits": {"memory": "50Mi"}})
        volume = {"name": "v", "emptyDir": {"medium": "Memory", "sizeLimit": "400Mi"}}
        self.create(pod("shm", main, volumes=[volume]))
        self.assertEqual(self.output("shm").split()[1], "50")

    @unittest.skipUnless(os.environ.get("MARTLET_TEST_LONG"), "runs with tools/test --long")
    def test_a_stalled_pull_is_retried(self):
        self.hub.push("library/stalled:1", Image({"stalled": "x"}))
        self.hub.stop()
        with socket.create_server(("127.0.0.1", int(self.hub.host.split(":")[1]))) as listener:
            listener.settimeout(60)
            self.create(pod("stalled", container("true", image="stalled:1")))
            silent, _ = listener.accept()
        with silent:
            self.hub.start()
            self.until("stalled", lambda: self.status("stalled")["phase"] == "Succeeded", 240)
        self.event("stalled", "no progress in 2 minutes")

    @unittest.skipUnless(os.environ.get("MARTLET_TEST_LONG"), "runs with tools/test --long")
    def test_a_stalled_mirror_is_tried_last(self):
        for name in "first", "next":
            self.hub.push(name + ":1", Image({name: "x"}))
        self.create(pod("first", container("true", image="two.test/first:1")))
        self.until("first", lambda: self.status("first")["phase"] == "Succeeded", 240)
        self.create(pod("next", container("echo ran", image="two.test/next:1")))
        self.assertEqual(self.output("next"), "ran\n")
        self.assertNotIn("Failed", self.events("next"))


class Memory(PodTools, unittest.TestCase):
    """What a node keeps in memory, and when that goes."""

    def start(self, runtime):
        self.others = set(pathlib.Path("/run/martlet").glob("host-*"))
        self.cluster = Cluster(replicas=1, flags=[f"--runtime={runtime}"])
        self.addCleanup(self.cluster.close)
        self.cluster.up()
        # This pod gets its token, but never a sandbox.
        self.create(pod("first", container(IDLE)), pod(
            "stuck", container(IDLE, volumeMounts=[mount("s", "/s")]),
            volumes=[{"name": "s", "secret": {"secretName": "absent"}}]))
        self.ready("first")
        self.event("stuck", "FailedMount")
        self.assertEqual((len(self.folders()), len(self.mounts("/volumes/"))), (1, 2))

    def folders(self):
        return set(pathlib.Path("/run/martlet").glob("host-*")) - self.others

    def mounts(self, part):
        return [line for line in pathlib.Path("/proc/self/mounts").read_text().splitlines()
                if self.cluster.directory in line and part in line]

    def test_it_outlasts_a_crash_and_a_removal_and_ends_with_a_stop(self):
        require_containerd()
        self.start("containerd")
        version = self.cluster.get_json("node", "node-1")["status"]["nodeInfo"]
        numbers = re.findall(r"\d+", version["containerRuntimeVersion"])[:3]
        self.assertEqual({"volatile" in line for line in self.mounts("upperdir=")},
                         {list(map(int, numbers)) >= [1, 7, 19]})
        before = self.mounts("/volumes/"), self.main("first")["containerID"]
        self.cluster.kill_everything()
        self.cluster.up()
        [folder] = self.folders()
        shutil.rmtree(folder, ignore_errors=True)
        self.create(pod("second", container("echo up"),
                        automountServiceAccountToken=False))
        self.assertEqual(self.output("second"), "up\n")
        self.assertIn('"first"', (folder / "node-1/addresses.json").read_text())
        self.assertEqual((self.mounts("/volumes/"), self.main("first")["containerID"]), before)
        self.cluster.stop()
        self.assertEqual((self.folders(), self.mounts("")), (set(), []))

    def test_delete_removes_it_after_a_crash_even_without_the_settings(self):
        require_isolated_root()
        for is_damaged in False, True:
            self.start("process")
            self.cluster.kill_everything()
            if is_damaged:
                pathlib.Path(self.cluster.directory, "host.json").write_text("{")
            run([MARTLET, "delete", "--yes", "--data-dir", self.cluster.directory],
                env={**os.environ, "HOME": self.cluster.scratch})
            self.assertEqual((self.folders(), self.mounts("")), (set(), []))
            self.assertFalse(os.path.exists(self.cluster.directory))


class Clock(PodTools, unittest.TestCase):
    def test_tokens_are_renewed_when_the_clock_is_corrected(self):
        self.cluster = cluster = Cluster(
            replicas=1, flags=["--kubelet-arg=housekeeping-interval=500ms"])
        self.addCleanup(cluster.close)
        shim, clock = clock_library(cluster.scratch), pathlib.Path(cluster.scratch, "clock")
        clock.write_text("240")
        cluster.up(env={"LD_PRELOAD": shim, "CLOCK_FILE": str(clock)})
        self.create(pod("operator", container(IDLE)))
        self.ready("operator")
        [path] = pathlib.Path(cluster.directory).glob("node-1/pods/*/volumes/*/token")

        def is_accepted(token):
            review = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview",
                      "spec": {"token": token}}
            answer = cluster.kubectl("create", "--validate=false", "-ojson", "-f", "-",
                                     input=json.dumps(review))
            return json.loads(answer.out)["status"].get("authenticated")

        early = path.read_text()
        self.assertTrue(is_accepted(early))
        clock.unlink()
        self.until("operator", lambda: not is_accepted(early) and is_accepted(path.read_text()))
