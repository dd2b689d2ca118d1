public import Basics

/// The second ranges of a dual-stack cluster. IPv4 is always the first family.
public struct IPv6Ranges: Codable, Sendable, Hashable {
    public var service: IPNetwork
    public var cluster: IPNetwork

    package init(service: IPNetwork, cluster: IPNetwork) {
        (self.service, self.cluster) = (service, cluster)
    }

    /// Nil unless the text is a unicast range that Services can use.
    package static func serviceRange(_ text: String) -> IPNetwork? { range(text, 64...124) }

    /// Nil unless the text is a unicast range with room for the host and a node.
    package static func clusterRange(_ text: String) -> IPNetwork? { range(text, 32...63) }

    /// Global or unique local.
    private static func range(_ text: String, _ lengths: ClosedRange<Int>) -> IPNetwork? {
        guard let range = IPNetwork(text), lengths.contains(range.prefixLength),
            ["2000::/3", "fc00::/7"].contains(where: { IPNetwork($0)?.contains(range.base) == true }
            )
        else { return nil }
        return range
    }
}
