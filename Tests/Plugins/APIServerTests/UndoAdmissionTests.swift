import Basics
import Documents
import Kinds
import Objects
import Store
import TestSupport
import Testing

/// What the writes of one undo or apply mean for each other's admission.
@Suite(.timeLimit(.minutes(2)))
struct UndoAdmissionTests {
    private let cluster: TestCluster
    private let home = "/api/v1/namespaces/default/"

    init() async throws { cluster = try await TestCluster() }

    private func rewind(to revision: Int64, prune: Bool = true) async -> TestCluster.Answer {
        await cluster.ask(
            "POST", "/martlet/v1/rewind?namespace=default&to=\(revision)&prune=\(prune)")
    }

    private func create(_ plural: String, _ name: String, _ rest: JSON = [:]) async throws {
        var json = rest
        json.set(.string(name), at: "metadata", "name")
        try await cluster.create(home + plural, json)
    }

    private func patch(_ path: String, _ json: JSON) async throws {
        let answer = await cluster.ask(
            "PATCH", home + path, json, type: "application/merge-patch+json")
        try #require(answer.status == 200, "\(answer.text)")
    }

    private func delete(_ path: String) async throws {
        try #require(await cluster.ask("DELETE", home + path).status == 200)
    }

    private func get(_ path: String) async -> JSON { await cluster.ask("GET", home + path).json }

    private func names(_ plural: String) async -> [String] {
        (await get(plural)["items"]?.elements ?? []).compactMap {
            $0.path("metadata", "name")?.stringValue
        }
    }

    /// Does the work of the quota controller.
    private func setUsed(_ used: JSON) async throws {
        try await patch("resourcequotas/q/status", ["status": ["used": used]])
    }

    private func service(port: Int64, address: String = "") -> JSON {
        [
            "spec": [
                "type": "NodePort", "clusterIP": .string(address),
                "ports": [["port": 80, "nodePort": .integer(port)]],
            ]
        ]
    }

    private func nodePort(_ name: String) async -> Int64? {
        await get("services/" + name).path("spec", "ports")?[0]?["nodePort"]?.intValue
    }

    @Test(arguments: [false, true])
    func aPrunedObjectMakesRoomInTheQuota(isCounted: Bool) async throws {
        try await create("resourcequotas", "q", ["spec": ["hard": ["secrets": "1"]]])
        try await create("secrets", "a")
        let start = cluster.store.revision
        try await delete("secrets/a")
        try await setUsed(["secrets": "0"])
        try await create("secrets", "b")
        if !isCounted { try await setUsed(.null) }
        #expect(await rewind(to: start, prune: false).message.contains("exceeded quota"))
        let answer = await rewind(to: start)
        #expect(answer.status == 200, "\(answer.text)")
        #expect(await names("secrets") == ["a"])
        #expect(await get("resourcequotas/q").path("status", "used", "secrets") == "1")
    }

    @Test func anObjectThatAFinalizerHoldsStillCounts() async throws {
        try await create("resourcequotas", "q", ["spec": ["hard": ["secrets": "1"]]])
        try await create("secrets", "a")
        let start = cluster.store.revision
        try await delete("secrets/a")
        try await setUsed(["secrets": "0"])
        try await create("secrets", "b", ["metadata": ["finalizers": ["example.com/hold"]]])
        #expect(await rewind(to: start).message.contains("counts until it is gone"))
        #expect(await names("secrets") == ["b"])
    }

    /// A pod can still come and hold it, and an undo can then revive it.
    @Test func aPrunedClaimStillCounts() async throws {
        let claim: JSON = [
            "spec": [
                "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]],
            ]
        ]
        try await create("resourcequotas", "q", ["spec": ["hard": ["requests.storage": "1Gi"]]])
        try await create("persistentvolumeclaims", "a", claim)
        let start = cluster.store.revision
        let key = ResourceKind.persistentVolumeClaim.key(namespace: "default", name: "a")
        _ = try await cluster.store.commit(CommitRequest(mutations: [.delete(key: key)]))
        try await setUsed(["requests.storage": "0"])
        try await create("persistentvolumeclaims", "b", claim)
        let answer = await rewind(to: start)
        #expect(answer.message.contains("counts until it is gone"), "\(answer.text)")
        #expect(await names("persistentvolumeclaims") == ["b"])
    }

    @Test func prunedLimitsDoNotApply() async throws {
        try await cluster.create(TestCluster.pods, TestCluster.pod("p"))
        let start = cluster.store.revision
        try await delete("pods/p")
        try await create("resourcequotas", "q", ["spec": ["hard": ["pods": "0"]]])
        let limit: JSON = ["type": "Container", "default": ["cpu": "1"]]
        try await create("limitranges", "l", ["spec": ["limits": [limit]]])
        let answer = await rewind(to: start)
        #expect(answer.status == 200, "\(answer.text)")
        #expect(await names("pods") == ["p"])
        #expect(await names("resourcequotas").isEmpty)
        let container = await get("pods/p").path("spec", "containers")?[0]
        #expect(container?.path("resources", "limits") == nil)
    }

