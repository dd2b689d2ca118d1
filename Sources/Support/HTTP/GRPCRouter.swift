public import Basics
import NIOCore

/// What a call says beside its messages; calls that say the same share it.
public final class GRPCContext: Sendable {
    public let path: String
    public let headers: HTTPHeaders
    public let peer: PeerIdentity?

    init(_ head: HTTPRequestHead) {
        path = head.path
        headers = head.headers
        peer = head.peer
    }

    /// How the client compresses messages, where it does.
    var encoding: String? { headers.first("grpc-encoding") }
}

/// Answers one unary call; exactly once, from any thread.
public struct GRPCReply: Sendable {
    let call: GRPCUnaryCall

    private var stream: any HTTPServerStream { call.stream }
    private var meter: GRPCCallMeter { call.meter }

    /// Whether requests and answers take too much memory: an answer that can be asked for again
    /// is better not given.
    public var isOverloaded: Bool { stream.budget?.isExhausted ?? false }

    /// The thread on which an answer goes out without another hop.
    public var workQueue: (any WorkQueue)? { stream.workQueue }

    /// The part of the request that was gathered apart; empty if there is none. Only for the
    /// handler, before it returns.
    public func takeBulk() -> Bytes {
        assertOwner(stream.eventLoop.inEventLoop)
        return exchange(&call.bulk, with: [])
    }

    public func callAsFunction(_ message: Bytes) {
        self(message, [], [])
    }

    /// Answers with a message in three parts, so that nobody has to put them together first.
    public func callAsFunction(_ head: Bytes, _ body: Bytes, _ tail: Bytes) {
        let count = head.count + body.count + tail.count
        var buffer = ByteBufferAllocator().buffer(capacity: count + 5)
        buffer.writeGRPCPrefix(UInt32(count))
        buffer.writeBytes(head)
        buffer.writeBytes(body)
        buffer.writeBytes(tail)
        meter.sent(messageBytes: count)
        meter.ended(.ok)
        stream.respond(
            status: 200, headers: grpcResponseHeaders, body: buffer, trailers: grpcOKTrailers)
    }

    public func callAsFunction(_ status: GRPCStatus) {
        meter.ended(status.code)
        stream.respond(
            status: 200, headers: grpcResponseHeaders, body: nil, trailers: status.trailers)
    }

    /// Begins an answer of `messageBytes` bytes, which are sent in parts.
    public func begin(messageBytes: UInt32) -> GRPCMessageSender {
        GRPCMessageSender(stream, meter, messageBytes: messageBytes)
    }

    public func callAsFunction(_ result: Result<Bytes, GRPCStatus>) {
        switch result {
        case .success(let message): self(message)
        case .failure(let status): self(status)
        }
    }
}

let grpcResponseHeaders: HTTPHeaders = ["content-type": "application/grpc"]
let grpcOKTrailers: HTTPHeaders = ["grpc-status": "0"]

/// gRPC methods by path. A value: build it once and then serve it.
public struct GRPCRouter: HTTPHandler {
    public typealias Unary = @Sendable (Bytes, GRPCContext, GRPCReply) -> Void
    public typealias Stream = @Sendable (GRPCContext, GRPCServerStream) -> any GRPCMessageReceiver

    enum Method: Sendable {
        case unary(GRPCDeframer, Unary)
        case stream(messageBytesMax: Int, Stream)
    }

    private var methods: [String: (method: Method, metrics: GRPCMethodMetrics?)] = [:]
    private let metrics: GRPCMetrics?
    private let gate: (any GRPCCallGate)?
    /// The largest message taken unless a method says otherwise.
    public let messageBytesMax: Int

    /// - Parameters:
    ///   - metrics: Counts the calls of all methods; nil: nobody asks.
    ///   - gate: Asked about the calls that concern it.
    public init(
        metrics: GRPCMetrics? = nil, gate: (any GRPCCallGate)? = nil,
        requestBytesMax: Int = Limits.requestBytesMax
    ) {
        self.metrics = metrics
        self.gate = gate
        messageBytesMax = requestBytesMax + Self.overheadBytes
    }

