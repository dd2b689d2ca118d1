"""Upstream's scheduler and controller manager, which speak protobuf, in place of Martlet's."""

import os
import pathlib
import subprocess
import unittest

from api_client import kubeconfig_of
from cluster import Cluster, wait_for

FOLDER = pathlib.Path(os.environ.get("MARTLET_TEST_KUBE_FOLDER", ""))


@unittest.skipUnless((FOLDER / "kube-scheduler").exists(),
                     "MARTLET_TEST_KUBE_FOLDER has no kube-scheduler")
class UpstreamControllers(unittest.TestCase):
    def start(self, cluster, program, *flags):
        log = pathlib.Path(cluster.directory, "upstream", program + ".log")
        log.parent.mkdir(exist_ok=True)
        with log.open("w") as output:
            process = subprocess.Popen(
                [FOLDER / program, "--kubeconfig", kubeconfig_of(cluster, "system:" + program),
                 "--secure-port=0", *flags], stdout=output, stderr=output)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return log

    def roll_out(self, cluster):
        done = cluster.kubectl(
            "rollout", "status", "deployment/web", "--timeout=150s", timeout=180, check=False)
        self.assertEqual(done.code, 0, f"{done}\n{cluster.logs()}")

    def test_they_roll_out_and_collect_a_deployment(self):
        cluster = Cluster(replicas=1, flags=["--disable", "scheduler,controllers"])
        self.addCleanup(cluster.close)
        cluster.up()
        logs = [
            self.start(cluster, "kube-scheduler"),
            self.start(cluster, "kube-controller-manager", "--use-service-account-credentials",
                       "--root-ca-file", cluster.directory + "/pki/api-ca.crt",
                       "--flex-volume-plugin-dir", cluster.scratch + "/flex")]
        cluster.kubectl(
            "create", "deployment", "web", "--image=host", "--replicas=2", "--", "sleep", "600")
        self.roll_out(cluster)
        cluster.kubectl("set", "env", "deployment/web", "VERSION=2")
        self.roll_out(cluster)

        sets = cluster.get_json("replicasets", "--show-managed-fields")["items"]
        self.assertEqual(sorted(one["spec"]["replicas"] for one in sets), [0, 2])
        self.assertEqual(
            {entry["manager"] for one in sets for entry in one["metadata"]["managedFields"]},
            {"kube-controller-manager"})
        events = wait_for("the scheduler's events", lambda: cluster.get_json(
            "events", "--field-selector=reason=Scheduled", "--show-managed-fields")["items"])
        self.assertEqual(events[0]["metadata"]["managedFields"][0]["manager"], "kube-scheduler")

        cluster.kubectl("delete", "deployment", "web")
        wait_for("garbage collection", lambda: not cluster.get_json("pods,replicasets")["items"],
                 seconds=120, every=0.5)
        for log in logs:
            self.assertNotIn("unable to decode", log.read_text())
            self.assertEqual([line for line in log.read_text().splitlines()
                              if "forbidden: User" in line], [])