    @Test(arguments: [false, true])
    func aPrunedServiceGivesBackItsAddressAndPort(prune: Bool) async throws {
        let wanted = service(port: 30010, address: "10.96.0.77")
        try await create("services", "a", wanted)
        let start = cluster.store.revision
        try await delete("services/a")
        try await create("services", "b", wanted)
        #expect(await rewind(to: start, prune: prune).status == 200)
        #expect(await (nodePort("a") == 30010) == prune)
        #expect(await (get("services/a").path("spec", "clusterIP") == "10.96.0.77") == prune)
        #expect(await nodePort("b") == (prune ? nil : 30010))
    }

    @Test func servicesSwapTheirPortsBack() async throws {
        try await create("services", "a", service(port: 30010))
        try await create("services", "b", service(port: 30011))
        let start = cluster.store.revision
        for (name, port) in [("a", 30012), ("b", 30010), ("a", 30011)] as [(String, Int64)] {
            let ports: JSON = [["port": 80, "nodePort": .integer(port)]]
            try await patch("services/" + name, ["spec": ["ports": ports]])
        }
        let answer = await rewind(to: start, prune: false)
        #expect(answer.status == 200, "\(answer.text)")
        #expect(await [nodePort("a"), nodePort("b")] == [30010, 30011])
    }

    @Test func aServiceThatCannotHaveItsEarlierPortKeepsItsOwn() async throws {
        try await create("services", "a", service(port: 30010))
        try await create("services", "b", service(port: 30011))
        let start = cluster.store.revision
        for (name, port) in [("a", 30012), ("b", 30010)] as [(String, Int64)] {
            let ports: JSON = [["port": 80, "nodePort": .integer(port)]]
            try await patch("services/" + name, ["spec": ["ports": ports]])
        }
        try await create("services", "newer", service(port: 30011))
        let answer = await rewind(to: start, prune: false)
        #expect(answer.status == 200 && answer.text.contains("other node ports"), "\(answer.text)")
        #expect(await [nodePort("a"), nodePort("b"), nodePort("newer")] == [30012, 30010, 30011])
    }

    @Test func aReplacedObjectIsCountedOnce() async throws {
        try await create("resourcequotas", "q", ["spec": ["hard": ["secrets": "1"]]])
        try await create("secrets", "a", ["immutable": true, "data": ["k": "YQ=="]])
        let start = cluster.store.revision
        try await delete("secrets/a")
        try await setUsed(["secrets": "0"])
        try await create("secrets", "a", ["immutable": true, "data": ["k": "Yg=="]])
        let answer = await rewind(to: start)
        #expect(answer.status == 200, "\(answer.text)")
        #expect(await get("secrets/a")["data"] == ["k": "YQ=="])
        #expect(await get("resourcequotas/q").path("status", "used", "secrets") == "1")
    }

    @Test(arguments: ["policy", "webhook"])
    func admissionRulesApplyOnlyAfterTheirAtomicApply(name: String) async throws {
        let rule: JSON = [
            "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"],
            "resources": ["secrets"],
        ]
        func object(_ kind: String, _ key: String, _ value: JSON) -> JSON {
            var json: JSON = [
                "apiVersion": "admissionregistration.k8s.io/v1", "kind": .string(kind),
                "metadata": ["name": "no"],
            ]
            json[key] = value
            return json
        }
        let policy: JSON = [
            "matchConstraints": ["resourceRules": [rule]], "validations": [["expression": "false"]],
        ]
        // The Service does not exist, so every call fails.
        let webhook: JSON = [
            "name": "no.example.com", "rules": [rule], "sideEffects": "None",
            "admissionReviewVersions": ["v1"],
            "clientConfig": ["service": ["namespace": "default", "name": "absent"]],
        ]
        let binding: JSON = ["policyName": "no", "validationActions": ["Deny"]]
        var items = [object("ValidatingWebhookConfiguration", "webhooks", [webhook])]
        if name == "policy" {
            items = [
                object("ValidatingAdmissionPolicy", "spec", policy),
                object("ValidatingAdmissionPolicyBinding", "spec", binding),
            ]
        }
        items.append(["apiVersion": "v1", "kind": "Secret", "metadata": ["name": "a"]])
        let answer = await cluster.ask(
            "POST", "/martlet/v1/apply", ["kind": "List", "items": .array(items)])
        #expect(answer.status == 200, "\(answer.text)")
        let later = await cluster.ask(
            "POST", "/martlet/v1/apply",
            ["apiVersion": "v1", "kind": "Secret", "metadata": ["name": "b"]])
        #expect(later.message.lowercased().contains(name), "\(later.text)")
        #expect(await names("secrets") == ["a"])
    }
}
