public import Basics
public import Keyspace

/// What could still be read of a damaged keyspace or snapshot file, and is a snapshot file now.
public struct Salvage: Sendable {
    /// A change whose record is gone, and what stands under its key now.
    public struct LostChange: Sendable, Hashable {
        public var key: Bytes
        public var revision: Int64
        public var isDelete: Bool
        public var isCurrent: Bool
    }

    /// A lease that is not there, though keys are on it: they stay, on none.
    public struct LostLease: Sendable, Hashable {
        public var id: Int64
        /// How many they are.
        public var keys: Int
    }

    /// What became of users, roles, and whether names are asked for.
    public enum Auth: Sendable, Hashable {
        case whole
        /// As they were in this snapshot file.
        case older(String)
        /// Nothing says whether there were any.
        case lost
    }

    public var header: SnapshotHeader
    public var auth = Auth.whole
    public var lost: [LostChange]
    public var lostLeases: [LostLease]
    /// Records that the tree does not lead to any more, found elsewhere in the file.
    public var foundLoose: Int
    /// Records taken from other snapshot files.
    public var foundElsewhere: Int
    public var records: Int
    /// Entries that stood in damaged places of a snapshot file, `lost` among them; nil where
    /// nothing says how many there were.
    public var entriesLost: UInt64?
    /// Keys of the file that a lost change may have deleted, in order.
    public var doubtful: [Bytes]
    /// Whether damage may hide keys, values or leases that nothing names.
    public var mayLackMore: Bool

    /// Whether the file has every key with its newest value, every lease and every user.
    public var isComplete: Bool {
        auth == .whole && lost.isEmpty && lostLeases.isEmpty && doubtful.isEmpty && !mayLackMore
    }
}
