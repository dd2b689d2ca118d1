public import HTTP
import NIOCore

/// The reason why a stream was not opened, with an HTTP status.
public struct StreamRefusal: Error, CustomStringConvertible {
    public let status: Int
    public let description: String

    public init(_ status: Int, _ description: String) {
        self.status = status
        self.description = description
    }
}

/// A request for a stream: an HTTP/2 POST whose two bodies carry the bytes.
public struct StreamRequest: Sendable {
    static let prefix: String = "/streams/"

    public let head: HTTPRequestHead
    fileprivate let response: any HTTPServerStream
    fileprivate let stream: ByteStream

    /// The segments of the path that was given to `openStream`.
    public var route: [String] { head.path.split(separator: "/").dropFirst().map(String.init) }

    public func accept(headers: HTTPHeaders = [:]) -> ByteStream {
        response.sendHead(status: 200, headers: headers)
        return stream
    }
}

/// Runs a task for each `StreamRequest` and passes other requests on. The task is cancelled when
/// the client leaves. It may throw only before it accepts.
public struct StreamRouter: HTTPHandler {
    private let fallback: any HTTPHandler
    private let serve: @Sendable (StreamRequest) async throws -> Void

    public init(
        fallback: any HTTPHandler, serve: @escaping @Sendable (StreamRequest) async throws -> Void
    ) {
        self.fallback = fallback
        self.serve = serve
    }

    public func beginning(_ head: HTTPRequestHead) -> HTTPRequestBeginning {
        guard Self.isStream(head) else { return fallback.beginning(head) }
        return { handle(head, $0) }
    }

    public func handle(_ head: HTTPRequestHead, _ response: any HTTPServerStream)
        -> any HTTPRequestReceiver
    {
        guard Self.isStream(head) else { return fallback.handle(head, response) }
        let stream = ByteStream()
        stream.attach(
            StreamTransport(
                send: { bytes, sent in
                    response.send(bytes)
                    if response.isWritable { sent() } else { response.whenWritable(sent) }
                },
                consumed: { response.consumed($0) }, finish: { response.end() },
                close: { response.end() }))
        let task: Task<Void, Never> = Task {
            do {
                try await serve(StreamRequest(head: head, response: response, stream: stream))
            } catch {
                let status: Int = (error as? StreamRefusal)?.status ?? 503
                response.respond(status: status, headers: [:], body: ByteBuffer(string: "\(error)"))
            }
            stream.close()
        }
        return RequestReader(stream, task)
    }

    private static func isStream(_ head: HTTPRequestHead) -> Bool {
        head.method == "POST" && head.path.hasPrefix(StreamRequest.prefix)
    }
}

extension HTTPClientConnection {
    /// Opens a stream to a `StreamRouter`. The caller closes it.
    public func openStream(_ target: String, headers: HTTPHeaders = [:]) async throws
        -> (stream: ByteStream, headers: HTTPHeaders)
    {
        let stream = ByteStream()
        let head: EventLoopPromise<(Int, HTTPHeaders)> = eventLoop.makePromise()
        let call: any HTTPClientStream = open(
            HTTPClientRequest(
                method: "POST", target: StreamRequest.prefix + target, headers: headers),
            endsRequest: false, receiver: ResponseReader(stream, head))
        stream.attach(
            StreamTransport(
                send: { bytes, sent in
                    call.send(bytes)
                    let isFull: Bool = call.bufferedBytes >= HTTPLimits.streamHighWaterBytes
                    if isFull { call.whenWritable(sent) } else { sent() }
                },
                consumed: { call.consumed($0) }, finish: { call.end() }, close: { call.cancel() }))
        do {
            let (status, fields) = try await head.value()
            if status == 200 { return (stream, fields) }
            let reason: ByteBuffer? = try await stream.read(upTo: 4096)
            throw StreamRefusal(status, reason.map { String(buffer: $0) } ?? "status \(status)")
        } catch {
            stream.close()
            throw error
        }
    }
}

private final class RequestReader: HTTPRequestReceiver {
    private let stream: ByteStream
    private let task: Task<Void, Never>

    init(_ stream: ByteStream, _ task: Task<Void, Never>) {
        self.stream = stream
        self.task = task
    }

    func receive(_ bytes: ByteBuffer) { stream.deliver(bytes) }
    func receiveEnd() { stream.setEnded(true) }

    func cancelled() {
        stream.fail(ByteStream.closed)
        task.cancel()
    }
}

private final class ResponseReader: HTTPResponseReceiver {
    private let stream: ByteStream
    private let head: EventLoopPromise<(Int, HTTPHeaders)>

    init(_ stream: ByteStream, _ head: EventLoopPromise<(Int, HTTPHeaders)>) {
        self.stream = stream
        self.head = head
    }

    func receiveHead(status: Int, headers: HTTPHeaders) { head.succeed((status, headers)) }
    func receive(_ bytes: ByteBuffer) { stream.deliver(bytes) }

    func receiveEnd(trailers: HTTPHeaders) {
        stream.setEnded(true)
        failed(ByteStream.closed)
    }

    func failed(_ error: HTTPError) {
        head.fail(error)
        stream.fail(error)
    }
}
