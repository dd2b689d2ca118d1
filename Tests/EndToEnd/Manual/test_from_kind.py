"""A plain user follows docs/guides/from-kind.md with a file and manifests for kind."""

import contextlib
import json
import os
import shlex
import subprocess
import unittest

from cluster import run, wait_for
from images import Image, Registry, require_containerd
from plain_user import UID, PlainUser
from pods import container, mount, pod
from transcripts import page

HEAD = "kind: Cluster\napiVersion: kind.x-k8s.io/v1alpha4\n"
# A named cluster would choose 8081 for its ingress.
CONFIG = HEAD + """
nodes:
- role: control-plane
  extraPortMappings: [{containerPort: 80, hostPort: 18000}]
- role: worker
  labels: {tier: back}
  extraPortMappings: [{containerPort: 30080, hostPort: 8081}]
"""
WITH_REGISTRY = HEAD + """
nodes:
- image: kindest/node:v1.31.0
  extraPortMappings: [{containerPort: 80, hostPort: 18000}]
containerdConfigPatches:
- |-
  [plugins."io.containerd.grpc.v1.cri".registry.mirrors]
    "LOCAL".endpoint = ["http://kind-registry:5000"]
    "hub.test".endpoint = ["http://kind-registry:5000"]
"""
FOREIGN_CLASS = {"apiVersion": "networking.k8s.io/v1", "kind": "IngressClass",
                 "metadata": {"name": "nginx"}, "spec": {"controller": "example.com/other"}}
MANIFESTS = """
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {storageClassName: standard, accessModes: [ReadWriteOnce],
       resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: app, labels: {app: app}}
spec:
  nodeSelector: {tier: back}
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
  containers: [{name: app, image: "app:1", volumeMounts: [{name: data, mountPath: /data}]}]
"""
WITH_MOUNTS = HEAD + """
nodes:
- {}
- role: worker
  extraMounts:
  - {hostPath: ./site, containerPath: /kind/site}
  - {hostPath: ./site, containerPath: /kind/fixed, readOnly: true}
  - {hostPath: ./site, containerPath: ABOVE/site}
"""
MOUNTING = """
apiVersion: v1
kind: PersistentVolume
metadata: {name: fixed}
spec: {storageClassName: own, accessModes: [ReadWriteOnce], capacity: {storage: 1Mi},
       hostPath: {path: /kind/fixed}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: fixed}
spec: {storageClassName: own, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: app}
spec:
  nodeName: node-2
  terminationGracePeriodSeconds: 0
  volumes:
  - {name: site, hostPath: {path: /kind/site, type: Directory}}
  - {name: fixed, hostPath: {path: /kind/fixed}}
  - {name: claim, persistentVolumeClaim: {claimName: fixed}}
  - {name: above, hostPath: {path: ABOVE, type: DirectoryOrCreate}}
  containers:
  - name: app
    image: app:1
    volumeMounts:
    - {name: site, mountPath: /site}
    - {name: site, mountPath: /part, subPath: part}
    - {name: fixed, mountPath: /fixed}
    - {name: claim, mountPath: /claim}
    - {name: above, mountPath: /above}
---
apiVersion: v1
kind: Pod
metadata: {name: elsewhere}
spec:
  nodeName: node-1
  volumes: [{name: site, hostPath: {path: /kind/site, type: Directory}}]
  containers: [{name: app, image: "app:1", volumeMounts: [{name: site, mountPath: /site}]}]
"""


