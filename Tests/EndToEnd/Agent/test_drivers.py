"""CSI drivers, NFS, device plugins and DRA drivers. The tests make the sidecars' API calls."""

import hashlib
import json
import os
import pathlib
import signal
import subprocess
import unittest

import wire
from api_client import Client
from cluster import ROOT, Cluster, is_gone, run, wait_for
from hosts import Lan
from images import require_containerd
from pods import IDLE, PodTools, container, mount, pod, resource

DRIVER = ROOT / "Tests/Harness/node_driver.py"
PYTHON = os.environ.get("MARTLET_TEST_PYTHON", "python3")
CORE = "/api/v1/namespaces/default/"
NODE = "/api/v1/nodes/node-1"
VOLUMES = "/api/v1/persistentvolumes"
STORAGE = "/apis/storage.k8s.io/v1/"
DEVICES = "/apis/resource.k8s.io/v1/"
DISK = "disk.example"
# Stands for nfs-common's program, as a test host may have no NFS.
MOUNT_NFS = '#!/bin/sh\necho "$@" >>"$0.calls"\nexec mount --bind "${1##*:}" "$2"\n'


def named(name, **fields):
    return {"metadata": {"name": name}, **fields}


def user(name, volume, script, **spec):
    main = container(script, volumeMounts=[mount("d", "/d")])
    return pod(name, main, nodeName="", volumes=[{"name": "d", **volume}], **spec)


def claimed(name):
    return {"persistentVolumeClaim": {"claimName": name}}


