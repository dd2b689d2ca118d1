import NIOSSL

extension TLSServerOptions {
    /// Answers with the context for a new connection.
    func contexts() throws(HTTPError) -> @Sendable () -> TLSEndpoint {
        try certificate.making(makeContext)
    }

    private func makeContext(_ pair: TLSCertificate.Pair) throws(HTTPError) -> TLSEndpoint {
        do {
            var configuration = TLSConfiguration.makeServerConfiguration(
                certificateChain: try pair.chain(), privateKey: try pair.key())
            configuration.minimumTLSVersion = versions.lowerBound == .tls12 ? .tlsv12 : .tlsv13
            if versions.upperBound == .tls12 { configuration.maximumTLSVersion = .tlsv12 }
            if !cipherSuites.isEmpty {
                configuration.cipherSuites = cipherSuites.joined(separator: ":")
            }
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
            return try TLSEndpoint(
                configuration, authorityPEM: clientCertificates == .none ? nil : clientAuthorityPEM)
        } catch let error as HTTPError {
            throw error
        } catch {
            throw HTTPError(.tls, "server certificate, key or authority: \(error)")
        }
    }
}

extension TLSClientOptions {
    func makeClient(applicationProtocols: [String]) throws(HTTPError) -> ClientTLS {
        let trust: ClientTLS.Trust =
            trustsPartialChains ? .bundle(authorityPEM) : .clusterAuthority(authorityPEM)
        do {
            return try ClientTLS(
                trust: verifiesServer ? trust : .anyServer, names: .serverNameOrPeerAddress,
                identity: certificate?.pair, applicationProtocols: applicationProtocols)
        } catch {
            throw HTTPError(.tls, "client certificate, key or authority: \(error)")
        }
    }
}
