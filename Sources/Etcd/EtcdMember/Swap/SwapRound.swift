package import ReplicaCore

/// One round of the members' answers, and what follows from it. The argument is in
/// docs/internals/store/availability.md.
package struct SwapRound {
    package enum Step: Hashable {
        /// For these members to answer, or to take their next step.
        case wait([ReplicaMember])
        /// This member has the newest log, and makes the plan.
        case propose
        /// Fetches the plan's data from its source, and stores both.
        case adopt(SwapPlan)
        /// The stored plan is out of date.
        case discard
        case begin(SwapPlan)
        /// The cluster has begun, and this member may have voted in it.
        case awaitReplacement
        /// A newer log has removed this member.
        case leave
    }

    /// Of the members that wait, the asking one among them.
    package var reports: [UInt64: SwapReport] = [:]
    /// Whether a replica of this cluster has answered.
    package var hasBegun: Bool = false

    package init() {}

    /// - Parameter members: as the log of member `id` has them.
    package func step(of id: UInt64, members: [ReplicaMember]) -> Step {
        guard let own = reports[id] else { return .wait(members) }
        if hasBegun { return own.plan.map(Step.begin) ?? .awaitReplacement }
        if let plan = own.plan {
            guard isCurrent(plan) else { return .discard }
            let lacking = plan.cluster.members.filter { reports[$0.id]?.plan != plan }
            return lacking.isEmpty ? .begin(plan) : .wait(lacking)
        }
        for (_, report) in reports.sorted(by: { $0.key < $1.key }) {
            guard let plan = report.plan, isCurrent(plan) else { continue }
            guard plan.cluster.member(id) != nil else {
                if report.end > own.end { return .leave }
                continue
            }
            let silent: [ReplicaMember] = plan.cluster.members.filter { reports[$0.id] == nil }
            return silent.isEmpty ? .adopt(plan) : .wait(silent)
        }
        let awaited: [ReplicaMember] = members.filter { member in
            guard let other = reports[member.id], other.plan == nil else { return true }
            return (other.end, other.revision, member.id) > (own.end, own.revision, id)
        }
        return awaited.isEmpty && members.contains { $0.id == id } ? .propose : .wait(awaited)
    }

    /// False if its source has given it up, or etcd has run on a member since.
    private func isCurrent(_ plan: SwapPlan) -> Bool {
        if let source = reports[plan.source], source.plan != plan { return false }
        return plan.stamps.allSatisfy { id, stamp in reports[id]?.stamp ?? stamp == stamp }
    }
}
