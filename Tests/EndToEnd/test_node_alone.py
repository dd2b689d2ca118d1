"""A node whose server is away."""

import json
import os
import signal
import unittest

from cluster import wait_for
from hosts import Lan
from pods import container, mount, pod, resource

SCRIPT = """echo $WORD `cat /secret/word /claim/note; echo; stat -f -c %T /ram` \\
  ${KUBERNETES_PORT:+api} \\
  $(test -s /var/run/secrets/kubernetes.io/serviceaccount/token && touch /ram/f && echo ok) \\
  >>/claim/starts
until rm /claim/crash 2>/dev/null; do sleep 0.1; done; exit 1"""
START = "plum plum kept tmpfs api ok\n"


class NodeAlone(unittest.TestCase):
    def test_a_pod_starts_again_after_a_crash_and_after_a_reboot(self):
        lan = Lan()
        self.addCleanup(lan.close)
        server, node = lan.add("server"), lan.add("node")
        server.start("server", "--cluster-init", "--runtime", "process").ready()
        node.join("agent", server, "--runtime", "process").ready()
        disk = lan.folder / "disk"
        disk.mkdir()
        disk.chmod(0o777)
        (disk / "note").write_text("kept")
        self.create_pod(server, disk)
        starts = disk / "starts"

        def started(count):
            try:
                wait_for(f"start {count}", lambda: starts.exists()
                         and starts.read_text().count("\n") >= count, seconds=60)
            except AssertionError as error:
                raise AssertionError(f"{error}{node.logs()}") from None
            self.assertEqual(starts.read_text(), START * count)

        started(1)
        server.stop()
        (disk / "crash").touch()
        started(2)

        # What a reboot does to a pod: its processes and its mounts are gone.
        node.stop()
        folder = node.data / "node/pods" / os.listdir(node.data / "node/pods")[0]
        os.kill(int((folder / "shim.pid").read_text()), signal.SIGKILL)
        node.run("umount", "-l", f"/var/lib/{folder.relative_to(node.data.parent)}/volumes/ram")
        node.start()
        started(3)

        server.start().ready()
        wait_for("the status is current", lambda: server.get("pod", "p")["status"]
                 ["containerStatuses"][0]["restartCount"] == 2, seconds=60)
        known = node.data / "node/last-known"
        self.assertTrue(list(known.iterdir()))
        server.kubectl("delete", "pod", "p")
        wait_for("the Secret is gone from the node", lambda: not list(known.iterdir()))

    def create_pod(self, server, disk):
        size = {"storage": "1Mi"}
        common = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
        word = {"name": "WORD", "valueFrom": {"secretKeyRef": {"name": "fruit", "key": "word"}}}
        volumes = [{"name": "secret", "secret": {"secretName": "fruit"}},
                   {"name": "ram", "emptyDir": {"medium": "Memory"}},
                   {"name": "claim", "persistentVolumeClaim": {"claimName": "disk"}}]
        main = container(SCRIPT, env=[word],
                         volumeMounts=[mount(v["name"], "/" + v["name"]) for v in volumes])
        items = [
            resource("Secret", "fruit", stringData={"word": "plum\n"}),
            resource("PersistentVolume", "disk", spec={
                **common, "capacity": size, "hostPath": {"path": str(disk)}}),
            resource("PersistentVolumeClaim", "disk", spec={
                **common, "volumeName": "disk", "resources": {"requests": size}}),
            pod("p", main, nodeName="node", restartPolicy="Always", volumes=volumes,
                securityContext={"runAsUser": 4100})]
        wait_for("the account", lambda: server.get("serviceaccounts")["items"])
        server.kubectl("create", "--validate=false", "-f", "-",
                       input=json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
