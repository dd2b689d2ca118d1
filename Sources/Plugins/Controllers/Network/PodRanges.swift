public import Basics

/// The division of the cluster range into a /24 for each node.
///
/// Number 0 belongs to the host, and number N to `node-N`. The local nodes therefore know their
/// ranges without a controller.
public struct PodRanges: Sendable, Hashable {
    public let cluster: IPNetwork

    public init(_ cluster: IPNetwork) { self.cluster = cluster }

    /// How many nodes fit.
    public var capacity: Int { Int(clamping: cluster.hostMask >> 8) }

    public subscript(number: Int) -> IPNetwork? {
        guard number > 0, number <= capacity else { return nil }
        return cluster.address(at: UInt128(number) << 8).flatMap { IPNetwork($0, prefixLength: 24) }
    }

    public func range(ofNode name: String) -> IPNetwork? {
        guard let number = Int(name.dropFirst(5)), name == "node-\(number)" else { return nil }
        return self[number]
    }
}
