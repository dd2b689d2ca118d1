import Audit
import Basics
import Documents
import Foundation
import HTTP
import Host
import Kinds
import Objects
import Store
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(2)))
struct HistoryCallTests {
    private let nobody = PeerIdentity(commonName: "nobody", organizations: [])

    private func secret(_ value: JSON) -> JSON {
        ["apiVersion": "v1", "kind": "Secret", "metadata": ["name": "s"], "data": ["k": value]]
    }

    /// The search reads through short runs of other commits, and skips long ones.
    @Test func changesListsEveryWriteWhateverLiesBetween() async throws {
        let cluster = try await TestCluster()
        var random = SeededRandom(seed: 1)
        let names = (0..<40).map { "spaced-\($0)-apart" }
        for name in names {
            try await cluster.create(TestCluster.configMaps, TestCluster.configMap(name))
            for _ in 0..<random.below(20) {
                _ = try await cluster.store.commit(
                    CommitRequest(mutations: [.put(key: [1], value: [], lease: 0)]))
            }
        }
        let answer = await cluster.ask("GET", "/martlet/v1/changes?namespace=default&limit=100")
        let objects = (answer.json["items"]?.elements ?? []).flatMap {
            $0["objects"]?.elements ?? []
        }
        let listed = objects.compactMap { $0["name"]?.stringValue }.filter {
            $0.hasPrefix("spaced")
        }
        #expect(listed.sorted() == names.sorted())
    }

