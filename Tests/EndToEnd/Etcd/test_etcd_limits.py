"""The control plane within a real etcd's message size, and on one connection to it."""

import contextlib
import http.client
import json
import re
import signal
import subprocess
import unittest

from cluster import KUBECTL, Cluster, wait_for
from etcd import Etcd


class EtcdLimitTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.etcd = Etcd(members=1)
        cls.addClassCleanup(cls.etcd.close)
        cls.cluster = Cluster(nodes=0, replicas=1, etcd=cls.etcd)
        cls.addClassCleanup(cls.cluster.close)
        cls.etcd.start()
        cls.cluster.up()

    def received_bytes(self):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.etcd.port)) as client:
            client.request("GET", "/metrics")
            text = client.getresponse().read().decode()
        return float(re.search(r"\netcd_network_client_grpc_received_bytes_total (\S+)", text)[1])

    def test_a_large_deployment_gets_its_replica_set(self):
        for count in (11, 8, 0):
            name = f"size-{count}"
            deployment = json.loads(self.cluster.kubectl(
                "create", "deployment", name, "--image=x", "--replicas=0", "--dry-run=client",
                "-o", "json").out)
            deployment["spec"]["template"]["spec"]["containers"][0]["env"] = [
                {"name": f"E{index}", "value": "x" * 100_000} for index in range(count)]
            self.cluster.kubectl("create", "-f", "-", input=json.dumps(deployment))
            self.cluster.kubectl("rollout", "status", "deployment", name)
            self.assertEqual(len(self.cluster.get_json("rs", "-l", "app=" + name)["items"]), 1)

    def test_traffic_is_proportional_to_the_pods(self):
        before = self.received_bytes()
        self.cluster.kubectl("create", "namespace", "many")
        self.cluster.kubectl("-n", "many", "create", "deploy", "many", "--image=x",
                             "--replicas=500")
        wait_for("500 pods", lambda: self.cluster.get_json(
            "-n", "many", "deploy", "many")["status"].get("replicas") == 500, seconds=120)
        self.cluster.kubectl("delete", "namespace", "many", timeout=120)
        self.assertLess(self.received_bytes() - before, 500 * 30_000)

    def test_stalled_watchers_delay_nobody(self):
        def create(names, size):
            items = [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name},
                      "data": {"a": "a" * size}} for name in names]
            return self.cluster.kubectl("create", "-f", "-", timeout=120, input=json.dumps(
                {"apiVersion": "v1", "kind": "List", "items": items})).out

        create(["first"], 1)
        for _ in range(10):
            watcher = self.enterContext(subprocess.Popen(
                [KUBECTL, "--kubeconfig", self.cluster.directory + "/kubeconfig", "get", "--raw",
                 "/api/v1/namespaces/default/configmaps?watch=1"], stdout=subprocess.PIPE))
            self.addCleanup(watcher.kill)
            self.assertIn(b"ADDED", watcher.stdout.readline())
            watcher.send_signal(signal.SIGSTOP)
        self.assertEqual(create([f"c{n}" for n in range(20)], 400_000).count("created"), 20)
