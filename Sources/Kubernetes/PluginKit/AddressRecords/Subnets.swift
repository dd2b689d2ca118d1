package import Basics
package import Objects

/// The subnets in which hosts can announce addresses.
package struct Subnets: Sendable, Hashable, CustomStringConvertible {
    /// Of a joined host's Node. Its value is the `description`.
    package static let annotation: String = "martlet.io/subnets"

    private static let rangesMax: Int = 256

    /// Sorted, each once.
    package let ranges: [IPNetwork]

    package init(_ ranges: some Sequence<IPNetwork>) {
        self.ranges = Set(ranges).sorted { ($0.base, $0.prefixLength) < ($1.base, $1.prefixLength) }
    }

    /// Nil if the Node reports none.
    package init?(of node: Object) {
        guard let text = node.annotation(Self.annotation) else { return nil }
        self.init(
            text.split(separator: ",").prefix(Self.rangesMax).compactMap { IPNetwork(String($0)) })
    }

    package var description: String {
        ranges.prefix(Self.rangesMax).map(\.description).joined(separator: ",")
    }

    /// Whether the neighbours in one of them would ask for the address.
    package func reach(_ address: IPAddress) -> Bool {
        ranges.contains { subnet in
            let offset: UInt128 = address.value & subnet.hostMask
            let isBroadcast: Bool = !address.isIPv6 && offset == subnet.hostMask
            return subnet.contains(address) && offset != 0 && !isBroadcast
        }
    }

    /// The parts of the range that lie in one of them.
    func parts(of range: IPNetwork) -> [IPNetwork] {
        let overlapping: [IPNetwork] = ranges.filter(range.overlaps)
        return overlapping.contains { $0.prefixLength <= range.prefixLength }
            ? [range] : overlapping
    }
}
