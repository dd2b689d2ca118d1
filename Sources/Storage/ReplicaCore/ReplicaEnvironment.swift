public import Basics
public import Disks
public import Keyspace
public import Raft

/// What a replica's core asks of the world round it. `Replica` answers with threads and sockets,
/// the simulator with events of its own.
///
/// Called on the core's thread, `send` of answers on others too. Every call returns at once. What
/// takes time reports later, as a `ReplicaInput`; reports of one kind come in the order of the
/// calls.
public protocol ReplicaEnvironment: AnyObject, Sendable {
    // MARK: Log

    /// Does the work behind all that was given before, makes it durable, and reports
    /// `.persisted`; an installation reports `.installMarked` as well. A log that fails reports
    /// `.failed` and does no further work.
    func log(_ work: LogWork)
    /// The last entry that whoever archives the log does not need there any more; `.max` where
    /// nobody does.
    func archivedIndex() -> UInt64

    /// Reads entries from the log's files for a member that is behind, from `read.after` on, that
    /// one included, up to `last` at most; reports `.logRead`.
    func readLog(_ read: StoredRead, through last: UInt64)

    // MARK: Peers

    /// Messages may get lost, come twice or late, and overtake one another.
    func send(_ messages: [Message])
    /// The same, but they leave before this round ends, whichever thread runs it.
    func sendAtOnce(_ messages: [Message])
    /// False if the requests were certainly not sent.
    func send(_ requests: [PeerRequest], to peer: UInt64) -> Bool
    func send(_ answers: [PeerAnswer], to peer: UInt64)
    func isUp(_ peer: UInt64) -> Bool
    /// Whom to be connected with from now on. Connections report `.peerUp` and `.peerDown`.
    /// Those who are invited learn it when they are dialled next.
    func setMembers(_ members: [ReplicaMember], invitations: [Invitation])
    /// - Parameter joinToken: not 0 while this replica waits for an invitation. Whoever dials it as
    ///   another member then reports `.found`; one that comes with it is reported as `.invited`.
    func setOwnID(_ id: UInt64, joinToken: UInt64)

    // MARK: Reads

    /// Lets `reads` look at the keyspace; those for which too much waits already are refused.
    func serve(_ reads: [PendingRead], _ keyspace: Keyspace)

    // MARK: Keyspace

    /// Calls `ReplicaDirectory.finishCommit`, and reports its result.
    func finishCommit(of keyspace: Keyspace)

    // MARK: Snapshots

    /// Writes a snapshot file of the keyspace as it is and syncs it; reports `.snapshotSaved`.
    func saveSnapshot(of keyspace: Keyspace)
    /// Streams the keyspace as it is to a member; reports `.snapshotSent`.
    ///
    /// - Parameter oldest: The log can bring a member up to date that is at this entry: a transfer
    ///   of such a state that was cut off goes on.
    func sendSnapshot(
        of keyspace: Keyspace, to member: ReplicaMember, term: UInt64, oldest: UInt64)
    /// Makes a keyspace of a snapshot file and puts it, durably, in the place of the replica's,
    /// which is stopped. The replica's directory has a state from now on.
    func replaceKeyspace(
        bySnapshot path: String, memberID: UInt64
    ) throws(ReplicaFailure) -> Keyspace
    func removeSnapshot(_ path: String) throws(ReplicaFailure)
    /// Of the replica's own snapshot files.
    func removeSnapshot(ofEntry index: UInt64) throws(ReplicaFailure)
    func removeSnapshots(before index: UInt64) throws(ReplicaFailure)
    /// Those behind an entry, but for the newest: they were made to be sent.
    func removeSentSnapshots(behind index: UInt64) throws(ReplicaFailure)

    // MARK: Directory

    /// Whether the replica's directory is still there.
    func hasDirectory() -> Bool
    /// A replica that waited for its replacement takes up its new id, durably.
    func join(as memberID: UInt64) throws(ReplicaFailure)
    /// Keeps the cluster's version for the next start, durably.
    func store(_ version: ClusterVersion) throws(ReplicaFailure)
    /// Notes durably that the state here is not the cluster's. `replaceKeyspace` ends that.
    func noteDivergence(_ reason: String) throws(ReplicaFailure)
    /// Durably notes that the committed log conflicts with the leader's.
    func noteConflict(_ reason: String) throws(ReplicaFailure)

    /// Replaces the keyspace's file by one without free pages, if there is room for that; reports
    /// `.defragmented`.
    func defragment(_ keyspace: Keyspace)
    /// Of the file system of the replica's directory; nil where space has no end.
    func diskSpace() -> DiskSpace?

    // MARK: Clock

    /// The time on the wall, milliseconds since 1970, for the stamps of commands; 0 without one.
    func wallMilliseconds() -> UInt64
    /// Asked often while entries are applied, which counts as progress. True once in each heartbeat
    /// interval that the round lasts; never where no time passes within a round.
    func isSignOfLifeDue(inRoundSince start: MonotonicTime) -> Bool

    // MARK: Whom it concerns

    func publish(_ status: ReplicaStatus)
    /// What readers get; nil while there is nothing to read.
    func publish(_ keyspace: Keyspace?)
    /// While true, the published keyspace holds everything that anybody was ever answered or shown,
    /// so a linearizable read needs no `PendingRead`. False at first; called when it changes.
    func publish(isAlone: Bool)
    /// While true, the published keyspace must not be read without a `PendingRead`. False at first;
    /// called when it changes.
    func publish(isOutOfService: Bool)
    /// The connections and the log's queue end, after the work that waits. Throws if the log could
    /// not do it.
    func stop() throws(ReplicaFailure)
    /// Nobody reads inputs any more: whoever still waits is answered with `error`.
    func refuseInputs(_ error: StoreError)
}

extension ReplicaEnvironment {
    public func sendAtOnce(_ messages: [Message]) { send(messages) }
    public func archivedIndex() -> UInt64 { .max }
    public func store(_ version: ClusterVersion) throws(ReplicaFailure) {}
    public func diskSpace() -> DiskSpace? { nil }
    public func defragment(_ keyspace: Keyspace) {}
    public func wallMilliseconds() -> UInt64 { 0 }
    public func isSignOfLifeDue(inRoundSince start: MonotonicTime) -> Bool { false }
    public func publish(isAlone: Bool) {}
    public func publish(isOutOfService: Bool) {}
}
