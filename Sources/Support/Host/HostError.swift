package import Basics

/// Says what went wrong in an operation on a host or its cluster.
///
/// The message states facts. The command line chooses the exit code by the `kind`, and words the
/// `remedy`.
package struct HostError: Error, CustomStringConvertible {
    /// The cases that callers tell apart.
    package enum Kind: Sendable, Equatable, Codable {
        /// Any failure without a case of its own.
        case failed
        /// The arguments contradict each other, or are malformed.
        case usage
        /// The input could not be examined, so it is not known to be damaged.
        case unreadableInput
        /// The result was written, but lacks what the message names.
        case incomplete
        /// The directory has a newer format, or belongs to another cluster or a removed host.
        case foreignDirectory
        /// A sync to disk failed, so the files cannot be trusted.
        case syncFailed
        /// The data is corrupt, and no peer can repair it.
        case corrupt
        /// The last child process has exited with this status.
        case childExited(status: Int32)

        package init(_ fatal: FatalExit?) {
            switch fatal {
            case .foreignDirectory: self = .foreignDirectory
            case .syncFailed: self = .syncFailed
            case .corrupt: self = .corrupt
            case nil: self = .failed
            }
        }
    }

    package var message: String
    package var kind: Kind
    /// Holds the `remedy`, whose type is declared above this module, which knows no clusters.
    package var attachment: (any Sendable)?

    package init(_ message: String, kind: Kind = .failed) {
        self.message = message
        self.kind = kind
    }

    package var description: String { message }

    /// The same error, with what was being done before its message.
    package func prefixed(_ context: String) -> HostError {
        var error: HostError = self
        error.message = "\(context): \(message)"
        return error
    }
}
