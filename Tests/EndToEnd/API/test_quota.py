"""A ResourceQuota rejects what exceeds it, and a deletion frees its share."""

import unittest

from cluster import Cluster, wait_for


class Quota(unittest.TestCase):
    def test_usage_is_charged_and_released(self):
        cluster = Cluster(replicas=1, nodes=0)
        self.addCleanup(cluster.close)
        cluster.up()
        cluster.kubectl("create", "quota", "one", "--hard=pods=1")
        cluster.kubectl("run", "first", "--image=busybox")
        refused = cluster.kubectl("run", "second", "--image=busybox", check=False)
        self.assertIn("exceeded quota", refused.err)
        cluster.kubectl("delete", "pod", "first")
        wait_for("the usage is released",
                 lambda: cluster.get_json("quota", "one")["status"]["used"] == {"pods": "0"})
        cluster.kubectl("run", "second", "--image=busybox")
