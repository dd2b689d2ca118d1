import NIOCore
import NIOSSL

extension TLSServerOptions {
    /// Answers with the context for a new connection.
    func contexts() throws(HTTPError) -> @Sendable () -> NIOSSLContext {
        try certificate.making(makeContext)
    }

    private func makeContext(_ pair: TLSCertificate.Pair) throws(HTTPError) -> NIOSSLContext {
        do {
            var configuration = TLSConfiguration.makeServerConfiguration(
                certificateChain: try pair.chain(), privateKey: try pair.key())
            configuration.minimumTLSVersion = .tlsv12
            configuration.applicationProtocols = applicationProtocols
            switch clientCertificates {
            case .none: configuration.certificateVerification = .none
            case .optional: configuration.certificateVerification = .optionalVerification
            case .required: configuration.certificateVerification = .noHostnameVerification
            }
            if clientCertificates != .none {
                guard let clientAuthorityPEM else {
                    throw HTTPError(.tls, "client certificates need an authority")
                }
                let authority = try NIOSSLCertificate.fromPEMBytes(Array(clientAuthorityPEM.utf8))
                configuration.trustRoots = .certificates(authority)
                configuration.sendCANameList = true
            }
            return try NIOSSLContext(configuration: configuration)
        } catch let error as HTTPError {
            throw error
        } catch {
            throw HTTPError(.tls, "server certificate, key or authority: \(error)")
        }
    }
}

extension TLSClientOptions {
    func makeContext(applicationProtocols: [String]) throws(HTTPError) -> NIOSSLContext {
        do {
            var configuration = TLSConfiguration.makeClientConfiguration()
            configuration.minimumTLSVersion = .tlsv12
            configuration.applicationProtocols = applicationProtocols
            configuration.trustRoots = .certificates(
                verifiesServer ? try NIOSSLCertificate.fromPEMBytes(Array(authorityPEM.utf8)) : [])
            if !verifiesServer { configuration.certificateVerification = .none }
            if let pair = certificate?.pair {
                configuration.certificateChain = try pair.chain()
                configuration.privateKey = try pair.key()
            }
            return try NIOSSLContext(configuration: configuration)
        } catch {
            throw HTTPError(.tls, "client certificate, key or authority: \(error)")
        }
    }

    /// The name to check, or nil for an address: NIOSSL then checks the certificate's addresses.
    func verifiedName(host: String) -> String? {
        let name = serverName ?? host
        return (try? SocketAddress(ipAddress: name, port: 0)) == nil ? name : nil
    }
}
