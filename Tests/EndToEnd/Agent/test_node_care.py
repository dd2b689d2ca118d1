"""Resizing, admission, eviction, garbage collection, static pods and the remaining pod fields."""

import json
import os
import pathlib
import signal
import unittest

from cluster import Cluster, run, wait_for
from images import BUSYBOX, Image, Registry, require_containerd
from pods import IDLE, PodTools, container, mount, pod, resource

V2 = os.path.exists("/sys/fs/cgroup/cgroup.controllers")
SCRATCH = {"name": "v", "emptyDir": {}}
MOUNTS = [mount("v", "/v")]
FAST = ["--kubelet-arg=housekeeping-interval=500ms",
        "--kubelet-arg=eviction-pressure-transition-period=0s"]


def conditions(status):
    return {one["type"]: one.get("reason") for one in status["conditions"]
            if one["status"] == "True"}


class NodeCare(PodTools, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_containerd()
        cls.hub = Registry()
        cls.addClassCleanup(cls.hub.close)
        cls.cluster = Cluster(replicas=1, flags=[
            "--runtime=containerd", f"--registry-mirror=docker.io={cls.hub.url}", *FAST,
            "--kubelet-arg=eviction-hard=nodefs.available<50%",
            "--kubelet-arg=minimum-image-ttl-duration=0s"])
        # A small disk of its own, which a test can fill.
        run(["mount", "-t", "tmpfs", "-o", "size=1g", "tmpfs", cls.cluster.scratch])
        cls.addClassCleanup(os.rmdir, cls.cluster.scratch)
        cls.addClassCleanup(run, ["umount", "--lazy", cls.cluster.scratch])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        cls.node = pathlib.Path(cls.cluster.directory) / "node-1"

    def tearDown(self):
        self.cluster.kubectl("delete", "pods", "--all", "--grace-period=1", "--wait=false")

    def node_status(self):
        return self.cluster.get_json("node", "node-1")["status"]

    def patch(self, name, subresource, **spec):
        self.cluster.kubectl("patch", "pod", name, "--subresource", subresource,
                             "-p", json.dumps({"spec": spec}))

    def logged(self, name, text, *flags):
        self.until(name, lambda: text in self.cluster.kubectl("logs", name, *flags).out)

    def kill_agent(self):
        pid = self.cluster.pid("node-1")
        os.kill(pid, signal.SIGKILL)
        name = f"after-{pid}"
        self.create(pod(name, container("true")))
        self.finished(name)

    def test_resize_in_place(self):
        def size(cpu, memory):
            return {"requests": {"cpu": cpu, "memory": "9Mi"},
                    "limits": {"cpu": cpu, "memory": memory}}

        def resize(resources):
            self.patch("sized", "resize", containers=[{"name": "main", "resources": resources}])

        def settled(resources):
            self.until("sized", lambda: self.main("sized")["resources"] == resources)
            self.ready("sized")

        def values(file):
            """Of the pod's cgroup and those below it."""
            found = run(["find", "/sys/fs/cgroup", "-path", f"*/burstable/pod{uid}/*", "-name",
                         file], check=False).out.split()
            return [pathlib.Path(path).read_text().split()[0] for path in found]

        def pending(reason):
            self.until("sized",
                       lambda: conditions(self.status("sized")).get("PodResizePending") == reason)

        quota, memory = (("cpu.max", "memory.max") if V2
                         else ("cpu.cfs_quota_us", "memory.limit_in_bytes"))
        policy = [{"resourceName": "memory", "restartPolicy": "RestartContainer"}]
        self.create(
            pod("sized", container(IDLE, resources=size("200m", "64Mi"), resizePolicy=policy),
                restartPolicy="Always"),
            pod("neighbour", container(IDLE, resources={"requests": {"cpu": "100m"}})))
        self.ready("sized")
        uid = self.cluster.get_json("pod", "sized")["metadata"]["uid"]
        for cpu, megabytes, restarts in [(400, 64, 0), (300, 64, 0), (300, 32, 1)]:
            wanted = size(f"{cpu}m", f"{megabytes}Mi")
            resize(wanted)
            settled(wanted)
            self.assertEqual(values(quota).count(str(cpu * 100)), 2)
            self.assertEqual(values(memory).count(str(megabytes << 20)), 2)
            self.assertEqual(self.main("sized")["restartCount"], restarts)
        before = self.main("sized")
        with self.assertRaisesRegex(AssertionError, "didn't have enough allocatable resources"):
            resize(size("9000", "32Mi"))
        everything = size(self.node_status()["allocatable"]["cpu"], "32Mi")
        resize(everything)
        pending("Deferred")
        self.kill_agent()
        self.assertEqual(self.main("sized"), before)
        self.cluster.kubectl("delete", "pod", "neighbour")
        settled(everything)
        self.cluster.kubectl("delete", "pod", "sized")
        self.assertEqual(values(quota), [])

    def test_freed_room_goes_to_the_resize_that_has_waited_longest(self):
        def cpu(amount):
            return {"requests": {"cpu": f"{amount}m"}}

        most = int(self.node_status()["allocatable"]["cpu"]) * 600
        names = ["first", "second"]
        self.cluster.kubectl("delete", "pods", "--all", "--grace-period=1")
        self.create(pod("blocker", container("sleep 600", resources=cpu(most))),
                    *[pod(name, container(IDLE, resources=cpu(10))) for name in names])
        for name in names:
            self.ready(name)
        for name in names:
            self.patch(name, "resize", containers=[{"name": "main", "resources": cpu(most)}])
            self.until(name, lambda name=name: "PodResizePending" in conditions(self.status(name)))
        self.cluster.kubectl("delete", "pod", "blocker", "--wait=false")
        self.cluster.kubectl("label", "pod", "second", "touched=yes")
        self.until("first", lambda: self.main("first")["resources"] != cpu(10))
        self.assertEqual(self.status("second")["allocatedResources"], {"cpu": "10m"})

    def test_volumes_of_the_wrong_type_or_node_hold_their_pods_up(self):
        elsewhere = {"key": "kubernetes.io/hostname", "operator": "In", "values": ["other"]}
        claim = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
        self.create(
            resource("PersistentVolume", "far", spec={
                **claim, "capacity": {"storage": "1Gi"}, "local": {"path": "/tmp"},
                "nodeAffinity": {"required": {"nodeSelectorTerms": [
                    {"matchExpressions": [elsewhere]}]}}}),
            resource("PersistentVolumeClaim", "far", spec={
                **claim, "volumeName": "far", "resources": {"requests": {"storage": "1Gi"}}}),
            pod("far", container(IDLE, volumeMounts=MOUNTS),
                volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": "far"}}]),
            pod("device", container(IDLE, volumeMounts=MOUNTS),
                volumes=[{"name": "v", "hostPath": {"path": "/dev/null", "type": "File"}}]))
        self.event("far", "nodeAffinity that does not match the node node-1")
        self.event("device", "/dev/null is not a file")

    def test_a_volume_in_memory_and_its_new_sub_path_are_sticky(self):
        mounts = [*MOUNTS, mount("v", "/part", subPath="new")]
        self.create(pod("sticky", container("stat -c %a /v /part", volumeMounts=mounts),
                        volumes=[{"name": "v", "emptyDir": {"medium": "Memory"}}],
                        securityContext={"fsGroup": 123}))
        self.assertEqual(self.output("sticky").split(), ["3777", "3777"])

    def test_the_node_tells_of_its_start_and_counts_ended_containers(self):
        for reason in ("Starting", "NodeReady", "NodeHasNoDiskPressure"):
            self.event("node-1", reason + ":")
        self.create(pod("crash", container("exit 139")))
        self.finished("crash")
        self.assertIn(
            'kubelet_terminated_containers_total{container_type="container",exit_code="139",'
            'reason="Error"} 1',
            self.cluster.kubectl("get", "--raw", "/api/v1/nodes/node-1/proxy/metrics").out)

    def test_an_ephemeral_container_sees_its_target_and_runs_once(self):
        self.create(pod("patient", container(IDLE), restartPolicy="Always"))
        self.ready("patient")
        self.cluster.kubectl("debug", "patient", "--image", BUSYBOX, "--target=main", "-c", "look",
                             "--", "ps")
        self.logged("patient", "sleep 600", "-c", "look")
        self.until("patient", lambda: "terminated"
                   in self.status("patient")["ephemeralContainerStatuses"][0]["state"])
        self.assertIn("Ready", conditions(self.status("patient")))
        self.cluster.kubectl("debug", "patient", "--image", BUSYBOX, "--profile=sysadmin", "-c",
                             "admin", "--", "sh", "-c", "mount -t tmpfs x /tmp && echo mounted")
        self.logged("patient", "mounted", "-c", "admin")

    def test_a_confined_pod_has_no_raw_sockets_but_may_ping(self):
        script = "grep CapBnd /proc/self/status; cat /proc/sys/net/ipv4/ping_group_range"
        for name, level in ("free", "privileged"), ("confined", "baseline"):
            self.cluster.kubectl("label", "namespace", "default", "--overwrite",
                                 "pod-security.kubernetes.io/enforce=" + level)
            self.create(pod(name, container(script)))
        self.cluster.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce-")
        net_raw = 1 << 13
        self.assertTrue(int(self.output("free").split()[1], 16) & net_raw)
        _, mask, first, last = self.output("confined").split()
        self.assertEqual((int(mask, 16) & net_raw, first), (0, "0"))
        self.assertGreaterEqual(int(last), 65535)

    def test_a_new_image_restarts_the_container(self):
        self.hub.push("library/next:1", Image())
        self.create(pod("moving", container(IDLE), restartPolicy="Always"))
        self.ready("moving")
        self.cluster.kubectl("set", "image", "pod/moving", "main=next:1")
        self.until("moving", lambda: self.main("moving")["restartCount"] == 1)

    def test_hooks_and_probes(self):
        redirect = "#!/bin/sh\necho 'Status: 302 Found'; echo 'Location: /missing'; echo"
        self.hub.push("library/web:1", Image({"/w/cgi-bin/go": redirect}))
        dead = {"exec": {"command": ["false"]}, "failureThreshold": 1,
                "terminationGracePeriodSeconds": 1}
        self.create(
            pod("hooked", container(IDLE, lifecycle={"postStart": {"sleep": {"seconds": 300}}}),
                terminationGracePeriodSeconds=300),
            pod("stubborn", container("trap '' TERM; sleep 600", livenessProbe=dead),
                terminationGracePeriodSeconds=300),
            pod("redirected", container("httpd -h /w; " + IDLE, image="web:1", readinessProbe={
                "httpGet": {"port": 80, "path": "/cgi-bin/go"}, "periodSeconds": 1})))
        self.event("hooked", "Started")
        self.assertEqual(self.finished("stubborn")["phase"], "Failed")
        self.assertFalse(self.main("hooked")["ready"])
        self.event("redirected", "statuscode: 404")

    def test_image_volume_environment_file_and_restart_of_all_containers(self):
        self.hub.push("library/model:1", Image({"/data/weights": "heavy\n"}))
        source = {"fileKeyRef": {"volumeName": "v", "path": "env", "key": "RUNS"}}
        rule = {"action": "RestartAllContainers", "exitCodes": {"operator": "In", "values": [7]}}
        setup = "echo >>/v/runs; echo \"RUNS='$(wc -l </v/runs)'\" >/v/env"
        self.create(pod(
            "fields",
            container("[ $RUNS = 2 ] || exit 7; cat /m/weights"
                      " /var/run/secrets/*/*/namespace; ! touch /m/f 2>&-",
                      env=[{"name": "RUNS", "valueFrom": source}], restartPolicy="Never",
                      restartPolicyRules=[rule], volumeMounts=[mount("m", "/m", subPath="data")]),
            initContainers=[container(setup, "setup", volumeMounts=MOUNTS)],
            volumes=[SCRATCH, {"name": "m", "image": {"reference": "model:1"}}]))
        self.assertEqual(self.output("fields"), "heavy\ndefault")
        self.cluster.kubectl("delete", "pod", "fields")
        socket = os.readlink(self.node / "containerd.sock")
        wait_for("the snapshot is released", lambda: "volumes/m" not in run(
            ["ctr", "-a", socket, "-n", "k8s.io", "snapshots", "list"]).out)

    def test_links_do_not_lead_out_of_a_volume(self):
        outside = pathlib.Path(self.cluster.scratch) / "outside"
        outside.mkdir()
        (outside / "env").write_text("KEY='private'")

        def reader(name, path):
            source = {"fileKeyRef": {"volumeName": "v", "path": path, "key": "KEY"}}
            return container("true", name, env=[{"name": "KEY", "valueFrom": source}])

        setup = container(f"ln -s {outside} /v/out; mkfifo /v/pipe", "setup", volumeMounts=MOUNTS)
        self.create(pod(
            "links", container("true", volumeMounts=[mount("v", "/v", subPath="out/new")]),
            reader("link", "out/env"), reader("pipe", "pipe"),
            container("true", "whole", env=[{"name": "PART", "value": ""}],
                      volumeMounts=[mount("v", "/v", subPathExpr="$(PART)")]),
            initContainers=[setup], volumes=[SCRATCH]))
        for message in ["leaves its volume", "out/env: not a file inside", "pipe: not a file",
                        "subPathExpr: missing value for PART"]:
            self.event("links", message)
        self.cluster.kubectl("delete", "pod", "links")
        self.assertEqual(os.listdir(outside), ["env"])

    def test_pods_that_do_not_fit_or_cannot_be_honoured_fail(self):
        self.cluster.kubectl("patch", "node", "node-1", "--subresource=status", "-p",
                             '{"status": {"capacity": {"example.com/dongle": "1"}}}')
        wait_for("allocatable", lambda: "example.com/dongle" in self.node_status()["allocatable"])
        dongle = {"limits": {"example.com/dongle": "1"}}
        ports = [{"containerPort": 80, "hostPort": 18098}]
        refused = {
            "OutOfexample.com/dongle": pod("dongle", container(IDLE, resources=dongle)),
            "OutOfcpu": pod("large", container(IDLE, resources={"requests": {"cpu": "9000"}})),
            "NodePorts": pod("port", container(IDLE, ports=ports)),
            "NodeAffinity": pod("picky", container(IDLE), nodeSelector={"disk": "fast"}),
            "UnsupportedField": pod("remote", container(IDLE), volumes=[
                {"name": "v", "iscsi": {"targetPortal": "a", "iqn": "iqn.2026-01.a:b"}}])}
        self.create(pod("holder", container(IDLE, resources=dongle, ports=ports)),
                    *refused.values())
        for reason, one in refused.items():
            self.assertEqual(self.finished(one["metadata"]["name"])["reason"], reason)
            shown = self.cluster.kubectl("get", "pod", one["metadata"]["name"], "--no-headers")
            self.assertEqual(shown.out.split()[2], reason)
        self.event("remote", r"spec.volumes\[0\].iscsi")
        self.assertIn("has no log: the pod has ended",
                      self.cluster.kubectl("logs", "remote", check=False).err)
        self.create(pod("late", container(image="absent:1"), activeDeadlineSeconds=1))
        self.assertEqual(self.finished("late")["reason"], "DeadlineExceeded")
        self.assertEqual(self.main("late")["state"]["terminated"]["exitCode"], 137)
        self.ready("holder")

    def test_floods_end_their_pods(self):
        def flood(target, **fields):
            return container(f"head -c 3000000 /dev/zero >{target}; " + IDLE, **fields)

        limit = {"limits": {"ephemeral-storage": "2Mi"}}
        self.create(
            pod("layer", flood("/f", resources=limit)), pod("log", flood("&1", resources=limit)),
            pod("total", flood("/v/f", resources=limit, volumeMounts=MOUNTS), volumes=[SCRATCH]),
            pod("volume", flood("/v/f", volumeMounts=MOUNTS),
                volumes=[{"name": "v", "emptyDir": {"sizeLimit": "1Mi"}}]),
            pod("memory", container("sleep 1; exec dd if=/dev/zero of=/dev/null bs=96M count=1"),
                resources={"limits": {"memory": "24Mi"}}))
        for name, cause in [("log", "container main"), ("total", "total"), ("volume", "sizeLimit"),
                            ("layer", "container main")]:
            status = self.finished(name)
            self.assertEqual(status["reason"], "Evicted")
            self.assertIn(cause, status["message"])
        self.finished("memory")
        self.assertEqual(self.main("memory")["state"]["terminated"]["reason"], "OOMKilled")
        self.assertEqual(list(conditions(self.node_status())), ["Ready"])

    def test_disk_pressure_costs_unused_images_and_then_the_largest_pod(self):
        self.hub.push("library/unused:1", Image({"/unused": "x"}))
        self.create(pod("done", container("true", image="unused:1")), pod("quiet", container(IDLE)))
        self.output("done")
        self.ready("quiet")
        self.create(pod("hog", container("fallocate -l 520M /v/f", volumeMounts=MOUNTS),
                        volumes=[SCRATCH], restartPolicy="Always"))
        status = self.finished("hog")
        self.assertIn("low on ephemeral-storage", status["message"])
        self.assertEqual(conditions(status)["DisruptionTarget"], "TerminationByKubelet")
        wait_for("relief", lambda: "DiskPressure" not in conditions(self.node_status()))
        self.assertNotIn("message", self.status("quiet"))
        wait_for("the list of images", lambda: "unused" not in str(self.node_status()["images"]))
        self.assertIn(BUSYBOX, str(self.node_status()["images"]))

    def test_a_static_pod_follows_its_file(self):
        def write(word):
            manifest.write_text(json.dumps(pod("fixed", container(f"echo {word}; " + IDLE))))
            self.logged(name, word)
            self.ready(name)

        name, manifest = "fixed-node-1", self.node / "manifests/fixed.json"
        manifest.parent.mkdir()
        write("first")
        write("second")
        before = self.main(name)
        self.kill_agent()
        manifest.write_text('{"kind": "Pod", "apiVersion": "v1", "spec": {"colour": 1}}')
        self.event("node-1", "InvalidStaticPod: .*fixed.json.*colour")
        self.cluster.kubectl("delete", "pod", name)
        self.ready(name)
        self.assertEqual(self.main(name), before)
        # A manifest that cannot be read keeps its pod, also for an agent that has never read it.
        link = manifest.with_name(".link")
        link.symlink_to(".away")
        link.rename(manifest)
        self.kill_agent()
        self.event("node-1", "InvalidStaticPod: open .*fixed.json")
        self.until(name, lambda: name not in self.cluster.kubectl("get", "pods").out)
        manifest.with_name(".new").write_text(
            json.dumps(pod("fixed", container("echo second; " + IDLE))))
        manifest.with_name(".new").rename(manifest)
        self.ready(name)
        self.assertEqual(self.main(name), before)
        manifest.unlink()
        self.until(name, lambda: name not in self.cluster.kubectl("get", "pods").out)


class MemoryPressure(PodTools, unittest.TestCase):
    def test_the_node_is_tainted_and_keeps_only_critical_pods(self):
        self.cluster = Cluster(
            replicas=1, flags=[*FAST, "--kubelet-arg=eviction-hard=memory.available<1Pi"])
        self.addCleanup(self.cluster.close)
        self.cluster.up()
        wait_for("the taint", lambda: "memory-pressure"
                 in str(self.cluster.get_json("node", "node-1")["spec"]))
        self.create(pod("critical", container(IDLE), priorityClassName="system-node-critical"),
                    pod("burstable", container(IDLE, resources={"requests": {"memory": "9Mi"}})),
                    pod("best-effort", container(IDLE)))
        self.assertIn("MemoryPressure", self.finished("best-effort")["message"])
        self.assertIn("low on memory", self.finished("burstable")["message"])
        self.ready("critical")
