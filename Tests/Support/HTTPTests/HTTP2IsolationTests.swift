import Basics
import Glibc
import HTTP
import NIOCore
import NIOPosix
import Testing

/// What happens to one stream leaves the others on its connection working.
@Suite(.timeLimit(.minutes(2)))
struct HTTP2IsolationTests {
    /// Never consumes a request body.
    private struct Routes: HTTPHandler {
        final class Receiver: HTTPRequestReceiver {
            var onEnd: () -> Void = {}
            func receive(_ bytes: ByteBuffer) {}
            func receiveEnd() { onEnd() }
            func cancelled() {}
        }

        func handle(
            _ head: HTTPRequestHead, _ stream: any HTTPServerStream
        ) -> any HTTPRequestReceiver {
            let receiver = Receiver()
            let body = ByteBuffer(repeating: 1, count: Int(head.query) ?? 0)
            switch head.path {
            case "/headers": stream.respond(status: 200, headers: oversized, body: body)
            case "/trailers":
                stream.respond(status: 200, headers: [:], body: body, trailers: oversized)
            case "/watch":
                stream.sendHead(status: 200, headers: [:])
                stream.send(body)
            default: receiver.onEnd = { stream.respond(status: 200, headers: [:], body: body) }
            }
            return receiver
        }
    }

    private static let oversized: HTTPHeaders = ["x-big": String(repeating: "a", count: 70_000)]

    private func withClient(_ body: (HTTPClientConnection) async throws -> Void) async throws {
        var limits = HTTPLimits()
        limits.streamWindowBytes = 100_000
        limits.connectionWindowBytes = 200_000
        limits.concurrentStreamsMax = .max
        limits.resetBurst = 250
        limits.resetsPerSecond = 1
        limits.writeTimeoutSeconds = 600
        try await withServer(limits: limits, Routes()) { server, group in
            let client = try await HTTPClientConnection.connect(
                host: "127.0.0.1", port: server.port, group: group, limits: limits)
            defer { client.close() }
            try await body(client)
            try await expectService(client)
        }
    }

    private func expectService(_ client: HTTPClientConnection) async throws {
        let request = HTTPClientRequest(method: "PUT", target: "/?90000")
        let response = try await client.request(request, body: Bytes(repeating: 0, count: 90_000))
        #expect(response.body.count == 90_000)
    }

    @Test func `Unread streams hold back only their own windows, in both directions`() async throws
    {
        try await withClient { client in
            var stalled: [HTTPStreamingResponse] = []
            let request = HTTPClientRequest(method: "PUT", target: "/watch?150000")
            for _ in 0..<10 {
                let body = Bytes(repeating: 0, count: 150_000)
                stalled.append(try await client.streaming(request, body: body))
            }
            try await expectService(client)
            for response in stalled { response.cancel() }
        }
    }

    @Test func `Thousands of watches can be cancelled at once`() async throws {
        try await withClient { client in
            var watches: [HTTPStreamingResponse] = []
            for _ in 0..<2300 {
                watches.append(try await client.streaming(HTTPClientRequest(target: "/watch")))
            }
            for watch in watches { watch.cancel() }
        }
    }

    @Test(arguments: ["/headers", "/headers?9", "/trailers?9", "/request"])
    func `Headers too large to send reset their stream`(target: String) async throws {
        try await withClient { client in
            var request = HTTPClientRequest(target: target)
            if target == "/request" { request.headers = Self.oversized }
            let error = await #expect(throws: HTTPError.self) {
                _ = try await client.request(request)
            }
            #expect(error?.code == .reset)
        }
    }

    private var echo: GRPCRouter {
        var router = GRPCRouter()
        router.unary("/test.Service/Echo") { message, _, reply in reply(message) }
        return router
    }

    private func call(_ channel: GRPCChannel, _ message: Bytes) -> Signal<Result<Bytes, GRPCStatus>>
    {
        let result = Signal<Result<Bytes, GRPCStatus>>()
        channel.unary("/test.Service/Echo", message) { result.send($0) }
        return result
    }

    @Test func `A channel redials when its stream ids run out, and fails no call`() async throws {
        try await withServer(echo) { server, group in
            var limits = HTTPLimits()
            limits.firstStreamID = .max - 4
            let channel = GRPCChannel(
                endpoints: [.init(host: "127.0.0.1", port: server.port)], tls: nil, group: group,
                limits: limits)
            defer { channel.close() }
            let calls = (0..<10).map { call(channel, [UInt8($0)]) }
            for (number, result) in calls.enumerated() {
                #expect(await result.wait() == .success([UInt8(number)]))
            }
        }
    }

    @Test func `A channel calls over a Unix socket, and names a missing one`() async throws {
        let path = "/tmp/martlet-grpc-\(getpid()).sock"
        let group = MultiThreadedEventLoopGroup.singleton
        let channel = GRPCChannel(endpoints: [.init(unixPath: path)], tls: nil, group: group)
        defer { channel.close() }
        let missing = "no server reached; \(path): connect: no such file or directory"
        #expect(await call(channel, [1]).wait() == .failure(GRPCStatus(.unavailable, missing)))
        let router = echo
        let listener = try await ServerBootstrap(group: group).childChannelInitializer { child in
            child.eventLoop.makeCompletedFuture {
                _ = try HTTP2ServerConnection(
                    channel: child, limits: HTTPLimits(), handler: router, log: .silent)
            }
        }.bind(unixDomainSocketPath: path).get()
        #expect(await call(channel, [2]).wait() == .success([2]))
        try await listener.close().get()
    }
}
