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

    /// Tasks of one loop run in the order of their deadlines.
    private func waitForRelease(on loop: any EventLoop) async throws {
        try await loop.flatSubmit { loop.scheduleTask(in: IdleBuffers.delay) {}.futureResult }.get()
    }

    @Test func `A node's connection works on after its buffers were released`() async throws {
        let pki = try TestPKI()
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let server = try await HTTPServer.start(
            host: "127.0.0.1", port: 0, tls: pki.serverOptions(.optional), group: group,
            nodeGroup: group, handler: Place(nodeLoop: group.next()))
        var tls = try pki.clientOptions("a")
        tls.isFromNode = true
        let client = try await HTTPClientConnection.connect(
            host: "127.0.0.1", port: server.port, tls: tls, group: group)
        for count in [300_000, 20_000] {
            let body = Bytes((0..<count).map { UInt8($0 % 251) })
            let answer = try await client.request(
                HTTPClientRequest(method: "POST", target: "/"), body: body)
            #expect(answer.body == Bytes("nodes a ".utf8) + body)
            if count > 20_000 { try await waitForRelease(on: group.next()) }
        }
        client.close()
        await server.stop()
        try await group.shutdownGracefully()
    }

    @Test func `A release empties the buffer of TLS, and not what was read from it`() async throws {
        final class Keeper: ChannelInboundHandler, Sendable {
            typealias InboundIn = ByteBuffer
            let kept = Locked(ByteBuffer())

            func channelRead(context: ChannelHandlerContext, data: NIOAny) {
                let buffer = unwrapInboundIn(data)
                kept.withLock { $0 = buffer }
                context.fireChannelRead(data)
            }
        }
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let (tls, reader) = (Keeper(), Keeper())
        let channel = try await DatagramBootstrap(group: group).bind(host: "127.0.0.1", port: 0)
            .get()
        try await channel.eventLoop.submit {
            try channel.pipeline.syncOperations.addHandlers(IdleBuffers.around(tls) + [reader])
            channel.pipeline.fireChannelRead(ByteBuffer(repeating: 7, count: 1 << 18))
        }.get()
        try await waitForRelease(on: channel.eventLoop)
        #expect(tls.kept.withLock { $0.getInteger(at: 1 << 17, as: UInt8.self) } == 0)
        #expect(reader.kept.withLock { $0 } == ByteBuffer(repeating: 7, count: 1 << 18))
        try await channel.close()
        try await group.shutdownGracefully()
    }
}
