import Basics
import HTTP
import IngressRoutes
import NIOCore

/// A client's HTTP/2 connection.
final class HTTP2Frontend: HTTPHandler, Supervised, @unchecked Sendable {
    // Sendable because it is used on the worker's event loop only.
    private let channel: any Channel
    private let origin: Origin
    private let worker: Worker
    private var connection: HTTP2ServerConnection?
    private var idleSeconds = 0
    /// The requests whose responses have not ended.
    fileprivate var requests: [ObjectIdentifier: HTTP2Downstream] = [:]
    /// Of the latest request's route.
    fileprivate var namespace: String = ""

    init(_ channel: any Channel, origin: Origin, worker: Worker) {
        self.channel = channel
        self.origin = origin
        self.worker = worker
    }

    func start() throws {
        assertOwner(worker.loop.inEventLoop)
        connection = try HTTP2ServerConnection(
            channel: channel, limits: .ingress, handler: self, log: worker.log)
        worker.noteIntake(Holding.http2Bytes)
        worker.add(self)
        channel.closeFuture.whenComplete { _ in
            self.connection = nil
            self.worker.remove(self)
        }
    }

    func handle(
        _ head: HTTPRequestHead, _ stream: any HTTPServerStream
    ) -> any HTTPRequestReceiver {
        assertOwner(worker.loop.inEventLoop)
        idleSeconds = 0
        let downstream = HTTP2Downstream(stream, of: self, worker: worker)
        let origin: Origin =
            self.origin.isTrustedProxy ? self.origin.forwarding(head.headers) : self.origin
        do {
            downstream.begin(
                try RequestHead(head, isBodyless: stream.isBodyless, from: origin), origin)
        } catch {
            let refusal = error as? Refusal ?? Refusal(400, "invalid request")
            downstream.send(refusal, answersHead: head.method == "HEAD")
        }
        return downstream
    }

    func tick() {
        assertOwner(worker.loop.inEventLoop)
        for request in Array(requests.values) { request.tick() }
        idleSeconds = connection?.openStreams == 0 ? idleSeconds + 1 : 0
        if idleSeconds > Timeouts.idleClient { drain() }
    }

    func drain() { connection?.drain() }

    func close() {
        for request in Array(requests.values) { request.abort() }
        channel.close(promise: nil)
    }

    /// The bytes of all responses that wait for the client.
    fileprivate var bufferedBytes: Int { connection?.bufferedBytes ?? 0 }

    func list(_ holdings: inout [Holding]) {
        var bytes: Int = Holding.http2Bytes + channel.fixedBytes + channel.unsentBytes
        bytes += requests.values.reduce(bufferedBytes) { $0 - $1.stream.bufferedBytes }
        holdings += requests.values.compactMap(\.holding)
        holdings.append(Holding(namespace: namespace, bytes: bytes) { self.channel.drop() })
    }
}

/// One request of an HTTP/2 client.
private final class HTTP2Downstream: HTTPRequestReceiver, Downstream, @unchecked Sendable {
    // Sendable because it is used on the worker's event loop only.
    let stream: any HTTPServerStream
    private let frontend: HTTP2Frontend
    private let worker: Worker
    private var exchange: Exchange?
    private var unconsumedBytes = 0
    private var window: GrowingWindow = GrowingWindow(HTTPLimits.ingress.streamWindowBytes)
    private var hasRequestEnded: Bool = false
    private(set) var isWritable = true

    init(_ stream: any HTTPServerStream, of frontend: HTTP2Frontend, worker: Worker) {
        self.frontend = frontend
        self.stream = stream
        self.worker = worker
    }

    /// A grown window counts as full for as long as the client may fill it.
    var holding: Holding? {
        guard let exchange else { return nil }
        let promised: Int = hasRequestEnded ? 0 : max(0, window.grantedBytes - unconsumedBytes)
        return Holding(
            namespace: exchange.namespace,
            bytes: exchange.heldBytes + stream.bufferedBytes + promised
        ) {
            exchange.refuse(Refusal(503, "the route's namespace is out of memory in the proxy"))
        }
    }

    func begin(_ request: RequestHead, _ origin: Origin) {
        assertOwner(worker.loop.inEventLoop)
        frontend.requests[ObjectIdentifier(self)] = self
        let exchange = Exchange(request, from: self, at: origin, on: worker)
        self.exchange = exchange
        exchange.attempt()
        frontend.namespace = exchange.namespace
        if request.expectsContinue, !exchange.isOver { stream.sendContinue() }
    }

    func receive(_ bytes: ByteBuffer) {
        assertOwner(worker.loop.inEventLoop)
        unconsumedBytes += bytes.readableBytes
        worker.noteIntake(bytes.readableBytes)
        exchange?.requestBody(bytes)
        exchange?.flushRequest()
        resumeReading()
    }

    func receiveEnd() {
        hasRequestEnded = true
        exchange?.requestEnded()
        exchange?.flushRequest()
    }

    func cancelled() {
        assertOwner(worker.loop.inEventLoop)
        exchange.take()?.cancel()
        frontend.requests[ObjectIdentifier(self)] = nil
    }

    func resumeReading() {
        assertOwner(worker.loop.inEventLoop)
        guard unconsumedBytes > 0, exchange?.wantsRequestBody ?? true else { return }
        stream.consumed(unconsumedBytes)
        exchange?.adjust(&window, of: stream, after: unconsumedBytes)
        unconsumedBytes = 0
    }

    func sendHead(_ head: ResponseHead) {
        let headers: HTTPHeaders = head.dated(worker.dateText()).http2Headers
        if head.isComplete {
            stream.respond(status: head.status, headers: headers, body: nil)
        } else {
            stream.sendHead(status: head.status, headers: headers)
        }
    }

    func sendBody(_ bytes: ByteBuffer) {
        assertOwner(worker.loop.inEventLoop)
        stream.send(bytes.compacted)
        // The streams share one buffer. Each keeps a little, so that none waits for another.
        guard isWritable, stream.bufferedBytes > HTTPLimits.streamLowWaterBytes,
            frontend.bufferedBytes >= HTTPLimits.streamHighWaterBytes
        else { return }
        isWritable = false
        stream.whenWritable {
            self.isWritable = true
            self.exchange?.downstreamBecameWritable()
        }
    }

    /// The connection flushes at the end of each turn of the event loop.
    func flush() {}

    func endResponse(trailers: HTTPHeaders) {
        assertOwner(worker.loop.inEventLoop)
        stream.end(trailers: trailers)
        exchange = nil
        resumeReading()
        frontend.requests[ObjectIdentifier(self)] = nil
    }

    func abort() {
        stream.reset()
        cancelled()
    }

    func tick() { exchange?.tick() }
}
