import APIServer
import Basics
import Documents
import HTTP
import Journal
import RBAC
import Store
import TestSupport
import Testing

/// The value `stale` ended more than five minutes ago, `fresh` since then, and `present` has not.
@Suite(.timeLimit(.minutes(5))) struct PastValueTests {
    private static let maps = TestCluster.configMaps
    private let cluster: TestCluster
    private let ann = PeerIdentity(commonName: "ann", organizations: [])
    /// The revisions at which the ConfigMaps had the stale and the fresh values.
    private let old: Int64
    private let recent: Int64

    init() async throws {
        let cluster = try await TestCluster()
        try await BootstrapPolicy.install(cluster.server.pipeline, withControllerRoles: false)
        func map(_ name: String, _ value: JSON) -> JSON {
            TestCluster.configMap(name, [:], ["k": value])
        }
        for name in ["edited", "gone"] { try await cluster.create(Self.maps, map(name, "stale")) }
        try await cluster.create(Self.maps, map("kept", "present"))
        old = cluster.store.revision
        _ = await cluster.ask("PUT", Self.maps + "/edited", map("edited", "fresh"))
        _ = await cluster.ask("DELETE", Self.maps + "/gone")
        recent = cluster.store.revision
        cluster.historyTime.withLock { $0 = WallTime.now().adding(seconds: RecentPast.seconds) }
        _ = await cluster.ask("PUT", Self.maps + "/edited", map("edited", "present"))
        self.cluster = cluster
        for role in ["edit", "view"] { try await bind("system:aggregate-to-" + role) }
    }

    private func bind(_ role: String, in namespace: String? = "default") async throws {
        let place = namespace.map { "namespaces/\($0)/rolebindings" } ?? "clusterrolebindings"
        try await cluster.create(
            "/apis/rbac.authorization.k8s.io/v1/" + place,
            [
                "metadata": ["generateName": "ann-"],
                "subjects": [["kind": "User", "name": "ann"]],
                "roleRef": ["kind": "ClusterRole", "name": .string(role)],
            ])
    }

    private func lists(at revision: Int64) -> [(method: String, target: String)] {
        let token: JSON = ["v": "meta.k8s.io/v1", "rv": .integer(revision), "start": "a"]
        let queries = [
            "resourceVersion=\(revision)&resourceVersionMatch=Exact",
            "resourceVersion=\(revision)&limit=9", "continue=" + Base64URL.encode(token.bytes()),
        ]
        return queries.flatMap {
            [("GET", "\(Self.maps)?\($0)"), ("DELETE", "\(Self.maps)?dryRun=All&\($0)")]
        }
    }

    @Test func anOldListIsGoneWithoutThePermission() async throws {
        for (method, target) in lists(at: old) + lists(at: recent - 1) {
            let answer = await cluster.ask(method, target, peer: ann)
            #expect(answer.status == 410 && answer.json["reason"] == "Expired", "\(target)")
            let next = answer.json.path("metadata", "continue")
            #expect((next != nil) == target.contains("continue="))
        }
        for (method, target) in lists(at: recent) {
            #expect(await cluster.ask(method, target, peer: ann).text.contains("fresh"))
        }
        try await bind("martlet:history-reader")
        for (method, target) in lists(at: old) {
            #expect(await cluster.ask(method, target, peer: ann).text.contains("stale"))
        }
    }

    @Test func thePermissionOfOneNamespaceReachesNoFurther() async throws {
        let rule: JSON = ["apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list"]]
        try await cluster.create(
            "/apis/rbac.authorization.k8s.io/v1/clusterroles",
            ["metadata": ["name": "reader"], "rules": [rule]])
        try await bind("reader", in: nil)
        try await bind("martlet:history-reader")
        let calls = [
            "/api/v1/configmaps?limit=9&resourceVersion=\(old)": 410,
            "/api/v1/namespaces?limit=9&resourceVersion=\(old)": 410,
            "/martlet/v1/export?at=\(old)": 403, "/martlet/v1/why?revision=\(old)": 403,
            "/martlet/v1/export": 200, "/martlet/v1/why?namespace=default&revision=\(old)": 200,
        ]
        for (target, status) in calls {
            #expect(await cluster.ask("GET", target, peer: ann).status == status, "\(target)")
        }
        try await bind("martlet:history-reader", in: nil)
        for target in calls.keys {
            #expect(await cluster.ask("GET", target, peer: ann).status == 200, "\(target)")
        }
    }

    @Test func aWatchFailsOnlyIfItHasMissedAnOldEvent() async throws {
        func first(after revision: Int64, _ selector: String = "") async -> JSON? {
            let target = "\(Self.maps)?watch=1&resourceVersion=\(revision)\(selector)"
            let watch = cluster.begin("GET", target, peer: ann)
            defer { watch.stop() }
            return await watch.events(1).first
        }
        let named = "&fieldSelector=metadata.name%3D"
        for (revision, selector) in [(old, ""), (recent - 1, ""), (old, named + "gone")] {
            let event = await first(after: revision, selector)
            #expect(event?["type"] == "ERROR" && event?.path("object", "code") == 410)
        }
        #expect(await first(after: recent)?["type"] == "MODIFIED")
        _ = await cluster.ask("DELETE", Self.maps + "/kept")
        #expect(await first(after: old, named + "kept")?["type"] == "DELETED")
        try await bind("martlet:history-reader")
        #expect(await first(after: old, named + "gone")?.path("object", "data", "k") == "stale")
    }

    @Test func historyCallsShowWhoChangedWhatButNoOldValue() async throws {
        let object = "?resource=configmap&name="
        let calls = [
            ("GET", "history\(object)edited"), ("GET", "history\(object)gone"),
            ("GET", "history\(object)edited&continue=\(old)"),
            ("GET", "diff?namespace=default&from=\(old)"),
            ("GET", "diff?namespace=default&from=1&to=\(old)"),
            ("POST", "undo\(object)gone&dryRun=true"),
            ("POST", "undo\(object)edited&dryRun=true&toRevision=\(old)"),
            ("POST", "rewind?namespace=default&dryRun=true&to=\(old)"),
        ]
        func ask(_ method: String, _ call: String) async -> TestCluster.Answer {
            await cluster.ask(method, "/martlet/v1/" + call, peer: ann)
        }
        for (method, call) in calls {
            let text = await ask(method, call).text
            #expect(text.contains("data.k") && text.contains("history-reader"), "\(call): \(text)")
            #expect(!text.contains("stale"), "\(call)")
        }
        #expect(await ask("GET", "history\(object)kept").text.contains("present"))
        #expect(await ask("GET", "history\(object)edited").text.contains("fresh"))
        #expect(await ask("POST", "undo\(object)edited&dryRun=true").text.contains("fresh"))
        #expect(await ask("GET", "why?namespace=default&revision=\(old)").status == 403)
        #expect(await ask("GET", "why?namespace=default&revision=\(recent)").status == 200)
        try await bind("martlet:history-reader")
        for (method, call) in calls {
            #expect(await ask(method, call).text.contains("stale"), "\(call)")
        }
    }

    @Test func anEditorsUndoRestoresWhatItsPreviewHides() async throws {
        let call = "/martlet/v1/rewind?namespace=default&to=\(old)"
        let preview = await cluster.ask("POST", call + "&dryRun=true", peer: ann).json
        let plan = try #require(preview["plan"]?.stringValue)
        #expect(await cluster.ask("POST", call + "&plan=" + plan, peer: ann).status == 200)
        for name in ["/edited", "/gone"] {
            #expect(await cluster.ask("GET", Self.maps + name).json["data"] == ["k": "stale"])
        }
    }
}
