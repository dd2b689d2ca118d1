import HTTP
import IngressRoutes
import NIOCore
import NIOSSL
import NIOTLS

extension BackendVerification {
    /// It checks the chain; `check` then checks the names. An empty ALPN name offers none.
    func addTLS(to channel: any Channel, protocol name: String, as identity: ListenerCertificate?)
        throws
    {
        try client(protocol: name, as: identity).add(to: channel, serverName: serverName)
    }

    /// Succeeds once the peer of a new connection has proved one of the names, and else closes it.
    func check(_ channel: any Channel) -> EventLoopFuture<any Channel> {
        let done: EventLoopPromise<any Channel> = channel.eventLoop.makePromise()
        let timer: Scheduled<Void> = channel.eventLoop.scheduleTask(
            in: .seconds(Timeouts.handshake)
        ) {
            done.fail(HTTPError(.tls, "no TLS handshake in time"))
        }
        done.futureResult.whenComplete { result in
            timer.cancel()
            if case .failure = result { channel.close(promise: nil) }
        }
        do {
            try channel.pipeline.syncOperations.addHandler(PeerCheck(self, done))
        } catch {
            done.fail(error)
        }
        return done.futureResult
    }
}

private final class PeerCheck: ChannelInboundHandler {
    typealias InboundIn = NIOAny

    private let verification: BackendVerification
    private var done: EventLoopPromise<any Channel>?

    init(_ verification: BackendVerification, _ done: EventLoopPromise<any Channel>) {
        self.verification = verification
        self.done = done
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case .handshakeCompleted = event as? TLSUserEvent else { return }
        if let peer = try? context.pipeline.syncOperations.nioSSL_peerCertificate(),
            verification.accepts(peer)
        {
            done.take()?.succeed(context.channel)
        } else {
            done.take()?.fail(HTTPError(.tls, "the certificate has none of the policy's names"))
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard let done = done.take() else { return context.fireErrorCaught(error) }
        done.fail(HTTPError(.tls, "TLS handshake failed: \(error)"))
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        done.take()?.fail(HTTPError(.tls, "connection closed during the TLS handshake"))
    }
}
