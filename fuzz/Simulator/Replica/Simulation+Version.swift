import Keyspace
import Raft
import ReplicaCore

/// A cluster that is being upgraded.
extension Simulation {
    private static let announcementNumber: UInt64 = 1

    /// In an eighth of the seeds, one founder acts as the previous release for half of the steps.
    private var olderMember: UInt64? {
        guard options.seed % 8 == 5, scenario.replicas > 1, steps < options.steps / 2,
            !isOlderUpgraded
        else { return nil }
        return member(scenario.replicas).id
    }

    /// The older member neither sends nor reads announcements.
    func understood(_ answers: [PeerAnswer], from: UInt64, to: UInt64) -> [PeerAnswer] {
        guard let older = olderMember, older == from || older == to else { return answers }
        return answers.filter { $0.number != Self.announcementNumber }
    }

    func checkFormat(of entry: Entry) throws(Violation) {
        guard entry.kind == .normal, Command.omittedBytes(of: entry.payload) > 0,
            let older = olderMember, committed.membership.contains(older)
        else { return }
        throw .correctness("entry \(entry.index) has deltas, which \(older) cannot read")
    }

    func checkVersion(_ version: ClusterVersion, storedBy member: UInt64) {
        trace("member \(member) stores the cluster version \(version)")
        // Left alone, it needs no announcement to find out that it is the new release.
        if member == olderMember, committed.membership.all == [member] { isOlderUpgraded = true }
        guard violation == nil, let older = olderMember, older != member,
            committed.membership.contains(older)
        else { return }
        violation = .correctness(
            "member \(member) stores the cluster version \(version), which \(older) cannot read")
    }
}
