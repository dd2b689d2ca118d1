"""The known differences from kube-apiserver, each with its reason.

An entry names the request that shows the difference, and what each side answers. It must not match
the opposite difference, or the same one on another field. Tests/EndToEnd/Tools/test_kube_compare.py
checks that with the examples in known_differences.tsv.
"""

import re
from typing import NamedTuple


class Known(NamedTuple):
    """The patterns match a whole request, from its kind on, and a whole difference."""

    reason: str
    request: str
    difference: str


def on(kinds: str, action: str = ".*") -> str:
    return rf"(\S+ )?({kinds})/.*?: ({action})"


def value(path: str, upstream: str, martlet: str) -> str:
    return rf"{path}: upstream ({upstream}), Martlet ({martlet})"


def codes(upstream: str, martlet: str, messages: str) -> str:
    return rf"upstream ({upstream}), Martlet ({martlet}): {messages}"


def only(server: str, field: str, message: str) -> str:
    return rf"only {server} reports ({field}): {message}"


ANY = r"\w+"
CRD = "CustomResourceDefinition"
CSR = "CertificateSigningRequest"
NEW_EVENT = "events.k8s.io/v1 Event"
OLD_AUTOSCALER = "autoscaling/v1 HorizontalPodAutoscaler"
HUGE = "9223372036854775807"
NOT_A_NUMBER = r'"(|other|Not valid!|\.\./up)"'
MANAGERS = r"\.metadata\.managedFields\."
WRITER = MANAGERS + "(kube-compare(status)?|applier)"
ENTRY = r'\{"manager": .*'
BAD_APPLY = r".* \| (failed to create typed patch object: )?invalid apply configuration: "
NOT_INT32 = rf".*cannot unmarshal number {HUGE} .* of type int32"
REPEATED = "failed to create typed patch object .*: duplicate entries for key .*"
# Its TCP and UDP ports have one node port.
SHARED_PORT = r"v1 Service/dns: create /spec/ports/[01]/port=(-?\d+|null)"

MISSING_IN_MARTLET = [
    Known("managedFields name the stored version of an Event",
          on(NEW_EVENT), value(rf"{WRITER}\.apiVersion", '"events.k8s.io/v1"', '"v1"')),
    Known("managedFields lack the fields that the stored version of an Event names differently",
          on(NEW_EVENT),
          value(rf"{WRITER}\.fieldsV1\.f:(note|regarding|reportingController)", r"\{\}", "null")),
    Known("a conflict on an Event's subject names the field of the stored version",
          on(NEW_EVENT, "apply /regarding.*"),
          only("upstream", r"\.regarding", "conflict .*") + "|"
          + only("Martlet", r"\.involvedObject", "conflict .*")),
    Known("a conflict on an Event's reporter or note names the field of the stored version",
          on(NEW_EVENT, "apply /(reportingController|note)=.*"),
          only("upstream", r"\.(reportingController|note)", "conflict .*") + "|"
          + only("Martlet", r"\.(reportingComponent|message)", "conflict .*")),
    Known("managedFields name the stored version of an autoscaler", on(OLD_AUTOSCALER),
          value(rf"{WRITER}\.apiVersion", '"autoscaling/v1"', '"autoscaling/v2"')),
    Known("managedFields lack the CPU target of a v1 autoscaler", on(OLD_AUTOSCALER),
          value(rf"{WRITER}\.fieldsV1\.f:spec\.f:targetCPUUtilizationPercentage", r"\{\}", "null")),
    Known("the target of a v1 autoscaler is owned field by field, as in v2", on(OLD_AUTOSCALER),
          value(rf"{WRITER}\.fieldsV1\.f:spec\.f:scaleTargetRef\.f:\w+", "null", r"\{\}")),
    Known("a forced apply takes only the changed field of a v1 autoscaler's target, as in v2",
          on(OLD_AUTOSCALER, "apply /spec/scaleTargetRef.*"),
          value(rf"{MANAGERS}kube-compare\.fieldsV1\.f:spec\.f:scaleTargetRef", "null",
                r'\{"f:\w+": \{\}(, "f:\w+": \{\})?\}')),
    Known("a conflict on the target of a v1 autoscaler names the field, as in v2",
          on(OLD_AUTOSCALER, "apply /spec/scaleTargetRef.*"),
          only("upstream", r"\.spec\.scaleTargetRef", "conflict .*") + "|"
          + only("Martlet", r"\.spec\.scaleTargetRef\.\w+", "conflict .*")),
    Known("a conflict on the CPU target of a v1 autoscaler names the metrics of v2",
          on(OLD_AUTOSCALER, "apply /spec/targetCPUUtilizationPercentage=.*"),
          only("upstream", r"\.spec\.targetCPUUtilizationPercentage", "conflict .*") + "|"
          + only("Martlet", r"\.spec\.metrics", "conflict .*")),
    Known("an apply of an Event ignores an empty reporter",
          on("Event", r'apply /reporting\w+=""'), codes("409|422", "200", r".*reporting\w+.*")),
    Known("the user of a client certificate has no credential-id", on(CSR),
          value(r"\.spec\.extra", r'\{"[\w./]+/credential-id": \["X509SHA256=\w+"\]\}', "null")),
]

