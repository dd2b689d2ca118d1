import Basics
import Host
import Keyspace

/// Makes a state that could have come about of what a salvage finds: first everything is noted,
/// then everything is written.
///
/// Changes rest on those before them, and keys on their leases. Where one change is lost, a
/// compaction would take a key's deletion away and leave an older value. So if anything is lost,
/// the past goes as if it were compacted, and with it the lease of a key that has lost it.
struct SalvagedState {
    enum Item {
        case change(RecordAssembly.Whole)
        case lease(key: Bytes, value: Bytes)
    }

    /// What else is known about a key whose newest intact change is a put.
    enum Presence {
        case exists, deleted, unknown
    }

    /// The newest change of a key.
    private struct Newest {
        var position: RecordPosition
        var isDelete: Bool
        var lease: Int64

        /// What a next change was made to; `none` of a key that does not exist.
        var state: RecordPosition { isDelete ? .none : position }
    }

    private(set) var stored: StoredState
    private var newest: [Bytes: Newest] = [:]
    private var leases: Set<Int64> = []
    private var isWhole = true
    /// What later changes replaced, and what is not here.
    private(set) var lost: [Salvage.LostChange] = []
    private(set) var lostLeases: [Salvage.LostLease] = []
    /// Keys that may have been deleted, in order.
    private(set) var doubtful: [Bytes] = []
    /// Keys that exist.
    private(set) var keys: UInt64 = 0

    /// - Parameter stored: the state as the damaged file has it.
    init(_ stored: StoredState) {
        self.stored = stored
    }

    /// Changes come in their order.
    mutating func note(_ item: Item) {
        switch item {
        case .change(let change): note(change)
        case .lease(let key, _):
            if let id = unsafe key.withUnsafeBytes({ unsafe LeaseEntry.id(of: $0) }) {
                leases.insert(id)
            }
        }
    }

    private mutating func note(_ change: RecordAssembly.Whole) {
        let before = change.header.previous
        let isRetained = before == .none || before.revision > stored.state.compactRevision
        if before != newest[change.key]?.state ?? RecordPosition.none, isRetained {
            isWhole = false
            if before != .none {
                lost.append(
                    Salvage.LostChange(
                        key: change.key, revision: before.revision, isDelete: false,
                        isCurrent: false))
            }
        }
        newest[change.key] = Newest(
            position: change.position, isDelete: change.header.isDelete,
            lease: change.header.lease)
        stored.state.revision = max(stored.state.revision, change.commitEnd)
    }

    /// After the last item.
    ///
    /// - Parameters:
    ///   - isDamaged: more may be lost than the changes tell.
    ///   - presence: given a key and its newest intact change. It is asked only after damage.
    mutating func settle(isDamaged: Bool, presence: (Bytes, RecordPosition) -> Presence) {
        for (key, last) in newest where isDamaged && !last.isDelete {
            switch presence(key, last.position) {
            case .exists: break
            case .deleted: newest[key] = nil
            case .unknown: doubtful.append(key)
            }
        }
        doubtful.sort(by: isOrderedBefore)
        var held: [Int64: Int] = [:]
        for last in newest.values {
            if !last.isDelete { keys += 1 }
            if isLost(last.lease) { held[last.lease, default: 0] += 1 }
        }
        lostLeases = held.map { Salvage.LostLease(id: $0.key, keys: $0.value) }
            .sorted { $0.id < $1.id }
        if isDamaged || !lostLeases.isEmpty { isWhole = false }
        if !isWhole { stored.forgetPast() }
    }

    private func isLost(_ lease: Int64) -> Bool { lease != 0 && !leases.contains(lease) }

    /// What becomes of a change; nil if it goes.
    private func kept(_ change: RecordAssembly.Whole) -> RecordAssembly.Whole? {
        if isWhole { return change }
        guard let last = newest[change.key], last.position == change.position else { return nil }
        // Who watches from the compact revision on is told of a deletion there.
        if last.isDelete, last.position.revision < stored.state.compactRevision { return nil }
        return isLost(last.lease) ? change.withoutLease : change
    }

    /// Writes the items, which come once more, into a snapshot file; answers the changes in it.
    func write(
        _ header: SnapshotHeader, to path: String,
        _ items: (_ visit: (Item) -> Void) throws(KeyspaceError) -> Void
    ) throws(KeyspaceError) -> Int {
        var changes = 0
        try Files.write(to: path) { file throws(KeyspaceError) in
            var output = try SalvageOutput(file, header, stored)
            try items { item in
                switch item {
                case .change(let change):
                    guard let kept = kept(change) else { return }
                    changes += 1
                    for chunk in kept.chunks { output.add(.records, chunk.key, chunk.value) }
                case .lease(let key, let value): output.add(.leases, key, value)
                }
            }
            try output.finish()
        }
        return changes
    }
}

extension StoredState {
    /// As after a compaction up to the newest revision.
    fileprivate mutating func forgetPast() {
        state.compactRevision = state.revision
        compactEnd = state.revision
        compactDone = state.revision
        compactScan = RecordPosition(revision: state.revision, sub: 0)
        // Of what is left: whoever loads it computes it.
        contentHash = 0
    }
}
