"""node-compare replays its pods, varies their fields, and excuses only known differences."""

import json
import re
import sys
import unittest
from dataclasses import replace

from cluster import ROOT

sys.path.insert(0, str(ROOT / "tools/comparisons"))

from node_compare_causes import LOST, RUNNING, Past
from node_compare_explained import differences
from node_compare_pods import NOT_VARIED, Scenario
from node_compare_summary import of_facts, of_log

MESSAGES = """PodSpec Container PodSecurityContext SecurityContext VolumeMount VolumeProjection
    Probe ProbeHandler Lifecycle LifecycleHandler HTTPGetAction EnvVar EnvVarSource EnvFromSource
    ContainerPort""".split()
# Set by a step or by admission, or embedded in their parent.
ELSEWHERE = {"ephemeralContainers", "activeDeadlineSeconds", "serviceAccount", "priority",
             "overhead", "handler"}
SUCCESS, FAILURE = ("terminated", "Completed", 0, ""), ("terminated", "Error", 3, "")


def keys(ours, theirs, pruned=(), past=None):
    found, _ = differences(dict(ours), dict(theirs), pruned.__contains__, past or Past())
    return [one.key for one in found]


class NodeCompareTests(unittest.TestCase):
    def test_a_seed_decides_its_pod_and_its_steps(self):
        for seed in range(1, 201):
            first, second = Scenario(seed), Scenario(seed)
            self.assertEqual((first.spec, first.before, first.away, first.after),
                             (second.spec, second.before, second.away, second.after))

    def test_each_field_is_varied_or_listed(self):
        pods = json.dumps([Scenario(seed).pod("p", "n", "/o", "r") for seed in range(1, 201)])
        table = (ROOT / "tools/generators/schema/fields.tsv").read_text()
        rows = [line.split("\t") for line in table.splitlines()]
        fields = {row[2] for row in rows if row[0] == "api.core.v1" and row[1] in MESSAGES}
        self.assertEqual(fields - set(re.findall(r'"(\w+)":', pods)) - ELSEWHERE,
                         set(" ".join(NOT_VARIED.values()).split()))

    def test_an_excuse_holds_in_one_direction_and_for_its_values(self):
        for key, ours, theirs in [
                ("main0 variable POD_IP", "a", None),
                ("main0 file /v/map", "drwxr-xr-x 0 0", "drwxrwxrwx 0 0")]:
            self.assertEqual(keys({key: ours}, {key: theirs}), [])
            self.assertEqual(keys({key: theirs}, {key: ours}), [key])
            self.assertEqual(keys({key: ours}, {key: "other"}), [key])
        self.assertEqual(keys({"hostIP": True}, {}), ["hostIP"])

    def test_a_last_state_is_excused_only_if_its_record_is_gone(self):
        last = {"main0 lastState": ("terminated", "Error", 3, "")}
        self.assertEqual(keys(last, {}, ["main0"]), [])
        self.assertEqual(keys(last, {}, ["main1"]), list(last))
        self.assertEqual(keys({}, last, ["main0"]), list(last))
        self.assertEqual(keys(last, dict.fromkeys(last, "other"), ["main0"]), list(last))

    def test_a_sidecar_that_is_signalled_early_shows(self):
        right = "step delete\nmain0 signal TERM\nmain0 exit\nside0 signal TERM\nside0 exit\n"
        early = "step delete\nmain0 signal TERM\nside0 signal TERM\nmain0 exit\nside0 exit\n"
        self.assertEqual(len(keys(of_log(early), of_log(right))), 1)

    def test_main_containers_may_start_in_any_order(self):
        self.assertEqual(keys(of_log("init0 start\nmain0 start\nmain1 start\n"),
                              of_log("init0 start\nmain1 start\nmain0 start\n")), [])
        self.assertEqual(keys(of_log("init0 start\nmain0 start\n"),
                              of_log("main0 start\ninit0 start\n")), ["order of starts"])

    def test_a_missing_group_shows(self):
        facts = "==> /proc/1/status <==\nPid:\t%d\nGroups:\t%s \n"
        self.assertEqual(keys(of_facts(facts % (1, "4"), {}), of_facts(facts % (9, "4 5"), {})),
                         ["Groups"])


