"""controller-compare replays its scenarios, and excuses only the known differences."""

import sys
import unittest
from collections import defaultdict

from cluster import ROOT

sys.path.insert(0, str(ROOT / "tools/comparisons"))

from controller_compare_explained import explanation
from controller_compare_scenarios import KINDS, Scenario


def objects(**found):
    return defaultdict(dict, namespaces={"n": {}}, **found)


def ready_pod(**metadata):
    return {"metadata": {"labels": {"app": "w"}, **metadata},
            "status": {"conditions": [{"type": "Ready", "status": "True"}]}}


class ControllerCompareTests(unittest.TestCase):
    def test_a_seed_decides_its_scenario_and_the_short_run_has_every_kind(self):
        for seed in range(1, 201):
            first, second = ([step.label for step in Scenario(seed).steps] for _ in range(2))
            self.assertEqual(first, second)
        self.assertEqual({Scenario(seed).kind for seed in range(1, 12)}, set(KINDS))

    def test_a_difference_is_excused_only_where_its_cause_is_present(self):
        plain = objects(pods={"p": ready_pod()})
        for key in ("statefulsets/w: readyReplicas", "statefulsets/w: currentRevision",
                    "events: ReplicaSet FailedCreate", "events: StatefulSet SuccessfulDelete",
                    "events: Pod TaintManagerEviction", "events: CronJob MissingJob",
                    "poddisruptionbudgets/b: currentHealthy", "revision 1: image",
                    "daemons: nodes", "deployments/w: condition Progressing"):
            for values in (3, None), (None, 3), (3, 2):
                self.assertIsNone(explanation(key, plain, *values), key)

    def test_a_terminating_pod_excuses_one_ready_replica_in_one_direction(self):
        state = objects(pods={"p": ready_pod(deletionTimestamp="now")})
        excused = [ours for ours in range(6)
                   if explanation("statefulsets/w: readyReplicas", state, 3, ours)]
        self.assertEqual(excused, [2])
