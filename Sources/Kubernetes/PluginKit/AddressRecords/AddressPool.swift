package import Basics
package import Documents
package import Kinds
package import Objects

/// The addresses that LoadBalancer Services and Gateways may get.
package struct AddressPool: Sendable, Hashable, CustomStringConvertible {
    package struct Invalid: Error, Sendable, Hashable, CustomStringConvertible {
        /// Continues a sentence about the pool.
        package let description: String
    }

    /// Of the ConfigMap that holds a cluster's pool.
    package static let namespace: String = "kube-system"
    package static let name: String = "martlet-address-pool"

    private static let rangesMax: Int = 256
    /// No machine on a link has one of these.
    private static let unusable: [IPNetwork] = [
        "0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3", "::/8", "fe80::/10",
        "ff00::/8",
    ].compactMap { IPNetwork($0) }

    package let ranges: [IPNetwork]

    package init(_ ranges: [IPNetwork]) { self.ranges = ranges }

    /// Reads unicast ranges and single addresses, separated by commas or white space. A range
    /// `first-last` becomes the fewest CIDRs that cover it.
    package init(parsing text: String) throws(Invalid) {
        var ranges: [IPNetwork] = []
        for item in text.split(whereSeparator: { $0 == "," || $0.isWhitespace }) {
            let parts = item.contains("-") ? try Self.span(item) : [try Self.network(item)]
            guard !parts.contains(where: { Self.unusable.contains(where: $0.overlaps) }) else {
                throw Invalid(description: "has \(item), which is not a unicast range")
            }
            ranges += parts
            guard ranges.count <= Self.rangesMax else {
                throw Invalid(description: "has more than \(Self.rangesMax) ranges in CIDR form")
            }
        }
        guard !ranges.isEmpty else { throw Invalid(description: "is empty") }
        self.ranges = ranges
    }

    package init(configMap: Object) throws(Invalid) {
        try self.init(parsing: configMap.json.path("data", "ranges")?.stringValue ?? "")
    }

    /// Whether a machine on a link can have the address.
    package static func isUnicast(_ address: IPAddress) -> Bool {
        !unusable.contains { $0.contains(address) }
    }

    package static func isStored(in object: Object) -> Bool {
        object.kind == .configMap && object.name == name && object.namespace == namespace
    }

    package var description: String { ranges.map(\.description).joined(separator: ",") }

    package var configMap: JSON {
        [
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": ["name": .string(Self.name), "namespace": .string(Self.namespace)],
            "data": ["ranges": .string(description)],
        ]
    }

    package func has(_ family: IPFamily) -> Bool { ranges.contains { $0.family == family } }

    package func contains(_ address: IPAddress) -> Bool {
        ranges.contains { $0.contains(address) }
    }

    /// Throws if the pool overlaps one of the cluster's ranges or one of these nodes' addresses.
    package func check(against cluster: [IPNetwork], nodes: [IPAddress: String]) throws(Invalid) {
        if let range = cluster.first(where: { ranges.contains(where: $0.overlaps) }) {
            throw Invalid(description: "overlaps the cluster's range \(range)")
        }
        if let address = nodes.keys.filter(contains).min() {
            throw Invalid(
                description: "overlaps the address \(address) of node \(nodes[address] ?? "")")
        }
    }

    /// The first address that is not taken, and that these subnets reach if they are known. Those
    /// that may stand for a whole subnet are passed over, unless the pool names them singly.
    package func firstFree(
        _ family: IPFamily, in subnets: Subnets? = nil, isTaken: (IPAddress) -> Bool
    ) -> IPAddress? {
        for range in ranges.flatMap({ subnets?.parts(of: $0) ?? [$0] })
        where range.family == family {
            var offset: UInt128 = 0
            while let address = range.address(at: offset) {
                offset += 1
                let isEdge: Bool =
                    address.isIPv6
                    ? UInt64(truncatingIfNeeded: address.value) == 0
                    : [0, 255].contains(UInt8(truncatingIfNeeded: address.value))
                if !isEdge || range.hostMask == 0, !isTaken(address),
                    subnets?.reach(address) != false
                {
                    return address
                }
            }
        }
        return nil
    }

    private static func network(_ item: Substring) throws(Invalid) -> IPNetwork {
        guard let first = IPAddress(String(item.prefix { $0 != "/" })),
            let range = IPNetwork(item.contains("/") ? "\(item)" : "\(item)/\(first.bitWidth)")
        else { throw Invalid(description: "has \(item.prefix(64)), which is not a range") }
        guard range.base == first else {
            throw Invalid(description: "has \(item), whose range starts at \(range.base)")
        }
        return range
    }

    private static func span(_ item: Substring) throws(Invalid) -> [IPNetwork] {
        let ends = item.split(separator: "-", omittingEmptySubsequences: false)
        guard ends.count == 2, let first = IPAddress(String(ends[0])),
            let last = IPAddress(String(ends[1])), first.family == last.family,
            let everything = IPNetwork(first, prefixLength: 0)
        else {
            throw Invalid(
                description: "has \(item.prefix(96)), which is not a range between two whole"
                    + " addresses of one family")
        }
        guard first <= last else {
            throw Invalid(description: "has \(item), which ends before it starts")
        }
        func cover(_ range: IPNetwork) -> [IPNetwork] {
            let (low, high) = (range.base.value, range.base.value | range.hostMask)
            if high < first.value || last.value < low { return [] }
            if first.value <= low, high <= last.value { return [range] }
            return [0, range.hostMask].compactMap(range.address(at:))
                .compactMap { IPNetwork($0, prefixLength: range.prefixLength + 1) }.flatMap(cover)
        }
        return cover(everything)
    }
}
