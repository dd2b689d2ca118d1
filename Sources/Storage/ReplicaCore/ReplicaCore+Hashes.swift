import Basics
import Keyspace
import Raft

extension ReplicaCore {
    /// Of no member: nobody can say which one it is. etcd raises it with id 0 as well.
    private static let corruptAlarm = ClusterAlarm(memberID: 0, kind: .corrupt)

    /// As leader: asks for a check, if anything has changed since the last one.
    func askForHashes() {
        let interval = settings.hashCheckMilliseconds
        // The role first: every tick asks, and for the rest Raft is copied.
        guard interval > 0, now >= hashes.nextAsk, raft?.role == .leader,
            raft?.hasCommittedInTerm ?? false, isStateKnown
        else { return }
        hashes.nextAsk = now.advanced(milliseconds: interval)
        // With nobody to compare with, a check would only cost two syncs.
        guard !isAlone || cluster.isCorrupt else { return }
        let hash = keyspace.hash
        // While the alarm is on nothing changes, but who is mended has to be noticed.
        guard hash != hashes.lastAsked || cluster.isCorrupt else { return }
        var check = Command.hashCheck.encode()
        stamp(&check)
        // Else it is asked again after the next interval, though nothing may have changed.
        guard case .accepted? = raft?.propose([check]) else { return }
        hashes.lastAsked = hash
    }

    /// A check or a report was applied.
    func noteHash(
        _ entry: AppliedEntry, _ result: CommandResult
    ) throws(ReplicaFailure) {
        guard divergence == nil else { return }
        switch (entry.command, result) {
        case (.hashCheck, .hash(let hash)):
            try judge(hashes.comparison.checked(index: entry.index, hash: hash))
            report(HashReport(member: memberID, index: entry.index, hash: hash))
        case (.hashReport(let report), _):
            try judge(
                hashes.comparison.reported(report, voters: cluster.membership.voters))
        case (.deltas, .transaction(.failure(.otherBase))),
            (.deltas, .commit(.failure(.otherBase))):
            settings.notice(
                "entry \(entry.index) has no effect here: the member that made it has another value"
                    + " of its key, so one of the two has diverged")
            hashes.nextAsk = now
        default: break
        }
    }

    private func judge(_ verdict: HashComparison.Verdict) throws(ReplicaFailure) {
        switch verdict {
        case .open, .agrees: break
        case .unanimous:
            if cluster.alarms.contains(Self.corruptAlarm) { changeCorruptAlarm(isRaised: false) }
        case .undecided(let entry):
            settings.notice(
                "the replicas' states differ at entry \(entry), and no majority agrees:"
                    + " the correct state is unknown; docs/runbooks/corrupt-disk.md")
            changeCorruptAlarm(isRaised: true)
        case .differs(let entry, let own, let theirs, let majority):
            try diverged(
                "the state at entry \(entry) has the hash \(ReplicaDirectory.digits(own)), but"
                    + " \(ReplicaDirectory.digits(theirs)) at most replicas", heirs: majority)
        }
    }

    /// Every replica comes to the same verdict; the leader acts.
    private func changeCorruptAlarm(isRaised: Bool) {
        let isAsked = hashes.isAlarmAsked
        guard raft?.role == .leader, !isAsked.withLock({ $0 }) else { return }
        isAsked.withLock { $0 = true }
        settings.notice(
            isRaised
                ? "raising the alarm CORRUPT: writes are refused"
                : "all replicas' states agree: clearing the alarm CORRUPT")
        let alarm = Self.corruptAlarm
        let change = AlarmChange(isRaised: isRaised, memberID: alarm.memberID, kind: alarm.kind)
        queued.writes.append(
            PendingWrite(
                payload: Command.alarm(change).encode(),
                deadline: now.advanced(milliseconds: settings.requestMilliseconds)
            ) { _ in isAsked.withLock { $0 = false } })
        submitWrites()
    }

    private func report(_ report: HashReport) {
        // Nobody waits for it: a report that gets lost leaves this check open.
        guard raft?.leader != 0 else { return }
        queued.writes.append(
            PendingWrite(
                payload: Command.hashReport(report).encode(),
                deadline: now.advanced(milliseconds: settings.requestMilliseconds),
                done: { _ in }))
        submitWrites()
    }
}
