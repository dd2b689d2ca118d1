import Basics
import Documents
import HTTP
import KubernetesClient
import NIOCore
import NIOPosix
import Testing

@Suite(.timeLimit(.minutes(2))) struct KubernetesClientTests {
    @Test(arguments: [
        (403, #"{"message":"no"}"#, "no"), (502, "<html>", "HTTP status 502"),
        (200, "<html>", "HTTP status 200"),
    ])
    func `Only a success with JSON is an answer`(status: Int, body: String, message: String) async {
        let client = KubernetesClient { _, _ in
            HTTPClientResponse(status: status, headers: [:], body: Bytes(body.utf8), trailers: [:])
        }
        let refusal = await #expect(throws: KubernetesClient.Refusal.self) {
            try await client.call("GET", "/api")
        }
        #expect(refusal?.status == status && refusal?.description == message)
    }

    @Test func `A call ends at its deadline, and the connection serves the next`() async throws {
        let handler = AsyncHTTPHandler(bodyBytesMax: 1 << 20) { request, writer in
            if request.head.path == "/silent" { try? await Task.sleep(for: .seconds(60)) }
            writer.respond(status: 201, body: request.body)
        }
        let group = MultiThreadedEventLoopGroup.singleton
        var limits = HTTPLimits()
        limits.drainSeconds = 0
        let server = try await HTTPServer.start(
            host: "127.0.0.1", port: 0, tls: nil, group: group, limits: limits, handler: handler)
        let connection = try await HTTPClientConnection.connect(
            host: "127.0.0.1", port: server.port, group: group)
        await #expect(throws: HTTPError.self) {
            try await KubernetesClient(connection, within: .milliseconds(50)).call("GET", "/silent")
        }
        let echo = try await KubernetesClient(connection, within: .seconds(60))
            .call("POST", "/echo", body: Bytes("[1]".utf8))
        #expect(echo == [1])
        connection.close()
        await server.stop()
    }
}
