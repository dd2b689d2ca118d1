import Basics
import Crypto

/// Remembers answers for a while, by the hash of their question. Its size is bounded.
final class AnswerCache<Answer: Sendable>: Sendable {
    private typealias Entries = [SHA256Digest: (answer: Answer, end: MonotonicTime)]

    private static var generationMax: Int { 8_192 }

    /// A full generation replaces the older one.
    private let state: Locked<(new: Entries, old: Entries)> = Locked(([:], [:]))

    func answer(to question: Bytes) -> Answer? {
        let key: SHA256Digest = SHA256.hash(data: question)
        guard let entry = state.withLock({ $0.new[key] ?? $0.old[key] }) else { return nil }
        return MonotonicTime.now() < entry.end ? entry.answer : nil
    }

    func keep(_ answer: Answer, to question: Bytes, milliseconds: UInt64) {
        guard milliseconds > 0 else { return }
        let key: SHA256Digest = SHA256.hash(data: question)
        let end: MonotonicTime = .now().advanced(milliseconds: milliseconds)
        state.withLock { state in
            if state.new.count >= Self.generationMax { state = ([:], state.new) }
            state.new[key] = (answer, end)
        }
    }
}