# Both reject the request, with different codes.
OTHER_STATUS = [
    Known("a patch without a merge key is a client error, not 500", on(ANY, "strategic-merge .*"),
          codes("500", "400", r"map: .* declared merge key: \w+ \| .* declared merge key: \w+")),
    Known("an apply that does not fit the schema is a client error, not 500", on(ANY, "apply .*"),
          codes("500", "400|422", "failed to create typed patch object .*")),
    Known("an apply with an unreadable value is a client error, not 500", on(ANY, "apply .*"),
          codes("500", "400", f"failed to convert new object {BAD_APPLY}.*")),
    Known("a repeated node port is a client error, not 500", on("Service", r"\S+ /spec/ports.*"),
          codes("500", "400|422", "duplicate nodePort: .*")),
    Known("an invalid object on which upstream panics gets 422", on(f"Job|{CRD}"),
          codes("500", "422", r"the server closed the connection \| .* is invalid: .*")),
    Known("an apply without a list item's key is rejected before merging",
          on(ANY, r"apply .*=(null|\{\})"),
          codes("409|422", "400", f"{BAD_APPLY}.*an element omits all key fields.*")),
    Known("an apply with an unreadable quantity is rejected before merging",
          on(ANY, f"apply .*={NOT_A_NUMBER}"),
          codes("409", "400", f"{BAD_APPLY}quantities must match .*")),
    Known("an apply with an unreadable time or base64 is rejected before merging",
          on(ANY, 'apply .*=".*"'),
          codes("409", "400", f"{BAD_APPLY}(parsing time|illegal base64 data) .*")),
]

