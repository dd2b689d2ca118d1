import AgentCore
import Basics
import CRI
import CRIClient
import Documents
import Kinds
import NodeAgent
import Objects
import PluginParameters
import PodRules
import PodRuntime
import Resources
import Testing
import Views

@Suite struct PodSettingsTests {
    private func resolver(_ spec: JSON) -> String {
        let host = ResolverConfiguration("# x\nnameserver 192.0.2.1\nsearch lan\n")
        return PodNames(PodBuilder.pod("p", more: spec), domain: "c")
            .resolver(host: host, clusterDNS: IPAddress("10.0.0.1")).text
    }

    @Test func dnsPolicies() {
        let cluster = "search default.svc.c svc.c c lan\nnameserver 10.0.0.1\noptions ndots:"
        let host = "search lan\nnameserver 192.0.2.1\n"
        #expect(resolver([:]) == cluster + "5\n")
        #expect(resolver(["dnsPolicy": "Default"]) == host)
        #expect(resolver(["hostNetwork": true]) == host)
        let both: JSON = ["hostNetwork": true, "dnsPolicy": "ClusterFirstWithHostNet"]
        #expect(resolver(both) == cluster + "5\n")
        let options: JSON = [["name": "ndots", "value": "2"], ["name": "a\nsearch b"]]
        let merged: String = resolver(["dnsConfig": ["searches": ["lan"], "options": options]])
        #expect(merged == cluster + "2\n")
    }

    @Test func imageNames() {
        #expect(ImageReference("nginx")?.description == "docker.io/library/nginx:latest")
        #expect(ImageReference("a/b:V1")?.description == "docker.io/a/b:V1")
        for full in ["host:5000/a:1", "localhost/a@sha256:00", "[::1]:5/a:1@sha256:00"] {
            #expect(ImageReference(full)?.description == full)
        }
        for bad in ["", "A", "a:", "a//b", "-a", "a b", "@", ":"] {
            #expect(ImageReference(bad) == nil)
        }
        for bad in ["a", "..=http://b", "a/b=http://b", "a=ftp://b", "a=http://", "a=http://b\""] {
            #expect(RegistryMirror(bad) == nil)
        }
    }

    @Test func loginsGoOnlyToTheirRegistry() throws {
        let servers: JSON = [
            "https://index.docker.io/v1/": ["auth": .string(Base64.encode("hub:a:b".utf8))],
            "*.r.test": ["username": "any"], "a.r.test/team": ["username": "team"],
        ]
        let data: JSON = [".dockercfg": .string(Base64.encode(servers.bytes()))]
        let secret = Object(kind: .secret, json: ["data": data])
        let logins: [RegistryLogin] = try #require(RegistryLogin.entries(of: secret))
        #expect(logins.first?.password == "a:b")
        let expected: [String: [String]] = [
            "nginx": ["hub"], "a.r.test/team/x": ["team", "any"], "a.r.test/x": ["any"],
            "b.a.r.test/x": [], "a.r.test:5/x": [], "a.r.test.other/x": [],
        ]
        for (name, users) in expected {
            let image: ImageReference = try #require(ImageReference(name))
            #expect(RegistryLogin.matching(image, in: logins).map(\.user) == users)
        }
    }

    @Test(arguments: ["1n", "8Ei", "-8Ei", "9e18"]) func extremeQuantities(text: String) {
        let list: JSON = ["cpu": .string(text), "memory": .string(text)]
        let spec: JSON = ["name": "c", "resources": ["limits": list, "requests": list]]
        let pod: Object = PodBuilder.pod("p", containers: [spec, spec])
        var container = ContainerConfiguration(
            name: "c", attempt: .max, image: "i", command: [], arguments: [])
        container.spec = spec
        let sandbox = SandboxConfiguration(
            uid: "u", namespace: "n", name: "p", usesHostNetwork: false)
        let mapping = CRIMapping(
            owner: "o", nodeDirectory: "/n", cgroups: PodCgroups(name: "n", isPrivate: false),
            memoryBytes: 0)
        let resources = mapping.container(container, in: sandbox).linux.resources
        #expect((2...262_144).contains(resources.cpuShares))
        #expect((3...999).contains(resources.oomScoreAdj))
        #expect(CoreV1.Pod(pod).spec.totalRequests.values.allSatisfy { $0 >= 0 })
        let reference: JSON = ["resource": "limits.memory", "divisor": .string(text)]
        let value: String? = PodBuilder.facts(pod).resource(reference, container: spec)
        #expect(value == (text.hasPrefix("-") ? "0" : "1"))
    }

    @Test func theRuntimeLearnsAPodsMetadataAndPriority() {
        var pod: Object = PodBuilder.pod("p", more: ["priorityClassName": "system-node-critical"])
        pod.setLabel("io.kubernetes.pod.uid", "forged")
        var sandbox = SandboxConfiguration(
            uid: "u", namespace: "n", name: "p", usesHostNetwork: false)
        sandbox.pod = pod.json
        let mapping = CRIMapping(
            owner: "o", nodeDirectory: "/n", cgroups: PodCgroups(name: "n", isPrivate: false),
            memoryBytes: 0)
        let config = mapping.sandbox(sandbox, attempt: 0)
        #expect(config.annotations["b"] == "2" && config.labels["app"] == "web")
        #expect(config.labels["io.kubernetes.pod.uid"] == "u")
        let container = ContainerConfiguration(
            name: "c", attempt: 0, image: "i", command: [], arguments: [])
        #expect(mapping.container(container, in: sandbox).linux.resources.oomScoreAdj == -997)
    }

