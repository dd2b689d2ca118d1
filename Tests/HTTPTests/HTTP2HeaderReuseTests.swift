import Basics
import HTTP
import Testing

@Suite(.timeLimit(.minutes(10)))
struct HTTP2HeaderReuseTests {
    @Test(arguments: [3_900, 4_096, 5_000, 12_000])
    func `A request after one with large headers keeps its own method and path`(
        size: Int
    ) async throws {
        try await withServer(describing) { server, group in
            let client = try await HTTPClientConnection.connect(
                host: "127.0.0.1", port: server.port, group: group)
            let read = HTTPClientRequest(method: "GET", target: "/keep")
            var large = HTTPClientRequest(method: "DELETE", target: "/other")
            large.headers = ["baggage": String(repeating: "a", count: size)]
            #expect(text(try await client.request(read).body).hasPrefix("GET /keep"))
            #expect(text(try await client.request(large).body).hasPrefix("DELETE /other"))
            #expect(text(try await client.request(read).body).hasPrefix("GET /keep"))
            client.close()
        }
    }
}
