"""A test that polls through the API sees what kubectl would have printed."""

import contextlib
import json
import unittest
from unittest import mock

import polled_reads
from cluster import KUBECTL, Cluster, wait_for


class PolledReadTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # Without controllers and nodes, nothing changes between two reads.
        cls.cluster = cls.enterClassContext(contextlib.closing(
            Cluster(replicas=1, nodes=0, flags=["--disable", "controllers"])))
        cls.cluster.up()
        for line in ("create namespace other", "-n other create deployment web --image web",
                     "create deployment shop --image shop", "create deployment web --image web"):
            cls.cluster.kubectl(*line.split())

    def read(self, line):
        return polled_reads.read(KUBECTL, self.cluster.directory + "/kubeconfig", line.split())

    def test_the_output_is_that_of_kubectl(self):
        for line in ("get deploy -o json", "get deployment web -ojson", "get deploy -A -o=json",
                     "-n other get deployment/web -o json", "get deployments -lapp=shop -o json",
                     "get deploy --field-selector metadata.name=web -A -o json", "get jobs -ojson",
                     "-n other get ns other -ojson", "get deploy web -ojsonpath={.spec.replicas}",
                     "get deploy web -ojsonpath={.spec.strategy}",
                     "get deploy web -ojsonpath={.spec.strategy.type}",
                     "get deploy web -ojsonpath={.status.absent.too}"):
            self.assertEqual(self.read(line), self.cluster.kubectl(*line.split()).out, line)

    def test_each_name_is_that_of_a_served_resource(self):
        for prefix in polled_reads.NAMESPACED:
            served = json.loads(self.cluster.kubectl("get", "--raw", prefix).out)["resources"]
            known = {name: (prefix, one["name"], one["namespaced"]) for one in served
                     for name in (one["name"], one["singularName"], *one.get("shortNames", []))}
            ours = {name: row for name, row in polled_reads.RESOURCES.items() if row[0] == prefix}
            self.assertEqual(ours, {name: known[name] for name in ours})

    def test_other_forms_and_failures_are_left_to_kubectl(self):
        for line in ("get deploy", "get deploy absent -ojson", "get deploy web shop -ojson",
                     "get deploy -ojson --as nobody", "get deploy,jobs -ojson", "get roles -ojson",
                     "delete deploy web -ojson", "get deploy -ojsonpath={.items[0]}"):
            self.assertIsNone(self.read(line), line)

    def test_only_a_wait_does_without_kubectl(self):
        with mock.patch("cluster.run", side_effect=RuntimeError):
            found = wait_for("web", lambda: self.cluster.get_json("deploy", "web"))
            self.assertRaises(RuntimeError, self.cluster.get_json, "deploy", "web")
        self.assertEqual(found, self.cluster.get_json("deploy", "web"))
