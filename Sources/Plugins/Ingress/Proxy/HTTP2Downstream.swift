import Basics
import HTTP
import NIOCore

/// A client's HTTP/2 connection.
final class HTTP2Frontend: HTTPHandler, Supervised, @unchecked Sendable {
    // Sendable because it is used on the worker's event loop only.
    private let channel: any Channel
    private let origin: Origin
    private let worker: Worker
    private var connection: HTTP2ServerConnection?
    private var idleSeconds = 0

    init(_ channel: any Channel, origin: Origin, worker: Worker) {
        self.channel = channel
        self.origin = origin
        self.worker = worker
    }

    func start() throws {
        assertOwner(worker.loop.inEventLoop)
        connection = try HTTP2ServerConnection(
            channel: channel, limits: .ingress, handler: self, log: worker.log)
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
        let downstream = HTTP2Downstream(stream, worker: worker)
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
        idleSeconds = connection?.openStreams == 0 ? idleSeconds + 1 : 0
        if idleSeconds > Timeouts.idleClient { drain() }
    }

    func drain() { connection?.drain() }
    func close() { channel.close(promise: nil) }
}

/// One request of an HTTP/2 client.
private final class HTTP2Downstream: HTTPRequestReceiver, Downstream, Supervised,
    @unchecked Sendable
{
    // Sendable because it is used on the worker's event loop only.
    private let stream: any HTTPServerStream
    private let worker: Worker
    private var exchange: Exchange?
    private var unconsumedBytes = 0
    private(set) var isWritable = true

    init(_ stream: any HTTPServerStream, worker: Worker) {
        self.stream = stream
        self.worker = worker
    }

    func begin(_ request: RequestHead, _ origin: Origin) {
        assertOwner(worker.loop.inEventLoop)
        worker.add(self)
        exchange = Exchange(request, from: self, at: origin, on: worker)
        exchange?.attempt()
        if request.expectsContinue, exchange?.isOver == false { stream.sendContinue() }
    }

    func receive(_ bytes: ByteBuffer) {
        assertOwner(worker.loop.inEventLoop)
        unconsumedBytes += bytes.readableBytes
        exchange?.requestBody(bytes)
        exchange?.flushRequest()
        resumeReading()
    }

    func receiveEnd() {
        exchange?.requestEnded()
        exchange?.flushRequest()
    }

    func cancelled() {
        assertOwner(worker.loop.inEventLoop)
        exchange.take()?.cancel()
        worker.remove(self)
    }

    func resumeReading() {
        assertOwner(worker.loop.inEventLoop)
        guard unconsumedBytes > 0, exchange?.wantsRequestBody ?? true else { return }
        stream.consumed(unconsumedBytes)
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
        guard isWritable, !stream.isWritable else { return }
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
        worker.remove(self)
    }

    func abort() {
        stream.reset()
        cancelled()
    }

    func tick() { exchange?.tick() }
    func drain() {}
    func close() { abort() }
}
