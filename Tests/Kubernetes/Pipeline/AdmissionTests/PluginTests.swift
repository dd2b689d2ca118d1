import Documents
import Kinds
import Objects
import Pipeline
import Testing

@Suite(.timeLimit(.minutes(2)))
struct PluginTests {
    @Test func namespacesMustBeActive() async throws {
        try await Fixture.run { f in
            await expectRejection("namespaces \"x\" not found", code: 404) {
                try await f.create(.secret, "s", "metadata: {namespace: x}")
            }
            try await f.create(.namespace, "default")
            await expectRejection("may not be deleted") {
                try await f.delete(.namespace, "default")
            }
            try await f.delete(.namespace, "ns")
            await expectRejection("being terminated") { try await f.create(.secret, "s") }
        }
    }

    @Test func podsGetTheirServiceAccount() async throws {
        try await Fixture.run { f in
            let early = try await f.pod("early")
            #expect(early.spec["serviceAccountName"] == "default")
            #expect(early.spec["tolerations"]?.elements.count == 2)
            await expectRejection("ns/app") { try await f.pod("p", "serviceAccountName: app") }
            try await f.create(
                .serviceAccount, "app",
                "imagePullSecrets: [{name: pull}], automountServiceAccountToken: false")
            let pod = try await f.pod("p", "serviceAccountName: app")
            #expect(pod.spec["imagePullSecrets"] == [["name": "pull"]])
            #expect(pod.spec["volumes"] == nil)
        }
    }

    @Test func classesAreResolved() async throws {
        try await Fixture.run { f in
            await expectRejection("no PriorityClass") {
                try await f.pod("p", "priorityClassName: a")
            }
            await expectRejection("RuntimeClass") { try await f.pod("p", "runtimeClassName: r") }
            await expectRejection("overhead") { try await f.pod("p", "overhead: {cpu: 1}") }
            try await f.create(.priorityClass, "a", "value: 7, globalDefault: true")
            await expectRejection("already") {
                try await f.create(.priorityClass, "b", "value: 8, globalDefault: true")
            }
            await expectRejection("gives 7") { try await f.pod("p", "priority: 9") }
            try await f.create(
                .runtimeClass, "r",
                "handler: h, overhead: {podFixed: {cpu: 1}}, scheduling: {nodeSelector: {a: b}}")
            let spec: JSON = try await f.pod("p", "runtimeClassName: r").spec
            #expect(spec["priority"] == 7 && spec["priorityClassName"] == "a")
            #expect(spec.path("overhead", "cpu") == "1" && spec.path("nodeSelector", "a") == "b")
            let mark = "kubernetes.io/is-default-class: 'true'"
            try await f.create(
                .storageClass, "fast",
                "provisioner: a, metadata: {annotations: {storageclass.\(mark)}}")
            let claim = "accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}"
            let defaulted = try await f.create(.persistentVolumeClaim, "a", "spec: {\(claim)}")
            #expect(defaulted.spec["storageClassName"] == "fast")
            let classless = try await f.create(
                .persistentVolumeClaim, "b", "spec: {\(claim), storageClassName: ''}")
            #expect(classless.spec["storageClassName"] == "")
            try await f.create(
                .ingressClass, "web",
                "spec: {controller: a.io/b}, metadata: {annotations: {ingressclass.\(mark)}}")
            let ingress = try await f.create(
                .ingress, "i", "spec: {defaultBackend: {service: {name: s, port: {number: 80}}}}")
            #expect(ingress.spec["ingressClassName"] == "web")
        }
    }

