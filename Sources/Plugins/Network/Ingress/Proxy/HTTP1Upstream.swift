import HTTP
import IngressRoutes
import NIOCore

/// An HTTP/1.1 connection to a backend. It carries one exchange at a time.
final class HTTP1Upstream: HTTP1Connection, Upstream {
    private let pool: EndpointPool
    /// Of the response, once its head has arrived.
    private var framing: Framing?
    private var keepsAlive = false
    private var hasRequestEnded = false
    private var isReused = false
    private var isTunnel = false
    private var idleSeconds = 0

    init(pool: EndpointPool) {
        self.pool = pool
        super.init(worker: pool.worker)
    }

    func begin(_ exchange: Exchange) {
        self.exchange = exchange
        namespace = exchange.namespace
        framing = nil
        hasRequestEnded = false
        idleSeconds = 0
        sendsChunks = exchange.original.framing == .chunked
        output.writeImmutableBuffer(exchange.requestText)
    }

    func endRequest() {
        hasRequestEnded = true
        endBody(trailers: HTTPHeaders())
    }

    func abort() {
        exchange = nil
        if isTunnel { closeAfterOutput() } else { close() }
    }

    override var wantsInput: Bool { exchange?.wantsResponseBody ?? true }

    override func processInput() {
        // Bytes that nobody asked for must not become the next response.
        guard let exchange else { return close() }
        do {
            while framing == nil {
                guard let text = try reader.nextHead() else { return }
                try receive(ResponseHead(text, answersHead: exchange.original.isHead), exchange)
            }
            while !isClosing, let part = try reader.nextBodyPart() {
                switch part {
                case .data(let bytes): exchange.responseBody(bytes)
                case .end(let trailers): return finish(exchange, trailers: trailers)
                }
            }
            exchange.flushResponse()
        } catch {
            abort()
            let reason = (error as? Refusal)?.message ?? "\(error)"
            exchange.upstreamFailed(.invalidResponse, "invalid response: \(reason)")
        }
    }

    private func receive(_ head: ResponseHead, _ exchange: Exchange) throws {
        if let answer = head.upgrade {
            guard let offer = exchange.original.upgrade, Upgrade.isAnswer(answer, to: offer) else {
                throw Refusal(502, "unrequested upgrade")
            }
            isTunnel = true
        } else if head.status < 200 {
            return
        }
        framing = head.framing
        keepsAlive = head.keepsAlive
        reader.beginBody(head.framing)
        exchange.responseHead(head)
    }

    private func finish(_ exchange: Exchange, trailers: HTTPHeaders) {
        self.exchange = nil
        if keepsAlive, hasRequestEnded, reader.isEmpty, isWritable {
            isReused = true
            resumeReading()
            pool.release(self)
        } else {
            close()
        }
        exchange.responseEnded(trailers: trailers)
    }

    override func becameWritable() { exchange?.resumeRequest() }

    override func closed(isClean: Bool) {
        guard let exchange = exchange.take() else { return pool.forget(self) }
        if framing == .untilClose, isClean { return exchange.responseEnded(trailers: [:]) }
        exchange.upstreamFailed(
            isReused ? .stale : .lost, "connection closed before the response was complete")
    }

    /// While it has an exchange, the client's side counts it.
    override func list(_ holdings: inout [Holding]) {
        if exchange == nil { super.list(&holdings) }
    }

    override func drain() { if exchange == nil { close() } }

    override func tick() {
        super.tick()
        guard exchange == nil, !isClosing else { return }
        idleSeconds += 1
        if idleSeconds > Timeouts.idleBackend { close() }
    }
}
