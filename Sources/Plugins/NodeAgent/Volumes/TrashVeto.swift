import Basics
package import Host

/// Keeps a directory in the trash while a restored server has a backup's copy of its volume. What
/// the trash holds may be the very data that its user had replaced.
package final class TrashVeto: Sendable {
    /// Is told a volume's name, and blocks. It throws if the answer is not known.
    package typealias Question = @Sendable (String) throws(FileError) -> Bool

    package static let process: TrashVeto = TrashVeto()

    private struct State: Sendable {
        var question: Question?
    }

    private let state: Locked<State> = Locked(State())

    package func ask(_ isSuperseded: @escaping Question) {
        state.withLock { $0.question = isSuperseded }
    }

    package func forbids(_ name: String) throws(FileError) -> Bool {
        guard let isSuperseded = state.withLock({ $0 }).question else { return false }
        return try isSuperseded(name)
    }
}
