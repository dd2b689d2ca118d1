import Basics
package import Store

/// What several plans read and write. Plans that were made at one revision can be committed
/// together if none of them writes what another one reads or writes.
package struct Footprint: Sendable {
    private var written: Set<Bytes> = []
    private var guarded: Set<Bytes> = []
    private var guardedRanges: [KeyRange] = []

    package init() {}

    /// Whether a plan neither writes what the others depend on, nor the reverse.
    package func accepts(
        _ guards: [CommitRequest.Guard], _ mutations: [CommitRequest.Mutation]
    ) -> Bool {
        for key in mutations.lazy.map(\.key) {
            if written.contains(key) || guarded.contains(key) { return false }
            if guardedRanges.contains(where: { $0.contains(key) }) { return false }
        }
        return guards.allSatisfy { one in
            switch one {
            case .modRevision(let key, _), .createRevision(let key, _): !written.contains(key)
            case .unchanged(let range, _): !written.contains(where: range.contains)
            }
        }
    }

    package mutating func add(
        _ guards: [CommitRequest.Guard], _ mutations: [CommitRequest.Mutation]
    ) {
        for one in guards {
            switch one {
            case .modRevision(let key, _), .createRevision(let key, _): guarded.insert(key)
            case .unchanged(let range, _): guardedRanges.append(range)
            }
        }
        for mutation in mutations { written.insert(mutation.key) }
    }

    /// Adds a write that has no guard, unless its key is written already.
    package mutating func addIfNew(_ mutation: CommitRequest.Mutation) -> Bool {
        written.insert(mutation.key).inserted
    }
}
