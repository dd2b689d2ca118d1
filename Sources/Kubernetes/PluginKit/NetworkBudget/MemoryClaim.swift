import Basics
public import ClusterView
public import Documents
public import Objects

/// The memory that compiling one object would take.
public struct MemoryClaim: Sendable, Equatable {
    public var bytes: Int
    let createdSeconds: Int64
    /// Without its message.
    private(set) var refusal: EventRecord

    /// `createdSeconds` is for an object that has lost its creation time.
    public init(_ bytes: Int, for object: Object, createdSeconds: Int64? = nil) {
        self.bytes = bytes
        self.createdSeconds = createdSeconds ?? object.creationTimestamp?.seconds ?? 0
        refusal = EventRecord(.warning, "MemoryBudgetExceeded", "", about: object)
        refusal.revision = 0
    }

    public var object: ObjectReference { refusal.regarding }
}

extension JSON {
    /// An upper estimate for a structure that is made once from this value. It covers every field,
    /// so that a compiler has to add only what it multiplies.
    public var compiledBytes: Int {
        switch self {
        case .string(let text): 128 + 6 * text.utf8.count
        case .array(let items): items.reduce(128) { $0 + $1.compiledBytes }
        case .object(let fields):
            fields.members.reduce(384) { $0 + $1.key.utf8.count + $1.value.compiledBytes }
        default: 64
        }
    }
}
