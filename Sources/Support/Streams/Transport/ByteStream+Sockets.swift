import Glibc
public import HTTP
public import NIOCore
import NIOPosix

extension ByteStream {
    /// Connects to an address of `host` that the rule allows.
    public static func connect(host: String, port: Int, rule: DialRule, group: any EventLoopGroup)
        async throws -> ByteStream
    {
        try await adopt(try await Sockets.connect(host: host, port: port, rule: rule, group: group))
    }

    /// Takes ownership of a connected socket.
    public static func adopt(socket: Int32, group: any EventLoopGroup) async throws -> ByteStream {
        try await adopt(try await Sockets.adopt(socket, group: group))
    }

    /// Two streams that are connected to each other.
    package static func pair(group: any EventLoopGroup) async throws -> (ByteStream, ByteStream) {
        let (channel, stream) = try await Sockets.pair(group: group)
        return (try await adopt(channel), stream)
    }

    /// Responds with 101 Switching Protocols and takes over the connection. With a `session`, the
    /// client gets a failure and its reason if the connection is closed before that session's end.
    public static func upgrade(
        _ writer: HTTPResponseWriter, headers: HTTPHeaders, session: SessionKind? = nil
    ) async throws -> ByteStream {
        var head: String = "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n"
        for field in headers where field.name != "connection" {
            head += "\(field.name): \(field.value)\r\n"
        }
        return try await writer.takeConnection { [head] channel in
            let stream = ByteStream()
            channel.writeAndFlush(ByteBuffer(string: head + "\r\n"), promise: nil)
            if let session {
                let tracker = SessionTracker(session, response: headers)
                try channel.pipeline.syncOperations.addHandler(
                    CutReporter(tracker, stream: stream, writer: writer))
            }
            try stream.install(on: channel)
            writer.onCancel { [weak stream] in stream?.close() }
            return stream
        }
    }

    private static func adopt(_ channel: any Channel) async throws -> ByteStream {
        let stream = ByteStream()
        try await channel.eventLoop.submit { try stream.install(on: channel) }.get()
        return stream
    }

    /// Becomes the end of the pipeline and starts reading; on the event loop.
    func install(on channel: any Channel) throws {
        guard channel.isActive else { throw Self.closed }
        attach(
            StreamTransport(
                send: { bytes, sent in channel.writeAndFlush(bytes).whenComplete { _ in sent() } },
                consumed: { _ in channel.read() },
                finish: { channel.close(promise: nil) },
                close: { channel.close(promise: nil) },
                endOutput: { channel.close(mode: .output, promise: nil) }))
        try channel.pipeline.syncOperations.addHandler(SocketReader(self))
        try channel.syncOptions?.setOption(.autoRead, value: true)
        channel.read()
    }
}

/// Makes channels that read nothing until a `ByteStream` is installed.
enum Sockets {
    static func connect(host: String, port: Int, rule: DialRule, group: any EventLoopGroup)
        async throws -> any Channel
    {
        guard (1...65535).contains(port) else { throw HTTPError(.connect, "invalid port \(port)") }
        let opened: EventLoopFuture<any Channel> = ClientBootstrap(group: group)
            .channelOption(.autoRead, value: false).channelInitializer(rule.enforce)
            .connect(addressOrName: host, port: port)
        let result: EventLoopPromise<any Channel> = opened.eventLoop.makePromise()
        opened.cascade(to: result)
        do {
            return try await result.value()
        } catch {
            opened.whenSuccess { $0.close(promise: nil) }
            throw HTTPError(connecting: "dial tcp \(host):\(port)", cause: error)
        }
    }

    static func adopt(_ socket: Int32, group: any EventLoopGroup) async throws -> any Channel {
        try await ClientBootstrap(group: group).channelOption(.autoRead, value: false)
            .withConnectedSocket(socket).get()
    }

    static func pair(group: any EventLoopGroup) async throws -> (any Channel, ByteStream) {
        var ends: [Int32] = [-1, -1]
        let type = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        guard unsafe socketpair(AF_UNIX, type, 0, &ends) == 0 else {
            throw IOError(errnoCode: errno, reason: "socketpair")
        }
        guard let stream = try? await ByteStream.adopt(socket: ends[0], group: group) else {
            close(ends[1])
            throw ByteStream.closed
        }
        return (try await adopt(ends[1], group: group), stream)
    }
}

extension EventLoopPromise where Value: Sendable {
    /// Waits for the result. Cancelling the task fails the promise.
    func value() async throws -> Value {
        try await withTaskCancellationHandler {
            try await futureResult.get()
        } onCancel: {
            fail(HTTPError(.cancelled, "request cancelled"))
        }
    }
}

private final class SocketReader: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = NIOAny

    private let stream: ByteStream

    init(_ stream: ByteStream) { self.stream = stream }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        stream.deliver(unwrapInboundIn(data))
    }

    func read(context: ChannelHandlerContext) {
        if stream.unconsumedBytes < HTTPLimits.streamHighWaterBytes { context.read() }
    }

    func channelInactive(context: ChannelHandlerContext) {
        if stream.isOpen { stream.setEnded(true) }
        stream.fail(ByteStream.closed)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }
}
