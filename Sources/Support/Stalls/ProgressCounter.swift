import Basics
import Synchronization

/// A counter that moves only when one part of this process does its job. For as long as it exists,
/// it is in the process's `ProgressReport`. A part does one piece of work at a time.
package final class ProgressCounter: Sendable {
    private struct Registration: Sendable {
        weak var counter: ProgressCounter?
    }

    private static let all: Locked<[Registration]> = Locked([])
    private static let current: TaskLocal<ProgressCounter?> = TaskLocal(wrappedValue: nil)

    private let name: String
    /// It is odd while the part has work.
    private let value: Atomic<UInt64> = Atomic(0)

    /// - Parameter name: completes "no progress in", such as "the pod loop".
    package init(_ name: String) {
        self.name = name
        Self.all.withLock { $0 = $0.filter { $0.counter != nil } + [Registration(counter: self)] }
    }

    /// The counters of the parts that have work. Of parts with the same name, the oldest is taken.
    static var busy: [String: UInt64] {
        let readings: [(String, UInt64)] = all.withLock { $0.compactMap(\.counter) }
            .map { ($0.name, $0.value.load(ordering: .relaxed)) }
        return Dictionary(readings.filter { $0.1 % 2 == 1 }) { first, _ in first }
    }

    /// Begins a piece of work. If one is under way, that one has ended.
    package func begin() {
        value.store((value.load(ordering: .relaxed) + 1) | 1, ordering: .relaxed)
    }

    /// The part is idle from now on.
    package func end() { value.store((value.load(ordering: .relaxed) | 1) + 1, ordering: .relaxed) }

    /// Runs `body` as one piece of work.
    package func count(_ body: () async throws -> Void) async rethrows {
        begin()
        defer { end() }
        try await Self.current.withValue(self) { try await body() }
    }

    /// Within `count`, runs a wait for another machine, which is not this part's fault.
    package static func excusing(_ wait: () async -> Void) async {
        current.get()?.end()
        await wait()
        current.get()?.begin()
    }
}