    @Test func limitRangesDefaultAndBound() async throws {
        try await Fixture.run { f in
            try await f.create(
                .limitRange, "l",
                """
                spec: {limits: [{type: Container, min: {cpu: 100m}, max: {cpu: 2},
                  default: {cpu: 1}, defaultRequest: {cpu: 500m}, maxLimitRequestRatio: {cpu: 4}}]}
                """)
            let pod = try await f.pod("p")
            let expected = try yaml("{limits: {cpu: '1'}, requests: {cpu: 500m}}")
            #expect(pod.spec["containers"]?[0]?["resources"] == expected)
            #expect(pod.status["qosClass"] == "Burstable")
            for (resources, text) in [
                ("limits: {cpu: 8Ei}", "maximum cpu usage"), ("limits: {cpu: 50m}", "minimum cpu"),
                ("requests: {cpu: 200m}", "ratio"),
            ] {
                await expectRejection(text) {
                    try await f.pod("q", container: "resources: {\(resources)}")
                }
            }
        }
    }

    @Test func podSecurityFollowsTheNamespaceLabels() async throws {
        try await Fixture.run { f in
            @discardableResult func label(_ key: String, _ value: JSON) async throws -> [String] {
                try await f.update(.namespace, "ns") {
                    $0.set(value, at: "metadata", "labels", "pod-security.kubernetes.io/" + key)
                }.warnings
            }
            try await f.pod("old", "hostPID: true")
            await expectRejection("baseline", code: 422) { try await label("enforce", "strict") }
            #expect(try await label("enforce", "baseline").first?.contains("pod old") == true)
            try await f.update(.pod, "old") { $0.set("b", at: "metadata", "labels", "a") }
            try await f.pod("plain")
            for spec in [
                "hostNetwork: true", "volumes: [{name: v, hostPath: {path: /}}]",
                "securityContext: {sysctls: [{name: kernel.msgmax, value: '1'}]}",
                "securityContext: {seccompProfile: {type: Unconfined}}",
                "initContainers: [{name: i, image: i, securityContext: {privileged: true}}]",
            ] {
                await expectRejection("baseline:latest") { try await f.pod("p", spec) }
            }
            try await label("enforce", "restricted")
            let settings: [String] = [
                "runAsNonRoot: true", "allowPrivilegeEscalation: false",
                "seccompProfile: {type: RuntimeDefault}", "capabilities: {drop: [ALL]}",
            ]
            func create(_ name: String, _ settings: [String]) async throws {
                let list: String = settings.joined(separator: ", ")
                try await f.pod(name, container: "securityContext: {\(list)}")
            }
            for missing in settings {
                await expectRejection("restricted:latest") {
                    try await create("p", settings.filter { $0 != missing })
                }
            }
            try await create("compliant", settings)
            try await label("enforce-version", "v1.21")
            try await create("pinned", settings.dropLast())
        }
    }

    @Test func concurrentCreatesNeverExceedAQuota() async throws {
        try await Fixture.run { f in
            try await f.create(.secret, "before")
            try await f.create(.resourceQuota, "q", "spec: {hard: {secrets: 10}}")
            await withTaskGroup(of: Void.self) { group in
                for number in 0..<40 {
                    group.addTask {
                        do { try await f.create(.secret, "s\(number)") } catch {
                            #expect("\(error)".contains("exceeded quota: q"))
                            #expect((error as? APIError)?.exceedsQuota == true)
                        }
                    }
                }
            }
            #expect(try await f.all(.secret).count == 10)
            #expect(try await f.get(.resourceQuota, "q").status.path("used", "secrets") == "10")
        }
    }

    @Test func aQuotaChargesThePeakOfPodsInItsScope() async throws {
        try await Fixture.run { f in
            try await f.create(.resourceQuota, "q", "spec: {hard: {cpu: 4}, scopes: [Terminating]}")
            let two = "resources: {requests: {cpu: 2}}"
            try await f.pod("unscoped", container: two)
            await expectRejection("must specify cpu") {
                try await f.pod("p", "activeDeadlineSeconds: 5")
            }
            let setup = "initContainers: [{name: i, image: i, resources: {requests: {cpu: 3}}}]"
            try await f.pod("p", "activeDeadlineSeconds: 5, " + setup, container: two)
            await expectRejection("requested: cpu=2, used: cpu=3, limited: cpu=4") {
                try await f.update(.pod, "unscoped") {
                    $0.set(5, at: "spec", "activeDeadlineSeconds")
                }
            }
        }
    }
}
