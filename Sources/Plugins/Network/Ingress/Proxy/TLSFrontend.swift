import Basics
import IngressRoutes
import NIOCore
import NIOSSL
import NIOTLS

/// A new connection to a TLS port with Gateway listeners or `ssl-passthrough`. Its server name
/// decides what it becomes.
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

    /// False if nothing serves the name.
    private func serve(_ name: String) throws -> Bool {
        worker.refreshRoutes()
        let pipeline: ChannelPipeline.SynchronousOperations = channel.pipeline.syncOperations
        if ingress != nil, worker.routes.ingresses.passthrough(for: name) != nil {
            let tunnel = Tunnel(worker: worker)
            try pipeline.addHandler(tunnel)
            tunnel.passThrough(name, from: IPAddress(client.addresses[0]))
            return true
        }
        let port: Int = channel.localAddress?.port ?? 0
        let handshake: Routes.Handshake? = ingress.map {
            worker.routes.handshake(
                for: name, onPort: port, hasIngressCertificate: $0.certificates.covers(name))
        }
        guard handshake != .ingress,
            let entrance = worker.routes.gateways.port(port, at: gatewayAddress)?.entrance(
                for: name)
        else { return try serveAsIngress(name) }
        let authorities: String? = entrance.clientAuthorities
        let invited: String? = handshake == .shared ? nil : entrance.invitedAuthorities
        let certificate: ListenerCertificate? =
            entrance.certificates.first { $0.isFor(name) } ?? entrance.certificates.first
        func addTLS() throws -> ClientCertificateCheck? {
            try certificate?.addTLS(
                to: channel, offersHTTP: entrance.mode == .https,
                clientAuthorities: authorities ?? invited, isOptional: authorities == nil)
        }
        if entrance.mode == .https {
            guard certificate != nil else { return false }
            try serveHTTP(name, check: addTLS(), clientAuthorities: authorities)
            return true
        }
        guard let rule = entrance.rule(forServer: name) else { return try serveAsIngress(name) }
        guard let backend = rule.drawBackend() else { return false }
        _ = try addTLS()
        let tunnel = Tunnel(worker: worker)
        try pipeline.addHandler(tunnel)
        let target = Tunnel.Target(
            backend: backend, entrance: entrance, port: port, gatewayAddress: gatewayAddress,
            serverName: name)
        // A client that fails the check must not get a connection to the backend.
        if authorities == nil { tunnel.connect(to: target) } else { tunnel.awaitHandshake(target) }
        return true
    }

    private func serveAsIngress(_ name: String) throws -> Bool {
        guard let ingress else { return false }
        try channel.pipeline.syncOperations.addHandlers(
            HelloLimit(), NIOSSLServerHandler(context: ingress.context))
        try serveHTTP(name)
        return true
    }

    private func serveHTTP(
        _ name: String, check: ClientCertificateCheck? = nil, clientAuthorities: String? = nil
    ) throws {
        var client: Origin.Client = client
        client.certificate = check
        let origin = Origin(
            channel, client: client, isTLS: true, serverName: name,
            clientAuthorities: clientAuthorities, gatewayAddress: gatewayAddress,
            servesIngresses: ingress != nil)
        try channel.pipeline.syncOperations.addHandler(
            HTTP1Downstream(origin: origin, worker: worker))
    }
}
