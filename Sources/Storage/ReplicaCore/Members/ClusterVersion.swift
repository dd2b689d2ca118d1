/// The newest release whose formats a cluster may use, because all of its members support them.
///
/// Only a release that adds to what members exchange or store has a version of its own.
public struct ClusterVersion: Sendable, Hashable, Comparable, CustomStringConvertible {
    /// Below every version: what a member has stored whose file is damaged, and what one supports
    /// that has not announced anything.
    static var unknown: ClusterVersion { ClusterVersion(rawValue: 0) }
    /// What every cluster begins with.
    public static var initial: ClusterVersion { ClusterVersion(rawValue: 4) }
    /// Entries may have deltas in place of values.
    public static var entryDeltas: ClusterVersion { ClusterVersion(rawValue: 8) }
    /// The values that a transaction keeps need not count as its answer.
    static var uncountedKeptValues: ClusterVersion { ClusterVersion(rawValue: 8) }
    /// Snapshots may have format 4.
    static var quickSnapshots: ClusterVersion { ClusterVersion(rawValue: 8) }
    /// The highest that this program supports.
    public static var newest: ClusterVersion { entryDeltas }

    /// The oldest release that this one runs beside, in a store or in a cluster of hosts.
    public static var oldestPeer: ClusterVersion { ClusterVersion(rawValue: 7) }

    /// The major number in the high byte, and the minor number in the low one.
    public let rawValue: UInt16

    public init(rawValue: UInt16) { self.rawValue = rawValue }

    /// Such as `0.4`.
    public var description: String { "\(rawValue >> 8).\(rawValue & 0xFF)" }

    public static func < (left: ClusterVersion, right: ClusterVersion) -> Bool {
        left.rawValue < right.rawValue
    }
}
