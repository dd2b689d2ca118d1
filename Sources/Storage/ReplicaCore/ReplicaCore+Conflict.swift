import Basics
import Keyspace
import Raft

/// A replica whose committed log conflicts with its leader's may hold the only copy of acknowledged
/// writes. Unlike a divergent one it is never repaired: it keeps its data, serves nothing, and
/// has the others raise its alarm CORRUPT until an operator decides which history goes on.
extension ReplicaCore {
    private static let conflictReminderTicks: UInt64 = 40
    private static let conflictText: String =
        "this replica's committed log conflicts with the leader's, so the cluster has lost"
        + " acknowledged writes: keeping the data here, and raising the alarm CORRUPT;"
        + " docs/runbooks/corrupt-disk.md"

    var hasConflict: Bool { raft?.hasConflict == true }

    /// It syncs a file, so a brief round leaves it to the next one.
    func noteConflict() throws(ReplicaFailure) {
        guard hasConflict, !service.isConflictNoted else { return }
        service.isConflictNoted = true
        settings.notice(Self.conflictText)
        try environment.noteConflict(Self.conflictText)
        leaveService()
        waiting.failAll(.leaderChanged)
        asked.failAll(.leaderChanged)
        raiseConflictAlarm()
    }

    /// Called on each tick. This replica cannot see whether its alarm stands.
    func remindOfConflict() {
        if ticks % Self.conflictReminderTicks == 0, hasConflict { raiseConflictAlarm() }
        for member in raft?.conflictingMembers ?? [] where ticks % electionTicks == 0 {
            raiseAlarm(for: member)
        }
    }

    /// As leader, for a member that cannot notice its conflict.
    private func raiseAlarm(for member: UInt64) {
        guard !cluster.alarms.contains(ClusterAlarm(memberID: member, kind: .corrupt)) else {
            return
        }
        settings.notice(
            "\(name(of: member)) has committed entries that this leader lacks: raising the alarm"
                + " CORRUPT; docs/runbooks/corrupt-disk.md")
        let alarm = AlarmChange(isRaised: true, memberID: member, kind: .corrupt)
        queued.writes.append(
            PendingWrite(
                payload: Command.alarm(alarm).encode(),
                deadline: now.advanced(milliseconds: settings.requestMilliseconds),
                done: { _ in }))
        submitWrites()
    }

    private func raiseConflictAlarm() {
        let alarm = AlarmChange(isRaised: true, memberID: memberID, kind: .corrupt)
        let request = PeerRequest(
            number: Self.reminderNumber, body: .propose(Command.alarm(alarm).encode()))
        for peer in peers.all where peer.id != memberID {
            _ = environment.send([request], to: peer.id)
        }
    }
}
