public import HTTP
import Objects

/// Where a server's API is.
public struct ServerAddress: Codable, Sendable, Hashable, CustomStringConvertible {
    /// Empty for a URL that the user gave.
    public var name: String
    public var host: String
    public var port: UInt16
    /// The serial of its `Authorities`, once the CAs have been rotated.
    package var rotation: Int?
    /// Its `--node-external-ip`.
    package var externalHost: String?

    public init(name: String, host: String, port: UInt16) {
        self.name = name
        self.host = host
        self.port = port
    }

    /// Parses `[https://]HOST[:PORT][/]`. The port defaults to 6443.
    public init?(url: String) {
        var rest: Substring = url.lowercased().trimmingPrefix("https://")
        if rest.hasSuffix("/") { rest.removeLast() }
        let host = String(rest.prefix { $0 != ":" })
        let port: UInt16? = rest == host ? 6443 : UInt16(rest.dropFirst(host.count + 1))
        guard let port, port > 0, NameRules.dnsSubdomain(host).isEmpty else { return nil }
        self.init(name: "", host: host, port: port)
    }

    public var description: String { "https://\(host):\(port)" }
    public var endpoint: GRPCChannel.Endpoint { GRPCChannel.Endpoint(host: host, port: Int(port)) }
}
