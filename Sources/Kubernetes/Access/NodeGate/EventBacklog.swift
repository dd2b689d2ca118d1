import Basics
import Store

/// The recent events of one range, for readers that are each at a revision of their own. Pure.
struct EventBacklog {
    private struct Entry {
        let batch: WatchBatch
        let bytes: Int
    }

    /// What the last reader was given. Those that are alike get the same array, which is then
    /// encoded once.
    private struct Collected {
        let firstRevision: Int64
        let bytesMax: Int
        let batch: WatchBatch
    }

    private var entries: [Entry] = []
    private var bytes: Int = 0
    private var collected: Collected?
    /// The events after this revision are here.
    private(set) var floor: Int64
    /// Readers get the events up to here.
    private(set) var head: Int64
    private var latest: Int64
    /// Of the events after `head`.
    private(set) var heldBytes: Int = 0

    init(after revision: Int64) {
        (floor, head, latest) = (revision, revision, revision)
    }

    /// Takes the next batch of the range's watch, and holds it back until `release`.
    mutating func append(_ batch: WatchBatch) {
        latest = max(latest, batch.revision)
        guard !batch.events.isEmpty else { return }
        let size: Int = batch.events.reduce(0) {
            $0 + 128 + $1.keyValue.key.count + $1.keyValue.value.count
        }
        entries.append(Entry(batch: batch, bytes: size))
        bytes += size
        heldBytes += size
    }

    /// Lets readers have everything, except values that were overwritten while they were held
    /// back. Old events beyond `bytesMax` go, but none that this call releases.
    mutating func release(keeping bytesMax: Int) {
        dropOverwritten()
        var count: Int = 0
        while bytes - heldBytes > (count == 0 ? bytesMax : bytesMax / 4 * 3) {
            bytes -= entries[count].bytes
            floor = entries[count].batch.revision
            count += 1
        }
        entries.removeFirst(count)
        (head, heldBytes, collected) = (latest, 0, nil)
    }

    private mutating func dropOverwritten() {
        var held: [WatchBatch] = []
        var later: Set<Bytes> = []
        while var batch: WatchBatch = entries.last?.batch, batch.revision > head {
            bytes -= entries.removeLast().bytes
            batch.events = batch.events.reversed()
                .filter { later.insert($0.keyValue.key).inserted || $0.kind == .delete }.reversed()
            held.append(batch)
        }
        heldBytes = 0
        for batch in held.reversed() { append(batch) }
    }

    /// The released events after `position`, in whole batches up to about `bytesMax`. Nil if some
    /// of them are no longer here.
    mutating func events(after position: Int64, bytesMax: Int) -> WatchBatch? {
        guard position >= floor else { return nil }
        var start: Int = entries.count
        while start > 0, let last: Event = entries[start - 1].batch.events.last,
            last.keyValue.modRevision > position
        {
            start -= 1
        }
        var batch = WatchBatch(events: [], revision: max(head, position))
        guard start < entries.count, entries[start].batch.revision <= head,
            let first = entries[start].batch.events.first(where: {
                $0.keyValue.modRevision > position
            })?.keyValue.modRevision
        else { return batch }
        if let collected, collected.firstRevision == first, collected.bytesMax == bytesMax {
            return collected.batch
        }
        var size: Int = 0
        for entry in entries[start...] where entry.batch.revision <= head {
            batch.events += entry.batch.events.lazy.filter { $0.keyValue.modRevision > position }
            size += entry.bytes
            guard size >= bytesMax else { continue }
            batch.revision = entry.batch.revision
            break
        }
        collected = Collected(firstRevision: first, bytesMax: bytesMax, batch: batch)
        return batch
    }
}
