import Basics
import Raft
public import ReplicaCore

/// A `member update` that was answered with success.
///
/// The leader that answers has applied it. The replica that was asked need not have: if it does not
/// lead any more, it passes the question on, and the answer can overtake the entry. That is why
/// `Replica.changeMembers` waits for a read barrier before it tells its caller.
public struct AcknowledgedMove: Sendable {
    /// The member with its new address, which no other move has.
    private let member: ReplicaMember
    private let askedTerm: UInt64

    /// - Parameter askedTerm: that of the leader that was asked.
    public init(_ member: ReplicaMember, askedTerm: UInt64) {
        self.member = member
        self.askedTerm = askedTerm
    }

    /// A replica that has applied the move dials the member there, or where a later move that it
    /// has applied says. Returns whether the replica is known to have applied it.
    public func check(
        _ status: ReplicaStatus, of replica: Int, _ log: CommittedLog
    ) throws(Violation) -> Bool {
        // What a diverged replica applies is written down only when another one does.
        guard status.appliedIndex <= log.lastIndex else { return false }
        let stored: [(entry: Entry, particulars: Bytes)] = history(in: log)
        guard let newest = stored.last(where: { $0.entry.index <= status.appliedIndex }) else {
            guard status.role == .leader, status.term == stored.first?.entry.term ?? askedTerm
            else { return false }
            throw .correctness("\(text), which its leader, replica \(replica), has not applied")
        }
        guard let dialled = status.members.first(where: { $0.id == member.id }),
            dialled.encoded() != newest.particulars
        else { return true }
        throw .correctness(
            "\(text), and replica \(replica) dials it at \"\(dialled.peerHost)\", which is not "
                + "the address of entry \(newest.entry.index)")
    }

    /// For the end of a run, when the log has everything that anybody has applied.
    public func checkCommitted(in log: CommittedLog) throws(Violation) {
        if history(in: log).isEmpty { throw .correctness("\(text), which is not in the log") }
    }

    private var text: String { "\(member.name) was moved to \(member.peerHost)" }

    /// The entry of this move, and the later ones that change the member's particulars.
    private func history(in log: CommittedLog) -> [(entry: Entry, particulars: Bytes)] {
        let own: Bytes = member.encoded()
        var found: [(entry: Entry, particulars: Bytes)] = []
        for item in log.items where item.entry.kind == .membership {
            let change: MembershipChange? = try? MembershipChange(decoding: item.entry.payload)
            guard let step = change?.steps.first(where: { $0.id == member.id }),
                found.isEmpty ? step.context == own : !step.context.isEmpty
            else { continue }
            found.append((item.entry, step.context))
        }
        return found
    }
}
