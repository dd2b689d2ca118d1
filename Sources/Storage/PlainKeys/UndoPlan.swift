package import Basics
package import Store

/// What an undo does about one key that is not as it was.
package struct UndoStep: Sendable, Equatable {
    package enum Kind: Sendable, CaseIterable {
        case create, change, delete
        /// The key has or had a lease, so it stays as it is. It stands for a running client, and
        /// to delete or recreate it would hand over a lock behind that client's back.
        case skip
    }

    package let kind: Kind
    package let key: Bytes
    package let past: KeyValue?
    package let present: KeyValue?

    /// Returns nil if the key has its old value and lease, whatever its revisions are. That is why
    /// an undo which has stopped halfway can be run again.
    init?(past: KeyValue?, present: KeyValue?) {
        guard let either: KeyValue = past ?? present else { return nil }
        if let past, let present, past.lease == present.lease,
            past.value.count == present.value.count, past.value.hasPrefix(present.value)
        {
            return nil
        }
        (key, self.past, self.present) = (either.key, past, present)
        if past?.lease ?? 0 != 0 || present?.lease ?? 0 != 0 {
            kind = .skip
        } else {
            kind = past == nil ? .delete : present == nil ? .create : .change
        }
    }

    var write: KeyWrite? {
        guard kind != .skip else { return nil }
        return KeyWrite(
            key: key, value: past?.value, lease: 0,
            expectedRevision: present?.modRevision ?? 0)
    }
}

/// The writes that set one stretch of the prefix back. The stretches of an undo have no gaps.
package struct UndoBatch: Sendable, Equatable {
    package let range: KeyRange
    package let writes: [KeyWrite]
}

/// Compares the past and the present of a range in key order, and cuts the difference into batches.
///
/// It does no IO. It asks for the pages of both states as it needs them, and holds one page of each
/// and one batch, however large the range is.
package struct UndoPlanner: Sendable {
    package enum Side: Sendable { case past, present }

    package enum Output: Sendable, Equatable {
        /// The caller must pass the next page of this side to `take`.
        case needs(Side)
        case step(UndoStep)
        /// A batch comes after all of its steps.
        case batch(UndoBatch)
    }

    private struct Cursor: Sendable {
        var page: [KeyValue] = []
        var position: Int = 0
        var hasEnded: Bool = false

        var head: KeyValue? { position < page.count ? page[position] : nil }
        var isWaiting: Bool { position == page.count && !hasEnded }
    }

    private let limits: BatchLimits
    private var past: Cursor = Cursor()
    private var present: Cursor = Cursor()
    private var batch: WriteBatch = WriteBatch()
    /// The part of the range that no finished batch covers.
    private var rest: KeyRange

    package init(_ range: KeyRange, limits: BatchLimits) { (rest, self.limits) = (range, limits) }

    /// Takes the page that `next` has asked for. Nil says that there are no more.
    package mutating func take(_ page: [KeyValue]?, of side: Side) {
        let cursor = Cursor(page: page ?? [], hasEnded: page == nil)
        if side == .past { past = cursor } else { present = cursor }
    }

    /// Returns nil once the plan is complete.
    package mutating func next() -> Output? {
        while true {
            if past.isWaiting { return .needs(.past) }
            if present.isWaiting { return .needs(.present) }
            var (old, new): (KeyValue?, KeyValue?) = (past.head, present.head)
            if old == nil, new == nil { return batch.writes.isEmpty ? nil : cut(at: rest.end) }
            if let oldKey: Bytes = old?.key, let newKey: Bytes = new?.key {
                if isOrderedBefore(oldKey, newKey) { new = nil }
                if isOrderedBefore(newKey, oldKey) { old = nil }
            }
            let step = UndoStep(past: old, present: new)
            if let write: KeyWrite = step?.write {
                guard batch.hasRoom(for: write, within: limits) else {
                    defer { rest.start = write.key }
                    return cut(at: .before(write.key))
                }
                batch.append(write)
            }
            if old != nil { past.position += 1 }
            if new != nil { present.position += 1 }
            if let step { return .step(step) }
        }
    }

    private mutating func cut(at end: KeyRange.End) -> Output {
        defer { batch = WriteBatch() }
        return .batch(UndoBatch(range: KeyRange(start: rest.start, end: end), writes: batch.writes))
    }
}
