import Basics
import HTTP
import IngressRoutes
import Logging
import NIOCore
import NIOTLS

/// One side of a connection of a TLSRoute, a TCPRoute or `ssl-passthrough`. It passes bytes to the
/// other side as that has room.
final class Tunnel: HTTP1Connection {
    struct Target {
        let backend: Int
        let entrance: Entrance
        let port: Int
        let gatewayAddress: IPAddress?
        let serverName: String

        /// Whether the backend gets the bytes as they are, whatever TLS policy it has.
        var isPassthrough: Bool { entrance.mode == .passthrough }
        /// Whether one direction goes on after the other has ended.
        var allowsHalfClosure: Bool { entrance.mode == .tcp }

        /// The route may have moved to another backend since the client came. That one is drawn
        /// only if the client would have had the same handshake with today's listener.
        func current(in gateways: GatewayRouter) -> Self? {
            guard let new = gateways.port(port, at: gatewayAddress)?.entrance(for: serverName),
                new.mode == entrance.mode, new.clientAuthorities == entrance.clientAuthorities,
                new.certificates == entrance.certificates,
                let rule = new.rule(forServer: serverName),
                !rule.compiled.targets.contains(where: { $0.backend.id == backend }),
                let drawn = rule.drawBackend()
            else { return gateways.backends[backend] == nil ? nil : self }
            return Self(
                backend: drawn, entrance: new, port: port, gatewayAddress: gatewayAddress,
                serverName: serverName)
        }
    }

    private static let attemptsMax: Int = 8

    private var peer: Tunnel?
    /// On the backend's side.
    private var endpoint: Endpoint?
    /// Until the client's TLS handshake is complete.
    private var awaited: Target?
    private var hasInputEnded: Bool = false
    private var hasOutputEnded: Bool = false
    private var idleSeconds: Int = 0

    override init(worker: Worker) {
        super.init(worker: worker)
        reader.beginBody(.untilClose)
    }

    /// Takes a new connection to a TCP listener.
    static func serve(_ channel: any Channel, to target: Target, on worker: Worker) throws {
        try channel.syncOptions?.setOption(.allowRemoteHalfClosure, value: true)
        let tunnel = Tunnel(worker: worker)
        try channel.pipeline.syncOperations.addHandler(tunnel)
        tunnel.connect(to: target)
    }

    /// Connects once the client's TLS handshake has succeeded.
    func awaitHandshake(_ target: Target) { awaited = target }

    override func received(event: Any) {
        if case .handshakeCompleted = event as? TLSUserEvent, let target = awaited.take() {
            connect(to: target)
        } else if case .inputClosed = event as? ChannelEvent {
            hasInputEnded = true
            // It was only waiting for this.
            if isClosing { return closeWhenWritten() }
            peer?.endOutput()
        }
    }

    private func closeWhenWritten() {
        context?.writeAndFlush(NIOAny(ByteBuffer())).assumeIsolated().whenComplete { _ in
            self.close()
        }
    }

    /// Passes on that the other side sends no more. The connections end when both have said so.
    private func endOutput() {
        flushNow()
        context?.writeAndFlush(NIOAny(ByteBuffer())).assumeIsolated().whenComplete { _ in
            self.hasOutputEnded = true
            guard let other = self.peer, other.hasOutputEnded else {
                self.context?.close(mode: .output, promise: nil)
                return
            }
            (self.peer, other.peer) = (nil, nil)
            self.close()
            other.close()
        }
    }

    /// Finds the other side for a client, among the endpoints of a backend.
    func connect(to wanted: Target, excluding failed: [Endpoint] = []) {
        guard !isClosing, failed.count < Self.attemptsMax,
            let target = wanted.current(in: worker.routes.gateways),
            let list = worker.routes.gateways.backends[target.backend],
            let chosen = worker.nextPool(of: list, as: target.entrance.identity, excluding: failed)
        else { return close() }
        if let rule = target.entrance.rule(forServer: target.serverName) {
            namespace = rule.namespace
        }
        let endpoint: Endpoint = chosen.endpoint
        let bare = Endpoint(address: endpoint.address, port: endpoint.port)
        let pool: EndpointPool = target.isPassthrough ? worker.pool(for: bare) : chosen
        dial(pool, allowsHalfClosure: target.allowsHalfClosure) {
            self.connect(to: target, excluding: failed + [endpoint])
        }
    }

    /// Finds the other side for a client of an Ingress with `ssl-passthrough`.
    func passThrough(
        _ name: String, from client: IPAddress?, excluding failed: [Endpoint] = [],
        after earlier: SecretWait = SecretWait()
    ) {
        guard !isClosing, failed.count < Self.attemptsMax,
            let backend = worker.routes.ingresses.passthrough(for: name),
            backend.policy?.admits(client) == true
        else { return close() }
        namespace = backend.route.namespace
        var found: Result<Backend, Fault>? = .success(backend)
        if let server = backend.list.server {
            found = worker.names.find(server, for: backend.route.namespace)
        }
        var wait: SecretWait = earlier
        if found == nil, let pause = wait.next() {
            worker.loop.assumeIsolated().scheduleTask(in: pause) { [wait] in
                self.passThrough(name, from: client, excluding: failed, after: wait)
            }
            return
        }
        guard let list = try? found?.get(),
            let endpoint = worker.nextPool(of: list, as: nil, excluding: failed)?.endpoint
        else { return close() }
        var bare: Endpoint = endpoint
        bare.tlsProtocol = nil
        dial(worker.pool(for: bare), allowsHalfClosure: false) {
            self.passThrough(name, from: client, excluding: failed + [endpoint])
        }
    }

    private func dial(
        _ pool: EndpointPool, allowsHalfClosure: Bool, orElse retry: @escaping () -> Void
    ) {
        pool.dial(seconds: nil) { [self] result in
            do {
                let other = Tunnel(worker: worker)
                other.namespace = namespace
                other.endpoint = pool.endpoint
                let channel: any Channel = try result.get()
                try channel.pipeline.syncOperations.addHandler(other)
                if allowsHalfClosure, pool.endpoint.tlsProtocol == nil {
                    try channel.syncOptions?.setOption(.allowRemoteHalfClosure, value: true)
                }
                guard !isClosing else { return other.close() }
                (peer, other.peer) = (other, self)
                processInput()
                if hasInputEnded { other.endOutput() }
                resumeReading()
            } catch {
                worker.log.warning(
                    "a route's endpoint \(pool.endpoint): \(ConnectFailure.text(error))")
                retry()
            }
        }
    }

    override var wantsInput: Bool { peer?.isWritable ?? reader.isEmpty }

    override func processInput() {
        guard let peer, case .data(let bytes)? = try? reader.nextBodyPart() else { return }
        (idleSeconds, peer.idleSeconds) = (0, 0)
        peer.sendBody(bytes)
        peer.flushNow()
    }

    override func becameWritable() { peer?.resumeReading() }

    override func closed(isClean: Bool) {
        guard let other = peer.take() else { return }
        other.peer = nil
        other.closeAfterOutput(lingers: !other.hasInputEnded)
    }

    /// It goes on until the worker closes everything.
    override func drain() {}

    override func tick() {
        super.tick()
        idleSeconds += 1
        let limit: Int = awaited == nil ? Timeouts.stream : Timeouts.head
        if idleSeconds > limit || endpoint.map(worker.hasRetired) == true { close() }
    }
}
