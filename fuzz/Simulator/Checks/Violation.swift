/// What a seed broke.
public struct Violation: Error, Sendable, CustomStringConvertible {
    public enum Kind: String, Sendable {
        /// A connected majority did not come to serve again.
        case liveness
        /// Something happened that must never happen.
        case correctness
        /// A fault that was asked for did not happen.
        case coverage
        /// The run was stopped before a step that is known to end the process.
        case crash
    }

    public var kind: Kind
    public var message: String

    public static func correctness(_ message: String) -> Violation {
        Violation(kind: .correctness, message: message)
    }

    static func liveness(_ message: String) -> Violation {
        Violation(kind: .liveness, message: message)
    }

    public var description: String { "\(kind.rawValue): \(message)" }
}
