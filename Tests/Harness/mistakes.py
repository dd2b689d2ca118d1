"""A small healthy application, and the kinds of mistake that break it."""

from dataclasses import dataclass, field

from ingress_objects import ingress
from pods import LISTENING, container, mount, resource

SPEC = "deployment/web spec.template.spec."
MAIN = SPEC + "containers.0."
BACKEND = "ingress/site spec.rules.0.http.paths.0.backend.service."
RBAC = "rbac.authorization.k8s.io"
# Stands for the name of the mistake's namespace.
HOME = "HOME-NAMESPACE"
LABELS = {"app": "web"}


def application(certificate, key):
    """By `kind/name`, in an order in which they can be created."""
    main = container(
        f"test $MODE = fast && test $LEVEL = 1 || exit 3; {LISTENING}",
        ports=[{"name": "http", "containerPort": 80}], resources={"requests": {"cpu": "1m"}},
        env=[{"name": "MODE", "valueFrom": {"configMapKeyRef": {"name": "mode", "key": "mode"}}},
             {"name": "WORD", "valueFrom": {"secretKeyRef": {"name": "key", "key": "word"}}},
             {"name": "LEVEL", "value": "1"}])
    site = ingress(HOME, "web", tls=[{"secretName": "tls"}]) | {"metadata": {"name": "site"}}
    return named(
        resource("ServiceAccount", "web"), resource("ConfigMap", "mode", data={"mode": "fast"}),
        resource("Secret", "key", data={"word": "YQ=="}),
        resource("Secret", "tls", data={"tls.crt": certificate, "tls.key": key}),
        resource("Deployment", "web", apiVersion="apps/v1", spec={
            "replicas": 1, "selector": {"matchLabels": LABELS}, "template": {
                "metadata": {"labels": LABELS | {"tier": "front"}},
                "spec": {"serviceAccountName": "web", "terminationGracePeriodSeconds": 1,
                         "containers": [main]}}}),
        resource("Service", "web", spec={"selector": {"tier": "front"},
                                         "ports": [{"port": 80, "targetPort": "http"}]}), site)


def named(*objects):
    return {f"{one['kind'].lower()}/{one['metadata']['name']}": one for one in objects}


@dataclass
class Mistake:
    name: str
    # The finding's reason and object.
    reason: str
    broken: str
    # Values by `kind/name path`. Without a path it is the whole object, and None deletes.
    edits: dict
    # The same, for what the healthy application needs first.
    before: dict = field(default_factory=dict)
    # False if a program has to run, or an image has to be pulled.
    is_foreseeable: bool = True
    # Whether it shows only when the pods are replaced.
    needs_restart: bool = False
    # Whether it is a fault only once a client asks for the site.
    needs_request: bool = False


def of_web(name, reason, edits, **options):
    return Mistake(name, reason, "deployment/web", edits, **options)


def at_run_time(name, reason, edits, **options):
    return of_web(name, reason, edits, is_foreseeable=False, **options)


def budget(name):
    return named(resource("PodDisruptionBudget", name, apiVersion="policy/v1",
                          spec={"maxUnavailable": 1, "selector": {"matchLabels": LABELS}}))


FAILING = {"exec": {"command": ["false"]}, "periodSeconds": 1, "failureThreshold": 1}
VOLUME = {SPEC + "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
          MAIN + "volumeMounts": [mount("data", "/data")]}
