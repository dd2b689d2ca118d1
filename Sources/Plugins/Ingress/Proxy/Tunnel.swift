import HTTP
import Logging
import NIOCore

/// One side of a TLSRoute's connection. It passes bytes to the other side as that has room.
final class Tunnel: HTTP1Connection {
    private static let attemptsMax: Int = 8

    private var peer: Tunnel?
    /// On the backend's side.
    private var endpoint: Endpoint?
    private var idleSeconds: Int = 0

    override init(worker: Worker) {
        super.init(worker: worker)
        reader.beginBody(.untilClose)
    }

    /// Finds the other side for a client, among the endpoints of a backend.
    func connect(to backend: Int, isPassthrough: Bool, excluding failed: [Endpoint] = []) {
        guard !isClosing, failed.count < Self.attemptsMax,
            let list = worker.routes.gateways.backends[backend],
            let chosen = worker.nextPool(of: list, excluding: failed)
        else { return close() }
        let endpoint: Endpoint = chosen.endpoint
        let bare = Endpoint(address: endpoint.address, port: endpoint.port)
        let pool: EndpointPool = isPassthrough ? worker.pool(for: bare) : chosen
        pool.dial(seconds: nil) { [self] result in
            do {
                let other = Tunnel(worker: worker)
                other.endpoint = pool.endpoint
                try result.get().pipeline.syncOperations.addHandler(other)
                guard !isClosing else { return other.close() }
                (peer, other.peer) = (other, self)
                processInput()
                resumeReading()
            } catch {
                worker.log.warning("TLSRoute: \(endpoint): \(ConnectFailure.text(error))")
                connect(to: backend, isPassthrough: isPassthrough, excluding: failed + [endpoint])
            }
        }
    }

    override var wantsInput: Bool { peer?.isWritable ?? reader.isEmpty }

    override func processInput() {
        guard let peer, case .data(let bytes)? = try? reader.nextBodyPart() else { return }
        (idleSeconds, peer.idleSeconds) = (0, 0)
        peer.sendBody(bytes)
        peer.flush()
    }

    override func becameWritable() { peer?.resumeReading() }

    override func closed(isClean: Bool) {
        guard let other = peer.take() else { return }
        other.peer = nil
        other.closeAfterOutput(lingers: true)
    }

    /// It goes on until the worker closes everything.
    override func drain() {}

    override func tick() {
        super.tick()
        idleSeconds += 1
        if idleSeconds > Timeouts.stream || endpoint.map(worker.hasRetired) == true { close() }
    }
}
