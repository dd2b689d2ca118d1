import APIServer
import Basics
import Documents
import HTTP
import Identity
import NIOCore
import ObjectCache
import Objects
import PortRoutes
import RBAC
import TestSupport
import Testing

/// What is decided from a request's head, and what its body may cost.
@Suite(.timeLimit(.minutes(2))) struct EntranceTests {
    private struct Upload {
        let stream: TestStream
        let receiver: any HTTPRequestReceiver

        var status: Int { get async { await stream.answer().status } }

        func pad(_ count: Int) { receiver.receive(ByteBuffer(repeating: 0x20, count: count)) }

        func finish(_ name: String) async -> Int {
            receiver.receive(ByteBuffer(bytes: TestCluster.configMap(name).bytes()))
            receiver.receiveEnd()
            return await status
        }
    }

    private static let ann = PeerIdentity(commonName: "ann", organizations: [])

    private let cluster: TestCluster
    private let server: APIServer
    private let handler: any HTTPHandler
    private let isRevoked = Locked(false)
    private var users: ClaimPool { server.bodyPools.users }
    private var strangers: ClaimPool { server.bodyPools.strangers }

    init() async throws {
        cluster = try await TestCluster()
        var options = APIServer.Options()
        options.bodyMemoryBytes = 8 << 20
        server = APIServer(store: cluster.store, cache: cluster.server.cache, options: options)
        var services = PortServices()
        services.isRevoked = { [isRevoked] _ in isRevoked.withLock { $0 } }
        services.routes.append { head in
            guard head.path.hasPrefix("/own/") else { return nil }
            var route = PortRoute(bodyBytesMax: 100_000) { _, _, writer in
                writer.respond(status: 202)
            }
            route.refusalHeaders = ["x-own": "yes"]
            if head.path == "/own/users" { route.authentication = .required }
            route.authorize = { user throws(APIError) in
                if user.name == "ann" { throw .forbidden("not for ann") }
            }
            return route
        }
        handler = server.handler(with: services)
    }

    private func begin(
        _ path: String = TestCluster.configMaps, query: String = "", length: Int? = nil,
        peer: PeerIdentity? = TestCluster.admin, token: String? = nil
    ) -> Upload {
        var head = HTTPRequestHead(method: "POST", path: path, query: query, peer: peer)
        head.headers["content-type"] = "application/json"
        head.headers["content-length"] = length.map { String($0) }
        head.headers["authorization"] = token.map { "Bearer " + $0 }
        let stream = TestStream()
        return Upload(stream: stream, receiver: handler.handle(head, stream))
    }

    private func until(_ condition: () -> Bool) async throws {
        while !condition() { try await Task.sleep(for: .milliseconds(2)) }
    }

    @Test(arguments: [nil, 5000]) func refusalsNeedNoBody(length: Int?) async {
        #expect(await begin(length: length, peer: nil).status == 403)
        #expect(await begin(length: length, peer: nil, token: "wrong").status == 401)
        #expect(await begin(length: length, peer: Self.ann).status == 403)
        #expect(await begin("/martlet/v1/apply", length: length, peer: nil).status == 401)
        #expect(await begin("/own/users", length: length, peer: nil).status == 401)
        let own = await begin("/own/all", length: length, peer: Self.ann).stream.answer()
        #expect(own.status == 403 && own.headers["x-own"] == "yes")
        #expect(users.usedBytes + strangers.usedBytes == 0)
    }

    @Test func sizeIsCheckedAfterPermission() async {
        #expect(await begin(length: .max).status == 413)
        #expect(await begin(length: .max, peer: nil).status == 403)
        #expect(await begin("/own/all", length: 100_001).status == 413)
        let endless = begin()
        for _ in 0..<4 { endless.pad(1 << 20) }
        #expect(await endless.status == 413 && users.usedBytes == 0)
    }

    @Test(arguments: [nil, 1 << 20]) func stalledUploadsMakeRoom(length: Int?) async {
        let advancing = begin()
        let stalled = (0..<40).map { _ in
            let upload = begin(length: length)
            upload.pad(500_000)
            advancing.pad(20_000)
            return upload
        }
        let evicted = await stalled[0].stream.answer()
        #expect(evicted.status == 429 && evicted.headers["retry-after"] == "1")
        #expect(await begin().finish("new") == 201)
        #expect(await advancing.finish("advancing") == 201)
        for upload in stalled { upload.receiver.cancelled() }
        #expect(users.usedBytes == 0)
    }

    @Test func strangersAndRestoresHaveTheirOwnPools() async throws {
        let restore = begin("/martlet/v1/restore", length: 100 << 20)
        let stalled = (0..<30).map { _ in begin("/own/all", length: 100_000, peer: nil) }
        try await until { stalled.count { $0.stream.hasEnded } == 20 }
        #expect(users.usedBytes == 0 && !restore.stream.hasEnded)
        #expect(await begin("/own/all", peer: nil, token: "wrong").finish("a") == 202)
        for upload in stalled + [restore] { upload.receiver.cancelled() }
        try await until { strangers.usedBytes == 0 }
    }

    @Test func aTimeoutCoversTheBody() async throws {
        #expect(await begin(query: "timeout=10ms", length: 9).status == 504)
        try await until { users.usedBytes == 0 }
    }

    @Test func accessThatEndsDuringAnUploadEndsTheUpload() async throws {
        let rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default"
        let rule: JSON = ["apiGroups": [""], "resources": ["configmaps"], "verbs": ["create"]]
        try await cluster.create(rbac + "/roles", ["metadata": ["name": "r"], "rules": [rule]])
        try await cluster.create(
            rbac + "/rolebindings",
            [
                "metadata": ["name": "r"], "roleRef": ["kind": "Role", "name": "r"],
                "subjects": [["kind": "User", "name": "ann"]],
            ])
        let (kept, unbound) = (
            begin(length: 1 << 20, peer: Self.ann), begin(length: 1 << 20, peer: Self.ann)
        )
        let revoked = begin()
        try await until { users.usedBytes > 2 << 20 }
        // A decision holds for one second.
        try await Task.sleep(for: .seconds(1))
        #expect(await kept.finish("a") == 201)
        _ = await cluster.ask("DELETE", rbac + "/rolebindings/r")
        try await server.cache.synchronize(RBACPolicy.kinds, .current)
        #expect(await unbound.finish("b") == 403)
        isRevoked.withLock { $0 = true }
        #expect(await revoked.finish("c") == 401)
    }
}
