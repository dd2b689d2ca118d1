import Basics

/// One replica's view of the consensus, without IO, clock or threads.
///
/// The shell calls one mutating function per event (a tick, a message, a proposal, something became
/// durable or applied) and then drains `takeReady()`, whose fields say what to do in which order.
/// The same inputs give the same outputs, in any process.
///
/// After Ongaro's dissertation: pre-vote (9.6), check quorum and leader stickiness (6.2, 4.2.3),
/// joint membership (4.3), read index and leases (6.4), leader transfer (3.10). A leader accepts a
/// change of members only after an entry of its own term and every earlier change is applied.
///
/// Writes of the log are asynchronous: what a replica promises (votes, acknowledgements, its own
/// share of a quorum) waits for `persisted`, everything else does not.
///
/// The getters that every round calls are `mutating` although they change nothing, because the
/// compiler copies the whole value for any other.
public struct Raft: Sendable, Hashable {
    public internal(set) var configuration: Configuration
    public internal(set) var role: Role = .follower
    public internal(set) var term: UInt64
    public internal(set) var vote: UInt64
    /// 0 while unknown.
    public internal(set) var leader: UInt64 = 0
    /// The last one, of which the shell said that it is gone; 0 otherwise.
    var forgottenLeader: UInt64 = 0
    /// The members at the end of the log, committed or not: those who vote and commit.
    public internal(set) var membership: Membership
    /// The members as of the last change that the shell applied.
    public internal(set) var appliedMembership: Membership
    var log: RaftLog

    // Elections
    /// The shell's clock in nanoseconds, for leases and pacing only.
    var clock: UInt64 = 0
    /// Ticks since any leader was heard of, or since the start; for leases only.
    var ticksSinceHeard = 0
    /// Ticks since the leader was heard of; at a leader, since the quorum was checked.
    var electionElapsed = 0
    var timeout: ElectionTimeout
    var heartbeatElapsed = 0
    var ballots: [Ballot] = []

    // Leader only
    /// The other members, by id.
    var peers: [Progress] = []
    /// The index of the first entry of its term.
    var termStart: UInt64 = 0
    var uncommittedBytes = 0
    /// No membership change is accepted before this entry is applied.
    var membershipBarrier: UInt64 = 0
    /// Whom leadership is being handed to; 0 for nobody. Proposals wait meanwhile.
    public internal(set) var transferee: UInt64 = 0
    /// Since the transfer began, and since the transferee last answered while it caught up.
    var transferTicks: Int = 0
    var transferIdleTicks: Int = 0
    var disk = DiskWatch()
    var reads = ReadBatches()
    var lease = ReadLease()
    var pacing: Pacing = Pacing()

    // Follower only
    var forwarded: [ForwardedRead] = []
    /// How long the leader's answers to forwarded reads have taken of late.
    var forwardingTicks: Int = 0
    var installing: SnapshotMeta?
    /// The end of the last append that was answered, and the term of its leader.
    var acknowledged: LogPosition = LogPosition(index: 0, term: 0)
    /// The state machine is of no use: nothing is applied until a snapshot has replaced it.
    public internal(set) var wantsSnapshot = false
    /// What this replica acknowledged and lost; see `LostTail` for what it refrains from.
    public internal(set) var lost: LostTail?
    /// An entry that the leader knows to be acknowledged by this replica, and that its log does not
    /// have: the log went back in time without a sign of damage. The shell ends such a replica.
    public internal(set) var forgottenIndex: UInt64?
    /// This member has committed another history than its leader, and takes no part any more.
    public internal(set) var hasConflict: Bool = false

    // Writes
    /// Number of the last write handed out.
    var writeNumber: UInt64 = 0
    /// Number of the newest write known to be durable.
    var persistedNumber: UInt64 = 0
    /// Acknowledgements of writes up to this one say nothing about the log as it is now: entries
    /// of theirs may have been replaced.
    var replacedNumber: UInt64 = 0
    /// Our own vote counts once this write is durable; nil while the vote is not handed out.
    var ballotNumber: UInt64?
    /// The last write that changed the term or the vote.
    var hardStateNumber: UInt64 = 0
    var writtenHardState: HardState

    var output = Output()
    var reported: LeaderChange
    public internal(set) var tally = Tally()

