"""tools/node-compare replays its pods, and excuses only the known differences."""

import sys
import unittest

from cluster import ROOT

sys.path.insert(0, str(ROOT / "tools/comparisons"))

from node_compare_pods import Scenario
from node_compare_summary import differences, order


class NodeCompareTests(unittest.TestCase):
    def test_a_seed_decides_its_pod(self):
        for seed in range(1, 201):
            self.assertEqual(Scenario(seed).spec, Scenario(seed).spec)
        kinds = {(one.policy, one.prunes) for one in map(Scenario, range(1, 201))}
        self.assertEqual(len(kinds), 9)

    def test_only_a_variable_that_the_kubelet_lacks_is_excused(self):
        self.assertEqual(differences({"main0 variable POD_IP": "a"}, {}), [])
        for ours, theirs in [({"main0 variable POD_IP": "a"}, {"main0 variable POD_IP": "b"}),
                             ({"main0 variable M_raw": ""}, {}), ({}, {"phase": "Failed"})]:
            self.assertEqual(len(differences(ours, theirs)), 1)

    def test_a_late_sidecar_hook_shows(self):
        pod = {"spec": {"initContainers": [{"name": "s"}], "containers": [{"name": "m"}]}}
        main, hook = [("m", "signal"), ("m", "exit")], [("s", "preStop")]
        self.assertEqual(len(differences(dict(order(pod, main + hook)),
                                         dict(order(pod, hook + main)))), 1)
