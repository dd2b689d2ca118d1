import HTTP
import NIOPosix
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(1)))
struct GatewayPathTests {
    /// Clients take an answer with a lower term than they have heard of for one that lags.
    @Test(arguments: ["/v3/", "/v3beta/"])
    func `An answer has the term of the moment, under the old path too`(prefix: String) async throws
    {
        try await withServedStore { store, port in
            let client = try await HTTPClientConnection.connect(
                host: "127.0.0.1", port: port, group: MultiThreadedEventLoopGroup.singleton)
            defer { client.close() }
            for term in [2, 3, 4] as [UInt64] {
                store.term = term
                let response = try await client.request(
                    HTTPClientRequest(method: "POST", target: prefix + "kv/range"),
                    body: bytes(#"{"key":"YQ=="}"#))
                #expect(response.status == 200)
                let text = String(decoding: response.body, as: UTF8.self)
                #expect(text.contains(#""raft_term":"\#(term)""#))
            }
        }
    }
}
