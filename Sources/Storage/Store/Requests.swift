public import Basics

/// etcd's `RangeRequest`.
public struct RangeRequest: Sendable, Hashable {
    public enum SortOrder: UInt8, Sendable, Hashable { case none, ascending, descending }
    public enum SortTarget: UInt8, Sendable, Hashable { case key, version, create, mod, value }

    public var range: KeyRange
    /// Keys at most; 0 for all.
    public var limit: Int64 = 0
    /// Revision to read at; 0 for the newest.
    public var revision: Int64 = 0
    public var sortOrder: SortOrder = .none
    public var sortTarget: SortTarget = .key
    /// Read this replica's state as it is, perhaps stale.
    public var isSerializable = false
    public var keysOnly = false
    public var countOnly = false
    public var minModRevision: Int64 = 0
    public var maxModRevision: Int64 = 0
    public var minCreateRevision: Int64 = 0
    public var maxCreateRevision: Int64 = 0
    /// With a `limit` and in key order, the response also ends after the key with which it reaches
    /// about this many bytes; 0 for no bound. etcd does not know it: see `RangePages`.
    package var bytesMax: Int = 0
    /// The response's `count` may be wrong, so the keys beyond the `limit` need no visit. etcd does
    /// not know it.
    package var skipsCount: Bool = false

    public init(_ range: KeyRange, limit: Int64 = 0, revision: Int64 = 0) {
        self.range = range
        self.limit = limit
        self.revision = revision
    }
}

public struct RangeResponse: Sendable, Hashable {
    /// The store's revision when the range was read.
    public var revision: Int64
    public var keyValues: [KeyValue]
    public var more: Bool
    /// Keys in the range, whatever the limit.
    public var count: Int64

    public init(revision: Int64, keyValues: [KeyValue], more: Bool, count: Int64) {
        self.revision = revision
        self.keyValues = keyValues
        self.more = more
        self.count = count
    }
}

/// etcd's `PutRequest`.
public struct PutRequest: Sendable, Hashable {
    public var key: Bytes
    public var value: Bytes
    public var lease: Int64
    public var wantsPrevious: Bool
    /// Keep the value and change only the lease.
    public var ignoresValue: Bool
    /// Keep the lease and change only the value.
    public var ignoresLease: Bool
    /// Whether a value that is kept counts towards the limit on a transaction's answer, as it does
    /// for members of release 0.7. All members must agree on that, so the log has it.
    package var isKeptValueCounted: Bool = true

    public init(
        key: Bytes, value: Bytes, lease: Int64 = 0, wantsPrevious: Bool = false,
        ignoresValue: Bool = false, ignoresLease: Bool = false
    ) {
        self.key = key
        self.value = value
        self.lease = lease
        self.wantsPrevious = wantsPrevious
        self.ignoresValue = ignoresValue
        self.ignoresLease = ignoresLease
    }
}

/// etcd's `DeleteRangeRequest`.
public struct DeleteRangeRequest: Sendable, Hashable {
    public var range: KeyRange
    public var wantsPrevious: Bool

    public init(_ range: KeyRange, wantsPrevious: Bool = false) {
        self.range = range
        self.wantsPrevious = wantsPrevious
    }
}

/// etcd's `Compare`: holds when every key of the range satisfies it; a key that does not exist
/// counts as version, revisions and lease 0, and never satisfies a comparison of values.
public struct Compare: Sendable, Hashable {
    public enum Relation: UInt8, Sendable, Hashable { case equal, greater, less, notEqual }
    public enum Target: Sendable, Hashable {
        case version(Int64)
        case createRevision(Int64)
        case modRevision(Int64)
        case value(Bytes)
        case lease(Int64)
    }

    public var range: KeyRange
    public var relation: Relation
    public var target: Target

    public init(_ range: KeyRange, _ relation: Relation, _ target: Target) {
        self.range = range
        self.relation = relation
        self.target = target
    }
}

public indirect enum Operation: Sendable, Hashable {
    case range(RangeRequest)
    case put(PutRequest)
    case deleteRange(DeleteRangeRequest)
    case transaction(TransactionRequest)
}

