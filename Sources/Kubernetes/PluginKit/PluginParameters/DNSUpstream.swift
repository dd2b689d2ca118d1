public import Basics

/// A server that resolves names outside the cluster.
public struct DNSUpstream: Sendable, Hashable, CustomStringConvertible {
    public let address: IPAddress
    public let port: UInt16
    /// In lower case and without a final dot. Empty for the server of all other names.
    public private(set) var domain: String = ""

    /// Reads a server, or `DOMAIN=SERVER`. The domain is not checked.
    public init?(flag: String) {
        let parts = flag.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        self.init(String(parts[parts.count - 1]))
        guard parts.count == 2 else { return }
        domain = parts[0].dropLast(parts[0].hasSuffix(".") ? 1 : 0).lowercased()
        if domain.isEmpty { return nil }
    }

    /// The servers of the longest domain that holds the name with these lower-case labels.
    public static func chosen(among all: [DNSUpstream], for labels: [String]) -> [DNSUpstream] {
        let holding = all.filter {
            labels.reversed().starts(with: $0.domain.split(separator: ".").reversed()) { $0 == $1 }
        }
        let longest = holding.map(\.domain.count).max()
        return holding.filter { $0.domain.count == longest }
    }

    /// Reads `ADDRESS`, `ADDRESS:PORT` or `[ADDRESS]:PORT`.
    public init?(_ text: String) {
        if let address = IPAddress(text) {
            self.address = address
            port = 53
            return
        }
        guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[colon...].dropFirst())
        else { return nil }
        var host: Substring = text[..<colon]
        if host.first == "[", host.last == "]" { host = host.dropFirst().dropLast() }
        guard let address = IPAddress(String(host)), port > 0 else { return nil }
        self.address = address
        self.port = port
    }

    /// The servers that a host's resolver files name, given a way to read them.
    public static func ofHost(read: (String) -> String?) -> [DNSUpstream] {
        ResolverConfiguration.behindStub(read: read).nameservers.compactMap { DNSUpstream($0) }
    }

    public var description: String {
        address.isIPv6 ? "[\(address)]:\(port)" : "\(address):\(port)"
    }
}
