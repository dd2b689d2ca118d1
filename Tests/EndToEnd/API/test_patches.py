"""Patches that are easily mistaken for no change or for a conflict."""

import json
import unittest

from cluster import Cluster


class Patches(unittest.TestCase):
    def test_a_strategic_patch_may_name_another_kind(self):
        cluster = Cluster(replicas=1, nodes=0)
        self.addCleanup(cluster.close)
        cluster.up()
        cluster.kubectl("create", "deployment", "d", "--image=web", "--replicas=0")
        for replicas, flags in (1, ["--subresource=scale"]), (2, []):
            patch = json.dumps({"apiVersion": "extensions/v1beta1", "kind": "Deployment",
                                "spec": {"replicas": replicas}})
            self.assertNotEqual(cluster.kubectl(
                "patch", "deployment", "d", "--type=merge", "-p", patch, *flags, check=False).code,
                0)
            cluster.kubectl("patch", "deployment", "d", "-p", patch, *flags)
            self.assertEqual(cluster.get_json("deployment", "d")["spec"]["replicas"], replicas)

    def test_another_unicode_form_with_a_null_resource_version_is_stored(self):
        cluster = Cluster(replicas=1, nodes=0)
        self.addCleanup(cluster.close)
        cluster.up()
        cluster.kubectl("create", "configmap", "text")
        for text in ("caf\u00e9", "cafe\u0301"):
            patch = {"metadata": {"resourceVersion": None}, "data": {"word": text}}
            cluster.kubectl("patch", "configmap", "text", "--type=merge", "-p", json.dumps(patch))
            self.assertEqual(cluster.get_json("configmap", "text")["data"], {"word": text})
