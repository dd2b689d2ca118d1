import Basics
import Journal
import Kinds
import Objects
import Pipeline
import Rewinding
import Store

/// Finds the writes of API clients, going back from a revision. It reads the journal first, and
/// then only the commits that clients made.
struct WriteScan {
    private static let bytesMax: Int = 256 << 20
    private static let writesMax: Int = 50_000
    /// A longer run of other commits is skipped with a new watch.
    private static let gapMax: Int64 = 8
    /// A scan of the journal passes about so many revisions in the time of one entry's lookup.
    private static let revisionsPerLookup: Int64 = 4

    private struct Commit {
        let start: Int64
        let end: Int64
        let entry: JournalEntry
    }

    private let past: Past
    private let kinds: PastKinds
    private let namespace: String
    private let client: Action.Client?
    private var windows: [[ClientWrite]] = []
    private var width: Int64
    private(set) var bytes: Int = 0
    private var unpackedBytes: Int = 0
    private(set) var count: Int = 0
    /// The commits that start after this revision have been read.
    private(set) var position: Int64
    /// With this, only the newest of a program's repeated writes are read.
    var repeats: RepeatFilter?
    /// With these ascending revisions, only the commits that hold one of them are read.
    var wanted: [Int64]?

    /// An empty namespace, or no client, stands for all.
    init(_ past: Past, from revision: Int64, namespace: String = "", client: Action.Client? = nil) {
        (self.past, self.namespace, self.client, position) = (past, namespace, client, revision)
        kinds = PastKinds(past)
        // etcd takes a tenth of a second to start a watch in the past.
        width = past.isLocal ? 256 : 8192
    }

    /// Oldest first.
    var writes: [ClientWrite] { windows.reversed().flatMap { $0 } }
    var isSpent: Bool { max(bytes, unpackedBytes) > Self.bytesMax || count > Self.writesMax }

    /// Reads one more stretch towards `floor`. False if that is reached or the budget is spent.
    /// The floor must not sink from one call to the next, unless the scan is of everything.
    mutating func advance(to floor: Int64) async throws(APIError) -> Bool {
        let low: Int64 = max(floor, past.oldest, position - width)
        guard low < position, !isSpent else { return false }
        if windows.isEmpty, wanted == nil {
            wanted = try await findWanted(after: max(floor, past.oldest))
        }
        let before: Int = bytes
        let commits: [Commit] = try await commits(after: low)
        guard let found: [ClientWrite] = try await read(commits) else { return false }
        windows.append(found)
        count += found.count
        position = low
        width = bytes - before < 8 << 20 ? min(2 * width, 65_536) : max(width / 2, 16)
        return true
    }

    /// The revisions of the namespace's changes or else the client's commits, if they are known.
    private func findWanted(after low: Int64) async throws(APIError) -> [Int64]? {
        guard namespace.isEmpty else {
            return try await past.changes(in: [namespace], after: low, through: position)?
                .map(\.revision)
        }
        guard let hash: Int = client?.hashValue else { return nil }
        return try await past.index?.commits(after: low, through: position, past).all
            .filter { $0.client == hash }.map(\.revisions.lowerBound)
    }

    /// The journal's values up to `position`, oldest first, or at least the wanted ones.
    private func journal(after low: Int64) async throws(APIError) -> [KeyValue] {
        if let wanted {
            let count: Int = wanted.count(below: position + 1) - wanted.count(below: low + 1)
            if count <= (position - low) / Self.revisionsPerLookup {
                return try await past.journal(after: low, through: position, around: wanted)
            }
        }
        return try await past.journal(after: low, through: position)
    }

    private mutating func commits(after low: Int64) async throws(APIError) -> [Commit] {
        var found: [Commit] = []
        for stored in try await journal(after: low).reversed() {
            let entry = repeats == nil ? JournalEntry(stored.value) : repeats?.entry(stored.value)
            // What programs repeat all day must not keep a search from reaching the actions.
            guard let entry, entry.client?.nature != .upkeep else { continue }
            // On etcd the entry shares a revision with the first writes.
            let start: Int64 = stored.modRevision
            let length: Int64 = max(entry.count, 1) - (past.store.commitsWhole ? 0 : 1)
            let end: Int64 = start + min(length, past.newest - start)
            guard wanted?.hasOne(in: start...max(start, end)) != false else { continue }
            bytes += stored.value.count
            guard let author = entry.actor, client ?? Action.Client(author) == Action.Client(author)
            else { continue }
            found.append(Commit(start: start, end: end, entry: entry))
        }
        return found.reversed()
    }

