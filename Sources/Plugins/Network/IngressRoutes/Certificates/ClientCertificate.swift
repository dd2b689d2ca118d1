package import struct HTTP.HTTPHeaders

/// What the TLS handshake of a connection has found out about the client's certificate.
package protocol ClientCertificate: Sendable {
    /// The CAs that the certificate was checked against, in PEM.
    var authorities: String { get }
    /// The header fields that tell a backend the result.
    var headers: HTTPHeaders { get }
}
