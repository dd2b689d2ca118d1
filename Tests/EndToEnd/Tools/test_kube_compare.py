"""kube-compare explains the known differences from kube-apiserver, and no others."""

import re
import sys
import unittest

from cluster import ROOT

sys.path.insert(0, str(ROOT / "tools/comparisons"))

from kube_compare_differences import differences
from kube_compare_explained import explanation, matching
from kube_compare_servers import Response

# Requests and differences as the tool has printed them.
KNOWN = [line.split("\t") for line in
         (ROOT / "tools/comparisons/known_differences.tsv").read_text().splitlines()]

SERVICE, POD = "a.yaml v1 Service/dns: ", "a.yaml v1 Pod/web: "
CRD = "a.yaml apiextensions.k8s.io/v1 CustomResourceDefinition/hats.example.com: "
OUT_OF_RANGE = "provided port is not in the valid range. The range of valid ports is 30000-32767"
TAKEN = "provided port is already allocated"


def node_port(codes, index, number, problem):
    return (f'{codes}: Service "dns" is invalid: spec.ports[{index}].nodePort: '
            f"Invalid value: {number}: {problem}")


ACCEPTED, REJECTED = "upstream 422, Martlet 201", "upstream 201, Martlet 422"
INVENTED = [
    (SERVICE + "create /spec/ports/0/nodePort=-1", node_port(ACCEPTED, 0, -1, OUT_OF_RANGE)),
    (SERVICE + "claim high node port", node_port(ACCEPTED, 0, 32768, OUT_OF_RANGE)),
    (SERVICE + "create /spec/ports/0/nodePort=30054", node_port(REJECTED, 0, 30054, OUT_OF_RANGE)),
    (SERVICE + "claim taken node port", node_port(ACCEPTED, 0, 30053, TAKEN)),
    (SERVICE + "create /spec/ports/1/nodePort=30053", node_port(ACCEPTED, 1, 30053, TAKEN)),
    (SERVICE + "create /spec/ports/0/port=54", node_port(ACCEPTED, 0, 30053, TAKEN)),
    (SERVICE + "create /spec/ports/0/port=54", node_port(REJECTED, 1, 30053, TAKEN)),
    (POD + "create /spec/containers/0/resources=null",
     '.status.qosClass: upstream "BestEffort", Martlet "Guaranteed"'),
    (POD + "create /spec/containers/0/resources={}",
     '.status.qosClass: upstream "BestEffort", Martlet "Burstable"'),
    (POD + "create /spec/resources={}",
     '.status.qosClass: upstream "Burstable", Martlet "BestEffort"'),
    (POD + "create", '.status.conditions[0].message: upstream "blocked", Martlet null'),
    (POD + "delete", ".metadata.generation: upstream 2, Martlet 7"),
    (POD + "delete", ".metadata.deletionGracePeriodSeconds: upstream 30, Martlet null"),
    (POD + "create", "upstream 500, Martlet 422: etcdserver: request timed out | is invalid"),
    (POD + 'apply /spec/containers/0/resources/limits/cpu="0"',
     "upstream 409, Martlet 400: Apply failed | invalid apply configuration: quantities must match"
     " the regular expression"),
    (POD + "apply /spec/priority=9223372036854775807",
     "only upstream reports spec.containers: Required value"),
    (CRD + "delete Orphan", '.metadata.finalizers: upstream '
     '["customresourcecleanup.apiextensions.k8s.io"], Martlet null'),
    ("a.yaml events.k8s.io/v1 Event/e: create",
     '.metadata.managedFields.kube-compare: upstream {"manager": "kube-compare"}, Martlet null'),
    ("a.yaml autoscaling/v1 HorizontalPodAutoscaler/web: apply /spec/maxReplicas=3",
     "upstream 409, Martlet 200: Apply failed with 1 conflict: .spec.maxReplicas"),
    ("a.yaml certificates.k8s.io/v1 CertificateSigningRequest/c: create",
     "upstream 201, Martlet 409: already exists"),
    ("a.yaml v1 ServiceAccount/web: table",
     '.cells: upstream ["web", 1, "AGE"], Martlet ["other", "AGE"]'),
    ("a.yaml flowcontrol.apiserver.k8s.io/v1 FlowSchema/f: status",
     '.status.conditions[0].status: upstream "True", Martlet "False"'),
    ("a.yaml apps/v1 ControllerRevision/r: merge /data={}",
     'upstream 422, Martlet 200: ControllerRevision.apps "r" is invalid: data: Invalid value: {}: '
     "field is immutable"),
    ('a.yaml v1 ResourceQuota/q: create /spec/hard/pods="7Ei"',
     'upstream 201, Martlet 422: spec.hard[pods]: Invalid value: "7Ei": must be an integer'),
]


def opposite(difference):
    """The same difference, with the two servers' answers exchanged."""
    if found := re.fullmatch(r"only (upstream|Martlet)( .*)", difference):
        return f"only {'Martlet' if found[1] == 'upstream' else 'upstream'}{found[2]}"
    if found := re.fullmatch(r"upstream (\d+), Martlet (\d+)(: .*)", difference):
        return f"upstream {found[2]}, Martlet {found[1]}{found[3]}"
    found = re.fullmatch(r"(\S+): upstream (.*), Martlet (.*)", difference)
    return f"{found[1]}: upstream {found[3]}, Martlet {found[2]}"


class ExplanationTests(unittest.TestCase):
    def test_each_known_difference_has_an_entry_of_its_own(self):
        entries = [matching(request, difference) for request, difference in KNOWN]
        self.assertEqual([known for known in KNOWN if len(matching(*known)) != 1], [])
        self.assertEqual(len({found[0] for found in entries}), len(KNOWN))

    def test_invented_differences_are_unexplained(self):
        for request, difference in INVENTED:
            with self.subTest(request=request, difference=difference):
                self.assertIsNone(explanation(request, difference))

    def test_the_opposite_of_a_known_difference_is_unexplained(self):
        for request, difference in KNOWN:
            with self.subTest(request=request, difference=difference):
                self.assertIsNone(explanation(request, opposite(difference)))

    def test_a_known_difference_excuses_no_other_of_its_request(self):
        for request, _ in KNOWN:
            for difference in ('.spec.other: upstream "a", Martlet null',
                               "only upstream reports spec.other: Required value",
                               "upstream 422, Martlet 200: spec.other: Required value",
                               "upstream 200, Martlet 422: spec.other: Required value",
                               "upstream 422, Martlet 500: is invalid | internal error"):
                with self.subTest(request=request, difference=difference):
                    self.assertIsNone(explanation(request, difference))

    def test_a_requested_node_port_is_compared_and_an_allocated_one_is_not(self):
        def compare(*ports):
            return list(differences(*(Response(201, {"spec": {"nodePort": one}}) for one in ports)))

        self.assertEqual(compare(30053, 30054), [".spec.nodePort: upstream 30053, Martlet 30054"])
        self.assertEqual(compare(30086, 32767), [])
