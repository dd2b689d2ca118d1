public import Basics
public import Keyspace
public import Raft

/// Everything that can happen to a replica: the elements of its inbox.
public enum ReplicaInput: Sendable {
    case write(PendingWrite)
    case read(PendingRead)
    case question(PendingQuestion)
    case messages([Message])
    /// Their bytes are the budget's until they are proposed.
    case peerRequests(from: UInt64, [PeerRequest], BudgetShare?)
    case peerAnswers(from: UInt64, [PeerAnswer])
    case peerUp(UInt64)
    case peerDown(UInt64)
    /// A peer dialled this replica, and is connected.
    case greeted(ReplicaMember)
    /// A peer dialled this replica with an invitation.
    case invited(by: ReplicaMember, Invitation)
    /// The peer that was dialled as this member has no data and waits for an invitation with this
    /// token. Nothing that an earlier process sent as this member comes after this.
    case found(UInt64, token: UInt64)
    /// What a leader wanted of its log's files; see `Raft.stored`.
    case logRead(StoredRead, [Entry])
    case snapshotReceived(from: UInt64, term: UInt64, path: String, SnapshotHeader)
    case snapshotSent(to: UInt64, succeeded: Bool)
    case snapshotSaved(Result<SnapshotHeader, KeyspaceError>)
    /// `ReplicaEnvironment.finishCommit` has ended; with its error, if it has failed.
    case committed(ReplicaFailure?)
    /// The log notes durably that the snapshot of this index takes its place.
    case installMarked(UInt64)
    /// `ReplicaEnvironment.defragment` has ended, well or not.
    case defragmented
    /// The shell found this core stalled, and may have turned clients away in its place. The core
    /// takes that over, and then calls `done`.
    case stallEnded(wasOutOfService: Bool, done: @Sendable () -> Void)
    /// The log's queue finished a batch; the mark of the newest write in it, if any.
    case persisted(WriteMark?, logBytes: UInt64)
    /// A read met damage in the keyspace file.
    case damaged(KeyspaceError)
    /// Somebody asks for the status of the members. It changes nothing.
    case report(@Sendable (MemberReport) -> Void)
    case failed(ReplicaFailure)
    case stop
}

public struct PendingWrite: Sendable {
    /// Empty for a large update until the core has looked for deltas in it.
    public var payload: Bytes
    /// The length of the payload without deltas.
    public private(set) var wholeBytes: Int
    /// What the payload encodes, until the core has looked for deltas in it.
    var command: Command?
    /// Of the payload's deltas.
    var sources: [DeltaSource] = []
    public var deadline: MonotonicTime
    private let completion: @Sendable (Result<CommandResult, StoreError>) -> Void
    private let metrics: ReplicaMetrics?

    /// - Parameter metrics: Counts the write; nil for a replica's own.
    public init(
        payload: Bytes, deadline: MonotonicTime, metrics: ReplicaMetrics? = nil,
        done: @escaping @Sendable (Result<CommandResult, StoreError>) -> Void
    ) {
        (self.payload, wholeBytes) = (payload, payload.count)
        self.deadline = deadline
        self.metrics = metrics
        completion = done
        metrics?.proposalBegan()
    }

    /// A client's write. Fails if the command's encoding is larger than `bytesMax`.
    public init?(
        _ command: Command, bytesMax: Int, deadline: MonotonicTime, metrics: ReplicaMetrics? = nil,
        done: @escaping @Sendable (Result<CommandResult, StoreError>) -> Void
    ) {
        let measured: Int? = command.encodedBytesOfLargeUpdate
        let payload: Bytes = measured == nil ? command.encode() : []
        let bytes: Int = measured ?? payload.count
        guard bytes <= bytesMax else { return nil }
        self.init(payload: payload, deadline: deadline, metrics: metrics, done: done)
        (self.command, wholeBytes) = (command, bytes)
    }

    /// Answers whoever waits; once.
    public func done(_ result: Result<CommandResult, StoreError>) {
        if case .failure = result {
            metrics?.proposalEnded(isFailed: true)
        } else {
            metrics?.proposalEnded(isFailed: false)
        }
        completion(result)
    }
}

public struct PendingRead: Sendable {
    public var deadline: MonotonicTime
    /// Where the read wants to be served, if it is too small for a thread of its own.
    public var queue: (any WorkQueue)?
    public var done: @Sendable (Result<Keyspace, StoreError>) -> Void

    public init(
        deadline: MonotonicTime, queue: (any WorkQueue)? = nil,
        done: @escaping @Sendable (Result<Keyspace, StoreError>) -> Void
    ) {
        self.deadline = deadline
        self.queue = queue
        self.done = done
    }
}

/// Something only the leader knows.
public struct PendingQuestion: Sendable {
    public var question: PeerQuestion
    public var deadline: MonotonicTime
    public var done: @Sendable (Result<Int64, StoreError>) -> Void
    /// What was committed when it was first asked of this leader.
    var committed: UInt64?
    /// When this replica first looked at it as a leader.
    var arrived: MonotonicTime?

    public init(
        question: PeerQuestion, deadline: MonotonicTime,
        done: @escaping @Sendable (Result<Int64, StoreError>) -> Void
    ) {
        self.question = question
        self.deadline = deadline
        self.done = done
    }
}

public enum PeerQuestion: Sendable, Hashable {
    case leaseKeepAlive(Int64)
    case leaseRemaining(Int64)
    case changeMembers(MemberRequest)
    /// Member 0 stands for the fittest voter.
    case transferLeadership(to: UInt64)

    /// Whether it does no harm twice.
    var isRepeatable: Bool {
        switch self {
        case .leaseKeepAlive, .leaseRemaining: true
        case .changeMembers, .transferLeadership: false
        }
    }
}

/// Asks the leader: docs/internals/formats/peer-protocol.md.
public struct PeerRequest: Sendable, Hashable {
    public enum Body: Sendable, Hashable {
        /// The encoded command.
        case propose(Bytes)
        case question(PeerQuestion)
    }

    /// Chosen by the asker; unlike any other of its own or of an earlier process of its replica.
    public var number: UInt64
    public var body: Body

    public init(number: UInt64, body: Body) {
        self.number = number
        self.body = body
    }

    public var isWrite: Bool {
        if case .propose = body { true } else { false }
    }
}

/// Writes of a follower's clients that the leader has no room for yet.
struct PostponedRequests {
    var peer: UInt64
    var requests: [PeerRequest]
    var share: BudgetShare?
}

public struct PeerAnswer: Sendable {
    public enum Body: Sendable {
        case proposed(index: UInt64, term: UInt64)
        case value(Int64)
        /// Not the leader, or not ready: nothing was done, ask again.
        case tryAgain
        case failed(StoreError)
    }

    public var number: UInt64
    public var body: Body

    public init(number: UInt64, body: Body) {
        self.number = number
        self.body = body
    }

    /// To no request: a leader says that this member was removed from the cluster.
    static func removal(of member: UInt64) -> PeerAnswer {
        PeerAnswer(number: 0, body: .value(Int64(bitPattern: member)))
    }

    /// It names the member: whoever hears it may have taken up another id since.
    func isRemoval(of member: UInt64) -> Bool {
        guard number == 0, case .value(let removed) = body else { return false }
        return removed == Int64(bitPattern: member)
    }
}