    /// Nil if the budget ran out. The first stretch is always finished, so that paging advances.
    private mutating func read(_ commits: [Commit]) async throws(APIError) -> [ClientWrite]? {
        var found: [ClientWrite] = []
        var open: EventReader?
        var reached: Int64 = 0
        for (index, commit) in commits.enumerated() {
            if past.isLocal, commit.start - reached > Self.gapMax { open = nil }
            let reader: EventReader =
                open ?? EventReader(past, .all, after: commit.start - 1, wantsPrevious: true)
            open = reader
            // A commit is shorter than its entry says if it deleted absent keys.
            let following: Int64 = index + 1 < commits.count ? commits[index + 1].start : .max
            reached = min(commit.end, following - 1)
            reader.readsAhead = !past.isLocal || following - reached <= Self.gapMax
            while let event: Event = try await reader.next(through: reached) {
                guard event.keyValue.modRevision >= commit.start else { continue }
                bytes += event.keyValue.value.count + (event.previous?.value.count ?? 0)
                if isSpent, !windows.isEmpty { return nil }
                guard let write: ClientWrite = try await write(event, commit) else { continue }
                unpackedBytes += write.hooks?.cost ?? 0
                found.append(write)
            }
        }
        return found
    }

    private func write(_ event: Event, _ commit: Commit) async throws(APIError) -> ClientWrite? {
        let value: KeyValue = event.keyValue
        guard let author = commit.entry.author(of: value.key),
            let name: ObjectName = try await kinds.name(of: value.key, at: value.modRevision),
            name.kind != .lease, namespace.isEmpty || name.home == namespace
        else { return nil }
        var change = ObjectChange(subject: name, revision: value.modRevision)
        (change.time, change.author) = (commit.entry.time, author)
        change.before = try Past.decode(event.previous, name.kind)
        change.after = try Past.decode(event.kind == .put ? value : nil, name.kind)
        return ClientWrite(change, start: commit.start)
    }
}

extension Past {
    /// The action that has a write at this revision; nil if no API client wrote there.
    func action(at revision: Int64) async throws(APIError) -> Action? {
        guard let found: KeyValue = try await value(JournalEntry.key, at: revision),
            let entry = JournalEntry(found.value), let author: JournalEntry.Author = entry.client,
            revision - found.modRevision <= entry.count
        else { return nil }
        let client = Action.Client(author)
        if index != nil, !client.hasRuns {
            var scan = WriteScan(self, from: found.modRevision)
            _ = try await scan.advance(to: found.modRevision - 1)
            // Without a session, only a run of Helm links one commit to another.
            if !scan.writes.isEmpty, !scan.writes.contains(where: \.mayJoinHelmRun) {
                return Action.group(scan.writes).first
            }
        }
        let margin: Int64 = client.hasRuns ? Action.longPauseSeconds : 60
        var (first, last): (WallTime, WallTime) = (entry.time, entry.time)
        var searched: ClosedRange<Int64>?
        var action: Action?
        for _ in 0..<8 {
            let low: Int64 = try await self.revision(at: first.adding(seconds: -margin))
            let high: Int64 = try await self.revision(at: last.adding(seconds: margin))
            let span: ClosedRange<Int64> = min(low, found.modRevision - 1)...max(high, revision)
            if span == searched { return action }
            var scan = WriteScan(self, from: span.upperBound, client: client)
            while try await scan.advance(to: span.lowerBound) {}
            guard scan.position <= max(span.lowerBound, oldest) else { break }
            action = Action.group(scan.writes).first { action in
                action.writes.contains { $0.start == found.modRevision }
            }
            guard let action else { return nil }
            (first, last, searched) = (action.first.time, action.last.time, span)
        }
        throw .tooLarge(
            "too much was written around revision \(revision) to find its change; rewind to a "
                + "time instead")
    }
}