class Drivers(PodTools, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_containerd()
        cls.cluster = Cluster(replicas=1, flags=["--runtime=containerd"])
        scratch = cls.cluster.scratch
        # Too long for the address of a socket in it.
        cls.cluster.directory = f"{scratch}/{'d' * 60}"
        cls.root = pathlib.Path(cls.cluster.directory, "node-1/kubelet")
        cls.state = pathlib.Path(scratch, "state")
        os.makedirs("/var/run/cdi", exist_ok=True)
        run(["mount", "-t", "tmpfs", "tmpfs", "/var/run/cdi"])
        run(["mount", "-t", "tmpfs", "--make-shared", "tmpfs", scratch])
        cls.addClassCleanup(os.rmdir, scratch)
        cls.addClassCleanup(run, ["umount", "--lazy", scratch, "/var/run/cdi"])
        cls.addClassCleanup(cls.cluster.close)
        cls.state.mkdir()
        (cls.state / "mount.nfs").write_text(MOUNT_NFS)
        (cls.state / "mount.nfs").chmod(0o755)
        cls.up()
        # An open connection delays the server's stop.
        cls.addClassCleanup(lambda: cls.api.connection.close())

    @classmethod
    def up(cls):
        cls.cluster.up(seconds=120, env={"PATH": f"{cls.state}:{os.environ['PATH']}"})
        cls.api = Client(cls.cluster, admin=True)

    # The API, without the cost of kubectl

    def get(self, path):
        status, answer = self.api.ask("GET", path)
        self.assertEqual(status, 200, answer)
        return answer

    def patch(self, path, **change):
        status, answer = self.api.ask(
            "PATCH", path, change, {"Content-Type": "application/merge-patch+json"})
        self.assertEqual(status, 200, answer)

    def create(self, *objects):
        for one in objects:
            self.api.create(CORE + one["kind"].lower() + "s", one)

    def status(self, name):
        return self.get(f"{CORE}pods/{name}")["status"]

    def events(self, name):
        found = self.get(f"/api/v1/events?fieldSelector=involvedObject.name={name}")["items"]
        return "\n".join(f"{event['reason']}: {event['message']}" for event in found)

    def log(self, name, ending="\n"):
        def read():
            answer = self.api.ask("GET", f"{CORE}pods/{name}/log?container=main")[1]
            return isinstance(answer, bytes) and answer.decode().endswith(ending) and answer
        return self.until(name, read).decode()

    def delete(self, *names):
        """Waits for the node's clean-up too, which a pod that has ended does not."""
        for name in names:
            uid = self.api.ask("DELETE", f"{CORE}pods/{name}")[1]["metadata"]["uid"]
            self.until(name, lambda uid=uid: not (self.root.parent / "pods" / uid).exists())

    # Drivers

    def start_driver(self, kind, name):
        driver = subprocess.Popen(
            [PYTHON, DRIVER, kind, name, self.root, self.state])
        self.addCleanup(driver.wait)
        self.addCleanup(driver.kill)
        return driver

    def calls(self, driver, method):
        path = self.state / f"{driver.replace('/', '_')}.calls"
        lines = path.read_text().splitlines() if path.exists() else []
        return [call for call in map(json.loads, lines) if call["method"] == method]

    def fault(self, driver, method, word=None):
        path = self.state / f"{driver.replace('/', '_')}.{method}"
        if word is None:
            return path.unlink()
        (self.state / "new").write_text(word)
        return (self.state / "new").rename(path)

    def mounts(self):
        lines = pathlib.Path("/proc/self/mountinfo").read_text().splitlines()
        return [line.split()[4] for line in lines if "kubernetes.io~csi" in line
                or "kubernetes.io/csi" in line or "kubernetes.io~nfs" in line]

    def kill_agent(self):
        pid = self.cluster.pid("node-1")
        os.kill(pid, signal.SIGKILL)
        wait_for("the agent's end", lambda: is_gone(pid))
        self.api.until(NODE + "/proxy/healthz", 200)

    def pod_resources(self, method):
        folder = os.open(self.root / "pod-resources", os.O_RDONLY)
        self.addCleanup(os.close, folder)
        connection = wire.Connection(f"/proc/self/fd/{folder}/kubelet.sock")
        self.addCleanup(connection.close)
        answer = bytearray()
        connection.call("/v1.PodResourcesLister/" + method, b"",
                        lambda _, part: answer.extend(part))
        return wire.fields(bytes(answer[5:]))[1]

    def container_resources(self, name):
        listed = next(one for one in map(wire.fields, self.pod_resources("List"))
                      if one[1] == [name.encode()])
        return wire.fields(listed[3][0])

    # What the sidecars do

    def provision(self, name, **spec):
        def asked():
            claim = self.get(f"{CORE}persistentvolumeclaims/{name}")["metadata"]
            provisioner = claim["annotations"]["volume.kubernetes.io/storage-provisioner"]
            return provisioner == DISK and claim

        claim = wait_for("the claim waits for its provisioner", asked)
        self.assertEqual(claim["annotations"]["volume.kubernetes.io/selected-node"], "node-1")
        zone = {"key": DISK + "/zone", "operator": "In", "values": ["west"]}
        self.api.create(VOLUMES, named(name, spec={
            "capacity": {"storage": "1Mi"}, "accessModes": ["ReadWriteOnce"],
            "storageClassName": "disks",
            "claimRef": {"namespace": "default", "name": name, "uid": claim["uid"]},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [zone]}]}},
            "csi": {"driver": DISK, "volumeHandle": name, "fsType": "ext4",
                    "nodeStageSecretRef": {"namespace": "kube-system", "name": "key"}}, **spec}))

    def attachment(self, volume):
        digest = hashlib.sha256(f"{volume}{DISK}node-1".encode()).hexdigest()
        return f"{STORAGE}volumeattachments/csi-{digest}"

    def attach(self, volume):
        self.api.until(self.attachment(volume), 200)
        self.patch(self.attachment(volume) + "/status",
                   status={"attached": True, "attachmentMetadata": {"lun": "7"}})

    def claim(self, name, **spec):
        self.create(resource("PersistentVolumeClaim", name, spec={
            "accessModes": ["ReadWriteOnce"], "storageClassName": "disks",
            "resources": {"requests": {"storage": "1Mi"}}, **spec}))

    # CSI

    def test_1_a_driver_in_a_pod_registers(self):
        # The image has no Python, so the pod gets the host's.
        python, prefix, packages = run([PYTHON, "-c", (
            "import grpc, os, sys; print(os.path.realpath(sys.executable), sys.base_prefix, "
            "os.path.dirname(grpc.__path__[0]))")]).out.split()
        shown = sorted(filter(os.path.exists, {"/usr", "/lib", "/lib64", prefix, packages}))
        shown += [str(DRIVER.parent), str(self.state), "/var/lib/kubelet"]
        mounts = [mount(f"v{index}", path, readOnly=True) for index, path in enumerate(shown)]
        mounts[-2]["readOnly"] = False
        mounts[-1].update(readOnly=False, mountPropagation="Bidirectional")
        self.api.create(STORAGE + "csidrivers", named(DISK, spec={
            "podInfoOnMount": True, "volumeLifecycleModes": ["Persistent", "Ephemeral"],
            "tokenRequests": [{"audience": "vault"}]}))
        self.api.create(STORAGE + "storageclasses", named(
            "disks", provisioner=DISK, volumeBindingMode="WaitForFirstConsumer",
            allowVolumeExpansion=True))
        self.api.create("/api/v1/namespaces/kube-system/secrets",
                        named("key", stringData={"word": "plum"}))
        self.create(pod("driver", container(
            command=[python, str(DRIVER), "csi", DISK, shown[-1], str(self.state)],
            env=[{"name": "PYTHONPATH", "value": packages}], volumeMounts=mounts,
            securityContext={"privileged": True}), restartPolicy="Always", volumes=[
                {"name": f"v{index}", "hostPath": {"path": path}}
                for index, path in enumerate(shown)]))
        drivers = self.until("driver", lambda: self.get(STORAGE + "csinodes/node-1"))
        self.assertEqual(drivers["spec"]["drivers"], [{
            "name": DISK, "nodeID": "id-1", "topologyKeys": [DISK + "/zone"],
            "allocatable": {"count": 3}}])
        self.assertEqual(self.get(NODE)["metadata"]["labels"][DISK + "/zone"], "west")
        wait_for("the driver is told", lambda: self.calls(DISK, "Registered"))

    def test_2_a_volume_is_provisioned_written_and_expanded(self):
        self.claim("data")
        self.create(user("writer", claimed("data"), f"echo kept >>/d/f; stat -c %g /d/f; {IDLE}",
                         securityContext={"runAsUser": 4100, "fsGroup": 4200},
                         restartPolicy="Always"))
        self.provision("data", mountOptions=["noatime"])
        self.attach("data")
        self.assertEqual(self.log("writer"), "4200\n")
        (stage,), (publish,) = self.calls(DISK, "Stage"), self.calls(DISK, "Publish")
        self.assertEqual((stage["attachment"], stage["secrets"]), ({"lun": "7"}, {"word": "plum"}))
        self.assertRegex(publish["path"], "^/var/lib/kubelet/pods/.*/kubernetes.io~csi/data/mount$")
        self.assertEqual(publish["flags"], ["noatime"])
        self.assertEqual(publish["context"]["csi.storage.k8s.io/pod.name"], "writer")
        tokens = json.loads(publish["context"]["csi.storage.k8s.io/serviceAccount.tokens"])
        self.assertEqual(tokens["vault"]["token"].count("."), 2)
        unique = f"kubernetes.io/csi/{DISK}^data"
        self.assertEqual(self.get(NODE)["status"]["volumesInUse"], [unique])
        wait_for(unique, lambda: self.get(NODE)["status"]["volumesAttached"][0]["name"] == unique)
        used = b'volume_stats_used_bytes{namespace="default",persistentvolumeclaim="data"} 400'
        wait_for("the usage", lambda: used in self.api.ask("GET", NODE + "/proxy/metrics")[1])

        claim, size = self.expand("data", "2Mi")
        self.until("writer", lambda: self.get(claim)["status"]["capacity"] == size)
        for key in "conditions", "allocatedResourceStatuses":
            self.assertNotIn(key, self.get(claim)["status"])
        self.assertEqual([call["bytes"] for call in self.calls(DISK, "Expand")], [2 << 20])

    def expand(self, name, amount):
        claim, size = f"{CORE}persistentvolumeclaims/{name}", {"storage": amount}
        self.patch(claim, spec={"resources": {"requests": size}})
        self.patch(f"{VOLUMES}/{name}", spec={"capacity": size})
        self.patch(claim + "/status", status={
            "allocatedResourceStatuses": {"storage": "NodeResizePending"},
            "allocatedResources": size,
            "conditions": [{"type": "FileSystemResizePending", "status": "True"}]})
        return claim, size

    def test_3_a_volume_outlives_the_agent_and_the_node(self):
        self.kill_agent()
        self.create(user("reader", claimed("data"), "cat /d/f"))
        self.assertEqual(self.log("reader"), "kept\n")
        self.delete("reader")
        self.assertEqual(self.main("writer")["restartCount"], 0)
        methods = "Stage", "Publish", "Unpublish", "Unstage"
        self.assertEqual([len(self.calls(DISK, method)) for method in methods], [1, 2, 1, 0])

        self.api.connection.close()
        self.cluster.stop()
        self.assertEqual(self.mounts(), [])
        self.up()
        data = self.state / "volumes/data/f"
        self.until("writer", lambda: data.read_text() == "kept\nkept\n", 120)

    def test_4_a_volume_that_stays_mounted_keeps_its_data_and_its_attachment(self):
        self.fault(DISK, "NodeUnpublishVolume", "idle")
        self.api.ask("DELETE", CORE + "pods/writer?gracePeriodSeconds=0")
        wait_for("the event", lambda: "is still mounted" in self.events("writer"))
        self.kill_agent()
        wait_for("the next agent's event", lambda: "is still mounted" in self.events("node-1"))
        self.assertEqual(self.api.get(self.attachment("data")), 200)
        self.fault(DISK, "NodeUnpublishVolume")
        self.api.until(self.attachment("data"), 404)
        self.assertEqual(self.mounts(), [])
        self.assertEqual((self.state / "volumes/data/f").read_text(), "kept\nkept\n")
        self.assertEqual(list(self.root.glob("pods/*/volumes/kubernetes.io~csi")), [])

    def test_5_block_inline_and_nfs_volumes(self):
        export = self.state / "export"
        export.mkdir()
        (export / "f").write_text("shared\n")
        self.claim("raw", volumeMode="Block")
        self.create(resource("Secret", "own", stringData={"word": "fig"}), pod(
            "mixed", container(
                "stat -c '%F %t' /dev/raw; cat /i/word /n/f; touch /n/g 2>/dev/null || echo end",
                volumeDevices=[{"name": "raw", "devicePath": "/dev/raw"}],
                volumeMounts=[mount("i", "/i"), mount("n", "/n")]), nodeName="",
            volumes=[{"name": "raw", **claimed("raw")},
                     {"name": "i", "csi": {"driver": DISK, "volumeAttributes": {"word": "inline "},
                                           "nodePublishSecretRef": {"name": "own"}}},
                     {"name": "n", "nfs": {"server": "::1", "path": str(export),
                                           "readOnly": True}}]))
        self.provision("raw", volumeMode="Block")
        self.attach("raw")
        self.assertEqual(self.log("mixed", "end\n"), "block special file f0\ninline shared\nend\n")
        inline = self.calls(DISK, "Publish")[-1]
        self.assertEqual(inline["secrets"], {"word": "fig"})
        self.assertEqual(inline["context"]["csi.storage.k8s.io/ephemeral"], "true")
        self.assertRegex((self.state / "mount.nfs.calls").read_text(),
                         rf"^\[::1\]:{export} \S+ -o ro\n$")
        self.delete("mixed")
        self.assertEqual(self.mounts(), [])
        self.assertTrue((export / "f").exists())

    def test_6_a_volume_grows_at_its_next_mount_and_is_published_again(self):
        claim, size = self.expand("data", "3Mi")
        self.patch(STORAGE + "csidrivers/" + DISK, spec={"requiresRepublish": True})
        self.create(user("late", claimed("data"), f"echo up; {IDLE}"))
        self.attach("data")
        self.log("late")
        self.assertEqual(self.get(claim)["status"]["capacity"], size)
        self.assertEqual(self.calls(DISK, "Expand")[-1]["bytes"], 3 << 20)
        before = len(self.calls(DISK, "Publish"))
        self.kill_agent()
        self.until("late", lambda: len(self.calls(DISK, "Publish")) > before)
        self.patch(STORAGE + "csidrivers/" + DISK, spec={"requiresRepublish": False})

    def test_6_a_volume_that_cannot_grow_is_left_to_the_resizer(self):
        def stage():
            return self.get(claim)["status"]["allocatedResourceStatuses"]["storage"]

        self.fault(DISK, "NodeExpandVolume", "refuse")
        claim, _ = self.expand("data", "9Mi")
        self.until("late", lambda: self.get(claim)["status"]["conditions"][1]["type"])
        self.assertEqual(stage(), "NodeResizeInProgress")
        self.patch(claim, spec={"resources": {"requests": {"storage": "5Mi"}}})
        self.until("late", lambda: stage() == "NodeResizeInfeasible")
        self.fault(DISK, "NodeExpandVolume")

    def test_7_a_pod_does_not_wait_for_unstaging(self):
        self.fault(DISK, "NodeUnstageVolume", "refuse")
        self.delete("late")
        wait_for("the event", lambda: "NodeUnstageVolume: perm" in self.events("node-1"))
        self.assertEqual(self.api.get(self.attachment("data")), 200)
        self.fault(DISK, "NodeUnstageVolume")
        self.api.until(self.attachment("data"), 404)
        self.assertEqual(self.mounts(), [])

    def test_8_a_refused_volume_is_not_unstaged_and_has_one_pod(self):
        self.claim("sole", accessModes=["ReadWriteOncePod"])
        self.fault(DISK, "NodeStageVolume", "refuse")
        self.create(user("refused", claimed("sole"), "true"))
        self.provision("sole", accessModes=["ReadWriteOncePod"])
        self.attach("sole")
        self.event("refused", "NodeStageVolume: permissionDenied")
        self.create({**(rival := user("rival", claimed("sole"), "true")),
                     "spec": {**rival["spec"], "nodeName": "node-1"}})
        self.event("rival", "ReadWriteOncePod access mode and is already in use")
        self.delete("rival")
        # A deletion cancels a retry that is under way, and a cancelled stage is rightly undone.
        # After this event, retries end before they reach the driver.
        self.patch(self.attachment("sole") + "/status",
                   status={"attached": False, "attachError": {"message": "withdrawn"}})
        self.event("refused", "FailedAttachVolume: .*withdrawn")
        self.delete("refused")
        self.api.until(self.attachment("sole"), 404)
        self.fault(DISK, "NodeStageVolume")
        self.assertNotIn("sole", [call["id"] for call in self.calls(DISK, "Unstage")])

    def test_9_a_pod_fails_if_its_node_can_attach_no_more(self):
        self.create(user("surplus", claimed("sole"), "true"))
        self.api.until(self.attachment("sole"), 200)
        self.patch(self.attachment("sole") + "/status",
                   status={"attachError": {"message": "full", "errorCode": 8}})
        self.event("surplus", 'FailedAttachVolume: AttachVolume.Attach failed .*"sole".*full')
        self.patch(STORAGE + "csidrivers/" + DISK, spec={"nodeAllocatableUpdatePeriodSeconds": 600})
        self.assertEqual(self.finished("surplus")["reason"], "VolumeAttachmentLimitExceeded")
        self.delete("surplus")

    def test_a_late_csidriver_ends_the_wait_for_an_attachment(self):
        self.api.ask("DELETE", STORAGE + "csidrivers/" + DISK)
        self.api.until(self.attachment("sole"), 404)
        self.create(user("early", claimed("sole"), f"echo up; {IDLE}"))
        self.until("early", lambda: self.get(NODE)["status"]["volumesInUse"])
        self.api.until(self.attachment("sole"), 200)
        self.patch(self.attachment("sole") + "/status", status={"attachError": {"message": "no"}})
        self.api.create(STORAGE + "csidrivers", named(DISK, spec={"attachRequired": False}))
        self.log("early")
        self.api.until(self.attachment("sole"), 404)
        self.delete("early")

    def test_a_pod_with_an_ephemeral_volume_is_deleted_in_the_foreground(self):
        spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
        volume = {"ephemeral": {"volumeClaimTemplate": {"spec": spec}}}
        self.create(user("owner", volume, f"echo up; {IDLE}", terminationGracePeriodSeconds=1))
        self.log("owner")
        self.api.ask("DELETE", CORE + "pods/owner?propagationPolicy=Foreground")
        self.api.until(CORE + "pods/owner", 404)
        self.assertEqual(self.api.get(CORE + "persistentvolumeclaims/owner-d"), 404)

    def test_a_bad_csi_driver_affects_only_its_pods(self):
        name, method = "bad.example", "NodePublishVolume"
        self.api.create(STORAGE + "csidrivers",
                        named(name, spec={"volumeLifecycleModes": ["Ephemeral"]}))
        self.fault(name, "GetInfo", "link")
        driver = self.start_driver("csi", name)
        wait_for("a refusal", lambda: "not a socket in" in self.calls(name, "Refused")[0]["error"])
        self.fault(name, "GetInfo")
        wait_for("the registration", lambda: self.calls(name, "Registered"))
        for word, event in [
                ("garbage", "the answer is malformed"), ("huge", "resourceExhausted"),
                ("link", ".* is missing or a symbolic link"), ("hang", "no answer yet"),
                ("crash", "unavailable")]:
            self.fault(name, method, word)
            self.create(user(word, {"csi": {"driver": name}}, "true"))
            self.event(word, f"CSI driver {name}: {method}: {event}")
            if word == "hang":
                self.create(pod("bystander", container("echo fine")))
                self.assertEqual(self.log("bystander"), "fine\n")
                # The pod stays until its call has an outcome.
                self.fault(name, method)
            if word != "crash":
                self.delete(word)
        self.assertEqual(driver.wait(), 1)
        self.fault(name, method)
        self.start_driver("csi", name)
        self.assertEqual(self.finished("crash")["phase"], "Succeeded")
        self.delete("crash", "bystander")

    # Devices

    def test_a_device_plugin(self):
        name = "example.com/widget"

        def offers(capacity, allocatable):
            wait_for(f"{allocatable} of {capacity}", lambda: [
                self.get(NODE)["status"][part][name] for part in ("capacity", "allocatable")
            ] == [str(capacity), str(allocatable)])

        def wanting(pod_name, count, **spec):
            limits = {"limits": {name: count}}
            script = ("test -f /widget/mount.nfs && head -c 2 /dev/widget | wc -c; "
                      f"echo $WIDGETS.; {IDLE}")
            return pod(pod_name, container(script, resources=limits), nodeName="", **spec)

        plugin = self.start_driver("device", name)
        offers(3, 3)
        setup = container("true", name="setup", resources={"limits": {name: 1}})
        self.create(wanting("first", 2, initContainers=[setup]))
        self.assertEqual(self.log("first", ".\n"), "2\nd2,d1.\n")
        self.assertEqual([call["ids"] for call in self.calls(name, "PreStart")], ["d2", "d2,d1"])
        self.assertEqual([wire.fields(one)[2] for one in self.container_resources("first")[2]],
                         [[b"d2"], [b"d1"]])
        self.fault(name, "broken", "d1")
        offers(3, 2)
        self.assertEqual(len(self.pod_resources("GetAllocatableResources")), 2)
        self.until("first", lambda: self.main("first")["allocatedResourcesStatus"] == [{
            "name": name, "resources": [{"resourceID": "d2", "health": "Healthy"},
                                        {"resourceID": "d1", "health": "Unhealthy"}]}])
        self.kill_agent()
        self.fault(name, "broken")
        offers(3, 3)
        self.fault(name, "Allocate", "garbage")
        self.create(wanting("second", 1))
        self.event("second", f"FailedAllocateDevices: device plugin {name}: Allocate: .*malformed")
        self.fault(name, "Allocate")
        self.assertEqual(self.log("second", ".\n"), "2\nd0.\n")
        self.fault(name, "ListAndWatch", "huge")
        offers(3, 0)
        self.fault(name, "ListAndWatch")
        offers(3, 3)
        plugin.kill()
        offers(3, 0)
        self.assertEqual(self.main("first")["restartCount"], 0)
        self.delete("first", "second")

    def test_dynamic_resource_allocation(self):
        name, claims = "gadget.example", DEVICES + "namespaces/default/resourceclaims"
        self.start_driver("dra", name)
        self.api.create(DEVICES + "deviceclasses", named("gadgets", spec={
            "selectors": [{"cel": {"expression": f"device.driver == '{name}'"}}]}))
        self.api.create(DEVICES + "resourceslices", named("gadgets", spec={
            "driver": name, "nodeName": "node-1",
            "pool": {"name": "node-1", "generation": 1, "resourceSliceCount": 1},
            "devices": [{"name": size.lower(), "capacity": {"memory": {"value": size}}}
                        for size in ("1Gi", "8Gi")]}))
        large = f"device.capacity['{name}'].memory.isGreaterThan(quantity('4Gi'))"
        request = {"deviceClassName": "gadgets", "selectors": [{"cel": {"expression": large}}]}
        self.api.create(DEVICES + "namespaces/default/resourceclaimtemplates", named("large", spec={
            "spec": {"devices": {"requests": [{"name": "r", "exactly": request}]}}}))
        status, answer = self.api.ask("POST", claims, named("spy", spec={"devices": {
            "requests": [{"name": "r", "exactly": {**request, "adminAccess": True}}]}}))
        self.assertEqual(status, 422, answer)

        def wanting(pod_name):
            main = container(f"test -c /dev/gadget && echo $CLAIM; {IDLE}",
                             resources={"claims": [{"name": "g"}]})
            return pod(pod_name, main, nodeName="",
                       resourceClaims=[{"name": "g", "resourceClaimTemplateName": "large"}])

        self.create(wanting("holder"))
        claim = self.log("holder").strip()
        allocation = self.get(f"{claims}/{claim}")["status"]["allocation"]
        self.assertEqual([one["device"] for one in allocation["devices"]["results"]], ["8gi"])
        self.assertEqual(wire.fields(self.container_resources("holder")[5][0])[2], [claim.encode()])
        self.fault(name, "broken", "too hot")
        self.until("holder", lambda: [
            (one["name"], one["resources"][0]["health"], one["resources"][0].get("message"))
            for one in self.main("holder")["allocatedResourcesStatus"]
        ] == [("claim:g", "Unhealthy", "too hot")])
        self.check_status_permissions(f"{claims}/{claim}/status", name)
        self.create(wanting("next"))
        self.event("next", "cannot allocate all claims")
        self.kill_agent()
        self.fault(name, "NodePrepareResources", "garbage")
        self.delete("holder")
        self.event("next", f"FailedPrepareDynamicResources: DRA driver {name}: .*malformed")
        self.fault(name, "NodePrepareResources")
        following = self.log("next").strip()
        self.delete("next")
        for method in "Prepare", "Unprepare":
            self.assertEqual([call["claim"] for call in self.calls(name, method)],
                             [claim, following])
        limits = {"limits": {"deviceclass.resource.kubernetes.io/gadgets": 1}}
        self.create(pod("extended", container("echo $CLAIM", resources=limits), nodeName=""))
        self.assertRegex(self.log("extended"), "^extended-extended-resources-")
        wait_for("the claims are deleted", lambda: not self.get(claims)["items"])

    def check_status_permissions(self, path, driver):
        roles, group = "/apis/rbac.authorization.k8s.io/v1/", ["resource.k8s.io"]
        self.api.create(roles + "clusterroles", named("reporter", rules=[
            {"apiGroups": group, "resources": ["resourceclaims/status"], "verbs": ["patch"]},
            {"apiGroups": group, "resources": ["resourceclaims/driver"],
             "verbs": ["associated-node:patch"], "resourceNames": [driver]}]))
        self.api.create(roles + "clusterrolebindings", named(
            "reporter", roleRef={"kind": "ClusterRole", "name": "reporter"},
            subjects=[{"kind": "ServiceAccount", "namespace": "default", "name": "default"}]))

        def report(node, **status):
            return self.api.ask("PATCH", path, {"status": status}, {
                "Content-Type": "application/merge-patch+json",
                "Impersonate-User": "system:serviceaccount:default:default",
                "Impersonate-Extra-authentication.kubernetes.io%2fnode-name": node})

        device = {"driver": driver, "pool": "node-1", "device": "8gi", "data": {"a": 1}}
        for node, status, problem in [
                ("node-2", {"devices": [device]}, "cannot arbitrary-node:patch"),
                ("node-1", {"devices": [{**device, "device": "1gi"}]}, "must be an allocated"),
                ("node-1", {"reservedFor": None}, 'resource "resourceclaims/binding"')]:
            self.assertIn(problem, report(node, **status)[1]["message"])
        self.assertEqual(report("node-1", devices=[device])[0], 200)