CLAIM = named(resource("PersistentVolumeClaim", "data", spec={
    "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}))
CLASS = named(resource("StorageClass", HOME, apiVersion="storage.k8s.io/v1",
                       provisioner="martlet.io/local-path",
                       volumeBindingMode="WaitForFirstConsumer"))
SCALER = named(resource("HorizontalPodAutoscaler", "web", apiVersion="autoscaling/v2", spec={
    "maxReplicas": 1,
    "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}}))
ROLE = named(
    resource("Role", "reader", apiVersion=RBAC + "/v1"),
    resource("RoleBinding", "reader", apiVersion=RBAC + "/v1",
             roleRef={"apiGroup": RBAC, "kind": "Role", "name": "reader"}))
HOOK = "validatingwebhookconfiguration/" + HOME
WEBHOOK = named(resource(
    "ValidatingWebhookConfiguration", HOME, apiVersion="admissionregistration.k8s.io/v1",
    webhooks=[{"name": "check.example.test", "sideEffects": "None",
               "admissionReviewVersions": ["v1"],
               "clientConfig": {"service": {"namespace": HOME, "name": "web", "port": 80}},
               "rules": [{"apiGroups": ["example.test"], "apiVersions": ["v1"],
                          "operations": ["CREATE"], "resources": ["things"]}]}]))

MISTAKES = [
    of_web("deleted-configmap", "MissingConfigMap", {"configmap/mode": None}),
    of_web("misspelt-configmap", "MissingConfigMap",
           {MAIN + "env.0.valueFrom.configMapKeyRef.name": "mood"}),
    of_web("renamed-key", "MissingKey", {"configmap/mode data": {"speed": "fast"}}),
    of_web("deleted-secret", "MissingSecret", {"secret/key": None}),
    of_web("misspelt-secret-key", "MissingKey", {MAIN + "env.1.valueFrom.secretKeyRef.key": "w"}),
    of_web("deleted-account", "MissingServiceAccount", {"serviceaccount/web": None}),
    of_web("unknown-priority", "MissingPriorityClass", {SPEC + "priorityClassName": "urgent"}),
    of_web("unknown-runtime", "MissingRuntimeClass", {SPEC + "runtimeClassName": "sandboxed"}),
    of_web("absent-claim", "MissingPersistentVolumeClaim", VOLUME),
    of_web("node-selector", "NoMatchingNode", {SPEC + "nodeSelector": {"disk": "fast"}}),
    of_web("huge-request", "Unschedulable", {MAIN + "resources.requests.cpu": "5000"}),
    of_web("probe-port", "MissingProbePort",
           {MAIN + "readinessProbe": {"tcpSocket": {"port": "health"}}}),
    of_web("beyond-quota", "PodsRefused", {MAIN + "resources.requests.cpu": "200m"}, before=named(
        resource("ResourceQuota", "small", spec={"hard": {"requests.cpu": "100m"}}))),
    of_web("pod-security", "PodsRefused", {SPEC + "hostIPC": True}, before={
        f"namespace/{HOME} metadata.labels": {"pod-security.kubernetes.io/enforce": "baseline"}}),
    Mistake("deleted-storage-class", "MissingStorageClass", "persistentvolumeclaim/data",
            {"storageclass/" + HOME: None},
            CLASS | CLAIM | {"persistentvolumeclaim/data spec.storageClassName": HOME}),
    Mistake("service-selector", "NoPodsSelected", "service/web",
            {"service/web spec.selector": {"tier": "frnot"}}),
    Mistake("pod-labels", "NoPodsSelected", "service/web",
            {"deployment/web spec.template.metadata.labels.tier": "back"}),
    Mistake("deleted-workload", "NoPodsSelected", "service/web", {"deployment/web": None}),
    Mistake("target-port", "MissingTargetPort", "service/web",
            {"service/web spec.ports.0.targetPort": "https"}),
    Mistake("target-number", "NotListening", "service/web",
            {"service/web spec.ports.0.targetPort": 9999}, is_foreseeable=False),
    Mistake("renamed-port", "MissingTargetPort", "service/web", {MAIN + "ports.0.name": "www"}),
    Mistake("scaled-to-zero", "NoBackend", "ingress/site", {"deployment/web spec.replicas": 0},
            needs_request=True),
    Mistake("deleted-service", "MissingService", "ingress/site", {"service/web": None}),
    Mistake("backend-name", "MissingService", "ingress/site", {BACKEND + "name": "wbe"}),
    Mistake("service-port", "MissingServicePort", "ingress/site",
            {"service/web spec.ports.0.port": 81}),
    Mistake("ingress-class", "MissingIngressClass", "ingress/site",
            {"ingress/site spec.ingressClassName": "other"}),
    Mistake("deleted-certificate", "MissingSecret", "ingress/site", {"secret/tls": None}),
    Mistake("garbled-certificate", "InvalidCertificate", "ingress/site",
            {"secret/tls data": {"tls.crt": "YQ==", "tls.key": "YQ=="}}),
    Mistake("deny-all", "ProxyShutOut", "ingress/site", named(resource(
        "NetworkPolicy", "closed", apiVersion="networking.k8s.io/v1", spec={"podSelector": {}}))),
    Mistake("scaler-target", "MissingDeployment", "horizontalpodautoscaler/web",
            {"horizontalpodautoscaler/web spec.scaleTargetRef.name": "wbe"}, SCALER),
    Mistake("scaler-without-request", "MissingRequest", "horizontalpodautoscaler/web",
            {MAIN + "resources": {}}, SCALER),
    Mistake("two-budgets", "BudgetsOverlap", "poddisruptionbudget/second", budget("second"),
            budget("first")),
    Mistake("deleted-role", "MissingRole", "rolebinding/reader", {"role/reader": None}, ROLE),
    Mistake("webhook-backend", "MissingService", HOOK,
            {HOOK + " webhooks.0.clientConfig.service.name": "wbe"}, WEBHOOK),
    at_run_time("image-tag", "ImageUnavailable",
                {MAIN + "image": "martlet.local/busybox:2", MAIN + "imagePullPolicy": "Never"}),
    at_run_time("variable", "Crashed", {MAIN + "env.2.value": "2"}),
    at_run_time("setting", "Crashed", {"configmap/mode data.mode": "slow"}, needs_restart=True),
    at_run_time("command", "CommandFailed", {MAIN + "command": ["sh", "-c", "serve"]}),
    at_run_time("background", "Exited", {MAIN + "command": ["true"]}),
    at_run_time("init-container", "Crashed",
                {SPEC + "initContainers": [container("exit 1", name="schema")]}),
    at_run_time("non-root", "StartFailed", {MAIN + "securityContext": {"runAsNonRoot": True}}),
    at_run_time("memory-limit", "OutOfMemory", {
        MAIN + "resources.limits": {"memory": "32Mi"},
        MAIN + "command": ["sh", "-c", "sleep 1; exec dd if=/dev/zero of=/dev/null bs=200M"]}),
    at_run_time("liveness", "LivenessProbeFailed", {MAIN + "livenessProbe": FAILING}),
    at_run_time("readiness", "ReadinessProbeFailed", {MAIN + "readinessProbe": FAILING}),
]