class ExcuseChecks:
    """Each class has an accepted difference, Martlet's possible `mistakes` beside it, and
    `other_pasts` that lack a part of its cause."""

    def test_the_difference_is_accepted_in_one_direction(self):
        self.assertEqual(keys(self.ours, self.theirs, past=self.past), [])
        self.assertNotEqual(keys(self.theirs, self.ours, past=self.past), [])

    def test_a_neighbouring_mistake_fails(self):
        for key, value in self.mistakes:
            with self.subTest(key=key, value=value):
                self.assertEqual(keys(self.ours | {key: value}, self.theirs, past=self.past), [key])

    def test_nothing_is_excused_without_the_cause(self):
        for change in self.other_pasts:
            with self.subTest(change):
                self.assertEqual(keys(self.ours, self.theirs, past=replace(self.past, **change)),
                                 sorted(key for key, _ in self.ours.items() - self.theirs.items()))


class AbandonedPodTests(ExcuseChecks, unittest.TestCase):
    def setUp(self):
        spec = {"restartPolicy": "OnFailure", "containers": [{"name": "main0"}]}
        before = {"phase": "Running", "observedGeneration": 1, "main0 state": RUNNING,
                  "main0 lastState": SUCCESS, "main0 restartCount": 1, "main0 ready": True,
                  "main0 saw": "start, exit, start", "main0 variable KEY": "1", "main0 Uid": "7"}
        self.past = Past(spec, {"edit"}, {"main0"}, before)
        self.ours = before | {
            "observedGeneration": 2, "main0 lastState": LOST, "main0 restartCount": 2,
            "main0 saw": "start, exit, start, start", "main0 variable KEY": "new"}
        self.theirs = before | {
            "observedGeneration": 2, "phase": "Failed", "main0 state": LOST, "main0 ready": False}
        self.mistakes = [
            ("phase", "Succeeded"), ("phase", "Failed"), ("main0 state", SUCCESS),
            ("main0 ready", False), ("main0 lastState", SUCCESS), ("main0 restartCount", 1),
            ("main0 saw", "start, exit, start"), ("main0 saw", "start, exit, start, start, start"),
            ("main0 variable KEY", None), ("main0 Uid", "0"), ("init0 saw", "start, exit")]
        self.other_pasts = [
            {"pruned": set()}, {"before": before | {"main0 lastState": FAILURE}},
            {"before": before | {"main0 state": SUCCESS}},
            {"spec": spec | {"restartPolicy": "Never"}},
            {"spec": spec | {"containers": [{"name": "main0", "restartPolicy": "Never"}]}}]

    def test_a_pod_that_outlives_its_deadline_fails(self):
        theirs = self.theirs | {"reason": "DeadlineExceeded"}
        self.assertIn("phase", keys(self.ours, theirs, past=self.past))

    def test_a_variable_changes_only_after_an_edit(self):
        self.assertEqual(keys(self.ours, self.theirs, past=replace(self.past, verbs=set())),
                         ["main0 variable KEY"])


class RepeatedInitTests(ExcuseChecks, unittest.TestCase):
    def setUp(self):
        before = {"init0 state": SUCCESS, "init0 saw": "start, exit", "init0 restartCount": 0,
                  "main0 state": RUNNING, "main0 saw": "start"}
        self.past = Past({"containers": [{"name": "main0"}]}, {"exit"}, {"init0"}, before)
        self.ours = before | {"main0 saw": "start, exit, start"}
        self.theirs = self.ours | {"init0 saw": "start, exit, start, exit", "init0 restartCount": 1}
        self.mistakes = [
            ("init0 saw", None), ("init0 saw", "start, exit, start"), ("init0 restartCount", 2),
            ("init0 state", LOST), ("main0 saw", "start, exit")]
        # Without pruning, the cause is a new sandbox, in which init containers must run again.
        self.other_pasts = [
            {"pruned": set()}, {"pruned": {"init1"}}, {"before": self.ours},
            {"before": before | {"init0 state": FAILURE}}]


class OpenedTokenTests(ExcuseChecks, unittest.TestCase):
    def setUp(self):
        main = {"name": "main0", "securityContext": {"runAsUser": 7}}
        spec = {"securityContext": {"runAsUser": 8}, "containers": [main]}
        token = "main0 file /var/run/secrets/kubernetes.io/serviceaccount/token"
        other = {token.replace("token", "ca.crt"): "-rw-r--r-- 0 0"}
        self.past = Past(spec, {"debug"})
        self.ours = other | {token: "-rw------- 7 0"}
        self.theirs = other | {token: "-rw-r--r-- 0 0"}
        self.mistakes = [(token, "-rw------- 0 0"), (token, "-rw------- 8 0"), (token, None),
                         (token, "-rw-r--r-- 7 0"), (*other, "-rw------- 7 0")]
        self.other_pasts = [
            {"verbs": set()}, {"spec": spec | {"securityContext": {"runAsUser": 7}}},
            {"spec": spec | {"securityContext": {"fsGroup": 9}}},
            {"spec": spec | {"initContainers": [{"name": "init0"}]}}]