    @Test func callsAreAuditedAsTheRequestsThatTheyStandFor() async throws {
        let folder = NSTemporaryDirectory() + UUID().uuidString
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let policy = try AuditPolicy([
            "apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"],
            "rules": [
                ["level": "Metadata", "resources": [["resources": ["secrets"]]]],
                ["level": "Request", "verbs": ["create", "update", "patch", "delete"]],
            ],
        ])
        let log = try AuditLog(
            path: folder + "/log", policy: policy, bytesMax: 1 << 20, backups: 1, log: .silent)
        let cluster = try await TestCluster(auditLog: log)
        var events: [JSON] = []
        func logged(
            _ method: String, _ call: String, _ body: JSON? = nil,
            as peer: PeerIdentity = TestCluster.admin
        ) async throws -> [String] {
            _ = await cluster.ask(method, "/martlet/v1/" + call, body, peer: peer)
            let known = events.count
            events = try Files.read(folder + "/log").split(separator: 0x0a).map {
                try JSON.parse(Bytes($0))
            }
            return events[known...].map { event in
                let parts = [
                    event["verb"], event.path("objectRef", "resource"),
                    event.path("objectRef", "name"), event.path("responseStatus", "code"),
                ]
                return parts.compactMap { $0?.stringValue ?? $0?.description }
                    .joined(separator: " ")
            }
        }
        let map: JSON = ["apiVersion": "v1", "kind": "ConfigMap", "metadata": ["name": "c"]]
        func list(_ items: JSON...) -> JSON { ["kind": "List", "items": .array(items)] }
        let start = cluster.store.revision
        #expect(
            try await logged("POST", "apply", list(secret("YQ=="), map)) == [
                "create secrets s 201", "create configmaps c 201",
            ])
        #expect(events.map { $0["requestObject"]?["kind"] } == [nil, "ConfigMap"])
        #expect(events[0].path("annotations", "history.martlet/revisions") != nil)
        #expect(
            try await logged("POST", "apply", secret("Yg==")) == [
                "patch secrets s 200", "get secrets s 200",
            ])
        let name = "?resource=secret&name=s"
        #expect(try await logged("GET", "history" + name) == ["get secrets s 200"])
        #expect(try await logged("GET", "history" + name, as: nobody) == ["get secrets s 403"])
        #expect(events.last?.path("annotations", "authorization.k8s.io/decision") == "forbid")
        #expect(try await logged("POST", "apply", map, as: nobody) == ["patch configmaps c 403"])
        #expect(events.last?["requestObject"] == nil)
        #expect(
            try await logged("GET", "diff?from=\(start)&showSecrets=true") == [
                "list secrets 200", "get secrets s 200",
            ])
        #expect(
            try await logged("POST", "undo" + name) == [
                "get secrets s 200", "update secrets s 200",
            ])
        #expect(try await logged("GET", "changes?namespace=default").contains("list secrets 200"))
        let rewind = "rewind?namespace=default&prune=true&dryRun=true&to=\(start)"
        #expect(
            try await logged("POST", rewind).filter { $0.hasPrefix("delete") } == [
                "delete configmaps c 200", "delete secrets s 200",
            ])
        var broken = map
        broken["data"] = ["a b": "c"]
        #expect(
            try await logged("POST", "apply", list(secret("Yw=="), broken)) == [
                "patch secrets s 422", "get secrets s 422", "patch configmaps c 422",
            ])
    }

    @Test func aTenantsCallsWaitForEachOther() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.ask("GET", "/martlet/v1/revision", peer: nil).status == 401)
        #expect(await cluster.ask("GET", "/martlet/v1/other", peer: nobody).status == 404)
        let calls = (0..<20).map { _ in cluster.begin("GET", "/martlet/v1/revision", peer: nobody) }
        for call in calls { #expect(await call.answer().status == 200) }
    }

    @Test func anAnswerIsLimitedAsAWhole() async throws {
        let cluster = try await TestCluster()
        let start = cluster.store.revision
        let zeros = JSON.array(Array(repeating: 0, count: 350_000))
        for number in 1...4 {
            try await cluster.create(
                "/apis/apps/v1/namespaces/default/controllerrevisions",
                ["metadata": ["name": .string("r\(number)")], "revision": 1, "data": ["a": zeros]])
        }
        let diff = await cluster.ask("GET", "/martlet/v1/diff?namespace=default&from=\(start)").json
        #expect(diff["items"]?.elements.count == 3)
        #expect(diff["notes"] == ["only the first 3 objects are shown"])
    }

    @Test func anUndoIsLimitedAsAWhole() async throws {
        let cluster = try await TestCluster()
        let zeros = JSON.array(Array(repeating: 0, count: 700_000))
        let keys = (1...6).map { ResourceKind.configMap.key(namespace: "default", name: "m\($0)") }
        let puts: [CommitRequest.Mutation] = keys.enumerated().map { index, key in
            let metadata: JSON = ["name": .string("m\(index + 1)"), "namespace": "default"]
            return .put(
                key: key, value: StoredValue.encode(["metadata": metadata, "data": zeros]), lease: 0
            )
        }
        _ = try await cluster.store.commit(CommitRequest(mutations: puts))
        let start = cluster.store.revision
        _ = try await cluster.store.commit(CommitRequest(mutations: keys.map { .delete(key: $0) }))
        let answer = await cluster.ask("POST", "/martlet/v1/rewind?namespace=default&to=\(start)")
        #expect(answer.status == 413 && answer.text.contains("--exclude"))
        #expect(await cluster.ask("GET", TestCluster.configMaps + "/m1").status == 404)
    }

    @Test(arguments: [false, true])
    func anUndoReturnsFieldsToTheirManager(toRevision: Bool) async throws {
        let cluster = try await TestCluster()
        func apply(_ data: JSON, as manager: String = "deployer") async -> TestCluster.Answer {
            await cluster.ask(
                "PATCH", TestCluster.configMaps + "/c?fieldManager=" + manager,
                ["apiVersion": "v1", "kind": "ConfigMap", "metadata": ["name": "c"], "data": data],
                type: "application/apply-patch+yaml")
        }
        _ = await apply(["own": "x"], as: "other")
        _ = await apply(["a": "one", "old": "x"])
        let target = toRevision ? "&toRevision=\(cluster.store.revision)" : ""
        _ = await apply(["a": "two"])
        let undo = await cluster.ask("POST", "/martlet/v1/undo?resource=cm&name=c" + target)
        #expect(undo.status == 200)
        #expect(await apply(["a": "three"]).json["data"] == ["own": "x", "a": "three"])
    }

    @Test func aDiffNamesTheKindsWhoseDefinitionIsGone() async throws {
        let cluster = try await TestCluster()
        let keys = [
            ResourceKind.customResourceDefinition.key(namespace: "", name: "hats.gone.example"),
            Bytes("/registry/gone.example/hats/default/bowler".utf8),
        ]
        let value = StoredValue.encode(["metadata": ["name": "hats.gone.example"]])
        _ = try await cluster.store.commit(
            CommitRequest(mutations: keys.map { .put(key: $0, value: value, lease: 0) }))
        let start = cluster.store.revision
        _ = try await cluster.store.commit(CommitRequest(mutations: keys.map { .delete(key: $0) }))
        for (namespace, isNamed) in [("default", true), ("kube-system", false)] {
            let diff = await cluster.ask(
                "GET", "/martlet/v1/diff?namespace=\(namespace)&from=\(start)")
            #expect(diff.text.contains("hats.gone.example are left out") == isNamed)
        }
    }
}
