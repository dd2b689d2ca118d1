/// The oldest release that may be a member of a cluster. Members use nothing that it cannot read.
///
/// Only a release that adds to what members exchange or store has a version of its own.
public struct ClusterVersion: Sendable, Hashable, Comparable, CustomStringConvertible {
    /// Of a cluster whose members have not all been heard yet.
    public static var initial: ClusterVersion { ClusterVersion(rawValue: 3) }
    /// The highest that this program supports.
    public static var newest: ClusterVersion { ClusterVersion(rawValue: 4) }

    /// From here on a command may have a `CommandOrigin`.
    static var origins: ClusterVersion { ClusterVersion(rawValue: 4) }
    /// From here on a replica packs old records.
    static var packedRecords: ClusterVersion { ClusterVersion(rawValue: 4) }

    /// The major number in the high byte, and the minor number in the low one.
    public let rawValue: UInt16

    public init(rawValue: UInt16) { self.rawValue = rawValue }

    /// Such as `0.4`.
    public var description: String { "\(rawValue >> 8).\(rawValue & 0xFF)" }

    public static func < (left: ClusterVersion, right: ClusterVersion) -> Bool {
        left.rawValue < right.rawValue
    }
}
