import Basics
import HTTP
import NIOCore
import NIOPosix
import Testing

@Suite(.timeLimit(.minutes(2)))
struct NodeSorterTests {
    /// Answers with the loop that serves the request, the caller and the size of the body.
    private struct Place: HTTPHandler {
        let nodeLoop: any EventLoop

        func handle(
            _ head: HTTPRequestHead, _ stream: any HTTPServerStream
        ) -> any HTTPRequestReceiver {
            let place = nodeLoop.inEventLoop ? "nodes" : "users"
            return AsyncHTTPHandler(bodyBytesMax: 1 << 20) { request, writer in
                let line = "\(place) \(head.peer?.commonName ?? "nobody") "
                writer.respond(status: 200, body: Bytes(line.utf8) + request.body)
            }.handle(head, stream)
        }
    }

    @Test func `Nodes and tunnels are served on their own loops, and otherwise alike`()
        async throws
    {
        let pki = try TestPKI()
        let users = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let nodes = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let isOnNodeLoop = Signal<Bool>()
        let server = try await HTTPServer.start(
            host: "127.0.0.1", port: 0, tls: pki.serverOptions(.optional), group: users,
            nodeGroup: nodes, handler: Place(nodeLoop: nodes.next()),
            onTunnel: { _, _ in isOnNodeLoop.send(nodes.next().inEventLoop) })
        let body = Bytes((0..<300_000).map { UInt8($0 % 251) })
        for (name, isFromNode, line) in [
            ("a", true, "nodes a "), ("a", false, "users a "), (nil, true, "nodes nobody "),
        ] {
            var tls = try name.map { try pki.clientOptions($0) } ?? pki.clientOptions()
            tls.isFromNode = isFromNode
            let client = try await HTTPClientConnection.connect(
                host: "127.0.0.1", port: server.port, tls: tls, group: users)
            let answer = try await client.request(
                HTTPClientRequest(method: "POST", target: "/"), body: body)
            #expect(answer.body == Bytes(line.utf8) + body)
            client.close()
        }
        let tunnel = try await HTTPTunnel.serve(
            host: "127.0.0.1", port: server.port, tls: try pki.clientOptions("a"), group: users,
            handler: describing)
        #expect(await isOnNodeLoop.wait())
        await server.stop()
        await tunnel.waitUntilClosed()
        try await users.shutdownGracefully()
        try await nodes.shutdownGracefully()
    }
}
