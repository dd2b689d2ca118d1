import Basics
import Documents
import Objects

/// What one undo holds of the server's memory budget, until the undo is over.
///
/// An undo takes all of it before its first write, so a refusal leaves the cluster as it was.
final class UndoMemory {
    /// An undo of this size never waits, because it may be what ends an overload.
    private static let guaranteedBytes: Int = 4 << 20
    /// What one decoded value takes beside its text, with the copy that admission makes of it.
    private static let valueBytes: Int = 128

    private let budget: MemoryBudget?
    private var held: Int = 0

    /// Without a budget it refuses nothing.
    init(_ budget: MemoryBudget?) { self.budget = budget }

    deinit { budget?.give(held) }

    /// How much of the objects' fields the answer may show.
    var answer: SizeBudget { SizeBudget.answer.limited(toBytes: (budget?.limitBytes ?? .max) / 16) }

    func hold(_ object: Object) throws(APIError) {
        guard budget != nil else { return }
        let extent = Extent(object.json)
        try hold(bytes: extent.bytes + extent.nodes * Self.valueBytes)
    }

    /// The answer shows what is held so far, and is itself held as a document, as text, and in the
    /// connection's buffer.
    func holdAnswer() throws(APIError) { try hold(bytes: min(held, 3 * answer.bytes)) }

    /// Leaves a quarter of the budget to the other requests.
    func hold(bytes: Int) throws(APIError) {
        guard let budget else { return }
        held += bytes
        budget.take(bytes)
        let reserve: Int = budget.limitBytes / 4
        guard held > Self.guaranteedBytes, budget.leftBytes < reserve else { return }
        let share: Int = max(budget.limitBytes - reserve, Self.guaranteedBytes)
        guard held > share else {
            throw .tooManyRequests(
                "other requests hold the memory that this undo needs; nothing was changed, so try "
                    + "again later")
        }
        throw .tooLarge(
            "this undo needs more than the \(share >> 20) MiB that the server's memory limit "
                + "allows it; nothing was changed; raise that limit, or rewind one namespace at a "
                + "time, or in several steps with --exclude")
    }
}
