import Catalogue
import Disks
import Logging
import Supervisor

/// One node's part in copying a namespace as of one instant. Whatever cannot have that instant is
/// copied pod by pod, with the reason. All calls block.
///
/// A group is the volumes that some pods share. Busy groups are mirrored and paused. Idle ones are
/// read in place afterwards, and show the same instant if they have not changed since before it.
struct NamespaceCopy {
    /// A volume that wakes up after the pause costs the namespace its common instant. So beside
    /// other writers, it must have rested for this long to be spared the mirror.
    private static let restSeconds: Int64 = 3_600

    let copier: VolumeCopier
    let id: String
    let round: PauseRound
    let check: () throws -> Void

    func run(_ groups: [[String]], users: [VolumeUser], emit: VolumeCopier.Emit) throws {
        let isShared = !round.isAlone || groups.count(where: users.write) > 1
        if try attempt(groups, users, rested: isShared ? Self.restSeconds : nil, emit: emit) {
            return
        }
        _ = try attempt(groups, users, rested: Self.restSeconds, mayRepeat: false, emit: emit)
    }

    /// False if an idle volume woke up before anything was sent, so that all can begin again.
    private func attempt(
        _ groups: [[String]], _ users: [VolumeUser], rested: Int64?, mayRepeat: Bool = true,
        emit: VolumeCopier.Emit
    ) throws -> Bool {
        var (idle, busy) = divide(groups, users, rested: rested)
        var copy: PausedCopy?
        var outcomes: [String: VolumeOutcome] = [:]
        do {
            do { copy = try copier.mirror(Array(busy.joined()), check: check) } catch let shortage
                as DiskShortage
            {
                let fewer = divide(busy, users, rested: nil)
                guard !fewer.idle.isEmpty else { throw shortage }
                (idle, busy) = (idle + fewer.idle, fewer.busy)
                copy = try copier.mirror(Array(busy.joined()), check: check)
            }
            try round.meet(at: .mirrored, seconds: 86_400)
            if let copy, !busy.isEmpty || !round.isAlone {
                outcomes = try copier.finish(copy, of: busy, in: round)
            } else {
                round.takeRevision()
            }
        } catch {
            copy = nil
            try check()
            round.giveUp("node \(copier.node): \(error)")
        }
        try round.waitToSend()

        var woken: [(names: [String], sent: [String: Int])] = []
        for (index, watch) in idle.enumerated() {
            let sent = try copier.idle.send(watch, in: round) {
                try emit(mark($0, skew: round.failure))
            }
            if sent.isEmpty, index == 0, mayRepeat, round.isAlone { return false }
            if sent.count < watch.names.count { woken.append((watch.names, sent)) }
        }
        // A group that had the pause to itself would fare no better in another.
        let torn: [[String]] = busy.filter { group in
            copy == nil || busy.count > 1 && group.contains { outcomes[$0]?.state != .saved }
        }
        try copy.take()?.send(outcomes.filter { !torn.joined().contains($0.key) }) {
            try emit(mark($0, skew: round.failure))
        }

        let cause = round.failure ?? torn.joined().compactMap { outcomes[$0]?.problem }.first
        try copyApart(torn, users, because: cause ?? "a volume changed in the pause", emit: emit)
        for (names, sent) in woken {
            try copier.copyAtOneInstant([names], sent: sent, check: check) {
                try emit(mark($0, skew: VolumeOutcome.wokenVolume))
            }
        }
        return true
    }

    /// Idle groups that have writers come first, because they are the likeliest to wake up.
    private func divide(_ groups: [[String]], _ users: [VolumeUser], rested: Int64?)
        -> (idle: [IdleVolumes.Watch], busy: [[String]])
    {
        var (idle, busy): ([IdleVolumes.Watch], [[String]]) = ([], [])
        for group in groups.filter(users.write) + groups.filter({ !users.write(to: $0) }) {
            if !users.using(group).contains(where: \.hasHooks),
                let watch = copier.idle.watch(
                    group, isWritten: users.write(to: group), rested: rested)
            {
                idle.append(watch)
            } else {
                busy.append(group)
            }
        }
        return (idle, busy)
    }

    /// The members of a set still share an instant, unless that set is what has just failed.
    private func copyApart(
        _ groups: [[String]], _ users: [VolumeUser], because reason: String, emit: VolumeCopier.Emit
    ) throws {
        guard !groups.isEmpty else { return }
        Logger.process.warning("\(groups) are copied apart from their namespace: \(reason)")
        let sets: [[String]] = VolumeUser.sets(of: Array(groups.joined()), users: users)
        for set in sets.count > 1 ? sets : groups {
            try copier.copy(groups.filter { set.contains($0[0]) }, .consistent, check: check) {
                try emit(mark($0, skew: reason))
            }
        }
    }

    private func mark(_ event: VolumeEvent, skew: String?) -> VolumeEvent {
        guard case .end(var outcome) = event, outcome.state == .saved else { return event }
        (outcome.instantID, outcome.skewReason) = (skew == nil ? id : nil, skew)
        return .end(outcome)
    }
}