DELIBERATE = [
    Known("a number beyond 32 bits is rejected; upstream's merge truncates it",
          on(ANY, f"(apply|strategic-merge) .*={HUGE}"),
          codes("200|409|422|500", "400|422",
                f"(?!duplicate nodePort|failed to (?!create typed patch object:)){NOT_INT32}")
          + "|" + only("Martlet", "patch", NOT_INT32)),
    Known("upstream validates the number that its merge has truncated",
          on(ANY, f"strategic-merge .*={HUGE}"),
          only("upstream", r"\S+", r".*(-1\b|field is immutable|Forbidden).*")),
    Known("upstream finds an Event's series too short once its merge has truncated the count",
          on("Event", f"strategic-merge /series/count={HUGE}"),
          only("upstream", r"series\.count", ".*should be at least 2")),
    Known("upstream compares a Job's indexes with the completions that its merge has truncated",
          on("Job", f"strategic-merge /spec/completions={HUGE}"),
          only("upstream", r"spec\.(maxFailedIndexes|successPolicy\.rules\[\d\]\.succeeded\w+)",
               "Invalid value: .*(less than or equal to|too large index).*")),
    Known("upstream's merge repeats a port that shares its number with another",
          on("Service", rf"strategic-merge /spec/ports/\d/nodePort={HUGE}"),
          only("upstream", r"spec\.ports\[\d\](\.name)?", "Duplicate value: .*")),
    Known("upstream misses a volume whose file mode its merge has truncated",
          on(ANY, rf"strategic-merge \S*/volumes/\d+/\S+/(mode|defaultMode)={HUGE}"),
          only("upstream", r"\S+\.volumeMounts\[\d+\]\.name", r'Not found: "[\w-]+"')),
    Known("upstream validates the second port that its merge adds for a truncated number",
          on(ANY, rf"strategic-merge \S*/ports/\d/(port|containerPort)={HUGE}"),
          only("upstream", r"\S+\.ports\[\d\]\.name",
               r'(Required value|Duplicate value: "[\w-]+")')),
    Known("Martlet says why a JSON patch cannot remove a missing field", on(ANY, r"json \S+=null"),
          only("Martlet", "", r"error in remove for path: '\S+': Unable to remove nonexistent .*")),
    Known("a list item without its key is tracked; upstream drops the writer's managedFields",
          on("ServiceAccount", r"\S+ /secrets/\d.*"), value(WRITER, "null", r'.*"k:\{\}".*')),
    Known("a CertificateSigningRequest has managedFields like any other object",
          on(CSR), value(WRITER, "null", ENTRY)),
    Known("an apply of a CertificateSigningRequest can conflict", on(CSR, "apply /spec/.*"),
          codes("200", "409", r"Apply failed with 1 conflict: .*: \.spec\.\w+")),
    Known("an apply may repeat items inside an atomic list",
          on("FlowSchema", "apply /spec/rules/.*") + "|"
          + on("EndpointSlice", r"apply /endpoints/\d/addresses=.*"),
          codes("500", "200|409", REPEATED)),
    Known("an apply may repeat a validation rule",
          on(CRD, "apply .*"),
          codes("500", "200|409", "failed to create typed .*(x-kubernetes-validations|rule=).*")),
    Known("null removes a label from a replaced selector; upstream stores an empty value",
          on("PodDisruptionBudget", "strategic-merge /spec/selector/matchLabels/.*=null"),
          value(r"\.spec\.selector\.matchLabels\S*", r'\{"[^"]+": ""\}|""', "null")),
    Known("the owner keeps a quantity that an apply spells differently",
          r".* \(respelled\): apply .*",
          value(rf"{WRITER}\.fieldsV1\.\S+\.f:(resources\.f:(limits|requests)\S*|metrics)",
                "null", r"\{.*")),
    Known("two spellings of one quantity do not conflict in an apply",
          r".* \(respelled\): apply .*",
          codes("409", "200", r"Apply failed with .*(resources\.(limits|requests)\.\S+|\.metrics)")
          + "|" + only("upstream", r"\S+resources\.(limits|requests)\.\S+|\.spec\.metrics",
                       "conflict .*")),
    Known("an apply that changes only ownership records its time",
          on(ANY, "apply .*"), value(rf"{MANAGERS}applier\.time", "null", '"TIME"')),
    Known("a failed JSON patch names its cause",
          on(ANY, "json .*"), only("Martlet", "", r"\w+ operation does not apply: .*")),
    Known("a pod that is removed at once is returned without deletion marks",
          on("Pod", r"delete( \w+)?"),
          "|".join([value(r"\.metadata\.deletionGracePeriodSeconds", "0", "null"),
                    value(r"\.metadata\.deletionTimestamp", '"TIME"', "null"),
                    value(r"\.metadata\.generation", "2", "1")])),
    Known("an empty list of scaling policies gets the default",
          on("HorizontalPodAutoscaler", r"\S+ /spec/behavior/\w+/policies/0=null"),
          codes("422", "20[01]", r"[^[]*: Required value: must specify at least one Policy")),
    Known("managedFields treat the empty name of a pull secret as absent",
          on(ANY, r'\S+ \S*/imagePullSecrets/\d(/name=(""|null)|=\{\})'),
          value(rf'{WRITER}\S+f:imagePullSecrets\.k:\{{"name":""\}}', r"\{\}", "null") + "|"
          + value(rf"{WRITER}\S+f:imagePullSecrets\.k:\{{\}}", "null", r"\{\}")),
    Known("a repeated label key adds one selector requirement",
          on("Pod", r'create \S+LabelKeys=\[(?P<key>"\w+"), (?P=key)\]'),
          r"\S+\.matchExpressions: upstream \[(\{.*\}), \1\], Martlet \[\1\]"),
    Known("no client owns a DaemonSet's template generation", on("DaemonSet"),
          value(rf"{WRITER}\.fieldsV1\.f:metadata(\.f:annotations)?",
                r'(\{"f:annotations": )?\{"\.": \{\}, '
                r'"f:deprecated\.daemonset\.template\.generation": \{\}\}\}?', "null")),
    Known("the condition of a gated pod is worded differently", on("Pod"),
          value(r"\.status\.conditions\[0\]\.message", '"Scheduling is blocked due to non-empty .*',
                '"The pod has scheduling gates"')),
    Known("a deleted CustomResourceDefinition is marked like any other object",
          on(CRD, r"delete \w+"),
          "|".join([value(r"\.metadata\.deletionGracePeriodSeconds", "null", "0"),
                    value(r"\.metadata\.generation", "1", "2"),
                    value(r"\.metadata\.finalizers", r'\["customresourcecleanup[\w.]+"\]',
                          r'\["(orphan|foregroundDeletion)", "customresourcecleanup[\w.]+"\]')])),
    Known("the condition of a deleted CustomResourceDefinition is worded differently",
          on(CRD, r"delete \w+"),
          value(r"\.status\.conditions\[\d\]\.message", f'"{CRD} marked for deletion.*',
                '"the custom resources will be deleted first"')),
    Known("a schema's integer bounds are not rounded to floating point", on(CRD, f".*={HUGE}"),
          value(r"\S+\.(minimum|maximum)", "9223372036854776000", HUGE)),
    Known("each server writes an APIService's status under its own name", on("APIService"),
          value(f"{MANAGERS}kube-apiserverstatus", ENTRY, "null") + "|"
          + value(f"{MANAGERS}martlet-apiserverstatus", "null", ENTRY)),
    Known("the condition of an APIService without its Service is worded differently",
          on("APIService"),
          value(r"\.status\.conditions\[0\]\.message", '"service/.* is not present"',
                '"services .* not found"')),
]

