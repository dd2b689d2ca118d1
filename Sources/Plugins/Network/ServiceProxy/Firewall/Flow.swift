package import Basics
import Kinds

/// New connections that a host's firewall should let through.
///
/// Its tests answer nil if they hold for some of the connections, or if that is not known.
package struct Flow: Sendable {
    /// For people, such as "pods' DNS".
    package let name: String
    let source: IPNetwork
    let destination: IPNetwork
    /// Where the packets come in. Nil for the cluster's own interfaces.
    package var interface: String?
    /// Of the host itself. Nil for TCP connections that it forwards to pods.
    let port: UInt16?
    let transport: TransportProtocol
    /// Whether a Service's rule has changed the destination.
    package var isTranslated: Bool = false
    /// False for those that an administrator may well have closed on purpose.
    package var isEssential: Bool = true
    /// A rule for a part of `source` does not count if that part lies in this range.
    package var ignoredSources: IPNetwork?

    package init(
        _ name: String, from source: IPNetwork, to destination: IPNetwork, port: UInt16? = nil,
        _ transport: TransportProtocol = .tcp
    ) {
        (self.name, self.source, self.destination) = (name, source, destination)
        (self.port, self.transport) = (port, transport)
    }

    var hook: String { port == nil ? "forward" : "input" }
    var family: IPFamily { source.family }
    var isFromPods: Bool { interface == nil }

    /// Whether the rule that opens this flow also opens the other, from fewer sources.
    func includes(_ other: Flow) -> Bool {
        name == other.name && port == other.port && transport == other.transport
            && destination == other.destination
            && Self.lies(other.source, in: source.description) == true
    }

    func isFrom(_ range: String) -> Bool? {
        if let answer = Self.lies(source, in: range) { return answer }
        guard let ignoredSources, let part = IPNetwork(range) ?? IPAddress(range)?.alone else {
            return nil
        }
        return Self.lies(part, in: ignoredSources.description) == true ? false : nil
    }

    func isTo(_ range: String) -> Bool? { Self.lies(destination, in: range) }
    func enters(_ pattern: String) -> Bool? { Self.matches(interface, pattern) }
    func leaves(_ pattern: String) -> Bool? { Self.matches(nil, pattern) }

    func uses(_ name: String) -> Bool? {
        [transport.rawValue, transport == .udp ? "17" : "6"].contains(name)
    }

    /// Takes `PORT` or `FIRST:LAST`.
    func hasPort(_ range: String) -> Bool? {
        let ends = range.split(separator: ":").compactMap { UInt16($0) }
        guard let port, let first = ends.first, let last = ends.last else { return nil }
        return first <= port && port <= last
    }

    /// Takes a state or a status of connection tracking.
    func hasState(_ name: String) -> Bool? {
        name.lowercased() == "new" || name.lowercased() == "dnat" && isTranslated
    }

    private static func lies(_ own: IPNetwork, in text: String) -> Bool? {
        guard let range = IPNetwork(text) ?? IPAddress(text)?.alone else { return nil }
        guard range.overlaps(own) else { return false }
        return range.prefixLength <= own.prefixLength ? true : nil
    }

    private static func matches(_ interface: String?, _ pattern: String) -> Bool? {
        let isWildcard = pattern.hasSuffix("+") || pattern.hasSuffix("*")
        let known = interface ?? HostTopology.interfacePrefix
        if isWildcard ? known.hasPrefix(pattern.dropLast()) : known == pattern { return true }
        return interface == nil && pattern.hasPrefix(known) ? nil : false
    }
}

extension IPAddress {
    /// The range that holds only this address.
    package var alone: IPNetwork? { IPNetwork(self, prefixLength: bitWidth) }
}
