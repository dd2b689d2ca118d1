import Raft
import ReplicaCore

/// Which faults have yet to take effect. An attempt may find nothing to damage, or be refused.
struct FaultLedger {
    /// Asked for by name, and without effect so far.
    var owed: [FaultKind]
    /// Attempted since they last took effect.
    var attempted: [FaultKind] = []
    /// The faults do not end before the last one that was owed has had time to be felt.
    var feltAt: UInt64 = 0
    /// The new member that stays down until `removedJoiner` has removed it.
    var joiner: SimulatedReplica?
}

/// A fault that is asked for by name happens in every seed.
extension Simulation {
    private static let overtimeStepsMax: Int = 2_000_000

    /// The steps are used up, and only faults that are still owed strike.
    var isOvertime: Bool { steps >= options.steps }

    func runWithFaults() throws(Violation) {
        while !isOvertime { try step() }
        guard options.steering.choosesFaults else { return }
        while !ledger.owed.isEmpty || now < max(cutUntil, ledger.feltAt) {
            guard steps - options.steps < Self.overtimeStepsMax else {
                let names: String = ledger.owed.map(\.rawValue).joined(separator: ", ")
                throw Violation(kind: .coverage, message: "there was no occasion for \(names)")
            }
            try step()
        }
    }

    func attempt(_ fault: FaultKind, at victim: SimulatedReplica) {
        trace("fault: \(fault.rawValue) at \(victim.number)")
        coverage.note(fault, victim.process?.core.raft?.role)
        if !ledger.attempted.contains(fault) { ledger.attempted.append(fault) }
    }

    /// Counts only if the fault was attempted, because some effects have other causes too.
    ///
    /// - Parameter victim: nil if it concerns the whole cluster.
    func tookEffect(_ fault: FaultKind, at victim: SimulatedReplica?) {
        guard let slot = ledger.attempted.firstIndex(of: fault) else { return }
        ledger.attempted.remove(at: slot)
        if ledger.owed.contains(fault) { ledger.feltAt = now + 3 * electionTimeout }
        ledger.owed.removeAll { $0 == fault }
        timeline?.faults.append((now, fault, victim?.number))
    }

    /// Provides the new members that the faults need as victims.
    func provideNewcomers() throws(Violation) {
        if ledger.owed.contains(.learner) { attempt(.learner, at: replicas[scenario.replicas]) }
        if scenario.faults.contains(.learner) || ledger.owed.contains(where: \.needsLearner) {
            try takeInLearner()
        }
        guard ledger.owed.contains(.removedJoiner) else { return }
        ledger.joiner = replicas.first { $0.condition == .spare }
        ledger.joiner?.condition = .beingReplaced
    }

    /// Called when the committed members have changed.
    func noteMemberChange(from old: Membership) {
        let new: Membership = committed.membership
        coverage.noteReached(.memberChange, times: 1)
        if new.voters != old.voters { tookEffect(.churn, at: nil) }
        if new.learners.count - new.joining.count > old.learners.count - old.joining.count {
            tookEffect(.learner, at: nil)
        }
        guard !old.joining.allSatisfy(new.contains) else { return }
        tookEffect(.removedJoiner, at: nil)
        if !ledger.owed.contains(.removedJoiner), let joiner = ledger.joiner.take() {
            restartLater(joiner)
        }
    }
}
