import Basics
import HTTP
import IngressRoutes
import NIOCore

/// A client's connection. Serves one request at a time, or hands the connection over to HTTP/2.
final class HTTP1Downstream: HTTP1Connection, Downstream {
    private enum State {
        /// The protocol is not known yet.
        case new
        case head
        case body
        /// The request is complete and its response is not.
        case waiting
    }

    private static let http2Preface = Bytes("PRI * HTTP/2.0".utf8)

    private let origin: Origin
    private var state = State.new
    private var keepsAlive = true
    private var isHTTP10 = false
    private var owesContinue = false
    private var isProcessing = false
    /// Since the last exchange ended.
    private var idleSeconds = 0
    /// Since the next request began to arrive.
    private var headSeconds = 0

    init(origin: Origin, worker: Worker) {
        self.origin = origin
        super.init(worker: worker)
    }

    override var wantsInput: Bool {
        switch state {
        case .new, .head: isWritable
        case .body: exchange?.wantsRequestBody ?? true
        case .waiting: reader.isEmpty
        }
    }

    override func processInput() {
        guard !isProcessing else { return }
        isProcessing = true
        do {
            while !isClosing, try step() {}
        } catch {
            reject(error as? Refusal ?? Refusal(400, "invalid request"))
        }
        isProcessing = false
        exchange?.flushRequest()
        resumeReading()
    }

    /// Returns false when it has to wait.
    private func step() throws -> Bool {
        switch state {
        case .new:
            return chooseProtocol()
        case .head:
            guard isWritable, !reader.isEmpty else { return false }
            guard let head = try reader.nextHead() else {
                try reader.checkPartialHead()
                return false
            }
            let origin: Origin =
                self.origin.isTrustedProxy
                ? self.origin.forwarding(head.withWindow { HTTPHeaders(lines: $0) }) : self.origin
            begin(Exchange(try RequestHead(head, from: origin), from: self, at: origin, on: worker))
        case .body:
            switch try reader.nextBodyPart() {
            case nil: return false
            case .data(let bytes): exchange?.requestBody(bytes)
            case .end:
                state = exchange == nil ? .head : .waiting
                exchange?.requestEnded()
            }
        case .waiting:
            return false
        }
        return true
    }

    /// An HTTP/2 client starts with its preface, with or without TLS.
    private func chooseProtocol() -> Bool {
        guard let input = reader.input, let context else { return false }
        guard zip(input.readableBytesView, Self.http2Preface).allSatisfy({ $0 == $1 }) else {
            state = .head
            return true
        }
        guard input.readableBytes >= Self.http2Preface.count else { return false }
        do {
            try HTTP2Frontend(context.channel, origin: origin, worker: worker).start()
            context.fireChannelRead(NIOAny(input))
            context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
        } catch {
            close()
        }
        return false
    }

    private func begin(_ exchange: Exchange) {
        let framing: Framing = exchange.original.framing
        state = .body
        reader.beginBody(framing)
        keepsAlive = exchange.original.keepsAlive
        isHTTP10 = exchange.original.isHTTP10
        owesContinue = exchange.original.expectsContinue
        (idleSeconds, headSeconds) = (0, 0)
        self.exchange = exchange
        if case .length(let count) = framing, count <= reader.input?.readableBytes ?? 0 {
            exchange.mayHoldBody = false
        }
        exchange.attempt()
        namespace = exchange.namespace
        guard owesContinue, !exchange.isOver else { return }
        owesContinue = false
        output.writeStaticString("HTTP/1.1 100 Continue\r\n\r\n")
        flushNow()
    }

    private func reject(_ refusal: Refusal) {
        keepsAlive = false
        if let exchange { return exchange.refuse(refusal) }
        // A body without an exchange belongs to a request that has been answered.
        if state == .body { abort() } else { send(refusal, answersHead: false) }
    }

    func sendHead(_ head: ResponseHead) {
        output.writeImmutableBuffer(head.hasDate ? head.text : head.dated(worker.dateText()).text)
        if let protocols = head.upgrade {
            output.writeImmutableBuffer(Upgrade.fields(protocols))
            output.writeStaticString("\r\n")
            keepsAlive = false
            state = .body
            reader.beginBody(.untilClose)
            return worker.loop.assumeIsolated().execute { self.processInput() }
        }
        if head.framing == .chunked || head.framing == .untilClose {
            if isHTTP10 { keepsAlive = false } else { sendsChunks = true }
        }
        // A client that was not told to continue may or may not send its body.
        if owesContinue || worker.isDraining { keepsAlive = false }
        if sendsChunks { output.writeStaticString("Transfer-Encoding: chunked\r\n") }
        if !keepsAlive { output.writeStaticString("Connection: close\r\n") }
        if keepsAlive, isHTTP10 { output.writeStaticString("Connection: keep-alive\r\n") }
        output.writeStaticString("\r\n")
    }

    func endResponse(trailers: HTTPHeaders) {
        exchange = nil
        endBody(trailers: trailers)
        guard keepsAlive, !worker.isDraining else { return abort() }
        if state == .waiting { state = .head }
        // The proxy's own answer must leave before the end of the client's stream is read.
        if isProcessing { flushNow() } else { flush() }
        processInput()
    }

    func abort() {
        exchange = nil
        closeAfterOutput(lingers: state != .waiting || !reader.isEmpty)
    }

    override func becameWritable() {
        if let exchange { exchange.downstreamBecameWritable() } else { processInput() }
    }

    override func closed(isClean: Bool) { exchange.take()?.cancel() }

    override func drain() { if state == .new { close() } else { super.drain() } }

    override func tick() {
        super.tick()
        if let exchange { return exchange.tick() }
        guard !isClosing, isWritable else { return }
        idleSeconds += 1
        if state != .head || !reader.isEmpty { headSeconds += 1 }
        if headSeconds > Timeouts.head {
            if state == .new { close() } else { reject(Refusal(408, "the request took too long")) }
        } else if idleSeconds > Timeouts.idleClient {
            closeAfterOutput()
        }
    }
}
