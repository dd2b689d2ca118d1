import Basics
import Journal
import Objects
import Pipeline
package import Store

/// Finds the part of the history that a question is about, so that the rest need not be read.
/// See docs/internals/why.md#what-a-question-reads.
///
/// The store knows when a key changed. Only the journal knows which client wrote, so this keeps a
/// summary of the entries that earlier calls have read. A server shares one among its requests.
package final class HistoryIndex: Sendable {
    /// A commit that may be part of an action.
    struct Commit: Sendable {
        let revisions: ClosedRange<Int64>
        let time: WallTime
        /// The hash of its `Action.Client`. A collision only makes a search read more.
        let client: Int
        let hasRuns: Bool
    }

    /// The commits that start after `low` and up to `high`.
    private struct Block: Sendable {
        let low: Int64
        var high: Int64
        var commits: [Commit] = []
        /// Of the entries of controllers and of runs, which every search for causes counts.
        var bytes: Int = 0
    }

    static let blockRevisions: Int64 = 4096
    private static let stepsMax: Int = 20_000
    /// These take about 5 MiB.
    private static let commitsMax: Int = 128 << 10

    private let keys: any ChangeIndex
    private let blocks: Locked<[Int64: Block]> = Locked([:])

    package init(_ keys: any ChangeIndex) { self.keys = keys }

    /// Oldest first. Nil if they are so many that a scan of the history costs no more.
    func changes(in ranges: [KeyRange], after low: Int64, through high: Int64)
        async throws(APIError) -> [KeyChange]?
    {
        if Task.isCancelled { throw APIError(StoreError.cancelled) }
        let request = ChangeRequest(ranges, after: low, through: high, stepsMax: Self.stepsMax)
        do { return try await answer { keys.changes(request, $0) } } catch { throw APIError(error) }
    }

    /// The commits that start in a retained stretch, oldest first, and about its journal's size.
    func commits(after low: Int64, through high: Int64, _ past: Past) async throws(APIError)
        -> (all: [Commit], bytes: Int)
    {
        guard low < high else { return ([], 0) }
        var (all, bytes): ([Commit], Int) = ([], 0)
        for number in (low / Self.blockRevisions)...((high - 1) / Self.blockRevisions) {
            let block: Block = try await block(number, through: high, past)
            all += block.commits.filter { (low + 1...high).contains($0.revisions.lowerBound) }
            if block.low >= low { bytes += block.bytes }
        }
        return (all, bytes)
    }

    private func block(_ number: Int64, through end: Int64, _ past: Past) async throws(APIError)
        -> Block
    {
        let low: Int64 = max(number * Self.blockRevisions, past.oldest)
        let high: Int64 = min((number + 1) * Self.blockRevisions, end)
        var block = Block(low: low, high: low)
        // An earlier caller may have seen less of the past, or more than is retained now.
        if let known: Block = blocks.withLock({ $0[number] }), known.low <= low, known.high >= low {
            block = known
        }
        guard block.high < high else { return block }
        for stored in try await past.journal(after: block.high, through: high) {
            guard JournalEntry.mayHaveClient(stored.value) else {
                block.bytes += stored.value.count
                continue
            }
            guard let entry = JournalEntry(stored.value), let author = entry.actor else { continue }
            let client = Action.Client(author)
            if client.hasRuns { block.bytes += stored.value.count }
            let start: Int64 = stored.modRevision
            block.commits.append(
                Commit(
                    revisions: start...start.saturatingAdd(max(entry.count, 1)), time: entry.time,
                    client: client.hashValue, hasRuns: client.hasRuns))
        }
        block.high = high
        blocks.withLock { [block] all in
            let held: Int = all.values.reduce(0) { $0 + 4 + $1.commits.count }
            if held > Self.commitsMax { all = [:] }
            all[number] = block
        }
        return block
    }
}

extension JournalEntry {
    /// The client of a commit that may be part of an action.
    var actor: Author? { client.flatMap { $0.nature == .upkeep || $0.isComponent ? nil : $0 } }

    /// False only for an entry of controllers alone. It spares those their parsing.
    fileprivate static func mayHaveClient(_ value: Bytes) -> Bool {
        value[...].mentions(anyOf: [#""controller":false"#])
            || !value[...].mentions(anyOf: [#""controller":true"#])
    }
}

/// For revisions in ascending order.
extension [Int64] {
    /// How many are lower than this one.
    func count(below revision: Int64) -> Int {
        var (low, high): (Int, Int) = (0, count)
        while low < high {
            let middle: Int = (low + high) / 2
            if self[middle] < revision { low = middle + 1 } else { high = middle }
        }
        return low
    }

    func hasOne(in range: ClosedRange<Int64>) -> Bool {
        let place: Int = count(below: range.lowerBound)
        return place < count && self[place] <= range.upperBound
    }
}
