import Store

public struct EmbeddedStoreError: Error, CustomStringConvertible {
    public enum Code: Sendable {
        case invalidArgument, leaseNotFound, noSpace, cancelled
        /// The revision is older than the retained history.
        case compacted
        /// No majority answered in time. A write may or may not have happened.
        case unavailable
        case closed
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
            case .noSpace?: .noSpace
            case .compacted?: .compacted
            case .unavailable?, .timeout?, .overloaded?: .unavailable
            default: error is CancellationError ? .cancelled : .failed
            }
        self = error as? Self ?? Self(code, "\(error)")
    }
}
