"""The workload controllers, driven with kubectl."""

import json
import os
import pathlib
import unittest

from cluster import run, wait_for
from network import NetworkCluster, require_isolated_root
from pods import IDLE, PodTools, container, mount, resource


def template(name, main, **spec):
    return {"metadata": {"labels": {"app": name}},
            "spec": {"terminationGracePeriodSeconds": 1, "containers": [main], **spec}}


def workload(kind, name, main, pod=None, **spec):
    return resource(kind, name, apiVersion="apps/v1", spec={
        "selector": {"matchLabels": {"app": name}},
        "template": template(name, main, **(pod or {})), **spec})


def job(name, script, **spec):
    return resource("Job", name, apiVersion="batch/v1", spec={
        "template": template(name, container(script), restartPolicy="Never"), **spec})


class Workloads(PodTools, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_isolated_root()
        cls.cluster = NetworkCluster(nodes=2)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        cls.kubectl = cls.cluster.kubectl

    def start(self, item):
        """Creates an object for this test and returns KIND/NAME."""
        name = f"{item['kind'].lower()}/{item['metadata']['name']}"
        self.create(item)
        self.addCleanup(self.kubectl, "delete", name, "--wait=false", "--ignore-not-found")
        return name

    def expect(self, name, path, value, seconds=60):
        def check():
            found = self.kubectl("get", name, f"-ojsonpath={{{path}}}").out
            return self.assertEqual(found, str(value)) is None
        try:
            wait_for(path, check, seconds, every=0.3)
        except AssertionError as error:
            self.fail(f"{error}\n{self.kubectl('describe', name, check=False)}")

    def patch(self, name, **spec):
        self.kubectl("patch", name, "--type=merge", "-p", json.dumps({"spec": spec}))

    def pods(self, app):
        return self.cluster.get_json("pods", f"-lapp={app}")["items"]

    def test_a_stateful_set_keeps_its_data_and_name(self):
        main = container(f"hostname >>/data/starts; cat /data/starts; {IDLE}",
                         volumeMounts=[mount("data", "/data")])
        claim = {"metadata": {"name": "data"}, "spec": {
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}}
        self.cluster.service("db", {"app": "db"}, clusterIP="None")
        name = self.start(workload("StatefulSet", "db", main, replicas=2, serviceName="db",
                                   volumeClaimTemplates=[claim]))
        self.expect(name, ".status.readyReplicas", 2)

        def started(times):
            self.assertEqual(self.kubectl("logs", "db-1").out, "db-1\n" * times)
            found = run(["dig", "@10.244.0.1", "+short", "db-1.db.default.svc.cluster.local"])
            return found.out.strip() == self.status("db-1").get("podIP")

        self.until("db-1", lambda: started(1))
        self.kubectl("delete", "pod", "db-1")
        self.until("db-1", lambda: started(2))
        self.cluster.stop()
        self.cluster.up()
        self.until("db-1", lambda: started(3))

    def test_rollout_commands(self):
        for kind in "DaemonSet", "StatefulSet":
            app = kind.lower()
            name = self.start(workload(kind, app, container(IDLE)))
            self.kubectl("rollout", "status", name)
            self.kubectl("set", "env", name, "STEP=2")
            self.kubectl("rollout", "status", name)
            self.assertTrue(all("env" in pod["spec"]["containers"][0] for pod in self.pods(app)))
            self.kubectl("rollout", "undo", name)
            self.kubectl("rollout", "status", name)
            self.assertFalse(any("env" in pod["spec"]["containers"][0] for pod in self.pods(app)))
            self.assertRegex(self.kubectl("rollout", "history", name).out, r"CAUSE\n2 .*\n3 ")
        nodes = sorted(pod["spec"]["nodeName"] for pod in self.pods("daemonset"))
        self.assertEqual(nodes, ["node-1", "node-2"])

    def test_a_cron_job_fires(self):
        schedule = "* * * * *" if os.environ.get("MARTLET_TEST_LONG") else "@every 2s"
        name = self.start(resource("CronJob", "tick", apiVersion="batch/v1", spec={
            "schedule": schedule, "timeZone": "Asia/Tokyo", "successfulJobsHistoryLimit": 100,
            "jobTemplate": {"spec": job("tick", "echo tock")["spec"]}}))
        wait_for("a run", lambda: "lastSuccessfulTime" in self.cluster.get_json(name)["status"],
                 seconds=120, every=0.5)
        self.assertEqual(self.output(self.pods("tick")[0]["metadata"]["name"]), "tock\n")

    def test_an_indexed_job_finishes_under_a_quota_and_expires(self):
        quota = self.start(resource("ResourceQuota", "one", spec={
            "hard": {"pods": "1"}, "scopes": ["Terminating"]}))
        self.expect(quota, ".status.used.pods", 0)
        item = job("parts", "test $JOB_COMPLETION_INDEX != 1", completionMode="Indexed",
                   completions=3, parallelism=3, backoffLimitPerIndex=0)
        item["spec"]["template"]["spec"]["activeDeadlineSeconds"] = 600
        name = self.start(item)
        self.expect(name, ".status.conditions[*].type", "FailureTarget Failed")
        self.expect(name, ".status['completedIndexes','failedIndexes','failed']", "0,2 1 1")
        self.event("parts", "exceeded quota")
        self.patch(name, ttlSecondsAfterFinished=0)
        self.kubectl("wait", "--for=delete", name)
        self.assertEqual(self.pods("parts"), [])

    def test_a_job_counts_deleted_pods(self):
        name = self.start(job("slow", "sleep 600", podReplacementPolicy="Failed"))
        for count, flag in enumerate(["--wait=false", "--force"], 1):
            self.expect(name, ".status.ready", 1)
            self.kubectl("delete", "pods", "-lapp=slow", flag, "--wait=false")
            self.expect(name, ".status.failed", count)
        self.kubectl("delete", name)
        wait_for("the pods are gone", lambda: not self.pods("slow"))

    def test_a_pod_that_is_declared_failed_stays_failed(self):
        name = self.start(job("doomed", IDLE, backoffLimit=0))
        self.expect(name, ".status.ready", 1)
        pod = self.pods("doomed")[0]["metadata"]["name"]
        self.kubectl("patch", "pod", pod, "--subresource=status", "-p",
                     json.dumps({"status": {"phase": "Failed"}}))
        self.event(pod, "Killing")
        self.expect(name, ".status.conditions[*].type", "FailureTarget Failed")
        self.assertEqual(self.status(pod)["phase"], "Failed")

    def test_drain_honours_a_budget(self):
        self.addCleanup(self.kubectl, "uncordon", "node-1", "node-2")
        self.kubectl("cordon", "node-2")
        self.start(workload("Deployment", "web", container(IDLE), replicas=2))
        self.kubectl("create", "pdb", "web", "--selector=app=web", "--max-unavailable=1")
        self.expect("pdb/web", ".status.disruptionsAllowed", 1)
        drain = ["drain", "node-1", "--pod-selector=app=web"]
        blocked = self.kubectl(*drain, "--timeout=4s", check=False)
        self.assertNotEqual(blocked.code, 0)
        self.assertIn("disruption budget", blocked.err)
        self.expect("pdb/web", ".status.currentHealthy", 1)
        self.kubectl("uncordon", "node-2")
        self.expect("pdb/web", ".status.disruptionsAllowed", 1)
        self.kubectl(*drain)
        self.expect("pdb/web", ".status.currentHealthy", 2)
        self.assertEqual([pod["spec"]["nodeName"] for pod in self.pods("web")], ["node-2"] * 2)

    def test_an_autoscaler_follows_cpu_load(self):
        switch = pathlib.Path(self.cluster.scratch) / "load/on"
        switch.parent.mkdir()
        switch.touch()
        main = container(f"while test -e /load/on; do :; done; {IDLE}",
                         volumeMounts=[mount("load", "/load")],
                         resources={"requests": {"cpu": "20m"}, "limits": {"cpu": "200m"}})
        volumes = [{"name": "load", "hostPath": {"path": str(switch.parent)}}]
        name = self.start(workload("Deployment", "busy", main, pod={"volumes": volumes}))
        self.expect(name, ".status.readyReplicas", 1)
        scaler = self.start(resource(
            "HorizontalPodAutoscaler", "busy", apiVersion="autoscaling/v1", spec={
                "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "busy"},
                "maxReplicas": 2, "targetCPUUtilizationPercentage": 50}))
        self.expect(scaler, ".status.desiredReplicas", 2, seconds=120)
        switch.unlink()
        self.expect(name, ".status.readyReplicas", 2)
        self.assertRegex(self.kubectl("get", scaler).out, r"cpu: \d+%/50%")
        self.patch(scaler, behavior={"scaleDown": {"stabilizationWindowSeconds": 0}})
        self.expect(scaler, ".status.desiredReplicas", 1, seconds=120)
        self.expect(name, ".status.replicas", 1)
