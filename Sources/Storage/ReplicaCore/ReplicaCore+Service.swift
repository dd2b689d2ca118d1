import Basics
import Keyspace
import Raft

/// A replica without a quorum, or one that has stalled or stepped aside, is out of service: its
/// copy may be arbitrarily old, so it ends its watches and shows nothing of it. It returns once it
/// has applied what a quorum confirms as current. See docs/internals/store/availability.md.
extension ReplicaCore {
    /// Whether requests are refused at once, instead of waiting for a leader.
    var isCutOff: Bool {
        space.isAside || service.isConflictNoted || isOutForStall
            || service.silentTicks >= silentTicksMax && !service.hasHeard
    }

    /// Ticks and not time, so that a machine that stood still does not blame the others.
    private var silentTicksMax: UInt64 {
        settings.silenceMillisecondsMax / max(1, settings.heartbeatMilliseconds)
    }

    func noteContact(_ messages: [Message]) {
        guard !service.hasHeard, let leader = raft?.leader, leader != 0 else { return }
        service.hasHeard = leader == memberID || messages.contains { $0.from == leader }
    }

    /// A follower falls behind, although it hears the leader, if it cannot answer or has no room.
    private var isInTouch: Bool {
        if raft?.isOnlyVoter == true { return true }
        guard service.hasHeard, let leader = raft?.leader, leader != 0 else { return false }
        let isStuck: Bool = space.isBacklogRefused && now < space.behindUntil
        return leader == memberID || environment.isUp(leader) && !isStuck
    }

    /// Before the copy is published: the others may have gone on for any length of time.
    func startOutOfService() {
        guard settings.startsOutOfService, isStateKnown, raft?.isOnlyVoter == false else { return }
        (service.isOut, service.isStarting) = (true, true)
        environment.publish(isOutOfService: true)
        keyspace.suspendWatches()
    }

    /// Called on each tick.
    func watchService() {
        service.silentTicks = isInTouch ? 0 : service.silentTicks + 1
        service.hasHeard = false
        if isCutOff { return leaveService() }
        guard service.isOut, service.silentTicks == 0, service.resumeIndex == nil, isStateKnown
        else { return }
        raft?.readIndex(reads.ask([]))
    }

    /// Fails what has not left this replica. A write that has may still take effect, and waits.
    func leaveService(isStalled: Bool = false) {
        guard !Mutant.isOn(space.isAside ? .asideServesOn : .cutOffServesOn) else { return }
        service.resumeIndex = nil
        if !service.isOut || service.isStarting {
            (service.isOut, service.isStarting) = (true, false)
            environment.publish(isOutOfService: true)
            keyspace.suspendWatches()
            if isStateKnown, !space.isAside, !hasConflict, !isStalled {
                settings.notice(
                    "out of service: no quorum for \(settings.silenceMillisecondsMax) ms")
            }
        }
        for write in waiting.takeHeld() { write.done(.failure(.outOfService)) }
        reads.failAll(.outOfService)
        queued.failQuestions(.outOfService)
    }

    /// A read index was confirmed, or a write of this replica's was committed at this index.
    func noteCurrent(_ index: UInt64) {
        guard service.isOut, !space.isAside, !hasConflict, !isOutForStall else { return }
        service.silentTicks = 0
        service.resumeIndex = min(service.resumeIndex ?? index, index)
    }

    /// This comes before any answer, because a client may start a watch as soon as it has one.
    func resumeServiceIfCurrent() {
        guard let index = service.resumeIndex, keyspace.appliedIndex >= index else { return }
        if !Mutant.isOn(.resumeIndexKept) { service.resumeIndex = nil }
        service.isOut = false
        keyspace.resumeWatches()
        environment.publish(isOutOfService: false)
        if !service.isStarting {
            settings.notice("in service again at entry \(keyspace.appliedIndex)")
        }
        service.isStarting = false
    }
}
