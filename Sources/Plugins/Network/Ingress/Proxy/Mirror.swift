import HTTP
import IngressRoutes
import NIOCore

/// The client of a request's copy. It discards the response, and never holds up the original.
final class Mirror: Downstream, Supervised {
    /// For each worker.
    private static let openMax: Int = 1_024
    /// How far a backend may fall behind the body before it loses its copy.
    private static let backlogBytesMax: Int = 1 << 20

    private let worker: Worker
    private var exchange: Exchange?
    private var backlogBytes: Int = 0
    var namespace: String = ""
    private(set) var hasRequestEnded: Bool = false

    /// Nil while too many copies are open.
    init?(
        _ request: RequestHead, to backend: Int, as identity: ListenerCertificate?,
        at origin: Origin, on worker: Worker
    ) {
        guard worker.openMirrors < Self.openMax else { return nil }
        self.worker = worker
        worker.openMirrors += 1
        worker.add(self)
        exchange = Exchange(request, from: self, at: origin, on: worker, mirroringTo: backend)
        exchange?.identity = identity
        exchange?.attempt()
        if request.framing == .length(0) { requestEnded() }
    }

    func requestBody(_ bytes: ByteBuffer) {
        guard let exchange else { return }
        backlogBytes = exchange.wantsRequestBody ? 0 : backlogBytes + bytes.readableBytes
        guard backlogBytes <= Self.backlogBytesMax else { return close() }
        exchange.requestBody(bytes)
        exchange.flushRequest()
    }

    func requestEnded() {
        guard !hasRequestEnded else { return }
        hasRequestEnded = true
        exchange?.requestEnded()
        exchange?.flushRequest()
    }

    func close() {
        guard let exchange = exchange.take() else { return }
        exchange.cancel()
        worker.openMirrors -= 1
        worker.remove(self)
    }

    func list(_ holdings: inout [Holding]) {
        holdings.append(Holding(namespace: namespace, bytes: exchange?.heldBytes ?? 0, end: close))
    }

    var isWritable: Bool { true }
    func sendHead(_ head: ResponseHead) {}
    func sendBody(_ bytes: ByteBuffer) {}
    func flush() {}
    func resumeReading() {}
    func endResponse(trailers: HTTPHeaders) { close() }
    func abort() { close() }
    func tick() { exchange?.tick() }
    func drain() {}
}
