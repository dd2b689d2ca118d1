import Store

/// The failure of a request, however the store was opened.
public struct EmbeddedStoreError: Error, CustomStringConvertible {
    public enum Code: Sendable {
        case invalidArgument, leaseNotFound, noSpace, cancelled
        /// The revision is older than the retained history.
        case compacted
        /// No majority answered in time. A write may or may not have happened.
        case unavailable
        case closed
        /// The server does not admit this client, or not to these keys.
        case permissionDenied
        /// Another process has the lock, and the caller chose not to wait.
        case locked
        /// The lock or the leadership has passed to another process, or may have.
        case lockLost
        /// A file or the peer port could not be used, or data is damaged.
        case failed
    }

    public let code: Code
    public let description: String

    init(_ code: Code, _ description: String) {
        self.code = code
        self.description = description
    }

    init(_ error: any Error) {
        let code: Code =
            switch (error as? StoreError)?.code {
            case .invalid?, .futureRevision?, .tooLarge?, .ttlTooLarge?, .failedPrecondition?:
                .invalidArgument
            case .notFound?: .leaseNotFound
            case .permissionDenied?, .unauthenticated?: .permissionDenied
            case .noSpace?: .noSpace
            case .compacted?: .compacted
            case .unavailable?, .timeout?, .overloaded?: .unavailable
            default: error is CancellationError ? .cancelled : .failed
            }
        self = error as? Self ?? Self(code, String("\(error)".trimmingPrefix("etcdserver: ")))
    }
}

extension EmbeddedStoreError {
    static let closed: Self = Self(.closed, "the store is closed")
    static let lockLost: Self = Self(.lockLost, "the lock is lost")
    static let sessionLost: Self = Self(
        .leaseNotFound, "the session's lease has ended, or may have")
}

extension EmbeddedStoreError {
    /// Whether a correct program can meet it, and should try again or start over.
    package var isPassing: Bool {
        [.unavailable, .leaseNotFound, .lockLost, .locked, .compacted, .noSpace].contains(code)
    }
}
