import Basics
import Documents
import Kinds
import Objects
import Testing

@Suite struct PodRuleTests {
    static let invalidSpecs: [(String, String)] = [
        ("activeDeadlineSeconds: 99999999999", "activeDeadlineSeconds"),
        ("volumes: [{name: v, projected: {defaultMode: -1}}]", "volumes[0].projected.defaultMode"),
        ("dnsPolicy: None", "dnsConfig"),
        ("hostAliases: [{ip: word}]", "hostAliases[0].ip"),
        ("securityContext: {supplementalGroups: [-1]}", "securityContext.supplementalGroups[0]"),
        (
            "initContainers: [{name: i, image: x, readinessProbe: {exec: {command: [a]}}}]",
            "initContainers[0].readinessProbe"
        ),
        (
            "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: "
                + "{nodeSelectorTerms: [{matchExpressions: [{key: a, operator: in}]}]}}}",
            "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution"
                + ".nodeSelectorTerms[0].matchExpressions[0].operator"
        ),
    ]

    @Test(arguments: invalidSpecs) func invalidSpec(_ spec: String, _ path: String) throws {
        #expect(try rejectedFields { try pod(spec) } == ["spec.\(path)"])
    }

    @Test(arguments: [
        ("resources: {limits: {mem: 1Gi}}", "resources.limits[mem]"),
        (
            "env: [{name: A, valueFrom: {fieldRef: {fieldPath: spec.nodename}}}]",
            "env[0].valueFrom.fieldRef.fieldPath"
        ),
        ("lifecycle: {preStop: {sleep: {seconds: 31}}}", "lifecycle.preStop.sleep"),
    ])
    func invalidContainer(_ fields: String, _ path: String) throws {
        #expect(
            try rejectedFields { try pod(container: fields) }.first == "spec.containers[0].\(path)")
    }

    @Test func anEmptyPullSecretOnlyWarns() throws {
        let json = try pod("imagePullSecrets: [{name: ''}]")
        #expect(
            Strategy.warnings(.pod, json, old: nil) == ["spec.imagePullSecrets[0].name: is empty"])
        #expect(Strategy.warnings(.pod, json, old: json).isEmpty)
    }

    @Test(arguments: [999_999_999_999, Int64.max])
    func deletionTimesStayValid(_ seconds: Int64) throws {
        var object = Object(kind: .pod, json: try pod("nodeName: one"))
        var options = DeleteOptions()
        for (grace, expected) in [(seconds, "9999-12-31T23:59:59Z"), (5, "2020-09-13T12:26:45Z")] {
            options.gracePeriodSeconds = grace
            if case .update(let json) = try Strategy.prepareDelete(
                .pod, old: object, options: options, now: now)
            {
                object.json = json
            }
            #expect(object.deletionTimestamp?.rfc3339 == expected)
        }
    }

    @Test func resourcesChangeOnlyThroughResize() throws {
        let old = try pod(container: "resources: {requests: {cpu: 1}}")
        let larger = try pod("hostname: b", container: "resources: {requests: {cpu: 2}}")
        let resized = try update(.pod, old, .resize) { $0 = larger }
        #expect(resized.path("spec", "containers") == larger.path("spec", "containers"))
        #expect(resized.path("spec", "hostname") == "a")
        #expect(resized.path("metadata", "generation") == 2)
        #expect(try rejectedFields { try update(.pod, old) { $0 = resized } } == ["spec"])
        let guaranteed = try pod(container: "resources: {limits: {cpu: 1, memory: 1Gi}}")
        #expect(
            try rejectedFields { try update(.pod, old, .resize) { $0 = guaranteed } } == ["spec"])
    }

    @Test func aResizeKeepsTheContainers() throws {
        let old = try pod()
        var renamed = try #require(old.path("spec", "containers")?[0])
        renamed["name"] = "other"
        let cases: [(JSON, String)] = [
            ([renamed], "spec.containers[0].name"),
            (
                .array((old.path("spec", "containers")?.elements ?? []) + [renamed]),
                "spec.containers"
            ),
        ]
        for (containers, field) in cases {
            let fields = try rejectedFields {
                try update(.pod, old, .resize) { $0.set(containers, at: "spec", "containers") }
            }
            #expect(fields == [field])
        }
    }

    @Test func ephemeralContainersCanOnlyBeAdded() throws {
        let old = try pod()
        let added = try update(.pod, old, .ephemeralContainers) {
            $0.set([["name": "debug", "image": "x"]], at: "spec", "ephemeralContainers")
        }
        #expect(added.path("spec", "ephemeralContainers")?[0]?["imagePullPolicy"] == "Always")
        #expect(try rejectedFields { try update(.pod, old) { $0 = added } } == ["spec"])
        #expect(
            try rejectedFields { try update(.pod, added, .ephemeralContainers) { $0 = old } } == [
                "spec.ephemeralContainers"
            ])
    }

    private static let armor = "container.apparmor.security.beta.kubernetes.io/"

    private func annotated(_ annotation: String, container: String = "tty: true") throws -> JSON {
        try create(
            .pod,
            "metadata: {annotations: {\(annotation)}}\n"
                + "spec: {nodeName: a, containers: [{name: c, image: x, \(container)}]}")
    }

    @Test(arguments: [armor + "c", "kubernetes.io/config.mirror"], [Subresource.none, .status])
    func someAnnotationsAreFixed(_ key: String, _ part: Subresource) throws {
        let (plain, marked) = (try annotated("a: b"), try annotated("\(key): runtime/default"))
        for (old, value) in [(plain, "unconfined"), (marked, "unconfined"), (marked, JSON?.none)] {
            let fields = try rejectedFields {
                try update(.pod, old, part) { $0.set(value, at: "metadata", "annotations", key) }
            }
            #expect(fields == ["metadata.annotations[\(key)]"])
        }
    }

    @Test func profileAnnotationsAgreeWithTheirFields() throws {
        let container = try annotated(Self.armor + "c: localhost/p").path("spec", "containers")?[0]
        #expect(
            container?.path("securityContext", "appArmorProfile") == [
                "type": "Localhost", "localhostProfile": "p",
            ])
        for annotation in [
            Self.armor + "other: unconfined", Self.armor + "c: strict",
            "seccomp.security.alpha.kubernetes.io/pod: localhost/../p",
            "scheduler.alpha.kubernetes.io/tolerations: word",
        ] {
            #expect(try rejectedFields { try annotated(annotation) }.count == 1)
        }
        for (prefix, field) in [
            (Self.armor, "appArmorProfile"),
            ("container.seccomp.security.alpha.kubernetes.io/", "seccompProfile"),
        ] {
            let context = "securityContext: {\(field): {type: RuntimeDefault}}"
            #expect(
                try rejectedFields { try annotated(prefix + "c: unconfined", container: context) }
                    == ["spec.containers[0].securityContext.\(field).type"])
        }
    }

    @Test func aMirrorPodIsNotResizedOrDebugged() throws {
        let key = "kubernetes.io/config.mirror: x"
        let old = try annotated(key, container: "resources: {requests: {cpu: 1}}")
        var new = try annotated(key, container: "resources: {requests: {cpu: 2}}")
        new.set([["name": "debug", "image": "x"]], at: "spec", "ephemeralContainers")
        for part in [Subresource.resize, .ephemeralContainers] {
            #expect(try rejectedFields { try update(.pod, old, part) { $0 = new } } == ["spec"])
        }
    }

    @Test func aStatusMustFitItsPod() throws {
        let old = try pod("nodeName: a")
        let changes: [(String, JSON, String)] = [
            ("qosClass", "Guaranteed", ""), ("nominatedNodeName", "b", ""),
            ("resourceClaimStatuses", [["name": "r"]], "[0].name"),
        ]
        for (key, value, rest) in changes {
            let fields = try rejectedFields {
                try update(.pod, old, .status) { $0.set(value, at: "status", key) }
            }
            #expect(fields == ["status.\(key)\(rest)"])
        }
    }
}