    public init(_ configuration: Configuration, _ initial: InitialState) {
        self.configuration = configuration
        term = initial.hardState.term
        vote = initial.hardState.vote
        appliedMembership = initial.membership
        log = RaftLog(initial)
        lost = initial.lost
        membership = Self.membership(initial.membership, in: log)
        precondition(
            term >= log.lastTerm, "term \(term) is older than the log's last, \(log.lastTerm)")
        timeout = ElectionTimeout(
            ticksMin: configuration.electionTicksMin,
            seed: configuration.seed ^ configuration.id &* 0x9e37_79b9)
        writtenHardState = initial.hardState
        reported = LeaderChange(leader: 0, term: term, role: .follower)
        resetElectionTimer()
    }

    public var id: UInt64 { configuration.id }
    public var commitIndex: UInt64 { log.commit }
    public var appliedIndex: UInt64 { log.applied }
    /// What is durable at this replica.
    public var persistedIndex: UInt64 { log.persisted }
    public var lastIndex: UInt64 { log.lastIndex }
    public var lastTerm: UInt64 { log.lastTerm }
    /// First entry kept in memory; one more than `lastIndex` if there is none.
    public var firstIndex: UInt64 { log.offset + 1 }
    /// The log's files go back to behind this entry.
    public var storedIndex: UInt64 { log.stored.index }
    public var isVoter: Bool { membership.isVoter(id) }
    public var isOnlyVoter: Bool { membership.allVoters == [id] }
    public var isLearner: Bool { !isVoter && membership.contains(id) }
    /// Whether this leader may answer reads: it has committed an entry of its own term, so that its
    /// commit index is the cluster's.
    public var hasCommittedInTerm: Bool { role == .leader && log.term(log.commit) == term }

    /// Whether this leader has no other member, not even a learner or one whose removal is under
    /// way, so that no other replica can commit or apply an entry before it does.
    public var leadsAlone: Bool {
        mutating get { role == .leader && peers.isEmpty && hasCommittedInTerm && isOnlyVoter }
    }

    /// Whether this is a leader with nothing under way: every member has the whole log, and its
    /// heartbeats only say that it is alive. It has not left out the last one, and will not leave
    /// out the next, so a shell may skip a tick without making a longer silence.
    public var isIdleLeader: Bool {
        mutating get {
            let last: UInt64 = log.lastIndex
            return role == .leader && log.applied == last && log.persisted == last
                && transferee == 0 && reads.newestNumber == 0 && !reads.hasWaiting
                && peers.allSatisfy {
                    $0.state == .replicate && $0.match == last && $0.omittedHeartbeats == 0
                }
        }
    }

    /// How far the other members are, by id; empty unless this is the leader.
    public var progress: [MemberProgress] {
        peers.map { MemberProgress($0, electionTicks: configuration.electionTicksMin) }
    }

    /// Whether this is a leader that the member has not answered for ten election timeouts.
    public func isSilent(_ member: UInt64) -> Bool {
        peers.contains { $0.id == member && $0.silentTicks >= 10 * configuration.electionTicksMin }
    }

    /// Term of an entry in memory, or of the one before the first; else nil.
    public func term(at index: UInt64) -> UInt64? { log.term(index) }
}

/// How often leases and limits made a difference since the start, for whoever measures.
public struct Tally: Sendable, Hashable {
    /// Reads that a leader answered by its lease, by what it was asked with.
    public var leaseReads = 0
    /// Proposals that were too much beyond what is committed.
    public var refusedProposals = 0
    /// Times that entries for one member had to wait because of the bytes in flight to it.
    public var heldAppends = 0

    public init() {}
}

/// One member's answer in the election under way.
struct Ballot: Sendable, Hashable {
    var member: UInt64
    var isGranted: Bool
}

/// A read of this shell that the leader was asked about.
struct ForwardedRead: Sendable, Hashable {
    var token: UInt64
    var ticks: Int
    var isSent: Bool
}

/// What gathers between two Readys.
struct Output: Sendable, Hashable {
    var messages: [Message] = []
    var messagesAfterPersist: [Message] = []
    var reads: [Read] = []
    var abandonedReads: [UInt64] = []
    var entriesToRead: [StoredRead] = []
    var snapshotsToSend: [UInt64] = []
    var snapshotToInstall: SnapshotMeta?
    var keepsLog = false
    var partings: [Parting] = []

    var isEmpty: Bool {
        messages.isEmpty && messagesAfterPersist.isEmpty && reads.isEmpty
            && abandonedReads.isEmpty && entriesToRead.isEmpty && snapshotsToSend.isEmpty
            && snapshotToInstall == nil
            && partings.isEmpty
    }
}