    /// For what surrounds a request in its message, as with etcd.
    private static let overheadBytes = 512 * 1024

    /// A method with one message each way. `path` is `/package.Service/Method`; the handler runs
    /// on the event loop and answers through `GRPCReply` when it can.
    ///
    /// - Parameter findBulk: The handler's message lacks what that names: see `GRPCReply.takeBulk`.
    public mutating func unary(
        _ path: String, messageBytesMax: Int? = nil, findBulk: GRPCDeframer.BulkFinder? = nil,
        _ handler: @escaping Unary
    ) {
        let deframer = GRPCDeframer(
            messageBytesMax: messageBytesMax ?? self.messageBytesMax, findBulk: findBulk)
        methods[path] = (.unary(deframer, handler), metrics?.add(path, .unary))
    }

    /// A method with any number of messages each way; `kind` is what its callers see it as.
    public mutating func stream(
        _ path: String, kind: GRPCMethodMetrics.Kind = .serverStream,
        _ handler: @escaping Stream
    ) {
        methods[path] = (
            .stream(messageBytesMax: messageBytesMax, handler), metrics?.add(path, kind)
        )
    }

    public func handle(
        _ head: HTTPRequestHead, _ stream: any HTTPServerStream
    ) -> any HTTPRequestReceiver {
        let begin: HTTPRequestBeginning = beginning(head)
        return begin(stream)
    }

    public func beginning(_ head: HTTPRequestHead) -> HTTPRequestBeginning {
        guard head.method == "POST",
            head.headers.first("content-type")?.hasPrefix("application/grpc") == true
        else {
            return { stream in
                stream.respond(status: 415, headers: ["content-length": "0"], body: nil)
                return IgnoringReceiver(stream)
            }
        }
        guard let (method, metrics) = methods[head.path] else {
            return refusal(GRPCStatus(.unimplemented, unimplementedText(head.path)))
        }
        let begin: HTTPRequestBeginning = beginning(of: method, metrics, head)
        guard let text: String = head.headers.first("grpc-timeout") else { return begin }
        guard let timeout: TimeAmount = GRPCDeadline.timeout(text) else {
            return refusal(
                GRPCStatus(.internalError, "malformed grpc-timeout: \"\(text.prefix(20))\""))
        }
        return { GRPCDeadline(after: timeout, on: $0, begin) }
    }

    private func refusal(_ status: GRPCStatus) -> HTTPRequestBeginning {
        { stream in
            stream.respond(
                status: 200, headers: grpcResponseHeaders, body: nil, trailers: status.trailers)
            return IgnoringReceiver(stream)
        }
    }

    private func beginning(
        of method: Method, _ metrics: GRPCMethodMetrics?, _ head: HTTPRequestHead
    ) -> HTTPRequestBeginning {
        let context = GRPCContext(head)
        let gate = gate.flatMap { $0.concerns(head.headers) ? $0 : nil }
        switch method {
        case .unary(let deframer, let handler):
            return { stream in
                let meter = GRPCCallMeter(metrics, budget: stream.budget)
                return GRPCUnaryCall(context, stream, meter, deframer, gate, handler)
            }
        case .stream(let bytesMax, let handler):
            return { stream in
                let receiver = GRPCStreamReceiver(
                    context, stream, GRPCCallMeter(metrics), bytesMax, handler)
                if let gate { receiver.ask(gate) }
                return receiver
            }
        }
    }
}

/// grpc-go's words, which clients show to people.
private func unimplementedText(_ path: String) -> String {
    let parts = path.split(separator: "/", omittingEmptySubsequences: true)
    guard parts.count == 2 else { return "malformed method name: \"\(path)\"" }
    return "unknown method \(parts[1]) for service \(parts[0])"
}
