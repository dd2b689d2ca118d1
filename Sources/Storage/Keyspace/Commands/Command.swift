public import Basics

/// What an entry of the Raft log does to the keyspace. `docs/internals/formats/command.md` has the
/// bytes.
public enum Command: Sendable, Hashable {
    case transaction(TransactionRequest)
    case commit(CommitRequest)
    case compact(Int64)
    case leaseGrant(id: Int64, ttlSeconds: Int64)
    case leaseRevoke(id: Int64)
    case leaseCheckpoint([LeaseRemaining])
    /// The membership as Raft encodes it; kept as the meta blob `Keyspace.membershipName`.
    case membership(Bytes)
    /// Kept by the replica among its members' particulars; the keyspace sees `membership` instead.
    case alarm(AlarmChange)
    /// Every replica says what the hash of its state is here.
    case hashCheck
    /// What a replica said of the check at this entry.
    case hashReport(HashReport)
    /// A change of users, roles, or whether they count.
    case auth(AuthChange)
    /// A command on behalf of a client, who has to have the right to it when it is applied.
    indirect case stamped(AuthStamp, Command)
    /// A transaction or commit, on whoever's behalf, some of whose puts have deltas for values.
    indirect case deltas([ValueDelta], Command)
    /// An entry that only moves the applied index.
    case nothing

    /// About how many changes it makes, or tries to.
    public var changeCount: Int {
        switch unstamped {
        case .transaction(let request): max(1, request.success.count)
        case .commit(let request): request.mutations.count
        default: 1
        }
    }

    /// Whether the `Lessor` has to hear of it.
    public var isOfLeases: Bool {
        switch self {
        case .leaseGrant, .leaseRevoke, .leaseCheckpoint: true
        case .stamped(_, let command): command.isOfLeases
        default: false
        }
    }

    /// Whether it writes values again that it does not carry.
    package var keepsValues: Bool {
        if case .transaction(let request) = unstamped { request.keepsValues } else { false }
    }

    /// As `TransactionRequest.keepingAnyValues`.
    package var keepingAnyValues: Command {
        switch self {
        case .transaction(let request): .transaction(request.keepingAnyValues)
        case .stamped(let stamp, let command): .stamped(stamp, command.keepingAnyValues)
        default: self
        }
    }

    /// The command itself, on whoever's behalf. A put that has a delta has an empty value in it.
    public var unstamped: Command {
        switch self {
        case .stamped(_, let command): command
        case .deltas(_, let command): command.unstamped
        default: self
        }
    }
}

/// What is left of a lease, so that a new leader does not start its time to live anew.
public struct LeaseRemaining: Sendable, Hashable {
    public var id: Int64
    public var remainingSeconds: Int64

    public init(id: Int64, remainingSeconds: Int64) {
        self.id = id
        self.remainingSeconds = remainingSeconds
    }
}

/// The hash of a replica's state at an entry of the log.
public struct HashReport: Sendable, Hashable {
    public var member: UInt64
    public var index: UInt64
    public var hash: UInt64

    public init(member: UInt64, index: UInt64, hash: UInt64) {
        self.member = member
        self.index = index
        self.hash = hash
    }
}

/// What applying a command answered. The kind follows the command's.
public enum CommandResult: Sendable {
    case transaction(Result<TransactionResponse, StoreError>)
    case commit(Result<CommitResponse, StoreError>)
    /// After `compact` and `leaseRevoke`: the store's revision.
    case revision(Result<Int64, StoreError>)
    case lease(Result<LeaseStatus, StoreError>)
    /// After `hashCheck`: the hash of the state there.
    case hash(UInt64)
    /// After `auth`: the store's revision, which is as it was.
    case auth(Result<Int64, StoreError>)
    /// After `membership`, `nothing`, `leaseCheckpoint`, `hashReport`, and for entries that were
    /// applied before.
    case none
}

/// A committed entry of the log, decoded.
public struct AppliedEntry: Sendable {
    public var index: UInt64
    public var term: UInt64
    public var command: Command
    /// Whether somebody waits for the answer here. If nobody does, what a transaction reads is left
    /// out of it; what the command does, or why it is refused, is the same.
    public var isAwaited: Bool
    /// Of the command's deltas, in their order, if this member made them. They change no result.
    public var sources: [DeltaSource]

    public init(
        index: UInt64, term: UInt64, command: Command, isAwaited: Bool = true,
        sources: [DeltaSource] = []
    ) {
        self.sources = sources
        self.index = index
        self.term = term
        self.command = command
        self.isAwaited = isAwaited
    }
}
