import Basics
package import HTTP
import Host
package import HostFiles
import PKI

/// Opens a cluster's own store as root, also after `auth enable`. Whoever can issue it has the key
/// of the store's CA, and so the data directory with the replica's files.
package enum OwnerCertificate {
    /// No certificate on disk has this common name.
    package static let name: String = "martlet:data-directory-owner"

    /// Nil if the store is not the directory's own, or does not use its CA.
    package static func tls(_ hostFiles: StoredHost) throws -> TLSClientOptions? {
        let layout: ClusterLayout = try hostFiles.layout
        let base: String = hostFiles.directory.pkiPath + "/ca"
        guard layout.externalStore == nil, layout.holdsAllReplicas, !layout.isPlaintext,
            try Files.isPresent(base + ".key")
        else { return nil }
        let authority = try CertificateAuthority(
            pair: try CertificateFiles.pair(certificate: base + ".crt", key: base + ".key"))
        return TLSClientOptions(
            authorityPEM: try CertificateFiles.authority(base + ".crt"),
            certificate: try authority.clientCertificate(for: name))
    }
}
