import Basics

/// Collects what admission plugins add to the audit event of the current request.
public final class AuditAnnotations: Sendable {
    /// Nil while the request is not audited.
    public static let current = TaskLocal<AuditAnnotations?>(wrappedValue: nil)

    private let entries = Locked<[String: String]>([:])

    public init() {}

    public var all: [String: String] { entries.withLock { $0 } }

    public static func add(_ key: String, _ value: String) {
        current.get()?.entries.withLock { $0[key] = value }
    }
}
