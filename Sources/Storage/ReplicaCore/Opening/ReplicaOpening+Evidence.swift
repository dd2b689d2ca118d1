import Basics
import Keyspace
import Raft
import WriteAheadLog

/// Whether the keyspace file is used, removed or set aside. Its mark can raise a doubt; only
/// the file's content can settle one.
extension ReplicaOpening {
    func openState() throws(ReplicaFailure) -> State {
        do {
            try UnfinishedChange.rollBack(in: directory.keyspace)
            let label = try KeyspaceAudit.label(directory: directory.keyspace)
            if let cluster = label.cluster { try checkCluster(cluster) }
            let mark = try KeyspaceMark.read(directory: directory.keyspace)
            // A power cut may have torn it while it was made.
            if mark == nil, KeyspaceAudit.isBare(directory: directory.keyspace) {
                try FileSystem.remove(keyspaceFile)
            }
            let note = try AppliedNote.read(directory: directory.keyspace)
            var damage: String? = mark?.damage
            // Asked at most once, because it reads the log and a snapshot.
            var known: Bool?
            func isReplaceable() throws -> Bool {
                let answer: Bool = try known ?? canRebuild(through: label.appliedIndex)
                known = answer
                return answer
            }
            // A lost meta page leaves a file that is whole, but older than a snapshot of it.
            let isOutdated: Bool =
                try directory.snapshotIndexes().contains { $0 > label.appliedIndex ?? .max }
                && isReplaceable()
            do {
                if damage == nil, !isOutdated,
                    let state = try openIfWhole(mark, note, isReplaceable)
                {
                    return state
                }
            } catch let error as KeyspaceError where error.code == .corrupt {
                damage = error.message
            }
            // A file without a mark never served, so it is no evidence of what the log held.
            let noted: UInt64? = note?.isOriginal == true ? note?.index : nil
            if mark != nil, let applied = [label.appliedIndex, noted].compactMap({ $0 }).max() {
                try requireLog(through: applied)
            }
            if FileSystem.exists(keyspaceFile) {
                let hasServed: Bool = mark != nil && label.appliedIndex != 0
                try retire(damage: damage, hasServed: hasServed, isReplaceable)
            }
            onStep(.rebuiltKeyspace)
            return try rebuild(damage: damage, note)
        } catch {
            throw ReplicaFailure(wrapping: error)
        }
    }

    var keyspaceFile: String { directory.keyspaceFile }

    /// A file in doubt is used only if it is whole and nothing can replace it.
    private func openIfWhole(
        _ mark: KeyspaceMark?, _ note: AppliedNote?, _ isReplaceable: () throws -> Bool
    ) throws -> State? {
        if mark == nil, try isReplaceable() { return nil }
        let finding = try KeyspaceAudit.run(directory: directory.keyspace)
        switch finding {
        case .empty: return nil
        case .unsealed:
            guard mark != nil, try mark == .clean || !isReplaceable() else { return nil }
        case .whole: break
        }
        if mark != nil { return try openAsItIs(finding, note) }
        // Perhaps a rebuild left it, before it was held against the log.
        let keyspace: Keyspace = try openKeyspace(isTrusted: false)
        return keyspace.appliedIndex > 0 ? try replay(keyspace, note) : nil
    }

    /// An entry is applied only once it is durable. A rebuild from a shorter log would therefore
    /// forget acknowledged writes, and the replica might then elect a leader that lacks them.
    private func requireLog(through applied: UInt64) throws {
        // The opening of the log answers for damage within it.
        guard let last = try logSpan(behind: applied)?.last, last < applied else { return }
        throw ReplicaFailure(
            .corrupt,
            "the log in \(directory.log) ends at entry \(last), before \(applied), which is applied"
                + " already, and the keyspace cannot be used either; replace this member (martlet"
                + " store member replace) or, if it is the only one, salvage its data (martlet"
                + " dump \(directory.path) repair NEW-DIR)")
    }

    /// Sets the file aside, unless the rebuild may remove it.
    private func retire(
        damage: String?, hasServed: Bool, _ isReplaceable: () throws -> Bool
    ) throws {
        // What a rebuild left must not displace the file that it was to replace.
        if !hasServed, FileSystem.exists(directory.damagedKeyspace) { return }
        let problem: String = damage.map { "is damaged (\($0))" } ?? "cannot be used with this log"
        if damage == nil || !directory.hasRoomForTwo, try isReplaceable() {
            guard damage != nil else { return }
            return noteRepair(
                "the keyspace file \(problem); it is removed to make room, and rebuilt from"
                    + " snapshot and log")
        }
        try directory.setKeyspaceAside()
        noteRepair(
            "the keyspace file \(problem); it is kept in \(directory.damagedKeyspace), and rebuilt")
    }

    /// Whether an intact snapshot, or the founders, and an intact log hold all that the file held.
    ///
    /// - Parameter applied: nil if the file does not say.
    func canRebuild(through applied: UInt64?) throws -> Bool {
        for index in try directory.snapshotIndexes().reversed() {
            let header: SnapshotHeader
            do throws(KeyspaceError) {
                header = try SnapshotFile.verifyChecksums(directory.snapshot(index: index))
            } catch {
                // A newer release wrote it, and can go on from it.
                if error.code == .unknownFormat { throw error }
                continue
            }
            if header.clusterID == settings.clusterID,
                try logLeads(from: index, term: header.term, to: applied)
            {
                return true
            }
        }
        guard applied == 0 || FileSystem.exists(directory.founders) else { return false }
        return try logLeads(from: 0, term: 0, to: applied)
    }

    /// A peer's snapshot that was never installed may be of another term than the log's entry.
    private func logLeads(from index: UInt64, term: UInt64, to applied: UInt64?) throws -> Bool {
        guard let span: LogSpan = try logSpan(behind: index) else { return false }
        return span.previous <= index && span.last >= max(index, applied ?? 1)
            && span.term ?? term == term
    }

    /// The entries before and at the end of a part of the log, and the term of the one asked for.
    typealias LogSpan = (previous: UInt64, last: UInt64, term: UInt64?)

    /// Of the segments that reach beyond `index`; nil if one of them is damaged.
    func logSpan(behind index: UInt64) throws -> LogSpan? {
        var (previous, last, term): LogSpan = (.max, 0, nil)
        func reach(_ entry: UInt64, term entryTerm: UInt64) {
            last = entry
            if entry == index { term = entryTerm }
        }
        do throws(LogError) {
            _ = try LogScan.scan(
                settings.makeLogFiles(directory.log), clusterID: settings.clusterID, behind: index,
                begin: { before, beforeTerm in
                    previous = before
                    reach(before, term: beforeTerm)
                },
                cut: { last = min(last, $0) },
                visit: { record, _, _ in
                    if case .entry(let entry) = record { reach(entry.index, term: entry.term) }
                    if case .snapshot(let mark) = record, mark.isInstalled {
                        previous = mark.index
                        reach(mark.index, term: mark.term)
                    }
                    return nil
                })
        } catch {
            guard error.kind == .corrupt else { throw error }
            return nil
        }
        return (previous, last, term)
    }
}