# Both reject the request for the same cause, and one also reports a consequence.
FOLLOW_UP_ERRORS = [
    Known("upstream compares the other counts with a negative status.replicas",
          on(ANY, "status /status/replicas=-1"),
          only("upstream", r"status\.\w+Replicas", r".* cannot be greater than status\.replicas")),
    Known("upstream asks for an object metric when minReplicas is 0",
          on("HorizontalPodAutoscaler", r"\S+ /spec/minReplicas=0"),
          only("upstream", r"spec\.metrics", "Forbidden: .*")),
    Known("upstream asks for another node selection when nodeName is empty",
          on("ResourceSlice", r'\S+ /spec/nodeName=""'),
          only("upstream", "spec", "Required value: exactly one of .*")),
    Known("Martlet also reports an invalid port whose node port another port has", SHARED_PORT,
          only("Martlet", r"spec\.ports\[[01]\]\.(port|targetPort)", ".* between 1 and 65535.*")),
    Known("Martlet asks for ports when the cluster IP of a headless Service is invalid",
          on("Service", r'\S+ /spec/clusterIP=".*"'),
          only("Martlet", r"spec\.ports", "Required value")),
    Known("upstream looks for no other change of a pod once its deadline is raised or out of range",
          on("Pod", r"replace /spec/activeDeadlineSeconds=-?\d+"),
          only("Martlet", "spec", "Forbidden: pod updates may not change .*")),
    Known("Martlet also reports that a volume's invalid node affinity is immutable",
          on("PersistentVolume", r"\S+ /spec/nodeAffinity/.*"),
          only("Martlet", "nodeAffinity", ".*: field is immutable")),
    Known("upstream also reports an invalid first version as spec.version",
          on(CRD, r"\S+ /spec/versions/0/name=.*"),
          only("upstream", r"spec\.version", "(Invalid|Required) value.*")),
    Known("upstream also checks storedVersions against invalid versions",
          on(CRD, r"\S+ /spec/versions(/\d/(name|storage))?=.*"),
          only("upstream", r"status\.storedVersions\S*", "Invalid value: .*")),
    Known("upstream also checks a default against an invalid type", on(CRD, r"\S+ \S+/type=.*"),
          only("upstream", r"\S+\.default", ".* must be of type .*")),
    Known("upstream also says that it cannot compile the rules below an invalid type",
          on(CRD, r"\S+ \S+/type=.*"),
          only("upstream", r"\S+\.x-kubernetes-validations",
               "Internal error: internal error: failed to construct type information .*")),
    Known("Martlet also compiles the rules when a fieldPath names a removed property",
          on(CRD, r"\S+ \S+/spec/properties((/size)?=null|=\{\})"),
          only("Martlet", r"\S+\.x-kubernetes-validations\[\d\]\.rule", ".* undefined field .*")),
    Known("Martlet also reports the name of a definition whose group or plural changes",
          on(CRD, r"\S+ /spec(/(group|names).*|=null|=\{\})"),
          only("Martlet", r"metadata\.name", r".*must be spec\.names\.plural.*")),
    Known("Martlet notes that it skips rules when an embedded resource has no kind or version",
          on(ANY, r'\S+ /spec/\S+/(kind|apiVersion)=""'),
          only("Martlet", "<nil>", ".*rules were not checked.*")),
    Known("Martlet also reports an empty resource beside the wildcard",
          on(r"\w+ingWebhookConfiguration|\w+ingAdmissionPolicy\w*", r'\S+ \S+/resources/\d=""'),
          only("Martlet", r"\S+\.resources", ".*only subresources may be listed")),
    Known("upstream also reports the uses of an invalid variable",
          on(r"\w+ingAdmissionPolicy", r'\S+ /spec/variables/\d/\w+=(""|null)'),
          only("upstream", r"\S+[eE]xpression", ".*undefined field .*")),
]

