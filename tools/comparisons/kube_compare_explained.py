"""The known differences from kube-apiserver, each with its reason."""

import re

# Reason, pattern of the request, pattern of the difference.
EXPLAINED = [
    # Missing in Martlet.
    ("managedFields use the stored version of Events and HorizontalPodAutoscalers",
     r" (events.k8s.io/v1 Event|autoscaling/v1 Horiz)", r"managedFields|conflict"),
    ("an apply of an Event ignores an empty reporter",
     r' Event/.*: apply /reporting\w+=""', r"^upstream 4\d\d, Martlet 200"),
    ("a VolumeAttributesClass gets no protection finalizer",
     r"", r"kubernetes\.io/vac-protection"),
    ("without that finalizer, it is deleted at once",
     r" VolumeAttributesClass/.*: delete",
     r"^\.metadata\.deletion\w+: .*Martlet null"),
    ("the user of a client certificate has no credential-id",
     r" CertificateSigningRequest/", r"^\.spec\.extra: .*X509SHA256"),
    # Deliberate.
    ("a list item without its key is tracked; upstream drops the writer's managedFields",
     r" ServiceAccount/.* /secrets/\d", r'managedFields.*: upstream null.*"k:\{\}"'),
    ("a CertificateSigningRequest has managedFields like any other object",
     r" CertificateSigningRequest/", r"managedFields\.[\w-]+: upstream null|Martlet 409"),
    ("an apply may repeat items inside an atomic list",
     r" FlowSchema/.*: apply", r"^upstream 500, .*duplicate entries"),
    ("null removes a label from a replaced selector; upstream stores an empty value",
     r" PodDisruptionBudget/.*: strategic-merge .*=null", r"^\.spec\.selector\.matchLabels"),
    ("invalid input is a client error, not 500", r"", r"^upstream 500, Martlet 4(00|22)"),
    ("a malformed apply body is rejected before merging",
     r": apply", r"^upstream 4(09|22), Martlet 400: .*invalid apply configuration"),
    ("a number beyond 32 bits is rejected; upstream's merge truncates it",
     r": (apply|strategic-merge) .*=9223372036854775807$", r"of type int32|^only upstream"),
    ("two spellings of one quantity do not conflict in an apply", r"\(respelled\): apply",
     r"(conflict|reports |managedFields).*(resources\.(f:)?(limits|requests)|spec\.(f:)?metrics)"),
    ("an apply that changes only ownership records its time",
     r": apply", r"applier\.time: upstream null"),
    ("a failed JSON patch names its cause", r": json", r"^only Martlet reports : "),
    ("a pod that is removed at once is returned without deletion marks",
     r" Pod/.*: delete", r"^\.metadata\.(deletion\w+: .*Martlet null|generation)"),
    ("TCP and UDP may share a node port even if their Service ports differ",
     r" Service/.*/ports/\d", r"is already allocated|^only Martlet .*\.(targetP|p)ort"),
    ("empty values count as absent", r"/(policies/0=null|resources\S*=(null|\{\}))$|PullSecrets",
     r'at least one Policy|qosClass: upstream "BestEffort"|f:imagePullSecrets'),
    ("a repeated label key adds one selector requirement", r"LabelKeys=", r"matchExpressions: up"),
    ("no client owns a DaemonSet's template generation",
     r" DaemonSet/", r"managedFields.*deprecated.daemonset.template.generation"),
    ("messages are worded differently", r" Pod/", r"^\.status\.conditions\[0\]\.message"),
    ("one server adds a follow-up error to the same rejection",
     r'/(status/replicas=-1|minReplicas=0|nodeName=""|clusterIP=.*|spec/nodeAffinity/.*)$',
     r"^only (upstream reports (status\.\w+Replicas|spec\.metrics|spec)"
     r"|Martlet reports (spec\.ports|nodeAffinity)):"),
    ("a deleted CustomResourceDefinition is marked like any other object",
     r" CustomResourceDefinition/.*: delete",
     r"^\.(metadata\.(deletionGrace|finalizers|generation)|status\.conditions\[\d\]\.message)"),
    ("a schema's integer bounds are not rounded to floating point",
     r" CustomResourceDefinition/", r"upstream 9223372036854776000, Martlet 9223372036854775807"),
    ("an apply may repeat a validation rule",
     r" CustomResourceDefinition/.*: apply", r"^upstream 500, .*(x-kubernetes-validations|rule=)"),
    ("one server adds a follow-up error to the rejection of a definition",
     r" CustomResourceDefinition/.*/(type|name|storage|x-kubernetes-preserve-unknown-fields)=",
     r"^only \w+ reports \S*(\.default|\.type|spec\.version|storedVersions|-validations): "),
    ("rules are skipped when an embedded resource has an empty kind or version",
     r'/(kind|apiVersion)=""$', r"^only Martlet reports <nil>: .*rules were not checked"),
    ("each server writes this status under its own name and in its own words",
     r" APIService/", r"managedFields\.\w+-apiserver|^\.status\.conditions\[0\]\.message"),
    # Peculiar to the peer.
    ("the peer runs without the controllers that write this status",
     r" (FlowSchema|ValidatingAdmissionPolicy)/",
     r'^\.status|managedFields\.martlet-apiserver|^\.cells.*"\?"'),
    ("upstream rejects selectable fields that vary by version unless the schemas do too",
     r" CustomResourceDefinition/", r"selectableFields: .*may only be set when"),
    ("the 1.34 peer still prints a Secrets column", r" ServiceAccount/.*: table", r"^\.c"),
    ("upstream prints a cell that has no column", r" IPAddress/.*: table", r"^\.cells: "),
    ("upstream's dry run neither checks nor really allocates node ports",
     r" Service/", r"provided port is not in the valid range|nodePort: Duplicate value: 327"),
    ("upstream's test for whole numbers overflows", r'="7Ei"$', r"must be an integer"),
    ("upstream compares embedded JSON by its white space",
     r" (ControllerRevision|DeviceClass)/", r"data: .*immutable|^\.metadata\.generation"),
]


def explanation(request: str, difference: str) -> str | None:
    return next((reason for reason, where, what in EXPLAINED
                 if re.search(where, request) and re.search(what, difference)), None)
