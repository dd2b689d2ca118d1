import Basics
import NIOCore
import NIOSSL
import NIOTLS

/// A new connection to a TLS port with Gateway listeners. Its server name decides what it becomes.
struct TLSFrontend {
    let channel: any Channel
    let client: Origin.Client
    /// Set at an address that one Gateway has for itself.
    let gatewayAddress: IPAddress?
    let worker: Worker
    /// On a port that Ingresses are served on too.
    let ingress: (context: NIOSSLContext, certificates: CertificateSelector)?

    func start() throws {
        let timer: Scheduled<Void> = worker.loop.scheduleTask(in: .seconds(Int64(Timeouts.head))) {
            [channel] in channel.close(promise: nil)
        }
        channel.closeFuture.whenComplete { _ in timer.cancel() }
        let reader = SNIHandler { result in
            timer.cancel()
            var name: String = ""
            if case .hostname(let given) = result { name = given.lowercased() }
            if (try? serve(name)) != true { channel.close(promise: nil) }
            return worker.loop.makeSucceededVoidFuture()
        }
        try channel.pipeline.syncOperations.addHandler(ByteToMessageHandler(reader))
    }

    /// False if nothing serves the name. A name for which an Ingress has a certificate stays its.
    private func serve(_ name: String) throws -> Bool {
        let port: Int = channel.localAddress?.port ?? 0
        let isIngressHost: Bool = ingress != nil && worker.routes.ingresses.names(name)
        let hasAnyName: Bool = ingress?.certificates.servesAnyName == true
        guard ingress?.certificates.names(name) != true, !(isIngressHost && hasAnyName),
            let entrance = worker.routes.gateways.port(port, at: gatewayAddress)?.entrance(
                for: name)
        else { return try serveHTTP(name, with: ingress?.context) }
        let fitting: ListenerCertificate? = entrance.certificates.first { $0.isFor(name) }
        let certificate: ListenerCertificate? = fitting ?? entrance.certificates.first
        let authorities: String? = entrance.clientAuthorities
        let context: NIOSSLContext? = try certificate?.serverContext(
            offersHTTP: entrance.mode == .https, clientAuthorities: authorities)
        if entrance.mode == .https {
            // The clients of an Ingress need no certificate.
            if hasAnyName && fitting == nil || isIngressHost && authorities != nil {
                return try serveHTTP(name, with: ingress?.context)
            }
            return try serveHTTP(name, with: context, clientAuthorities: authorities)
        }
        let table: RuleTable? = entrance.tables.first(matching: name) { $0 }
        let isNamed: Bool = entrance.isNamed || table?.isNamed == true
        guard let rule = table?.root.first?.rule, isNamed || !(isIngressHost || hasAnyName) else {
            return try serveHTTP(name, with: ingress?.context)
        }
        guard let backend = rule.drawBackend() else { return false }
        let pipeline: ChannelPipeline.SynchronousOperations = channel.pipeline.syncOperations
        if let context { try pipeline.addHandler(NIOSSLServerHandler(context: context)) }
        let tunnel = Tunnel(worker: worker)
        try pipeline.addHandler(tunnel)
        let target = Tunnel.Target(
            backend: backend, isPassthrough: entrance.mode == .passthrough,
            identity: entrance.identity)
        // A client that fails the check must not get a connection to the backend.
        if authorities == nil { tunnel.connect(to: target) } else { tunnel.awaitHandshake(target) }
        return true
    }

    private func serveHTTP(
        _ name: String, with context: NIOSSLContext?, clientAuthorities: String? = nil
    ) throws -> Bool {
        guard let context else { return false }
        let origin = Origin(
            channel, client: client, isTLS: true, serverName: name,
            clientAuthorities: clientAuthorities, gatewayAddress: gatewayAddress,
            servesIngresses: ingress != nil)
        try channel.pipeline.syncOperations.addHandlers(
            NIOSSLServerHandler(context: context), HTTP1Downstream(origin: origin, worker: worker))
        return true
    }
}
