import APIServer
import Basics
import Documents
import HTTP
import Kinds
import NIOCore
import ObjectCache
import Objects
import RBAC
import TestSupport
import Testing
import Tokens

/// Remembered plans against requests that are checked anew, on the same store and cache.
@Suite struct RequestPlanTests {
    private static let namespace = "/api/v1/namespaces/default"
    private static let rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default"

    /// `isAtOnce` tells that the answer was there when the request had been read.
    private func ask(_ handler: any HTTPHandler, _ head: HTTPRequestHead, _ body: JSON?) async -> (
        answer: TestCluster.Answer, isAtOnce: Bool
    ) {
        let stream = TestStream()
        let receiver = handler.handle(head, stream)
        if let body { receiver.receive(ByteBuffer(bytes: body.bytes())) }
        receiver.receiveEnd()
        let isAtOnce = stream.hasEnded
        return (await stream.answer(), isAtOnce)
    }

    /// One for the account, and one that is also bound to a Secret.
    private func renewTokens(_ cluster: TestCluster) async throws -> [String] {
        _ = await cluster.ask(
            "POST", Self.namespace + "/serviceaccounts", ["metadata": ["name": "app"]])
        _ = await cluster.ask("POST", Self.namespace + "/secrets", ["metadata": ["name": "s"]])
        var tokens: [String] = []
        let bound: JSON = ["boundObjectRef": ["kind": "Secret", "apiVersion": "v1", "name": "s"]]
        for spec: JSON in [[:], bound] {
            let issued = try await cluster.create(
                Self.namespace + "/serviceaccounts/app/token", ["spec": spec])
            tokens.append(try #require(issued.path("status", "token")?.stringValue))
        }
        return tokens
    }

    private func grant(_ cluster: TestCluster, _ random: inout SeededRandom) async throws {
        var rule: JSON = ["apiGroups": [""], "resources": ["configmaps"]]
        if random.chance(1, in: 2) { rule["resources"] = ["configmaps", "pods/status"] }
        rule["verbs"] =
            ([["*"], ["*"], ["get"], ["list"], ["patch", "create"]] as [JSON])[random.below(5)]
        rule["resourceNames"] = ([[], [], [], ["a"], [""]] as [JSON])[random.below(5)]
        _ = await cluster.ask("DELETE", Self.rbac + "/roles/r")
        try await cluster.create(
            Self.rbac + "/roles", ["metadata": ["name": "r"], "rules": [rule]])
    }

    private func request(_ tokens: [String], _ random: inout SeededRandom) -> (
        HTTPRequestHead, JSON?
    ) {
        func pick(_ all: String...) -> String { all[random.below(all.count)] }
        let method = pick("GET", "GET", "GET", "POST", "PUT", "PATCH")
        let name = pick("a", "a", "b", "b", "missing", "%61", "a/", "a/status")
        let collection = pick(
            TestCluster.configMaps, TestCluster.configMaps, TestCluster.configMaps,
            "/api/v1/namespaces/kube-system/configmaps", "/api/v1/configmaps",
            Self.namespace + "/endpoints")
        var head = HTTPRequestHead(
            method: method, path: method == "POST" ? collection : collection + "/" + name,
            query: method == "GET" ? "" : "dryRun=All")
        if method == "GET", random.chance(1, in: 3) {
            head.path = random.chance(1, in: 8) ? head.path : collection
            head.query =
                "labelSelector=" + pick("", "%21x", "x%3Dy", "%3D")
                + pick(
                    "", "", "&resourceVersion=0", "&resourceVersion=1&resourceVersionMatch=Exact",
                    "&limit=x", "&fieldSelector=metadata.name%3Da")
        }
        if method == "GET", head.query.isEmpty {
            head.query = pick("", "", "timeout=10m", "timeout=x", "resourceVersion=0")
            if random.chance(1, in: 2) {
                head.path =
                    pick(TestCluster.pods, TestCluster.pods, "/api/v1/namespaces")
                    + pick("/a", "/b", "/default", "//a")
                    + pick("", "/status", "/status", "/resize")
            }
        }
        head.headers["accept"] = pick(
            "", "", "application/vnd.kubernetes.protobuf", "application/yaml", "text/html")
        switch random.below(6) {
        case 0: head.peer = TestCluster.admin
        case 1:
            head.peer = PeerIdentity(commonName: "admin", organizations: [pick("team", "other")])
        case 2: head.headers["authorization"] = "Bearer " + tokens[random.below(tokens.count)]
        default:
            head.headers["authorization"] = "Bearer " + tokens[tokens.count - 1 - random.below(2)]
        }
        if random.chance(1, in: 12) { head.headers["impersonate-user"] = "nobody" }
        head.headers["content-type"] =
            method == "PATCH" ? "application/merge-patch+json" : "application/json"
        // Nothing changes, or it fails, so that the answers hold no fresh UID or time.
        return (head, method == "GET" ? nil : TestCluster.configMap("a"))
    }

    @Test func plansChangeNoAnswerWhileAccessChanges() async throws {
        let cluster = try await TestCluster()
        var options = APIServer.Options()
        options.tokenKey = cluster.tokenKey
        options.plansAccess = false
        let plain = APIServer(store: cluster.store, cache: cluster.server.cache, options: options)
        let (planned, full) = (cluster.server.handler, plain.handler)
        for name in ["a", "b"] {
            try await cluster.create(TestCluster.configMaps, TestCluster.configMap(name))
            try await cluster.create(TestCluster.pods, TestCluster.pod(name))
        }
        try await cluster.create(
            Self.rbac + "/rolebindings",
            [
                "metadata": ["name": "r"], "roleRef": ["kind": "Role", "name": "r"],
                "subjects": [
                    ["kind": "ServiceAccount", "name": "app", "namespace": "default"],
                    ["kind": "Group", "name": "team"],
                ],
            ])
        var random = SeededRandom(seed: 48)
        var tokens = try await renewTokens(cluster)
        var (atOnce, statuses) = (0, Set<Int>())
        for round in 0..<40 {
            switch round == 0 ? 0 : random.below(5) {
            case 0, 1: try await grant(cluster, &random)
            case 2: _ = await cluster.ask("DELETE", Self.namespace + "/secrets/s")
            case 3 where random.chance(1, in: 2):
                _ = await cluster.ask("DELETE", Self.namespace + "/serviceaccounts/app")
            default: tokens += try await renewTokens(cluster)
            }
            try await cluster.server.cache.synchronize(
                RBACPolicy.kinds + [.serviceAccount, .secret], .current)
            for _ in 0..<90 {
                let (head, body) = request(tokens, &random)
                let (one, isAtOnce) = await ask(planned, head, body)
                let (other, _) = await ask(full, head, body)
                try #require(one.status == other.status, "\(head) \(one.text) \(other.text)")
                statuses.insert(one.status)
                atOnce += isAtOnce && head.peer == nil ? 1 : 0
                if one.status == 201 { continue }
                try #require(one.text == other.text && one.headers == other.headers, "\(head)")
            }
        }
        #expect(atOnce > 10)
        #expect(statuses.isSuperset(of: [200, 400, 401, 403, 404, 406, 409, 410]))
    }

    @Test func getsNeedNoTask() async throws {
        let cluster = try await TestCluster()
        try await cluster.create(TestCluster.pods, TestCluster.pod("a"))
        for target in ["/a", "/a?timeout=10s", "/a/status", "/a?resourceVersion=0", "/%61"] {
            let stream = cluster.begin("GET", TestCluster.pods + target)
            #expect(stream.hasEnded, "\(target)")
            #expect(await stream.answer().json.path("metadata", "name") == "a")
        }
    }

    @Test func aStandingEndsWithItsToken() async throws {
        let cluster = try await TestCluster()
        let token = try await renewTokens(cluster)[0]
        let (tokens, now) = (cluster.server.access.tokens, WallTime.now())
        _ = try await tokens.authenticate(token, now: now)
        let standing = try #require(tokens.standing(token, now: now))
        for seconds: Int64 in [-7200, 0, 1800, 3601] {
            let time = now.adding(seconds: seconds)
            let isAccepted = (try? await tokens.authenticate(token, now: time)) != nil
            #expect(tokens.holds(standing, now: time) == isAccepted)
            #expect(isAccepted == (0...1800).contains(seconds))
        }
    }
}
