"""Patches that are easily mistaken for no change or for a conflict."""

import json
import unittest

from cluster import Cluster


class Patches(unittest.TestCase):
    def test_another_unicode_form_with_a_null_resource_version_is_stored(self):
        cluster = Cluster(replicas=1, nodes=0)
        self.addCleanup(cluster.close)
        cluster.up()
        cluster.kubectl("create", "configmap", "text")
        for text in ("caf\u00e9", "cafe\u0301"):
            patch = {"metadata": {"resourceVersion": None}, "data": {"word": text}}
            cluster.kubectl("patch", "configmap", "text", "--type=merge", "-p", json.dumps(patch))
            self.assertEqual(cluster.get_json("configmap", "text")["data"], {"word": text})
