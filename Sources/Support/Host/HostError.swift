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
        /// The data directory holds no cluster.
        case noCluster(directory: String)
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

package typealias CommandError = HostError

// What the callers that still name `CommandError` need.
extension HostError {
    package init(_ message: String, exitCode: Int32) {
        let kinds: [Int32: Kind] = [
            1: .failed, 2: .unreadableInput, 3: .incomplete, 64: .usage, 70: .syncFailed,
            71: .foreignDirectory, 72: .corrupt,
        ]
        self.init(message, kind: kinds[exitCode] ?? .childExited(status: exitCode))
    }

    package var exitCode: Int32 {
        switch kind {
        case .failed, .noCluster: 1
        case .unreadableInput: 2
        case .incomplete: 3
        case .usage: 64
        case .syncFailed: FatalExit.syncFailed.rawValue
        case .foreignDirectory: FatalExit.foreignDirectory.rawValue
        case .corrupt: FatalExit.corrupt.rawValue
        case .childExited(let status): status
        }
    }

    package var directoryWithoutCluster: String? {
        get { if case .noCluster(let directory) = kind { directory } else { nil } }
        set { if let newValue { kind = .noCluster(directory: newValue) } }
    }
}
