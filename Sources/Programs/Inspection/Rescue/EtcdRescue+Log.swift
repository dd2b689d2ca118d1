import Basics
import EtcdAPI
import Host
import Keyspace

/// Fills what a member's database has lost, or has not got yet, from the member's log.
extension EtcdRescue {
    mutating func takeLog(of place: Place) throws {
        guard let log = try? EtcdEntries(folder: place.etcdLogPath) else {
            logLoss = "any writes that only the log had, which cannot be read"
            return
        }
        let member = EtcdDirectory(memberFolder: Files.folder(of: place.etcdLogPath))
        var journal = try EtcdJournal(
            log, root, history.records.filter { !history.hasDoubtfulBytes($0) }, value: value
        ) { (try? member.isOnlyVoter()) == true }
        try compareRecords(with: journal)
        let start: EtcdJournal.Anchor? = replayStart(journal)
        var anchors: [EtcdJournal.Anchor] = journal.anchors
        if let anchor = rootAnchor(journal) { anchors.append(anchor) }
        let applied: UInt64 = root.appliedIndex
        let unsaved: ArraySlice<EtcdStep> = journal.steps.drop { $0.index <= applied }
        if journal.beginsAfterRoot || unsaved.contains(where: \.mayChangeKeys) { history.openEnd() }
        if let start {
            switch try replay(&journal, from: start) {
            case .finished: break
            case .undecided(let place):
                guard let end = replayedRevision else { break }
                anchors =
                    anchors.filter { $0.revision <= end }
                    + [EtcdJournal.Anchor(place: place, revision: end + 1)]
                    + anchors.filter { $0.revision > end + 1 }
            case .contradicted(let revision):
                logLoss = Self.disagreement(at: revision)
                knowsAuthSwitch = knowsAuthSwitch && !unsaved.contains(where: \.switchesAuth)
                return
            }
        }
        if journal.reachesEnd {
            let fates = try EtcdKeyFates(journal.steps, anchors: anchors, history, value: value)
            history.settle(fates.trust, adding: fates.changes(after: history.revision))
        } else {
            logLoss = "any writes in the damaged or missing end of the log"
        }
        journal.updateLeases(of: &root, used: Set(state().map(\.lease)))
        takeAuth(journal, hasLaterChanges: unsaved.contains(where: \.changesAuth))
    }

    /// The database has no checksums, so only the log can show that bytes of a record have changed.
    /// Such a record is in doubt, and a replay then makes it again.
    private mutating func compareRecords(with journal: EtcdJournal) throws {
        let first: EtcdJournal.Anchor? =
            journal.beginsEmpty ? .beginning : journal.anchors.first
        guard let first else { return }
        let last: Int64 =
            rootAnchor(journal) != nil ? .max : journal.anchors.last?.revision ?? 0
        let covered: [EtcdRecord] = history.records.filter {
            $0.position.revision >= first.revision && $0.position.revision <= last
                && !$0.key.isEmpty && !history.hasDoubtfulBytes($0)
        }
        var changed: Set<EtcdPosition> = try journal.unlogged(covered, value: value)
        // A changed value can also be one that the key had at another time.
        if let start = wholeStates(journal).first, start.revision <= history.firstDoubt ?? .max {
            var replay = EtcdLogReplay(
                journal, from: start, state: state(before: start),
                survivors: covered.filter { !changed.contains($0.position) }, value: value)
            replay.trustsLoggedValues = true
            _ = try replay.run()
            changed.formUnion(replay.changedValues)
        }
        guard let revision: Int64 = changed.min()?.revision else { return }
        // Otherwise the log is more likely to be another database's.
        guard changed.count <= covered.count / 2 else {
            logLoss = Self.disagreement(at: revision)
            return
        }
        history.doubt(changed)
        damage.append(
            EtcdDamage(
                reason: "the log has other bytes for \(counted(changed.count, "change"))",
                held: "a part of the bucket key, from revision \(revision) on"))
    }

    private static func disagreement(at revision: Int64) -> String {
        "the log's writes: it disagrees with the database at revision \(revision)"
    }