class JoinedHost(unittest.TestCase):
    def test_a_volume_is_mounted_again_after_a_reboot(self):
        lan = Lan()
        self.addCleanup(lan.close)
        server, agent = lan.add("server"), lan.add("agent")
        server.start("server", "--cluster-init", "--runtime=process").ready()
        agent.join("agent", server, "--runtime=process").ready()

        def start_driver():
            driver = subprocess.Popen([*agent.enter, PYTHON, DRIVER, "csi", DISK,
                                       "/var/lib/kubelet", agent.home])
            self.addCleanup(driver.wait)
            self.addCleanup(driver.kill)

        start_driver()
        size = {"storage": "1Mi"}
        common = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
        server.kubectl("create", "-f", "-", input="\n".join(map(json.dumps, [
            named(DISK, apiVersion="storage.k8s.io/v1", kind="CSIDriver",
                  spec={"attachRequired": False}),
            resource("PersistentVolume", "data", spec={
                "capacity": size, "csi": {"driver": DISK, "volumeHandle": "data"}, **common}),
            resource("PersistentVolumeClaim", "data",
                     spec={"resources": {"requests": size}, **common}),
            user("writer", claimed("data"), f"echo kept >>/d/f; {IDLE}", restartPolicy="Always",
                 nodeSelector={DISK + "/zone": "west"})])))
        data = agent.home / "volumes/data/f"
        wait_for("the first line", lambda: data.exists() and data.read_text() == "kept\n")
        agent.reboot()
        agent.start().ready()
        start_driver()
        wait_for("the second line", lambda: data.exists() and data.read_text() == "kept\nkept\n")
        server.kubectl("delete", "pod", "writer")
        self.assertNotIn("kubernetes.io", agent.run("cat", "/proc/self/mountinfo").out)
        self.assertEqual(data.read_text(), "kept\nkept\n")
