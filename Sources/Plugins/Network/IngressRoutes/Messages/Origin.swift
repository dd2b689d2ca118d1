package import Basics

package import struct HTTP.HTTPHeaders
import struct NIOCore.ByteBuffer

/// The client's connection, as backends are told of it.
package final class Origin: Sendable {
    /// Who is at the other end of a connection or behind it.
    package struct Client: Sendable {
        /// The client first, then each trusted proxy that it came through.
        package var addresses: [String]
        /// The port that the client chose and whether it used TLS, if a proxy says so.
        var port: Int?
        var isSecure: Bool?
        /// If the connection is from one of these, its forwarding fields are believed.
        var trusted: [IPNetwork]
        /// Set if the handshake asked for a certificate.
        package var certificate: (any ClientCertificate)?

        package init(_ address: String, port: Int? = nil, trusting trusted: [IPNetwork] = []) {
            addresses = [address]
            self.port = port
            self.trusted = trusted
        }
    }

    private static let hopsMax: Int = 16

    /// Stands in for the Host of an HTTP/1.0 request without one.
    let authority: ByteBuffer
    let fields: ByteBuffer
    package let address: IPAddress?
    /// Of the connection to this proxy.
    let isTLS: Bool
    let port: Int
    /// From the TLS handshake, on a port with Gateways.
    let serverName: String?
    /// The CAs against which that handshake has checked the client, in PEM.
    let clientAuthorities: String?
    /// Set if the connection came in at an address that one Gateway has for itself.
    let gatewayAddress: IPAddress?
    package let servesIngresses: Bool
    /// Whether each request needs `forwarding`.
    package let isTrustedProxy: Bool
    private let client: Client
    private let local: String

    package convenience init(client: String, local: String, port: Int, isTLS: Bool) {
        self.init(Client(client), local: local, port: port, isTLS: isTLS)
    }

    package init(
        _ client: Client, local: String, port: Int, isTLS: Bool, serverName: String? = nil,
        clientAuthorities: String? = nil, gatewayAddress: IPAddress? = nil,
        servesIngresses: Bool = true
    ) {
        self.clientAuthorities = clientAuthorities
        self.client = client
        self.local = local
        self.port = port
        self.serverName = serverName
        self.gatewayAddress = gatewayAddress
        self.servesIngresses = servesIngresses && gatewayAddress == nil
        self.isTLS = isTLS
        let address: IPAddress? = IPAddress(client.addresses[0])
        self.address = address
        isTrustedProxy = address.map(client.trusted.covers) == true
        let host: String = local.utf8.contains(.colon) ? "[\(local)]" : local
        authority = ByteBuffer(string: "\(host):\(port)")
        let chain: String = client.addresses.joined(separator: ", ")
        let scheme: String = client.isSecure ?? isTLS ? "https" : "http"
        fields = ByteBuffer(
            string: "\r\nX-Forwarded-For: \(chain)\r\nX-Real-IP: \(client.addresses[0])\r\n"
                + "X-Forwarded-Port: \(client.port ?? port)\r\nX-Forwarded-Proto: \(scheme)\r\n")
    }

    /// Whether the client used TLS, to this proxy or to a trusted one.
    package var isSecure: Bool { client.isSecure ?? isTLS }
    /// The port that the client chose.
    var publicPort: Int { client.port ?? port }
    package var certificate: (any ClientCertificate)? { client.certificate }

    /// For a request that the proxy makes in this client's name. Nil keeps the client's scheme.
    package func ofOwnRequest(isSecure: Bool?) -> Origin {
        var next: Client = client
        (next.isSecure, next.certificate) = (isSecure ?? self.isSecure, nil)
        return Origin(next, local: local, port: port, isTLS: false)
    }

    /// The origin of one request of a trusted proxy. The client is the last address in
    /// `X-Forwarded-For` that is no trusted proxy, because it may have forged those before.
    package func forwarding(_ headers: HTTPHeaders) -> Origin {
        func items(_ name: String) -> [Substring] {
            headers.all(name).flatMap { $0.split { $0 == "," || $0.isWhitespace } }
        }
        var next: Client = client
        for item in items("x-forwarded-for").suffix(Self.hopsMax).reversed() {
            guard let hop = Self.address(item) else { break }
            next.addresses.insert(hop.description, at: 0)
            if !client.trusted.covers(hop) { break }
        }
        let schemes: [String?: Bool] = ["http": false, "https": true]
        if let isSecure = schemes[items("x-forwarded-proto").last?.lowercased()] {
            (next.isSecure, next.port) = (isSecure, isSecure ? 443 : 80)
        }
        if let number = items("x-forwarded-port").last.flatMap({ UInt16($0) }), number > 0 {
            next.port = Int(number)
        }
        return Origin(
            next, local: local, port: port, isTLS: isTLS, serverName: serverName,
            clientAuthorities: clientAuthorities, gatewayAddress: gatewayAddress,
            servesIngresses: servesIngresses)
    }

    /// Some load balancers add the client's port.
    private static func address(_ item: Substring) -> IPAddress? {
        let bare: Substring =
            item.first == "[" ? item.dropFirst().prefix { $0 != "]" } : item.prefix { $0 != ":" }
        return (IPAddress(String(item)) ?? IPAddress(String(bare)))?.unmapped
    }
}

extension IPAddress {
    /// The IPv4 address in `::ffff:a.b.c.d`, as which a dual-stack proxy may report its client.
    package var unmapped: IPAddress {
        isIPv6 && value >> 32 == 0xffff ? IPAddress(v4: UInt32(truncatingIfNeeded: value)) : self
    }
}

extension [IPNetwork] {
    package func covers(_ address: IPAddress) -> Bool { contains { $0.contains(address) } }
}