    @Test func deferredResizesGoByPriorityThenClassThenAge() {
        let ranks: [(Int64, JSON, JSON)] = [
            (9, "Burstable", "2026-01-04T00:00:00Z"), (0, "Guaranteed", "2026-01-03T00:00:00Z"),
            (0, "Burstable", "2026-01-01T00:00:00Z"), (0, "Burstable", "2026-01-02T00:00:00Z"),
        ]
        let pods: [Object] = ranks.enumerated().map { index, rank in
            var pod = PodBuilder.pod("p", uid: "\(9 - index)", more: ["priority": .integer(rank.0)])
            let condition: JSON = ["type": "PodResizePending", "lastTransitionTime": rank.2]
            pod.status = ["qosClass": rank.1, "conditions": [condition]]
            return pod
        }
        #expect(PodAdmission.resizeOrder(pods.reversed()).map(\.uid) == pods.map(\.uid))
    }

    @Test func resizesOfOneSecondKeepTheirOrder() {
        let pods: [Object] = ["a", "b"].map { PodBuilder.pod($0, uid: $0) }
        let times = ["a": MonotonicTime(nanoseconds: 2), "b": MonotonicTime(nanoseconds: 1)]
        #expect(PodAdmission.resizeOrder(pods, deferredAt: times).map(\.uid) == ["b", "a"])
    }

    @Test func oomScoresCountSidecarsAndThePodsOwnRequest() {
        func memory(_ amount: JSON) -> JSON { ["requests": ["memory": amount]] }
        let sidecar: JSON = ["name": "s", "restartPolicy": "Always", "resources": memory("10")]
        var pod = CoreV1.Pod(
            PodBuilder.pod(
                "p", containers: [["name": "c", "resources": memory("200")]],
                more: ["initContainers": [sidecar]]))
        func scores() -> [Int64] {
            pod.spec.allContainers.map { oomScore(of: $0, in: pod, memoryBytes: 1_000) }
        }
        #expect(scores() == [800, 800])
        pod.spec.json["resources"] = memory("410")
        #expect(scores() == [700, 700])
    }

    @Test func badModesAndRunawayVariablesAreErrors() {
        let facts: PodFacts = PodBuilder.facts(PodBuilder.pod("p"))
        let volume: JSON = ["downwardAPI": ["defaultMode": -1]]
        #expect(throws: RuntimeError.self) {
            try VolumeFiles.make(volume, facts: facts, sources: ConfigSources())
        }
        let doubling = [JSON](repeating: ["name": "A", "value": "$(A)$(A)"], count: 64)
        #expect(throws: RuntimeError.self) {
            try ContainerEnvironment(
                container: ["env": .array(doubling)], facts: facts, sources: ConfigSources())
        }
    }

    @Test func fieldsThatAreNotEnforcedAreNamed() {
        let setup: JSON = [
            "volumeDevices": [], "resources": ["limits": ["hugepages-2Mi": "2Mi", "cpu": "1"]],
        ]
        let pod: Object = PodBuilder.pod("p", more: ["initContainers": [setup], "hostUsers": true])
        let pages: String = "spec.initContainers[0].resources.limits.hugepages-2Mi"
        #expect(UnsupportedFields.of(pod, isolation: .containers) == [pages])
        let more: [String] = UnsupportedFields.of(pod, isolation: .namespaces)
        #expect(more == [pages, "spec.initContainers[0].resources.limits.cpu"])
    }

    @Test(arguments: ["Memory", "memory", "HugePages-2Mi"])
    func onlyKnownMediaAreAccepted(medium: String) {
        let volume: JSON = ["name": "v", "emptyDir": ["medium": .string(medium)]]
        let pod: Object = PodBuilder.pod("p", more: ["volumes": [volume]])
        let field: [String] = ["spec.volumes[0].emptyDir.medium"]
        #expect(
            UnsupportedFields.of(pod, isolation: .containers) == (medium == "Memory" ? [] : field))
        #expect(UnsupportedFields.of(pod, isolation: .unprivileged) == field)
    }

    @Test func unsafePodsAreRejected() {
        let cases: [String: JSON] = [
            "UnsupportedField": ["hostUsers": false],
            "SysctlForbidden": ["securityContext": ["sysctls": [["name": "kernel.msgmax"]]]],
        ]
        for (reason, spec) in cases {
            let pod: Object = PodBuilder.pod("p", more: spec)
            #expect(
                PodAdmission.rejection(pod, isolation: .containers)?.reason == reason)
            #expect(PodAdmission.rejection(pod, isolation: .namespaces) == nil)
        }
    }

    @Test func tokensAreRenewedAndOutlastAnOutage() async {
        let calls: Locked<Int64> = Locked(0)
        let tokens = ServiceAccountTokens { _, _ in
            let call: Int64 = calls.withLock { count in
                count += 1
                return count
            }
            guard call <= 2 else { throw RuntimeError("Unavailable", "down") }
            let expiry: JSON = .string(WallTime(seconds: call * 1_000).rfc3339)
            return ["status": ["token": .string("t\(call)"), "expirationTimestamp": expiry]]
        }
        let volume: JSON = ["projected": ["sources": [["serviceAccountToken": ["path": "t"]]]]]
        let pod: Object = PodBuilder.pod("p", more: ["volumes": [volume]])
        var seen: [String?] = []
        for second: Int64 in [0, 799, 800, 1_999, 2_000] {
            seen.append(
                try? await tokens.current(for: pod, now: WallTime(seconds: second)).values.first)
        }
        #expect(seen == ["t1", "t1", "t2", "t2", nil])
    }
}
