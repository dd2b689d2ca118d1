import EtcdAPI
import HTTP
import Keyspace
import NIOPosix
import TestSupport
import Testing

/// Headers of the JSON gateway that reach the methods behind it.
@Suite(.timeLimit(.minutes(10)))
struct GatewayMetadataTests {
    private static let user = bytes("b")

    private func status(_ port: Int, _ headers: HTTPHeaders) async throws -> Int {
        let client = try await HTTPClientConnection.connect(
            host: "127.0.0.1", port: port, group: MultiThreadedEventLoopGroup.singleton)
        defer { client.close() }
        let request = HTTPClientRequest(
            method: "POST", target: "/v3/kv/range", headers: headers)
        return try await client.request(request, body: bytes("{\"key\":\"Yg==\"}")).status
    }

    @Test func `A token comes in any header that grpc-gateway hands on`() async throws {
        let tokens = TokenTable()
        try await withServedStore(tokens: tokens) { store, port in
            store.enableAuth(user: Self.user)
            let token = try #require(tokens.issue(for: Self.user, store.keyspace.auth.state))
            for name in ["Authorization", "Grpc-Metadata-Authorization", "Grpc-Metadata-Token"] {
                #expect(try await status(port, HTTPHeaders([(name, token)])) == 200, "\(name)")
            }
            #expect(try await status(port, ["Token": token]) == 400)
        }
    }

    @Test func `So does the wish to have a leader`() async throws {
        try await withServedStore { store, port in
            store.leaderID = 0
            let served = try await status(port, [:])
            let refused = try await status(port, ["Grpc-Metadata-Hasleader": "true"])
            #expect((served, refused) == (200, 503))
        }
    }
}