class FromKind(unittest.TestCase):
    def setUp(self):
        require_containerd()
        self.user = self.enterContext(PlainUser())
        self.addCleanup(self.line, "martlet delete shop", check=False)

    def line(self, text, **options):
        return self.user.run(*text.split(), **options)

    def test_the_commands_of_the_guide(self):
        image = Image({"/www/index.html": "apples"}, Cmd=["httpd", "-f", "-h", "/www"])
        archive = image.save(self.user.folder / "app.tar", "app:1")
        engine = self.user.folder / "bin/docker"
        engine.write_text(f'#!/bin/sh\n[ "$1" != save ] || exec cat {archive}\necho []\n')
        engine.chmod(0o755)
        (self.user.home / "kind.yaml").write_text(CONFIG)
        for step in page("guides/from-kind.md"):
            done = self.user.run("sh", "-c", step.command + " 2>&1")
            self.assertTrue(step.accepts(done.code, done.out), done)
        wait_for("the pod is made", lambda: self.line("kubectl apply -f -", input=MANIFESTS))
        self.line("kubectl create service nodeport app --tcp 80 --node-port 30080")
        self.line("kubectl create ingress app --class nginx --rule /*=app:80")
        for port in 18000, 8081:
            curl = ["curl", "-sm5", "--noproxy", "*", f"http://127.0.0.1:{port}/"]
            wait_for(f"an answer on {port}", lambda curl=curl: run(curl).out == "apples", 180)
        self.assertEqual(self.line("kubectl get pod app -ojsonpath={.spec.nodeName}").out, "node-2")

    def test_extra_mounts_and_several_images(self):
        above = str(self.user.home / "above")
        (self.user.home / "kind.yaml").write_text(WITH_MOUNTS.replace("ABOVE", above))
        start = "martlet start shop --kind-config kind.yaml --replicas 1"
        site = self.user.home / "site"
        self.assertIn(f"line 8: the hostPath {site} does not exist",
                      self.line(start, check=False).err)
        site.mkdir()
        os.chown(site, UID, UID)
        (site / "mine").write_text("apples")
        self.assertIn("extraMounts need --runtime containerd",
                      self.line(start + " --runtime simulated", check=False).err)
        self.line(start)
        # The cluster remembers the mounts, also for a start from another folder.
        self.line("martlet stop shop")
        away = site.rename(self.user.home / "away")
        self.assertIn(f"{site} is gone", self.line("martlet start shop", check=False).err)
        away.rename(site)
        self.line("martlet start shop", cwd="/")

        app, other = (
            Image(Cmd=["sleep", seconds]).save(self.user.folder / f"{name}.tar", f"{name}:1")
            for name, seconds in (("app", "1000"), ("other", "1")))
        done = self.line(f"martlet image import {app} absent.tar {other}", check=False)
        self.assertEqual(done.code, 1, done)
        self.assertIn("1 of 3 could not be imported: absent.tar", done.err)
        self.assertIn("node-2: imported docker.io/library/other:1", done.out)
        self.assertIn("one at a time",
                      self.line(f"martlet image import {app} {other} --tag a:1", check=False).err)
        done = self.line("martlet image remove --name shop absent:1 other:1", check=False)
        self.assertEqual(done.code, 1, done)
        self.assertIn("1 of 2 could not be removed: absent:1", done.err)
        self.assertNotIn("other:1", self.line("martlet image list").out)

        # The first name takes the second along, which is no failure.
        self.line(f"martlet image import {other} --tag other:2")
        self.line("martlet image remove --name shop other:1 other:2")
        self.assertNotIn("other:", self.line("martlet image list").out)

        manifests = MOUNTING.replace("ABOVE", above)
        wait_for("the pods are made", lambda: self.line("kubectl apply -f -", input=manifests))
        self.line("kubectl wait pod/app --for=condition=Ready --timeout=3m")
        for folder in "site", "fixed", "claim":
            self.assertEqual(self.line(f"kubectl exec app -- cat /{folder}/mine").out, "apples")
        for folder in "fixed", "claim":
            self.assertIn("Read-only",
                          self.line(f"kubectl exec app -- touch /{folder}/no", check=False).err)
        self.line("kubectl exec app -- touch /site/new /part/inner")
        for text in "/kind/site is not a directory", '"above" does not show the node\'s mount':
            wait_for(text, lambda text=text: text in self.line("kubectl get events").out)
        self.line("martlet backup save saved")
        self.line("martlet delete shop")

        restore = "martlet start shop --restore saved"
        for flag in "", " --as-copy":
            self.assertRegex(self.line(restore + flag, check=False).err,
                             "nothing is restored: .*extraMounts .*--kind-config")
        (self.user.home / "plain.yaml").write_text(HEAD)
        self.line(restore + " --kind-config plain.yaml")
        self.line("martlet delete shop")
        self.assertEqual(sorted(str(path.relative_to(site)) for path in site.rglob("*")),
                         ["mine", "new", "part", "part/inner"])

    def test_no_pod_gets_the_mount_point_of_a_missing_disk(self):
        disk, site = self.user.home / "disk", self.user.home / "site"
        for folder in disk, site:
            folder.mkdir()
            os.chown(folder, UID, UID)
        (disk / "mine").write_text("apples")
        (self.user.home / "kind.yaml").write_text(
            HEAD + "nodes: [{extraMounts: [{hostPath: ./site, containerPath: /kind/site}]}]")
        start = "martlet start shop --kind-config kind.yaml --replicas 1"
        manifest = json.dumps(pod(
            "app", container("touch /site/new", volumeMounts=[mount("site", "/site")]),
            volumes=[{"name": "site", "hostPath": {"path": "/kind/site"}}]))
        with contextlib.ExitStack() as mounted:
            run(["mount", "--bind", str(disk), str(site)])
            mounted.callback(run, ["umount", "--lazy", str(site)])
            self.line(start)
            self.line("martlet stop shop")
        self.line(start)
        wait_for("the pod is made", lambda: self.line("kubectl apply -f -", input=manifest))
        wait_for("the pod's event", lambda: f"is not mounted at {site}" in self.line(
            "kubectl get events --field-selector involvedObject.name=app").out)
        self.line("martlet stop shop")
        self.user.mount("--bind", disk, site)
        self.line("martlet start shop")
        wait_for("the pod has written", (disk / "new").exists, 120)

    def test_logs_and_completion(self):
        def offered(line):
            words = shlex.split(line)
            script = f"""source <(martlet --generate-completion-script bash)
                COMP_WORDS=({shlex.join(words)}) COMP_CWORD={len(words) - 1}
                COMP_LINE={shlex.quote(" ".join(words))}; COMP_POINT=${{#COMP_LINE}}
                _martlet martlet {shlex.join([words[-1], words[-2]])}; echo "${{COMPREPLY[@]}}" """
            return self.user.run("bash", "-c", script).out.split()

        self.assertEqual(offered("martlet why -n ''"), [])
        self.line("martlet start shop --runtime simulated --replicas 1")
        self.line("kubectl create namespace team")
        self.assertEqual(offered("martlet start --runtime c"), ["containerd", "cri"])
        self.assertEqual(offered("martlet why -n te"), ["team"])
        self.assertEqual(offered("martlet history --name shop --namespace te"), ["team"])
        self.assertEqual(offered("martlet history --name other --namespace te"), [])

        self.assertRegex(self.line("martlet logs").out, r"(?m)^replica-1 +\| \d{4}-")
        done = self.line("martlet logs replica-2", check=False)
        self.assertEqual(done.code, 1)
        self.assertIn("it has supervisor, replica-1, simulated-nodes", done.err)
        self.line("martlet stop shop")
        [log] = self.user.home.rglob("replica-1/server.log")
        before = log.read_text()
        self.assertEqual(self.line("martlet logs replica-1 --name shop").out, before)

        copy = self.user.folder / "followed"
        follower = self.enterContext(subprocess.Popen(
            [*self.user.prefix, "martlet", "logs", "replica-1", "-f"], cwd=self.user.home,
            env=self.user.environment, stdout=self.enterContext(copy.open("w")),
            stderr=subprocess.DEVNULL))
        self.addCleanup(follower.kill)
        wait_for("the old lines", lambda: copy.read_text() == before)
        self.line("martlet start shop")
        wait_for("the new start's lines", lambda: copy.read_text() == log.read_text() != before)
        self.line("martlet delete shop")
        self.assertEqual(follower.wait(60), 0)

    def test_a_local_registry_and_a_load_balancer_beside_the_ingress(self):
        def answers(text):
            curl = ["curl", "-sm5", "--noproxy", "*", "http://127.0.0.1:18000/"]
            wait_for(f"the answer {text}", lambda: run(curl).out == text, 180)

        registry = Registry()
        self.addCleanup(registry.close)
        local = "localhost:" + registry.host.split(":")[1]
        self.addCleanup(self.line, "martlet stop --now", check=False)
        started = self.line("martlet start --kind-config - --replicas 1",
                            input=WITH_REGISTRY.replace("LOCAL", local))
        self.assertIn("the image is not used", started.err)
        for name, host, kind in ("shop", local, "ClusterIP"), ("blog", "hub.test", "LoadBalancer"):
            registry.push(f"{name}:1", Image({"/w/index.html": name}, Cmd=["httpd", "-fh", "/w"]))
            self.line(f"kubectl create deployment {name} --image {host}/{name}:1")
            self.line(f"kubectl expose deployment {name} --port 80 --type {kind}")
        answers("blog")
        self.line("kubectl create ingress shop --rule /*=shop:80")
        answers("shop")
        ask = "kubectl exec deploy/blog -- wget -qO- http://10.244.0.1"
        wait_for("a pod's request", lambda: self.line(ask).out == "shop")
        self.line("kubectl create -f -", input=json.dumps(FOREIGN_CLASS))
        answers("blog")
        self.line("martlet delete default --yes")
        self.assertNotIn("default", self.line("martlet list").out)

    def test_a_piped_file_is_read_once(self):
        start = "martlet start --kind-config - --runtime simulated --replicas 1"
        done = self.line(start, input=HEAD + "name: shop\nfeatureGates: {A: true}", check=False)
        self.assertIn("line 4: featureGates has no equivalent", done.err)
        self.assertNotIn("shop", self.line("martlet list").out)

        self.line(start, input=HEAD + "name: shop\nnodes: [{}, {role: worker, labels: {a: b}}]")
        self.line("kubectl delete storageclass standard")
        self.line("kubectl create -f -", input=json.dumps(FOREIGN_CLASS))
        self.line("martlet stop --name shop")
        done = self.line("martlet start --name shop --ingress-class nginx", check=False)
        self.assertEqual(done.code, 1)
        self.assertIn("it belongs to example.com/other", done.out)
        self.assertEqual(self.line("kubectl get nodes -l a=b -o name").out, "node/node-2\n")
        self.assertNotIn("standard", self.line("kubectl get storageclass").out)


if __name__ == "__main__":
    unittest.main()
