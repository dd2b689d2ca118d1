import Basics
import Keyspace
import Raft

/// A replica that is about to run out of space steps aside if the others can do without it.
///
/// To Raft that is a partition: the replica drops all messages and counts no ticks. It is out
/// of service meanwhile, so that clients turn to another one.
extension ReplicaCore {
    /// Replicas on one disk raise their alarms together, and each must hear of the others'.
    private static let patienceMilliseconds: UInt64 = 1_000
    private static let reminderMilliseconds: UInt64 = 5_000
    /// The number of requests whose answers nobody waits for. `AskedRequests` never counts this
    /// high.
    static let reminderNumber: UInt64 = .max

    private func hasSpaceAlarm(_ member: UInt64) -> Bool {
        cluster.alarms.contains(ClusterAlarm(memberID: member, kind: .noSpace))
    }

    /// Whether the connected voters without a space alarm are a quorum.
    private var isQuorumWithSpaceUp: Bool {
        !cluster.isOutOfSpace
            && cluster.membership.isQuorum { voter in
                !hasSpaceAlarm(voter) && (voter == memberID || isResponsive(voter))
            }
    }

    /// Whether the other voters can take all writes without this replica.
    private var isSpare: Bool {
        !cluster.isOutOfSpace
            && cluster.membership.isQuorum { voter in
                voter != memberID && !hasSpaceAlarm(voter) && isResponsive(voter)
            }
    }

    /// Whether writes that need room are refused. A follower leaves it to the leader to know which
    /// members are connected.
    var refusesGrowth: Bool {
        guard cluster.alarms.contains(where: { $0.kind == .noSpace }) else { return false }
        return raft?.role == .leader ? !isQuorumWithSpaceUp : cluster.isOutOfSpace
    }

    /// Why this replica's clients cannot write, as far as alarms are the reason.
    var writeRefusal: StoreError? {
        guard !cluster.alarms.isEmpty || space.isAside else { return nil }
        if cluster.isCorrupt { return .corrupt }
        return space.isAside || !isQuorumWithSpaceUp ? .noSpace : nil
    }

    /// - Parameters:
    ///   - isCritical: further entries may not fit.
    ///   - hasRoom: there is as much space as clears the alarm.
    ///   - canCatchUp: there is space for some more entries.
    func considerSteppingAside(isCritical: Bool, hasRoom: Bool, canCatchUp: Bool) {
        let areWritesStopped: Bool = space.isProbeRefused && canCatchUp
        space.isProbeRefused = false
        guard hasSpaceAlarm(memberID) || space.isAside else { return }
        if space.isAside {
            guard hasRoom || !isSpare || areWritesStopped else {
                return remindOfAlarm(probes: canCatchUp)
            }
            space.isAside = false
            space.asideFrom = now.advanced(milliseconds: Self.reminderMilliseconds)
            space.behindUntil = now.advanced(milliseconds: SpaceWatch.behindMilliseconds)
            if !hasRoom { space.neededUntil = space.asideFrom }
            settings.notice(
                hasRoom
                    ? "there is space again: catching up"
                    : "replicating despite the lack of space: the others lack it too, or are away")
        } else if isSpare, isCritical, !hasRoom, space.asideFrom <= now {
            guard raft?.role != .leader else { return handOverForSpace() }
            guard snapshots.installing == nil else { return }
            stepAside(remindsAt: now.advanced(milliseconds: Self.reminderMilliseconds))
        }
    }

    /// While the replica has no alarm.
    func postponeSteppingAside() {
        space.asideFrom = now.advanced(milliseconds: Self.patienceMilliseconds)
    }

    /// Steps aside without waiting for the alarm, and has the others raise it. False if the replica
    /// cannot be spared.
    func stepAsideFromBacklog() -> Bool {
        guard isSpare, isStateKnown, raft?.role == .follower, snapshots.installing == nil,
            space.neededUntil <= now
        else { return false }
        stepAside(remindsAt: now)
        return true
    }

    private func stepAside(remindsAt time: MonotonicTime) {
        space.isAside = true
        space.remindAt = time
        settings.notice("stepped aside for lack of space; the other replicas take the writes")
        leaveService()
        guard !Mutant.isOn(.asideKeepsWrites) else { return }
        waiting.failAll(.leaderChanged)
        asked.failAll(.leaderChanged)
    }

    private func handOverForSpace() {
        guard let raft, raft.transferee == 0 else { return }
        let heirs: [MemberProgress] = raft.progress.filter {
            raft.membership.voters.contains($0.id) && !hasSpaceAlarm($0.id)
                && isResponsive($0.id)
        }
        guard let heir = heirs.max(by: { $0.match < $1.match }) else { return }
        _ = self.raft?.transferLeadership(to: heir.id)
    }

    /// Raises the alarm again, which somebody may have cleared. A write whose guard cannot hold
    /// shows whether the leader refuses writes by now: then the deletions that make room must
    /// reach this replica too.
    private func remindOfAlarm(probes: Bool) {
        guard space.remindAt <= now else { return }
        space.remindAt = now.advanced(milliseconds: Self.reminderMilliseconds)
        let probe = CommitRequest(
            guards: [.modRevision(key: [0], equals: .max)],
            mutations: [.put(key: [0], value: [], lease: 0)])
        let commands: [Command] = [
            .alarm(AlarmChange(isRaised: true, memberID: memberID, kind: .noSpace)), .commit(probe),
        ]
        let requests: [PeerRequest] = commands.prefix(probes ? 2 : 1).map {
            PeerRequest(number: Self.reminderNumber, body: .propose($0.encode()))
        }
        for voter in cluster.membership.voters where voter != memberID {
            _ = environment.send(requests, to: voter)
        }
    }

    func noteProbe(_ answer: PeerAnswer) {
        guard answer.number == Self.reminderNumber, case .failed(let error) = answer.body else {
            return
        }
        if error.code == .noSpace { space.isProbeRefused = true }
    }
}
