"""Which backup a restore takes, and when its pods start: docs/reference/backups.md."""

import json
import os
import pathlib
import re
import shutil
import tempfile
import unittest

from claims import CLAIM, create, template, user, workload
from cluster import Cluster, command_for, run, wait_for
from network import require_isolated_root
from pods import resource
from test_join import PROCESS

FLAGS = ["--disable", "proxy,dns,ingress"]
# It puts off its end while its volume has the file `linger`.
MEMBER = ("trap 'asked=1' TERM; touch /data/started;"
          " until [ -n \"$asked\" ] && [ ! -e /data/linger ]; do sleep 0.2; done")


class OrderTests(unittest.TestCase):
    def setUp(self):
        require_isolated_root()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.data = self.folder / ".martlet"
        (self.folder / "backups").mkdir()

    def start(self, directory, *flags, nodes=0):
        self.cluster = Cluster(directory, replicas=1, nodes=nodes, flags=[*FLAGS, *flags])
        self.addCleanup(self.cluster.close)
        return self.cluster.up()

    def martlet(self, words):
        return run(command_for(self.data, words), cwd=self.folder, timeout=180,
                   env={**os.environ, "KUBECONFIG": str(self.data / "kubeconfig")}).out

    def kubectl(self, words):
        return self.cluster.kubectl(*words.split()).out

    def volume(self, member):
        name = self.kubectl(f"get pvc data-db-{member} -ojsonpath={{.spec.volumeName}}")
        return name and next(self.data.glob(f"node-*/storage/{name}"), None)

    def await_members(self, count):
        for member in range(count):
            wait_for(f"db-{member}",
                     lambda m=member: (path := self.volume(m)) and (path / "started").exists())
            (self.volume(member) / "started").unlink()

    def record(self, position):
        self.kubectl("annotate configmap lock --overwrite --field-manager=Patroni leader=db-0"
                     f" optime={position}")

    def swap(self, command, slow, position):
        """The slow member writes to the lock after the commit, as Patroni does when it stops."""
        old = self.volume(slow)
        (old / "linger").touch()
        out = self.martlet(command + " --yes")
        wait_for("the hold", lambda: "earlier volume to stop" in self.kubectl(
            "get pod db-0 -ojsonpath={.status.conditions}"))
        self.record(999)
        self.assertEqual(self.kubectl("get pod db-0 -ojsonpath={.status.phase}"), "Pending")
        [place] = wait_for("the old volume", lambda: list(old.parent.glob(f".trash/*/{old.name}")))
        (place / "linger").unlink()
        self.await_members(2)
        lock = json.loads(self.kubectl("get configmap lock -ojson"))
        self.assertEqual(lock["metadata"]["annotations"]["optime"], str(position))
        self.assertEqual(lock["data"], {"kept": "yes"})
        return out

    def test_no_member_starts_before_all_old_ones_have_stopped(self):
        self.start(self.data, *PROCESS, nodes=2)
        pod = template(MEMBER, terminationGracePeriodSeconds=600, topologySpreadConstraints=[{
            "maxSkew": 1, "topologyKey": "kubernetes.io/hostname",
            "whenUnsatisfiable": "DoNotSchedule", "labelSelector": {"matchLabels": {"app": "db"}}}])
        create(self.cluster, "default", resource("ConfigMap", "lock", data={"kept": "yes"}),
               workload("StatefulSet", "db", pod, replicas=2, volumeClaimTemplates=[
                   {"metadata": {"name": "data"}, "spec": CLAIM}]))
        self.await_members(2)
        self.assertNotEqual(self.volume(0).parent, self.volume(1).parent)
        self.record(1)
        self.martlet("backup save backups/saved.backup --with-volumes")
        self.record(2)
        one = "backup restore backups --claim default/data-db-0"
        out = self.swap(one + " --claim default/data-db-1", slow=1, position=1)
        self.swap(re.search(r"undo --change \d+ --prune", out)[0], slow=1, position=2)
        self.kubectl("scale statefulset db --replicas=3")
        wait_for("db-2", lambda: (path := self.volume(2)) and (path / "started").exists())
        self.swap("backup restore backups -n default", slow=2, position=1)

    def test_a_deployment_leaves_a_newer_claim_before_its_restored_pod_starts(self):
        self.start(self.data, *PROCESS, nodes=1)

        def mount(member):
            create(self.cluster, "default",
                   resource("PersistentVolumeClaim", f"data-db-{member}", spec=CLAIM))
            pod = user(f"data-db-{member}", MEMBER, terminationGracePeriodSeconds=600)
            self.cluster.kubectl("apply", "-f-",
                                 input=json.dumps(workload("Deployment", "db", pod)))
            self.kubectl("rollout status deployment/db")
            wait_for("one pod", lambda: len(self.kubectl("get pods -oname").split()) == 1)
            return wait_for("its start", lambda: next(self.volume(member).glob("started"), None))

        mount(0).unlink()
        self.martlet("backup save backups/saved.backup --with-volumes")
        linger = mount(1).with_name("linger")
        linger.touch()
        self.martlet("backup restore backups -n default --yes")
        wait_for("the hold", lambda: "earlier volume to stop" in self.kubectl(
            "get pods -ojsonpath={.items[*].status.conditions}"))
        phases = self.kubectl("get pods -ojsonpath={.items[*].status.phase}").split()
        self.assertEqual(sorted(phases), ["Pending", "Running"])
        linger.unlink()
        self.await_members(1)
        self.assertEqual(self.kubectl("get pods -ojsonpath={..claimName}"), "data-db-0")

    def test_a_pod_without_a_grace_period_stays_until_its_node_has_stopped_it(self):
        self.start(self.data, *PROCESS, nodes=1)
        create(self.cluster, "default", workload(
            "StatefulSet", "db", template(MEMBER, terminationGracePeriodSeconds=0),
            volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": CLAIM}]))
        self.await_members(1)
        self.martlet("backup save backups/saved.backup --with-volumes")
        before = json.loads(self.kubectl("get --raw /api/v1/pods"))["metadata"]["resourceVersion"]
        self.martlet("backup restore backups --claim default/data-db-0 --yes")
        self.await_members(1)
        watch = f"get --raw /api/v1/pods?watch=1&timeoutSeconds=2&resourceVersion={before}"
        events = map(json.loads, self.kubectl(watch).splitlines())
        [last] = [event["object"] for event in events if event["type"] == "DELETED"]
        self.assertIn("terminated", last["status"]["containerStatuses"][0]["state"])

    def test_a_backup_from_before_a_rollback_is_passed_over(self):
        self.start(self.data)
        self.cluster.stop()
        run(["cp", "-a", str(self.data), str(self.folder / "image")])
        self.cluster.up()
        create(self.cluster, "default", *(resource("ConfigMap", f"lost-{n}") for n in range(200)))
        self.martlet("backup save backups/abandoned.backup")
        self.cluster.stop()
        shutil.rmtree(self.data)
        (self.folder / "image").rename(self.data)
        self.cluster.up()
        self.kubectl("create configmap kept")
        self.martlet("backup save backups/current.backup")
        self.kubectl("delete configmap kept")
        note = "passed over abandoned.backup, which is from before the store was rolled back"
        preview = "backup restore backups -n default --dry-run"
        self.assertIn(note, self.martlet(preview))
        # The store's revision passes that of the abandoned backup.
        create(self.cluster, "default", *(resource("ConfigMap", f"new-{n}") for n in range(300)))
        self.assertIn(note, self.martlet(preview))
        self.cluster.stop()
        self.assertIn(note, self.start(self.folder / "new", f"--restore={self.folder}/backups"))
        self.assertEqual(re.findall("kept|lost|new", self.kubectl("get configmaps")), ["kept"])
