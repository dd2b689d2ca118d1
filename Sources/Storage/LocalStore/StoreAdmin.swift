public import Basics
public import Keyspace
public import ReplicaCore

/// What the store's operator may ask of a replica, beside the etcd API.
public protocol StoreAdmin: Sendable {
    /// Why the replica does not serve current data; nil if it does.
    var problem: String? { get }
    /// How far a catch-up is; nil if none is under way.
    var progress: String? { get }

    /// Collects the reports of all members. It needs no quorum.
    func survey(_ done: @escaping @Sendable (Result<MemberSurvey, StoreError>) -> Void)

    /// Makes a snapshot file with every write that was acknowledged before the call, and keeps it
    /// for a while to be read in pieces: whoever loses the connection goes on where it ended.
    func openSnapshot(
        _ form: SnapshotForm,
        _ done: @escaping @Sendable (Result<OpenedSnapshot, StoreError>) -> Void)

    /// The same of the replica's copy, however old that is.
    func openCopy(
        _ form: SnapshotForm,
        _ done: @escaping @Sendable (Result<OpenedSnapshot, StoreError>) -> Void)

    /// Up to `count` bytes from `offset` on; none at the end. `notFound` when the snapshot is not
    /// kept any more.
    func readSnapshot(
        _ token: UInt64, offset: UInt64, count: Int,
        _ done: @escaping @Sendable (Result<Bytes, StoreError>) -> Void)

    /// The snapshot is not wanted any more.
    func closeSnapshot(_ token: UInt64, _ done: @escaping @Sendable () -> Void)

    /// Changes the members, through the leader. Answers the id of the member that was asked for.
    func changeMembers(
        _ request: MemberRequest,
        _ done: @escaping @Sendable (Result<UInt64, StoreError>) -> Void)

    /// Hands leadership to a voter; member 0 stands for the fittest. Answers the new leader.
    func transferLeadership(
        to member: UInt64, _ done: @escaping @Sendable (Result<UInt64, StoreError>) -> Void)

    /// Hashes all keys as they stand at a revision, 0 for the newest.
    func hash(
        revision: Int64, _ done: @escaping @Sendable (Result<RevisionHash, StoreError>) -> Void)

    /// Reads from the replica's copy, however old that is.
    func readCopy(
        _ request: RangeRequest,
        _ done: @escaping @Sendable (Result<RangeResponse, StoreError>) -> Void)

    /// Reads everything that the replica has on disk, and checks it; answers what was read.
    func scrub(_ done: @escaping @Sendable (Result<String, StoreError>) -> Void)

    /// Gives the free pages of the replica's keyspace file back to the file system.
    func defragment(_ done: @escaping @Sendable (Result<Void, StoreError>) -> Void)
}

/// What a snapshot is written as.
public enum SnapshotForm: Sendable {
    /// Martlet's own: compressed and checksummed.
    case martlet
    /// The database file of etcd 3.x.
    case etcdDatabase
}

/// A snapshot file that a replica keeps for a reader.
public struct OpenedSnapshot: Sendable {
    public var token: UInt64
    public var bytes: UInt64
    public var revision: Int64

    public init(token: UInt64, bytes: UInt64, revision: Int64) {
        self.token = token
        self.bytes = bytes
        self.revision = revision
    }
}
