package import Basics
package import Keyspace
import Raft
package import WriteAheadLog

/// Applies the committed entries of a log that a state does not have, while they are read: they may
/// be more than fits into memory.
///
/// That a replica is out is its own to find out when it runs, with everything behind that entry. So
/// is what stands behind damage, about which the opening of the log decides.
package struct LogReplay {
    package typealias Apply = ([AppliedEntry]) throws(KeyspaceError) -> Void

    private static let batchBytesMax = 2 << 20

    private let memberID: UInt64?
    private let note: AppliedNote?
    private let applyBatch: Apply
    private var applied: UInt64
    /// As of that entry; nil if the state does not say.
    private var cluster: ClusterMembers?
    /// Follow on what is applied.
    private var waiting: [Entry] = []
    private var waitingBytes = 0
    /// Entries up to here are not replaced any more.
    private var commit: UInt64 = 0
    /// The commit index of the newest hard state. It stands before the entries of its write, which
    /// may replace some that it covers.
    private var told: UInt64 = 0
    private var isOver = false

    /// - Parameters:
    ///   - membership: the state's blob of that name.
    ///   - memberID: whose log it is; nil to go on behind that member's removal.
    ///   - note: knows of committed entries that the log does not.
    package init(
        after applied: UInt64, membership: Bytes?, memberID: UInt64?, note: AppliedNote?,
        apply: @escaping Apply
    ) throws(DecodingFailure) {
        (self.applied, self.memberID, self.note, applyBatch) = (applied, memberID, note, apply)
        if let membership, !membership.isEmpty {
            cluster = try ClusterMembers(decoding: membership)
        }
    }

    /// Replays onto a replica's keyspace.
    init(onto keyspace: Keyspace, memberID: UInt64, note: AppliedNote?) throws {
        try self.init(
            after: keyspace.appliedIndex, membership: try keyspace.meta(Keyspace.membershipName),
            memberID: memberID, note: note
        ) { batch throws(KeyspaceError) in try keyspace.applyAtStart(batch) }
    }

    /// Reads the log's files, and changes none of them.
    package mutating func run(
        _ files: any LogFiles, clusterID: UInt64?, progress: @escaping (UInt64) -> Void = { _ in }
    ) throws {
        var failure: KeyspaceError?
        var replay: LogReplay = self
        defer { self = replay }
        do throws(LogError) {
            _ = try LogScan.scan(
                files, clusterID: clusterID, behind: applied, cut: { replay.cut(behind: $0) }
            ) { record, _, _ in
                if case .entry(let entry) = record, entry.index % 64 == 0 { progress(entry.index) }
                do throws(KeyspaceError) { try replay.take(record) } catch { failure = error }
                // Ends the scan.
                return replay.isOver || failure != nil ? "no more is replayed" : nil
            }
            // All of the last write has come.
            replay.commit = max(replay.commit, replay.told)
        } catch {
            guard error.kind == .corrupt else { throw error }
        }
        if let failure { throw failure }
        try replay.apply(through: replay.commit)
    }

    /// Takes the entries of a log that is open.
    mutating func run(_ log: RecoveredLog) throws(KeyspaceError) {
        commit = log.hardState.commit
        for entry in log.entries where !isOver { try take(entry) }
        try apply(through: commit)
    }

    private mutating func take(_ record: LogRecord) throws(KeyspaceError) {
        switch record {
        case .hardState(let state): (commit, told) = (max(commit, told), state.commit)
        case .entry(let entry): try take(entry)
        case .snapshot(let mark): isOver = mark.isInstalled && mark.index > applied
        case .lost: isOver = true
        }
    }

    private mutating func take(_ entry: Entry) throws(KeyspaceError) {
        guard entry.index > applied else { return }
        cut(behind: entry.index - 1)
        guard entry.index == (waiting.last?.index ?? applied) + 1 else {
            isOver = true
            return
        }
        waiting.append(entry)
        waitingBytes += Self.size(entry)
        // Logs that have an entry of one index and term are equal up to it.
        if entry.index == note?.index, entry.term == note?.term {
            commit = max(commit, entry.index)
        }
        if waitingBytes >= Self.batchBytesMax { try apply(through: commit) }
    }

    /// Small ones are work as well.
    private static func size(_ entry: Entry) -> Int {
        entry.payload.count + Command.omittedBytes(of: entry.payload) + 256
    }

    private mutating func cut(behind index: UInt64) {
        while let last = waiting.last, last.index > index {
            waiting.removeLast()
            waitingBytes -= Self.size(last)
        }
    }

    private mutating func apply(through index: UInt64) throws(KeyspaceError) {
        var batch: [AppliedEntry] = []
        for entry in waiting {
            guard entry.index <= index else { break }
            guard let command = command(of: entry) else {
                isOver = true
                break
            }
            batch.append(
                AppliedEntry(
                    index: entry.index, term: entry.term, command: command, isAwaited: false))
        }
        guard !batch.isEmpty else { return }
        try applyBatch(batch)
        applied += UInt64(batch.count)
        waitingBytes -= waiting[..<batch.count].reduce(0) { $0 + Self.size($1) }
        waiting.removeFirst(batch.count)
    }

    /// nil where it is the replica's to apply, or to complain of.
    private mutating func command(of entry: Entry) -> Command? {
        switch entry.kind {
        case .normal:
            guard let command = try? Command(decoding: entry.payload) else { return nil }
            guard case .alarm(let change) = command else { return command }
            cluster?.apply(change)
        case .membership:
            guard let before = cluster?.membership,
                let change = try? MembershipChange(decoding: entry.payload)
            else { return nil }
            let next = before.applying(change)
            guard memberID.map(next.contains) ?? true, (try? cluster?.apply(change, next)) != nil
            else {
                return nil
            }
        }
        return cluster.map { .membership($0.encoded()) }
    }
}

extension Keyspace {
    func applyAtStart(_ batch: [AppliedEntry]) throws(KeyspaceError) {
        _ = try apply(batch)
        // Or the file would outgrow the one that it replaces by the size of the log.
        try makeDeltas()
    }
}