PECULIAR_TO_THE_PEER = [
    Known("upstream reports a webhook Service's missing name as its namespace",
          on(ANY, r'\S+ \S+/clientConfig/service/name=(""|null)'),
          only("upstream", r"\S+\.service\.namespace", "Required value.*") + "|"
          + only("Martlet", r"\S+\.service\.name", "Required value.*")),
    Known("upstream reports a webhook Service's missing namespace as its name",
          on(ANY, r'\S+ \S+/clientConfig/service/namespace=(""|null)'),
          only("upstream", r"\S+\.service\.name", "Required value.*") + "|"
          + only("Martlet", r"\S+\.service\.namespace", "Required value.*")),
    Known("the peer runs without the controllers that own this status",
          on("FlowSchema|ValidatingAdmissionPolicy"),
          value(f"{MANAGERS}martlet-apiserverstatus", "null", ENTRY)),
    Known("the peer runs without the controller that marks a FlowSchema as dangling",
          on("FlowSchema"),
          value(r"\.status\.conditions", "null", r'\[\{"type": "Dangling", .*') + "|"
          + value(r"\.cells\[5\]", r'"\?"', '"True"|"False"')),
    Known("the peer runs without the controller that checks a policy's types",
          on("ValidatingAdmissionPolicy"),
          value(r"\.status\.observedGeneration", "null", "1") + "|"
          + value(r"\.status\.typeChecking", "null", r"\{\}")),
    Known("upstream rejects selectable fields that vary by version unless the schemas do too",
          on(CRD),
          r"(only upstream reports|upstream 422, Martlet 20[01]:) .*selectableFields: "
          ".*may only be set when.*"),
    Known("the 1.34 peer still prints a Secrets column", on("ServiceAccount", "table"),
          r'\.cells: upstream \[("[^"]+"), \d+, "AGE"\], Martlet \[\1, "AGE"\]|'
          r'\.columns: upstream (.*)\["Secrets", "string", 0\], (.*), Martlet \2\3'),
    Known("upstream prints a cell that has no column", on("IPAddress", "table"),
          r'\.cells: upstream \[(.*), "AGE"\], Martlet \[\1\]'),
    Known("upstream's dry run does not check the range of a node port",
          on("Service", r"\S+ /spec/ports/\d/nodePort=(-1|2147483647)"),
          codes("20[01]", "422", r'Service "\S+" is invalid: spec\.ports\[\d\]\.nodePort: '
                r"Invalid value: (-1|2147483647): provided port is not in the valid [^,]*")),
    Known("upstream's dry run names only the other faults of a node port that is out of range",
          on("Service", r"\S+ /spec/ports/\d/nodePort=(-1|2147483647)"),
          only("Martlet", r"spec\.ports\[\d\]\.nodePort",
               "Invalid value: (-1|2147483647): provided port is not in the valid range.*")),
    Known("upstream's dry run gives repeated ports one placeholder node port",
          on("Service", r"create /spec/ports=\[.*"),
          only("upstream", r"spec\.ports\[\d\]\.nodePort", "Duplicate value: 32769")),
    Known("upstream's test for whole numbers overflows", on(ANY, '.*="7Ei"'),
          codes("422", "20[01]", '.*Invalid value: "7Ei": must be an integer]?') + "|"
          + only("upstream", r"\S+", 'Invalid value: "7Ei": must be an integer')),
    Known("upstream compares a revision's data by its white space",
          on("ControllerRevision", r"\S+ /(?!data).*"),
          r"(upstream 422, Martlet 200: .* is invalid:|only upstream reports) "
          "data: Invalid value: .*: field is immutable"),
    Known("upstream compares a DeviceClass's parameters by their white space",
          on("DeviceClass", r"\S+ /(metadata.*|spec.*=(null|\{\}))"),
          value(r"\.metadata\.generation", "2", "1")),
]

EXPLAINED = [*MISSING_IN_MARTLET, *OTHER_STATUS, *DELIBERATE, *FOLLOW_UP_ERRORS,
             *PECULIAR_TO_THE_PEER]


def matching(request: str, difference: str) -> list[Known]:
    """`request` is "FILE VERSION KIND/NAME: ACTION"."""
    request = request.partition(" ")[2]
    return [known for known in EXPLAINED
            if re.fullmatch(known.difference, difference) and re.fullmatch(known.request, request)]


def explanation(request: str, difference: str) -> str | None:
    return next((known.reason for known in matching(request, difference)), None)
