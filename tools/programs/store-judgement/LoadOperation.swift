public import Basics
public import Store

/// One call of a client and what came of it, as the client saw it.
public struct LoadOperation: Sendable {
    public enum Call: Sendable {
        /// Puts `mark` under a key of the client's own too, so that its revision can be found.
        case write(TransactionRequest, mark: Bytes)
        /// A linearizable read, at the newest or at an older revision.
        case read(RangeRequest)
        /// A transaction that only reads the newest state.
        case reads(TransactionRequest)
        case compact(Int64)
        /// Of an id that nobody else asks for.
        case grant(Int64, seconds: Int64)
        case keepAlive(Int64)
        case timeToLive(Int64)
        case revoke(Int64)
        /// A watcher of everything that takes one batch.
        case watch(from: Int64)

        /// The lease that it is about.
        var lease: Int64? {
            switch self {
            case .grant(let id, _), .keepAlive(let id), .timeToLive(let id), .revoke(let id): id
            case .write, .read, .reads, .compact, .watch: nil
            }
        }
    }

    public enum Answer: Sendable {
        /// Nothing was heard, or nothing that says whether it took effect.
        case unknown
        /// Of a write or a read: a digest (`ResultDigest`).
        case digest(UInt64, revision: Int64)
        /// Of a compaction or a revoke.
        case revision(Int64)
        case lease(LeaseStatus)
        case watched(WatchSighting)
        /// It had no effect, and will have none.
        case refused(StoreError)
    }

    public struct Moment: Sendable {
        /// In the order of calls and answers of all clients.
        public var position: Int
        public var microseconds: UInt64

        public static let never = Moment(position: .max, microseconds: .max)

        public init(position: Int, microseconds: UInt64) {
            self.position = position
            self.microseconds = microseconds
        }
    }

    public var name: String
    public var call: Call
    public var answer: Answer
    public var called: Moment
    /// `never` where the answer is unknown.
    public var returned: Moment

    public init(
        _ name: String, _ call: Call, _ answer: Answer, called: Moment, returned: Moment
    ) {
        self.name = name
        self.call = call
        self.answer = answer
        self.called = called
        self.returned = returned
    }

    public var isWrite: Bool {
        if case .write = call { true } else { false }
    }

    /// The store's revision, where the answer tells it.
    public var revision: Int64? {
        switch answer {
        case .digest(_, let revision), .revision(let revision): revision
        case .unknown, .lease, .watched, .refused: nil
        }
    }

    /// The lease that a write would hang keys on.
    var lease: Int64? {
        guard case .write(let request, _) = call else { return nil }
        for case .put(let put) in request.success + request.failure where put.lease != 0 {
            return put.lease
        }
        return nil
    }
}
