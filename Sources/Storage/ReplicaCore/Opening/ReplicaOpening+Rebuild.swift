import Basics
import Keyspace
import Raft
import WriteAheadLog

extension ReplicaOpening {
    /// Builds the state anew from what is here, in the place of any keyspace.
    func rebuild(damage: String?, _ note: AppliedNote?) throws(ReplicaFailure) -> State {
        guard let damage else { return try rebuild(note) }
        do throws(ReplicaFailure) {
            let state = try rebuild(note)
            guard state.keyspace.appliedIndex > 0 || state.recovered.lost == nil else {
                return state
            }
            settings.notice(
                "the keyspace is rebuilt up to entry \(state.keyspace.appliedIndex); the log"
                    + " has the entries after it")
            return state
        } catch {
            var failure = error
            failure.description += "; the damage: \(damage)"
            // Set aside already; a further start would find nothing else.
            failure.damage = nil
            throw failure
        }
    }

    /// From the newest snapshot file that is in order and fits the log, or from nothing.
    private func rebuild(_ note: AppliedNote?) throws(ReplicaFailure) -> State {
        do {
            try directory.removeKeyspace()
            for index in try directory.snapshotIndexes().reversed() {
                // The log is opened behind a state that is there: what it does about damage of its
                // own rests on that.
                guard try restore(snapshot: index) else { continue }
                try directory.installKeyspace(from: directory.keyspaceInMaking)
                if let state = try replay(openKeyspace(isTrusted: false), note) { return state }
                try directory.removeKeyspace()
            }
            // Opening a log that begins later would only fill the memory with its entries.
            let span = try logSpan(behind: 0)
            let skipped = span.flatMap { (1 ..< .max).contains($0.previous) ? $0 : nil }
            if skipped == nil, try directory.readIdentity() != nil,
                FileSystem.exists(directory.founders)
            {
                let keyspace = try openKeyspace(isTrusted: false)
                _ = try members(keyspace)
                if let state = try replay(keyspace, note) { return state }
                try directory.removeKeyspace()
            }
            return try beginAnew(skipping: skipped)
        } catch {
            throw ReplicaFailure(wrapping: error)
        }
    }

    /// Nothing is left to build on: the peers' state, or the leader's who waits for a new member.
    private func beginAnew(skipping span: LogSpan?) throws -> State {
        let hasPeers: Bool = try hasPeers(directory.notedMembers) || settings.members.count > 1
        var (log, recovered) = try openLog(applied: span?.last ?? 0, 0, hasPeers: hasPeers)
        if recovered.previousIndex != 0 {
            let failure = ReplicaFailure(
                .corrupt,
                "the keyspace cannot be rebuilt: the log in \(directory.log) begins after entry"
                    + " \(span?.previous ?? recovered.previousIndex), and no"
                    + " snapshot file reaches it")
            guard hasPeers else { throw failure }
            noteRepair("\(failure): rebuilding from the other replicas")
            // The replica can still elect a leader whose log has all that its own had.
            let last: UInt64 = recovered.lastIndex
            let term: UInt64? = last == span?.last ? recovered.term(at: last) : nil
            let tail: LostTail = term.map { .upTo(term: $0, index: last) } ?? .unknown
            try log.restart(behind: 0, term: 0, losing: tail, &recovered)
        }
        return (log, recovered, try openKeyspace())
    }

    /// Brings a keyspace up to what the log has; nil if the two do not fit.
    ///
    /// - Parameter keyspace: not trusted: if this comes to an end here, it begins anew.
    func replay(_ keyspace: Keyspace, _ note: AppliedNote?) throws -> State? {
        var replay: LogReplay? = try logReplay(onto: keyspace, note)
        try replay?.run(
            settings.makeLogFiles(directory.log), clusterID: settings.clusterID,
            progress: settings.onReplay)
        try keyspace.sync()
        let (log, recovered) = try openLog(
            applied: keyspace.appliedIndex, keyspace.appliedTerm, hasPeers: try hasPeers(keyspace))
        guard recovered.term(at: keyspace.appliedIndex) == keyspace.appliedTerm else {
            log.close()
            return nil
        }
        try trustKeyspace()
        return (log, recovered, keyspace)
    }

    /// Makes `keyspaceInMaking` of a snapshot file; false if the file is damaged or not ours.
    private func restore(snapshot index: UInt64) throws -> Bool {
        let file = directory.snapshot(index: index)
        do throws(KeyspaceError) {
            let header = try SnapshotFile.header(file)
            guard header.clusterID == settings.clusterID else { return false }
            // Without a mark, which it gets once it has turned out to fit the log.
            _ = try SnapshotFile.restore(
                file, into: directory.keyspaceInMaking, options: settings.keyspace,
                isSynced: false)
            return true
        } catch {
            // Not one of an unknown format: a newer build wrote it, and can go on from it.
            guard [.badSnapshot, .foreignFormat, .corrupt].contains(error.code) else { throw error }
            noteRepair("\(file) is skipped: \(error)")
            return false
        }
    }
}
