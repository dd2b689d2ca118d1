import Basics
import Keyspace

/// Writes of this replica's clients that are not answered yet.
struct WaitingWrites {
    /// Where a write stands in its leader's log. Leaders of different terms may use one index.
    private struct Slot: Hashable, Comparable {
        var term: UInt64
        var index: UInt64

        static func < (left: Slot, right: Slot) -> Bool {
            (left.term, left.index) < (right.term, right.index)
        }
    }

    /// No leader is known; they go to the next.
    private(set) var held: [PendingWrite] = []
    /// Each slot is beyond the last applied entry, by term and then index.
    private var proposed: [Slot: PendingWrite] = [:]

    var isEmpty: Bool { held.isEmpty && proposed.isEmpty }
    var count: Int { held.count + proposed.count }

    mutating func hold(_ writes: [PendingWrite]) {
        held += writes
    }

    mutating func takeHeld() -> [PendingWrite] {
        defer { held = [] }
        return held
    }

    mutating func proposed(_ write: PendingWrite, index: UInt64, term: UInt64) {
        let old = proposed.updateValue(write, forKey: Slot(term: term, index: index))
        old?.done(.failure(.leaderChanged))
    }

    /// The sources of an entry's deltas; nil if nobody is to be answered when it is applied.
    func sources(_ index: UInt64, _ term: UInt64) -> [DeltaSource]? {
        proposed.isEmpty ? nil : proposed[Slot(term: term, index: index)]?.sources
    }

    mutating func applied(_ index: UInt64, _ term: UInt64, _ result: CommandResult) {
        var slot = Slot(term: term, index: index)
        if Mutant.isOn(.answersOtherTerm) {
            slot = proposed.keys.filter { $0.index == index }.min() ?? slot
        }
        proposed.removeValue(forKey: slot)?.done(.success(result))
    }

    /// The writes that leaders of earlier terms proposed, oldest first.
    mutating func takeProposed(before term: UInt64) -> [PendingWrite] {
        take(proposed.keys.filter { $0.term < term })
    }

    /// Entries up to `index` are applied without results: what became of writes there is unknown.
    mutating func skipped(through index: UInt64) {
        for write in take(proposed.keys.filter { $0.index <= index }) {
            write.done(.failure(.leaderChanged))
        }
    }

    private mutating func take(_ slots: [Slot]) -> [PendingWrite] {
        slots.sorted().compactMap { proposed.removeValue(forKey: $0) }
    }

    mutating func expire(_ now: MonotonicTime, _ error: StoreError) {
        for write in held where write.deadline <= now { write.done(.failure(error)) }
        held.removeAll { $0.deadline <= now }
        let late = Array(proposed.filter { $0.value.deadline <= now }.keys)
        for write in take(late) { write.done(.failure(error)) }
    }

    func check(applied: UInt64, term: UInt64) throws(BrokenInvariant) {
        let last = Slot(term: term, index: applied)
        try require(
            proposed.keys.allSatisfy { $0 > last }, "a write waits only for an entry that can come")
    }

    mutating func failAll(_ error: StoreError) {
        for write in takeHeld() { write.done(.failure(error)) }
        for write in take(Array(proposed.keys)) { write.done(.failure(error)) }
    }
}
