import HTTP
import IngressRoutes
import NIOCore
import NIOSSL

extension ListenerCertificate {
    /// Appends TLS to a pipeline. With `clientAuthorities` the client is asked for a certificate of
    /// one of them, and unless that `isOptional`, the handshake fails without it.
    func addTLS(
        to channel: any Channel, offersHTTP: Bool, clientAuthorities: String?, isOptional: Bool
    ) throws -> ClientCertificateCheck? {
        let use = Use(
            offersHTTP: offersHTTP, clientAuthorities: clientAuthorities, isOptional: isOptional)
        let prepared: Prepared = try prepare(use)
        let pipeline: ChannelPipeline.SynchronousOperations = channel.pipeline.syncOperations
        guard let clientAuthorities, let roots = prepared.roots else {
            try pipeline.addHandler(NIOSSLServerHandler(context: prepared.context))
            return nil
        }
        let check = ClientCertificateCheck(
            authorities: clientAuthorities, roots: roots, isOptional: isOptional)
        // A session does not keep the verdict on its certificate, and a new context resumes none.
        try pipeline.addHandlers(
            check.makeHandler(isOptional ? makeContext(use) : prepared.context), check)
        return check
    }
}
