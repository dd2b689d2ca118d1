import Diagnosis
import Testing

private func refused(_ message: String = "no") -> String {
    "pod/p spec.nodeName null; pod/p status.conditions "
        + "[{type: PodScheduled, status: 'False', message: \"\(message)\"}];"
}

private let claim: String =
    "persistentvolumeclaim/new spec {accessModes: [ReadWriteMany], resources: {requests: "
    + "{storage: 2Gi}}}; persistentvolume/free spec {accessModes: [ReadWriteMany], "
    + "capacity: {storage: 2Gi}}; persistentvolume/free spec"

private let nearMisses: [(edits: String, line: String)] = [
    ("configmap/files; configmap/fiels data {}", "a similar name exists: configmap/fiels"),
    (
        "service/web; service/web-svc spec.type ExternalName",
        "a similar name exists: service/web-svc"
    ),
    ("secret/login; configmap/login data {}", "configmap/login exists, but is not a Secret"),
    ("secret/login metadata.namespace other", "secret/login exists in other, but not in shop"),
    ("persistentvolumeclaim/new spec.storageClassName gp2", "the cluster's storageclasses: local"),
    (
        "service/web spec.selector.app wbe",
        "the pod template of deployment/web has app=web, not app=wbe"
    ),
    (
        "service/web spec.selector.tier a; deployment/web metadata.labels {app: web, tier: a}",
        "the pod template of deployment/web lacks the label tier=a; the labels of the Deployment "
            + "do not count"
    ),
    (
        "\(template).nodeSelector {disktype: ssd}; node/one metadata.labels {disk: ssd}",
        "node/one has disk=ssd, not disktype=ssd"
    ),
    (refused() + "node/one spec.unschedulable true", "node/one is cordoned"),
    (
        refused() + "node/one spec.taints [{key: gpu, value: a, effect: NoSchedule}]; "
            + "pod/p spec.tolerations [{key: gpu, value: a, effect: NoExecute}]",
        "node/one has the taint gpu=a:NoSchedule, but the pod tolerates gpu=a:NoExecute"
    ),
    (
        refused() + "node/one status.allocatable {cpu: 500m}",
        "node/one has 500m cpu, but the pod requests 1"
    ),
    (
        refused("0/1 nodes are available: 1 Insufficient cpu."),
        "node/one has less cpu left than the 1 that the pod requests"
    ),
    (refused("2 Insufficient cpu"), "2 Insufficient cpu"),
    (claim + ".capacity.storage 1Gi", "persistentvolume/free has 1Gi, not the 2Gi requested"),
    (
        claim + ".accessModes [ReadWriteOnce]",
        "persistentvolume/free offers ReadWriteOnce, not ReadWriteMany"
    ),
    (claim + ".storageClassName a", #"persistentvolume/free has the class "a", not """#),
    (
        container("state: {running: {startedAt: OLD}}") + event("Unhealthy", "Readiness refused")
            + "; pod/p spec.containers [{name: main, ports: [{containerPort: 8080}], "
            + "readinessProbe: {tcpSocket: {port: 80}}}]",
        "the probe asks port 80, but the container declares 8080"
    ),
    (
        exited(1) + "; role/r rules []; rolebinding/b roleRef {kind: Role, name: r}; "
            + "rolebinding/b subjects [{kind: ServiceAccount, name: robot, namespace: default}]",
        "it runs as robot in shop, but rolebinding/b names serviceaccount/robot in default"
    ),
    (
        exited(1) + "; pod/p spec.volumes [{name: v, configMap: {name: files}}]; "
            + "pod/p spec.containers [{name: main, volumeMounts: [{name: v, subPath: b}]}]",
        "it mounts the subPath b of configmap/files, whose keys are a"
    ),
    (
        policy("") + "; networkpolicy/door spec {podSelector: {matchLabels: {app: wbe}}, "
            + "policyTypes: [Ingress], ingress: [{}]}",
        "networkpolicy/wall restricts the ingress of pod/p, and allows nothing; "
            + "networkpolicy/door does not select the pod, which has app=web, not app=wbe"
    ),
    (
        policy("{ports: [{port: 80}]}"),
        "networkpolicy/wall restricts the ingress of pod/p, and allows only port 80, but the "
            + "connection arrives at port 8080 of the pod"
    ),
]

struct NearMissTests {
    @Test(arguments: nearMisses) func theEvidenceSaysWhatDoesNotFit(edits: String, line: String)
        throws
    {
        #expect(findings(try Shop(edits).view).map(\.evidence.first) == [line])
    }

    @Test func theSchedulersMessageStaysOnlyForNodesThatAreNotExplained() throws {
        let edits = refused("its words") + "node/one spec.unschedulable true"
        #expect(findings(try Shop(edits).view).first?.evidence.contains("its words") == false)
        let more = try Shop(edits + ";" + condition("node/two", "Ready", true))
        #expect(findings(more.view).first?.evidence.contains("its words") == true)
    }

    @Test func anAccountNamedLikeTheWorkloadNeedsARefusalInTheLog() throws {
        let edits =
            exited(1) + "; pod/p spec.serviceAccountName default; role/r rules []; "
            + "rolebinding/b roleRef {kind: Role, name: r}; "
            + "rolebinding/b subjects [{kind: ServiceAccount, name: web-operator}]"
        let found = try #require(findings(try Shop(edits).view).first { $0.reason == "Crashed" })
        for (line, isNamed) in [("unknown mode", false), ("pods is Forbidden", true)] {
            let evidence = found.weighing(log: [line]).evidence
            #expect(evidence.contains { $0.contains("rolebinding/b") } == isNamed)
        }
    }

    @Test func aLogCanShowThatTheImageIsForAnotherArchitecture() throws {
        let found = try #require(
            findings(try Shop(exited(1)).view).first { $0.reason == "Crashed" })
        for (line, isNamed) in [("unknown mode", false), ("exec /app: exec format error", true)] {
            #expect("\(found.weighing(log: [line]).nextStep)".contains("architecture") == isNamed)
        }
    }

    @Test func aPlanNamesNothingBeyondTheSources() throws {
        var view = try Shop("secret/login metadata.namespace other").view
        view.allowsComparisons = false
        #expect(findings(view).first?.evidence.count == 1)
    }
}
