/// What the shell has to do now. Readys are handled in the order in which they were taken.
///
/// `hardState` and `entries` go to the log as one write. The shell may take further Readys while
/// earlier writes are under way, but writes happen in order, and once the write of a Ready and of
/// all Readys before it are durable, the shell sends `messagesAfterPersist` and reports
/// `Raft.persisted(mark)`. One report for the newest of several durable Readys is enough.
public struct Ready: Sendable {
    /// Write with the entries, in one sync; nil if unchanged.
    public var hardState: HardState?
    /// Append to the log, after removing every entry of it from `entries[0].index` on.
    public var entries: [Entry] = []
    /// Proves, when it comes back by `persisted`, what became durable; nil if this Ready has
    /// nothing for the log's queue.
    public var mark: WriteMark?
    /// May leave at once, also before the write of this Ready.
    public var messages: [Message] = []
    /// Votes and acknowledgements: must not leave before this Ready's write and all earlier ones
    /// are durable, even if this Ready itself has nothing to write (`mark` is set then, too).
    public var messagesAfterPersist: [Message] = []
    /// Apply in order, then report `applied`. Always durable in the log of this replica already.
    public var committed: [Entry] = []
    /// Answer a read when `applied >= index`.
    public var reads: [Read] = []
    /// Reads that got no answer, because the leader changed or is unknown: ask again or fail.
    public var abandonedReads: [UInt64] = []
    /// Entries that members need and that are not in memory any more: the shell reads them from the
    /// log's files and hands them to `stored`.
    public var entriesToRead: [StoredRead] = []
    /// Peers that need a state newer than the entries we keep. The shell streams its newest
    /// snapshot to each, whose shell then steps `installSnapshot`; then `snapshotSent`.
    public var snapshotsToSend: [UInt64] = []
    /// Replace state machine and, unless `keepsLog`, log by this snapshot (which the shell holds),
    /// durably and after all writes so far, then report `snapshotInstalled`. Until then nothing
    /// comes to apply.
    public var snapshotToInstall: SnapshotMeta?
    /// The log agrees with that snapshot and has acknowledged entries behind it, which must stay:
    /// only the state machine is replaced.
    public var keepsLog = false
    /// Set if leader, term or role differ from the Ready before.
    public var leaderChange: LeaderChange?
    /// Why leaders ceased to lead, as far as this member had a part in it: for whoever looks after
    /// the cluster.
    public var partings: [Parting] = []

    init() {}

    /// Of the entries in it that are sent or applied: how much work it is.
    public var entryBytes: Int {
        messages.reduce(committed.reduce(0) { $0 + $1.cost }) { $0 + $1.entryBytes }
    }
}

/// Names one write of the log. Numbers rise, so that the acknowledgement of a write whose entries
/// have since been replaced is told from the acknowledgement of what replaced them, also when index
/// and term are the same.
public struct WriteMark: Sendable, Hashable {
    public var number: UInt64
    /// Last entry of the log as of this write.
    public var index: UInt64
    /// Term of the replica as of this write.
    public var term: UInt64

    public init(number: UInt64, index: UInt64, term: UInt64) {
        self.number = number
        self.index = index
        self.term = term
    }
}

/// Entries behind one, as many as an append may have, for a member.
public struct StoredRead: Sendable, Hashable {
    public var member: UInt64
    public var after: UInt64
}

/// A read that the leader confirmed.
public struct Read: Sendable, Hashable {
    public var token: UInt64
    public var index: UInt64
}

public struct LeaderChange: Sendable, Hashable {
    /// 0 while unknown.
    public var leader: UInt64
    public var term: UInt64
    public var role: Role
}

/// The end of a leadership, seen from one member.
public enum Parting: Sendable, Hashable {
    /// Nothing was heard of that leader for so many ticks: this member stands for election.
    case leaderSilent(UInt64, ticks: Int)
    /// This leader has heard nothing of a majority for two election timeouts.
    case majoritySilent
    /// This leader's disk has taken no write for so many ticks: it hands over to that member, or
    /// just gives up if there is none.
    case diskStalled(ticks: Int, heir: UInt64?)
    /// A member has gone on to a newer term than this leader's.
    case newerTerm(UInt64, of: UInt64)
}

public enum Role: UInt8, Sendable, Hashable {
    case follower, preCandidate, candidate, leader
}

/// What became of a proposal.
public enum Proposal: Sendable, Hashable {
    /// The entries are in the leader's log from this index on, all of this term. They are committed
    /// if entry `firstIndex + i` turns out to have this term, else lost.
    case accepted(firstIndex: UInt64, term: UInt64)
    /// Ask that member; 0 if unknown.
    case notLeader(leader: UInt64)
    /// Leadership is being handed over: ask the next leader, or this one once `transferee` is 0.
    case transferring
    /// Too much is uncommitted, or the members cannot be changed this way now.
    case refused
}