    /// The steps before which the database has the whole state, unless it is damaged there.
    private func wholeStates(_ journal: EtcdJournal) -> [EtcdJournal.Anchor] {
        if journal.beginsEmpty { return [.beginning] }
        guard !root.damagedBuckets.contains("meta") else { return [] }
        return journal.anchors.filter { $0.revision > history.evidence.compactRevision }
    }

    private func state(before start: EtcdJournal.Anchor) -> [EtcdRecord] {
        start.revision <= EtcdPosition.first.revision ? [] : state(at: start.revision - 1)
    }

    /// Nil unless the database is known to end with the root's last entry.
    private func rootAnchor(_ journal: EtcdJournal) -> EtcdJournal.Anchor? {
        guard let place = journal.rootPlace, history.evidence.isNewest,
            history.losses.last?.range.upperBound != .end
        else { return nil }
        return EtcdJournal.Anchor(place: place, revision: history.revision + 1)
    }

    /// A step before which the whole state is known, and which lies before all that is in doubt.
    private func replayStart(_ journal: EtcdJournal) -> EtcdJournal.Anchor? {
        let doubt: Int64? = history.firstDoubt
        if doubt == nil, var anchor = rootAnchor(journal) {
            if mayLackEffect(ofStepAt: anchor.place - 1, journal) { anchor.place -= 1 }
            return anchor
        }
        return wholeStates(journal).last { $0.revision <= doubt ?? .max }
    }

    /// etcd 3.5.0 to 3.5.2 can store an entry's index before its effect. Such an entry is applied
    /// again, unless the last revision may be its work.
    private func mayLackEffect(ofStepAt place: Int, _ journal: EtcdJournal) -> Bool {
        guard place >= 0, case let step = journal.steps[place], step.index == root.appliedIndex,
            let last = history.records.last, last.position.revision == history.revision,
            !last.isDelete || step.deletions.allSatisfy({ !$0.contains(last.key) })
        else { return false }
        return last.isDelete
            || !step.puts.contains {
                $0.key == last.key && ($0.ignoresValue || $0.value == (try? value(last)))
            }
    }

    private mutating func replay(_ journal: inout EtcdJournal, from start: EtcdJournal.Anchor)
        throws -> EtcdLogReplay.End
    {
        var replay = EtcdLogReplay(
            journal, from: start, state: state(before: start),
            survivors: history.records.filter {
                $0.position.revision >= start.revision && !history.hasDoubtfulBytes($0)
            }, value: value)
        let end: EtcdLogReplay.End = try replay.run()
        if case .contradicted = end { return end }
        let isAhead: Bool = replay.revision >= history.revision
        if end == .finished, !isAhead { journal.reachesEnd = false }
        // A later compaction may have removed the deletion of a key that the replay has put.
        let evidence: EtcdHistory.Evidence = history.evidence
        guard isAhead || evidence.isNewest && replay.revision >= evidence.compactRevision else {
            return end
        }
        let isWhole: Bool =
            end == .finished && isAhead
            && (journal.reachesEnd || evidence.isNewest && journal.rootPlace != nil)
        let known = Set(history.records.map(\.position))
        history.replace(
            start.revision..<replay.revision + 1, with: replay.records, isEnd: isWhole,
            compactedTo: replay.compactRevision)
        changesFromLog = history.records.count { !known.contains($0.position) }
        replayedRevision = replay.revision
        return end
    }

    private mutating func takeAuth(_ journal: EtcdJournal, hasLaterChanges: Bool) {
        // The root knows better than a log that ends before it.
        if journal.rootPlace == nil, !journal.beginsAfterRoot, root.appliedIndex > 0,
            knowsAuthSwitch
        {
            return
        }
        let isCurrent: Bool = journal.reachesEnd || knowsAuthSwitch && journal.rootPlace != nil
        if let auth = journal.auth {
            if hasLaterChanges || root.wholeAuth == nil { root.store(auth) }
        } else if journal.isAuthOff {
            root["auth", "authEnabled"] = [0]
        }
        let hasTail: Bool = journal.steps.contains { !$0.isCommitted && $0.changesAuth }
        knowsUsers = isCurrent && journal.auth != nil && !hasTail
        knowsAuthSwitch = isCurrent && (journal.isAuthOff || root.isAuthEnabled == true)
    }
}
