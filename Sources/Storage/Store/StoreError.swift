/// Why the store did not do what was asked. `message` is etcd's text where etcd has one.
public struct StoreError: Error, Sendable, Hashable, CustomStringConvertible {
    /// Extensible without breaking a `switch` elsewhere, hence a struct round an enum.
    public struct Code: Sendable, Hashable {
        private enum Value: Hashable {
            case compacted, futureRevision, invalid, notFound, alreadyExists, precondition
            case tooLarge, noSpace, overloaded, unavailable, timeout, permissionDenied, corrupt
            case cancelled, ttlTooLarge, unauthenticated
        }
        private let value: Value

        /// The revision asked for is compacted (`compactRevision` says up to where).
        public static let compacted = Code(value: .compacted)
        public static let futureRevision = Code(value: .futureRevision)
        public static let invalid = Code(value: .invalid)
        public static let notFound = Code(value: .notFound)
        public static let alreadyExists = Code(value: .alreadyExists)
        public static let failedPrecondition = Code(value: .precondition)
        public static let tooLarge = Code(value: .tooLarge)
        public static let noSpace = Code(value: .noSpace)
        public static let overloaded = Code(value: .overloaded)
        /// No leader, leader changed, server stopped: whether a write took effect is unknown.
        public static let unavailable = Code(value: .unavailable)
        public static let timeout = Code(value: .timeout)
        public static let permissionDenied = Code(value: .permissionDenied)
        public static let corrupt = Code(value: .corrupt)
        public static let cancelled = Code(value: .cancelled)
        /// A token that is not, or no more, good.
        public static let unauthenticated = Code(value: .unauthenticated)
        /// etcd answers OutOfRange.
        public static let ttlTooLarge = Code(value: .ttlTooLarge)
    }

    public var code: Code
    /// Whether the request was not sent because nothing listens on the store's port.
    package var isConnectionRefused: Bool = false
    public var message: String
    public var compactRevision: Int64

    public init(_ code: Code, _ message: String, compactRevision: Int64 = 0) {
        self.code = code
        self.message = message
        self.compactRevision = compactRevision
    }

    public var description: String { message }
}

extension StoreError {
    public static func compacted(at revision: Int64) -> StoreError {
        StoreError(
            .compacted, "etcdserver: mvcc: required revision has been compacted",
            compactRevision: revision)
    }
    public static let futureRevision = StoreError(
        .futureRevision, "etcdserver: mvcc: required revision is a future revision")
    public static let leaseNotFound = StoreError(
        .notFound, "etcdserver: requested lease not found")
    public static let leaseExists = StoreError(
        .failedPrecondition, "etcdserver: lease already exists")
    public static let keyNotFound = StoreError(.invalid, "etcdserver: key not found")
    public static let emptyKey = StoreError(.invalid, "etcdserver: key is not provided")
    public static let tooManyOperations = StoreError(
        .invalid, "etcdserver: too many operations in txn request")
    public static let duplicateKey = StoreError(
        .invalid, "etcdserver: duplicate key given in txn request")
    public static let requestTooLarge = StoreError(
        .tooLarge, "etcdserver: request is too large")
    public static let answersTooLarge = StoreError(
        .overloaded,
        "martlet: ranges and previous values within the transaction take more than 16 MiB: "
            + "nothing was done")
    public static let answerLost = StoreError(
        .unavailable,
        "martlet: the transaction took effect, but there is no memory left for its answer")
    public static let noSpace = StoreError(
        .noSpace, "etcdserver: mvcc: database space exceeded")
    public static let tooManyRequests = StoreError(
        .overloaded, "etcdserver: too many requests")
    public static let noLeader = StoreError(.unavailable, "etcdserver: no leader")
    /// Nothing was done, so even a write may be sent to another member.
    public static let outOfService = StoreError(
        .unavailable, "martlet: this member is out of service: it has no quorum, space or data")
    public static let leaderChanged = StoreError(.unavailable, "etcdserver: leader changed")
    public static let stopped = StoreError(.unavailable, "etcdserver: server stopped")
    public static let timeout = StoreError(.timeout, "etcdserver: request timed out")
    public static let permissionDenied = StoreError(
        .permissionDenied, "etcdserver: permission denied")
    public static let valueProvided = StoreError(.invalid, "etcdserver: value is provided")
    public static let leaseProvided = StoreError(.invalid, "etcdserver: lease is provided")
    public static let leaseTTLTooLarge = StoreError(
        .ttlTooLarge, "etcdserver: too large lease TTL")
    public static let keyTooLong = StoreError(
        .invalid, "martlet: key is longer than 4096 bytes")
    public static let corrupt = StoreError(.corrupt, "etcdserver: corrupt cluster")
    public static let cancelled = StoreError(.cancelled, "etcdserver: watch canceled")
}