/// etcd's `TxnRequest`: all writes of it share one revision.
public struct TransactionRequest: Sendable, Hashable {
    public var compares: [Compare]
    public var success: [Operation]
    public var failure: [Operation]

    public init(compares: [Compare] = [], success: [Operation], failure: [Operation] = []) {
        self.compares = compares
        self.success = success
        self.failure = failure
    }
}

public struct PutResponse: Sendable, Hashable {
    public var previous: KeyValue?
    public init(previous: KeyValue?) { self.previous = previous }
}

public struct DeleteRangeResponse: Sendable, Hashable {
    public var deleted: Int64
    public var previous: [KeyValue]
    public init(deleted: Int64, previous: [KeyValue]) {
        self.deleted = deleted
        self.previous = previous
    }
}

public indirect enum OperationResponse: Sendable, Hashable {
    case range(RangeResponse)
    case put(PutResponse)
    case deleteRange(DeleteRangeResponse)
    case transaction(TransactionResponse)
}

public struct TransactionResponse: Sendable, Hashable {
    /// The store's revision after the transaction.
    public var revision: Int64
    public var succeeded: Bool
    public var responses: [OperationResponse]

    public init(revision: Int64, succeeded: Bool, responses: [OperationResponse]) {
        self.revision = revision
        self.succeeded = succeeded
        self.responses = responses
    }
}

/// A plugin's commit: all mutations or none, each on a revision of its own, visible together.
///
/// A read at any revision inside the commit sees the whole commit.
public struct CommitRequest: Sendable, Hashable {
    public enum Guard: Sendable, Hashable {
        /// The key's mod revision is still this; 0 means that the key does not exist.
        case modRevision(key: Bytes, equals: Int64)
        /// The key's create revision is still this: how a leader fences its writes.
        case createRevision(key: Bytes, equals: Int64)
        /// No key in the range was put or deleted after this revision.
        case unchanged(KeyRange, since: Int64)
    }

    public enum Mutation: Sendable, Hashable {
        case put(key: Bytes, value: Bytes, lease: Int64)
        case delete(key: Bytes)
    }

    public var guards: [Guard]
    public var mutations: [Mutation]

    public init(guards: [Guard] = [], mutations: [Mutation]) {
        self.guards = guards
        self.mutations = mutations
    }
}

public enum CommitResponse: Sendable, Hashable {
    /// Mutation i has revision `first + i` (deletes of absent keys take none and are dropped
    /// before numbering); `last` is the store's revision after the commit.
    case committed(first: Int64, last: Int64)
    /// The guard with this index did not hold; nothing was written.
    case guardFailed(index: Int, revision: Int64)
}

/// etcd's watch creation, without the stream bookkeeping.
public struct WatchRequest: Sendable, Hashable {
    public var range: KeyRange
    /// First revision to deliver; 0 for what comes after now.
    public var startRevision: Int64
    public var wantsPrevious: Bool
    public var excludesPuts: Bool
    public var excludesDeletes: Bool

    public init(
        _ range: KeyRange, startRevision: Int64 = 0, wantsPrevious: Bool = false,
        excludesPuts: Bool = false, excludesDeletes: Bool = false
    ) {
        self.range = range
        self.startRevision = startRevision
        self.wantsPrevious = wantsPrevious
        self.excludesPuts = excludesPuts
        self.excludesDeletes = excludesDeletes
    }
}

/// Events in revision order; the events of one revision, and of one commit, are never split.
public struct WatchBatch: Sendable, Hashable {
    public var events: [Event]
    /// Every event of the range up to here has been delivered.
    public var revision: Int64

    public init(events: [Event], revision: Int64) {
        self.events = events
        self.revision = revision
    }
}

public struct LeaseStatus: Sendable, Hashable {
    public var id: Int64
    public var grantedTTLSeconds: Int64
    public var remainingTTLSeconds: Int64
    public var keys: [Bytes]

    public init(
        id: Int64, grantedTTLSeconds: Int64, remainingTTLSeconds: Int64, keys: [Bytes] = []
    ) {
        self.id = id
        self.grantedTTLSeconds = grantedTTLSeconds
        self.remainingTTLSeconds = remainingTTLSeconds
        self.keys = keys
    }
}
