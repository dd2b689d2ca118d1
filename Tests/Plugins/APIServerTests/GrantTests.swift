import APIServer
import Basics
import Documents
import HTTP
import Identity
import Kinds
import NIOCore
import Objects
import Pipeline
import RBAC
import TestSupport
import Testing
import Tokens

@Suite(.timeLimit(.minutes(5))) struct GrantTests {
    private struct Silent: HTTPHandler {
        func handle(_ head: HTTPRequestHead, _ stream: any HTTPServerStream)
            -> any HTTPRequestReceiver
        {
            IgnoringReceiver(stream)
        }
    }

    private static let rbac = "/apis/rbac.authorization.k8s.io/v1/"
    private let cluster: TestCluster

    init() async throws {
        cluster = try await TestCluster()
        let rule: JSON = ["apiGroups": [""], "resources": ["configmaps"], "verbs": ["*"]]
        try await cluster.create(
            Self.rbac + "clusterroles", ["metadata": ["name": "maps"], "rules": [rule]])
    }

    private func request(_ name: String) -> JSON {
        ["name": .string(name), "role": "maps", "namespaces": ["default"], "seconds": 3600]
    }

    private func grant(_ name: String) async throws -> String {
        let answer = await cluster.ask("POST", AccessGrant.path, request(name))
        return try #require(answer.json["token"]?.stringValue, "\(answer.text)")
    }

    /// The listing brings the cache up to date.
    private func revoke(_ name: String) async {
        _ = await cluster.ask("DELETE", AccessGrant.path + "?name=" + name)
        _ = await cluster.ask("GET", AccessGrant.path)
    }

    private func maps(_ token: String, query: String = "") -> TestStream {
        let stream = TestStream()
        let head = HTTPRequestHead(
            method: "GET", path: TestCluster.configMaps, query: query,
            headers: ["authorization": "Bearer " + token])
        cluster.server.handler.handle(head, stream).receiveEnd()
        return stream
    }

    @Test(arguments: 1...3 as ClosedRange<UInt64>)
    func noSequenceRevivesAToken(seed: UInt64) async throws {
        var random = SeededRandom(seed: seed)
        var tokens: [(user: String, text: String, isValid: Bool)] = []
        var saved: [JSON] = []
        for _ in 0..<20 {
            let user = Bool.random(using: &random) ? "ann" : "ann.b"
            switch Int.random(in: 0..<3, using: &random) {
            case 0:
                tokens.append((user, try await grant(user), true))
                let all = await cluster.ask("GET", Self.rbac + "clusterroles").json
                saved += all["items"]?.elements ?? []
            case 1:
                await revoke(user)
                tokens = tokens.map { ($0.user, $0.text, $0.isValid && $0.user != user) }
            default:
                for var record in saved {
                    record.set(nil, at: "metadata", "resourceVersion")
                    _ = await cluster.ask("POST", Self.rbac + "clusterroles", record)
                }
            }
            for token in tokens {
                let service = cluster.server.access.tokens
                let plain = try? await service.authenticate(token.text, now: .now()).user
                #expect(plain?.name == (token.isValid ? token.user : nil))
                #expect(service.standing(token.text, now: .now())?.user == plain)
                #expect(await maps(token.text).answer().status == (token.isValid ? 200 : 401))
            }
            let listed = await cluster.ask("GET", AccessGrant.path).json["items"]?.elements ?? []
            let active = listed.count { $0["state"] == "active" }
            #expect(active == tokens.count { $0.isValid })
        }
    }

    @Test func aGrantEndsWithItsTimeItsRecordAndItsCluster() throws {
        let (early, end) = (WallTime(seconds: 9), WallTime(seconds: 10))
        let grant = AccessGrant(
            user: "ann", role: "view", expiry: end, grantor: "bob", uid: "u1", cluster: "c1")
        var record = grant.record
        record.json.set("u1", at: "metadata", "uid")
        #expect(AccessGrant(record: record) == grant)
        #expect(grant.state(cluster: "c1", now: early) == .active)
        #expect(grant.state(cluster: "c1", now: end) == .expired)
        #expect(grant.state(cluster: "c2", now: early) == .endedByRestore)
        record.json.set("u2", at: "metadata", "uid")
        #expect(AccessGrant(record: record)?.state(cluster: "c1", now: early) == .revoked)
    }

    @Test func aBadRequestGrantsNothing() async {
        let faults: [(String, JSON?)] = [
            ("name", "system:kube-scheduler"), ("name", ""), ("role", "absent"), ("role", ""),
            ("seconds", .integer(.max)), ("seconds", 0), ("namespaces", nil), ("namespaces", [""]),
            ("namespaces", "default"), ("namespaces", ["default", "later"]), ("groups", ["a"]),
        ]
        for (key, value) in faults {
            var body = request("ann")
            body[key] = value
            let answer = await cluster.ask("POST", AccessGrant.path, body)
            #expect([400, 404].contains(answer.status), "\(body): \(answer.text)")
        }
        #expect(await cluster.ask("GET", AccessGrant.path).json["items"] == [])
    }

    @Test func aRevocationEndsOnlyItsOwnWatch() async throws {
        try await cluster.create(TestCluster.configMaps, TestCluster.configMap("first"))
        let ann = maps(try await grant("ann"), query: "watch=true")
        let bob = maps(try await grant("bob"), query: "watch=true")
        #expect(await ann.events(1).first?["type"] == "ADDED")
        await revoke("ann")
        #expect(await ann.answer().status == 200)
        try await cluster.create(TestCluster.configMaps, TestCluster.configMap("second"))
        #expect(await bob.events(2).count == 2)
        await revoke("bob")
        _ = await bob.answer()
    }

    @Test func aRemovedHostLosesItsWatchThroughTheGate() async {
        let isRevoked = Locked(false)
        var options = APIServer.Options()
        options.makeGate = { _ in Silent() }
        var services = PortServices()
        services.isRevoked = { _ in isRevoked.withLock { $0 } }
        let head = HTTPRequestHead(
            method: "POST", path: "/etcdserverpb.Watch/Watch",
            headers: ["content-type": "application/grpc"],
            peer: PeerIdentity(commonName: "system:node:a", organizations: ["system:nodes"]))
        let server = APIServer(store: cluster.store, cache: cluster.server.cache, options: options)
        let stream = TestStream()
        let receiver = server.handler(with: services).handle(head, stream)
        #expect(!stream.hasEnded)
        isRevoked.withLock { $0 = true }
        #expect(await stream.answer().body.isEmpty)
        receiver.cancelled()
    }
}
