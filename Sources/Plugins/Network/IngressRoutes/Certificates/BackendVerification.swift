import Basics
import Documents
import Objects

package import struct HTTP.ClientTLS
package import class NIOSSL.NIOSSLCertificate

/// Whom a backend's certificate must be from and for, as a BackendTLSPolicy says.
package final class BackendVerification: Sendable, Hashable {
    private struct Use: Hashable {
        /// For ALPN.
        let name: String
        let identity: ListenerCertificate?
    }

    package let serverName: String
    /// Nil trusts the host's CAs.
    private let authorityPEM: String?
    private let hostnames: [String]
    private let uris: [String]
    private let clients: Locked<[Use: ClientTLS]> = Locked([:])

    init(serverName: String, authorityPEM: String?, hostnames: [String], uris: [String]) {
        self.serverName = serverName
        self.authorityPEM = authorityPEM
        self.hostnames = hostnames.map { $0.lowercased() }
        self.uris = uris
    }

    /// The CA certificates of a ConfigMap.
    static func bundle(_ configMap: Object) -> Result<String, Fault> {
        let pem: String = configMap.json["data"]?.text("ca.crt") ?? ""
        guard (try? NIOSSLCertificate.fromPEMBytes(Array(pem.utf8)))?.isEmpty == false else {
            return .failure(Fault("", "has no PEM certificate under the key ca.crt"))
        }
        return .success(pem)
    }

    /// The TLS settings for an ALPN name and a client certificate. They check only the chain.
    package func client(protocol name: String, as identity: ListenerCertificate?) throws
        -> ClientTLS
    {
        let use = Use(name: name, identity: identity)
        return try clients.withLock { clients in
            if let known = clients[use] { return known }
            // Each version of a Gateway's Secret is another identity.
            if clients.count >= 64 { clients = [:] }
            let made = try ClientTLS(
                trust: .bundle(authorityPEM), names: .unchecked, identity: identity?.pair,
                applicationProtocols: name.isEmpty ? [] : [name])
            clients[use] = made
            return made
        }
    }

    package func accepts(_ certificate: NIOSSLCertificate) -> Bool {
        let names: [String] = certificate.alternativeNames(.dnsName).map { $0.lowercased() }
        return certificate.alternativeNames(.uri).contains(where: uris.contains)
            || names.contains { name in
                hostnames.contains {
                    $0 == name || wildcard(covering: $0) == name || $0 == wildcard(covering: name)
                }
            }
    }

    /// Pooled connections outlive a version of the routes only if they were verified alike.
    package static func == (left: BackendVerification, right: BackendVerification) -> Bool {
        left === right
            || left.serverName == right.serverName && left.hostnames == right.hostnames
                && left.uris == right.uris && left.authorityPEM == right.authorityPEM
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(serverName) }
}
