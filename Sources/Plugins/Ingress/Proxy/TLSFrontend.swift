import Basics
import NIOCore
import NIOSSL
import NIOTLS

/// A new connection to a TLS port with Gateway listeners. Its server name decides what it becomes.
struct TLSFrontend {
    let channel: any Channel
    let client: Origin.Client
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
            let entrance = worker.routes.gateways.ports[port]?.entrance(for: name)
        else { return try serveHTTP(name, with: ingress?.context) }
        let fitting: ListenerCertificate? = entrance.certificates.first { $0.isFor(name) }
        let certificate: ListenerCertificate? = fitting ?? entrance.certificates.first
        if entrance.mode == .https {
            let isIngress: Bool = hasAnyName && fitting == nil
            return try serveHTTP(name, with: isIngress ? ingress?.context : certificate?.http)
        }
        let table: RuleTable? = entrance.tables.first(matching: name) { $0 }
        let isNamed: Bool = entrance.isNamed || table?.isNamed == true
        guard let rule = table?.root.first?.rule, isNamed || !(isIngressHost || hasAnyName) else {
            return try serveHTTP(name, with: ingress?.context)
        }
        guard let index = rule.target(at: rule.draw()),
            let backend = rule.compiled.targets[index].backend.id
        else { return false }
        let pipeline: ChannelPipeline.SynchronousOperations = channel.pipeline.syncOperations
        if let certificate {
            try pipeline.addHandler(NIOSSLServerHandler(context: certificate.stream))
        }
        let tunnel = Tunnel(worker: worker)
        try pipeline.addHandler(tunnel)
        tunnel.connect(to: backend, isPassthrough: entrance.mode == .passthrough)
        return true
    }

    private func serveHTTP(_ name: String, with context: NIOSSLContext?) throws -> Bool {
        guard let context else { return false }
        let origin = Origin(
            channel, client: client, isTLS: true, serverName: name, servesIngresses: ingress != nil)
        try channel.pipeline.syncOperations.addHandlers(
            NIOSSLServerHandler(context: context), HTTP1Downstream(origin: origin, worker: worker))
        return true
    }
}
