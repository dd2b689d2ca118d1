import Basics
import HTTP
import IngressRoutes
import NIOCore

/// One request on a shared HTTP/2 connection to a backend.
final class HTTP2Upstream: HTTPResponseReceiver, Upstream, @unchecked Sendable {
    // Sendable because it is used on the connection's event loop only.
    private let connection: HTTPClientConnection
    private let isReused: Bool
    private let owner: OwningThread = OwningThread()
    private var stream: (any HTTPClientStream)?
    private var exchange: Exchange?
    private var hasRequestEnded = false
    private var unconsumedBytes = 0
    private var window: GrowingWindow = GrowingWindow(HTTPLimits.backends.streamWindowBytes)
    private(set) var isWritable = true

    init(_ connection: HTTPClientConnection, isReused: Bool) {
        self.connection = connection
        self.isReused = isReused
    }

    /// The client's side counts what has arrived of the window.
    var heldBytes: Int {
        (stream?.bufferedBytes ?? 0) + max(0, window.grantedBytes - unconsumedBytes)
    }

    func begin(_ exchange: Exchange) {
        owner.assertCurrent()
        self.exchange = exchange
        hasRequestEnded = exchange.request.framing == .length(0)
        stream = connection.open(
            exchange.request.http2Request, endsRequest: hasRequestEnded, receiver: self)
    }

    func sendBody(_ bytes: ByteBuffer) {
        owner.assertCurrent()
        guard let stream else { return }
        stream.send(bytes.compacted)
        guard isWritable, stream.bufferedBytes >= HTTPLimits.streamHighWaterBytes else { return }
        isWritable = false
        stream.whenWritable {
            self.isWritable = true
            self.exchange?.resumeRequest()
        }
    }

    func endRequest() {
        hasRequestEnded = true
        stream?.end()
    }

    /// The connection flushes at the end of each turn of the event loop.
    func flush() {}

    func abort() {
        owner.assertCurrent()
        exchange = nil
        stream.take()?.cancel()
    }

    func resumeReading() {
        owner.assertCurrent()
        guard unconsumedBytes > 0, exchange?.wantsResponseBody ?? true else { return }
        stream?.consumed(unconsumedBytes)
        if let stream { exchange?.adjust(&window, of: stream, after: unconsumedBytes) }
        unconsumedBytes = 0
    }

    func receiveHead(status: Int, headers: HTTPHeaders) {
        receiveHead(status: status, headers: headers, endsStream: false)
    }

    func receiveHead(status: Int, headers: HTTPHeaders, endsStream: Bool) {
        guard let exchange else { return }
        let head = try? ResponseHead(
            status: status, headers: headers, isComplete: endsStream,
            answersHead: exchange.request.isHead)
        guard let head else {
            abort()
            return exchange.upstreamFailed(.invalidResponse, "invalid response headers")
        }
        exchange.responseHead(head)
        exchange.flushResponse()
    }

    func receive(_ bytes: ByteBuffer) {
        owner.assertCurrent()
        unconsumedBytes += bytes.readableBytes
        exchange?.worker.noteIntake(bytes.readableBytes)
        exchange?.responseBody(bytes)
        exchange?.flushResponse()
        resumeReading()
    }

    func receiveEnd(trailers: HTTPHeaders) {
        owner.assertCurrent()
        let exchange = exchange.take()
        if !hasRequestEnded { abort() }
        exchange?.responseEnded(trailers: trailers)
    }

    func failed(_ error: HTTPError) {
        owner.assertCurrent()
        let lost: Exchange.Failure = isReused && error.code == .closed ? .stale : .lost
        exchange.take()?.upstreamFailed(error.code == .refused ? .refused : lost, error.message)
    }
}
