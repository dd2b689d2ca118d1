"""A cluster of upstream's programs moves to three hosts of Martlet and back, by the runbook."""

import base64
import json
import os
import shlex
import unittest

import kubeadm
from cluster import wait_for
from hosts import Lan, is_ready
from images import require_containerd
from pods import IDLE, container, mount, resource
from test_move_in import ENCRYPTION, PKI, described
from test_move_to_kubernetes import CLAIM, DEFINITION, HELM, create, job, workload, write_chart

CONFIGURATION = f"""
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
nodeRegistration: {{}}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
networking: {{serviceSubnet: 10.96.0.0/16, podSubnet: 10.244.0.0/16}}
apiServer:
  extraArgs: [{{name: encryption-provider-config, value: {PKI}/encryption-config.yaml}}]
"""
KEPT = ("statefulset/ledger job/seed svc/ledger pvc/d-ledger-0 pvc/d-ledger-1 pvc/d-ledger-2"
        " secret/key widget/one crd/widgets.example.com").split()


def volume(number, machine):
    """As local-path-provisioner makes one."""
    return described(resource("PersistentVolume", f"pvc-{number}", spec={
        "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Mi"},
        "storageClassName": "local-path", "persistentVolumeReclaimPolicy": "Delete",
        "claimRef": {"namespace": "shop", "name": f"d-ledger-{number}"},
        "hostPath": {"path": f"/var/lib/local-path/pvc-{number}", "type": "DirectoryOrCreate"},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [
            {"key": "kubernetes.io/hostname", "operator": "In", "values": [machine.name]}]}]}}}),
        annotations={"pv.kubernetes.io/provisioned-by": "rancher.io/local-path"})


@unittest.skipUnless(os.environ.get("MARTLET_TEST_LONG"), "runs with tools/test --long")
@unittest.skipUnless(kubeadm.is_installed(), "needs upstream's programs")
class MoveInAndOut(unittest.TestCase):
    def setUp(self):
        require_containerd()
        lan = Lan()
        self.addCleanup(lan.close)
        self.machines = [lan.add(name) for name in ("s1", "s2", "s3")]
        self.first = self.machines[0]
        # What each member of the ledger has acknowledged, and how often Helm has run.
        self.rows, self.releases = ["seeded\n", "", ""], 0

    def kubectl(self, *words, **options):
        """Always with the kubeconfig of the first cluster."""
        return self.first.run("kubectl", "--kubeconfig=old.conf", "-n", "shop", *words, **options)

    def get(self, *words):
        return json.loads(self.kubectl("get", *words, "-ojson").out)

    def fill(self, old):
        home = self.first.home
        (home / "old.conf").write_text(self.first.run("cat", "/etc/kubernetes/admin.conf").out)
        write_chart(home)
        self.kubectl("create", "namespace", "shop")
        create(self.kubectl, DEFINITION)
        old.until("widgets", lambda: self.kubectl("get", "widgets"))
        create(
            self.kubectl, *(volume(*pair) for pair in enumerate(self.machines)),
            resource("StorageClass", "local-path", apiVersion="storage.k8s.io/v1",
                     provisioner="rancher.io/local-path", volumeBindingMode="WaitForFirstConsumer"),
            workload("StatefulSet", "ledger", container(IDLE, volumeMounts=[mount("d", "/d")]),
                     replicas=3, podManagementPolicy="Parallel", volumeClaimTemplates=[{
                         "metadata": {"name": "d"},
                         "spec": {**CLAIM, "storageClassName": "local-path"}}]),
            resource("Job", "seed", apiVersion="batch/v1", spec=job(
                "echo seeded >>/d/rows",
                volumes=[{"name": "d", "persistentVolumeClaim": {"claimName": "d-ledger-0"}}])),
            resource("Service", "ledger", spec={
                "type": "NodePort", "selector": {"app": "ledger"}, "ports": [{"port": 80}]}),
            resource("Secret", "key", stringData={"password": "hunter2"}),
            resource("ServiceAccount", "robot"),
            resource("Widget", "one", apiVersion="example.com/v1", spec={"size": 3}))
        old.until("the Job", lambda: self.get("job/seed")["status"].get("completionTime"))
        self.token = self.kubectl("create", "token", "robot").out.strip()
        self.identities = self.read_identities()

    def read_identities(self):
        return [(one["metadata"]["uid"], one.get("spec"), one.get("data"))
                for one in self.get(*KEPT)["items"]]

    def judge_and_write(self, pod_range, until=wait_for):
        """Checks all that is owed, and adds to it."""
        def members_run():
            pods = self.get("pods", "-l", "app=ledger")["items"]
            return [is_ready(one) and one["status"]["podIP"].startswith(pod_range)
                    for one in pods] == [True] * 3

        until("the ledger runs", members_run, 180)
        for number, owed in enumerate(self.rows):
            row = os.urandom(8).hex() + "\n"
            self.assertEqual(self.kubectl(
                "exec", f"ledger-{number}", "--", "sh", "-c",
                f"printf '{row}' >>/d/rows; cat /d/rows").out, owed + row)
            self.rows[number] += row
        self.assertEqual(self.read_identities(), self.identities)
        self.assertEqual(base64.b64decode(self.get("secret/key")["data"]["password"]), b"hunter2")
        self.assertEqual(len(self.get("controllerrevisions")["items"]), 1)
        self.releases += 1
        helm = [HELM, "--kubeconfig=old.conf", "-n", "shop"]
        self.first.run(*helm, "upgrade", "-i", "site", "chart", f"--set=word=w{self.releases}")
        self.assertEqual(len(json.loads(self.first.run(*helm, "history", "site", "-ojson").out)),
                         self.releases)
        self.kubectl("config", "set-credentials", "robot", "--token", self.token)
        self.assertIn("system:serviceaccount:shop:robot",
                      self.kubectl("--user=robot", "auth", "whoami").out)

    def test_the_ledger_and_the_old_credentials_outlast_both_moves(self):
        first, *others = self.machines
        save, _, move = kubeadm.blocks("Move in")
        with kubeadm.Kubeadm(first) as old:
            first.run("sh", "-c", f"mkdir {PKI} && cat >{PKI}/encryption-config.yaml",
                      input=ENCRYPTION)
            old.init(CONFIGURATION)
            for machine in self.machines:
                old.add_kubelet(machine)
            self.fill(old)
            self.judge_and_write("10.88.", old.until)
            kubeadm.shell(first, save)

        first.start(*shlex.split(move)[1:], "--runtime=process").ready()
        for machine in others:
            machine.join("server", first, "--runtime=process").ready()
        self.judge_and_write("10.244.")

        first.run("mv", "/var/lib/etcd", "/var/lib/etcd.old")
        _, new = kubeadm.move_out(first, self.machines, self.addCleanup)
        for machine in self.machines:
            new.add_kubelet(machine)
        self.judge_and_write("10.88.", new.until)
