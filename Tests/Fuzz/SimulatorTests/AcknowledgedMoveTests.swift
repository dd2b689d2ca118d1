import Raft
import ReplicaCore
import Simulator
import Testing

@Suite struct AcknowledgedMoveTests {
    private static func member(at host: String) -> ReplicaMember {
        ReplicaMember(id: 1, name: "a", peerHost: host, peerPort: 1)
    }

    /// It was asked of the leader of term 1, which passed it on to that of term 2.
    private let move: AcknowledgedMove = AcknowledgedMove(member(at: "new"), askedTerm: 1)

    /// Each host is an entry of term 2.
    private func log(_ hosts: [String]) throws -> CommittedLog {
        var log = CommittedLog(membership: Membership(voters: [1, 2, 3]))
        for host in hosts {
            let change = MembershipChange.addVoter(1, context: Self.member(at: host).encoded())
            let entry = Entry(
                term: 2, index: log.lastIndex + 1, kind: .membership, payload: change.encoded())
            _ = try log.applied(entry, by: 1, maxTerm: 2)
        }
        return log
    }

    @discardableResult
    private func check(
        dials host: String?, applied: UInt64, leads term: UInt64? = nil,
        log hosts: [String] = ["old", "new", "newer"]
    ) throws -> Bool {
        var status = ReplicaStatus()
        status.members = host.map { [Self.member(at: $0)] } ?? []
        status.appliedIndex = applied
        status.role = term == nil ? .follower : .leader
        status.term = term ?? 2
        return try move.check(status, of: 2, log(hosts))
    }

    @Test func `A replica that only passed the answer on may be behind`() throws {
        #expect(try !check(dials: "old", applied: 1))
        #expect(try !check(dials: "old", applied: 1, leads: 3))
    }

    @Test func `A replica dials the address of the last move that it has applied`() throws {
        #expect(try check(dials: "new", applied: 2))
        #expect(try check(dials: "newer", applied: 3))
        #expect(try check(dials: nil, applied: 3))
        for (host, applied) in [("old", 2), ("newer", 2), ("new", 3)] as [(String, UInt64)] {
            expectViolation("a was moved to new, and replica 2 dials it at \"\(host)\"") {
                try check(dials: host, applied: applied)
            }
        }
    }

    @Test func `The leader that answers has applied the move`() {
        expectViolation("which its leader, replica 2, has not applied") {
            try check(dials: "old", applied: 1, leads: 2)
        }
        expectViolation("which its leader, replica 2, has not applied") {
            try check(dials: "old", applied: 1, leads: 1, log: ["old"])
        }
    }

    @Test func `A replica that is ahead of the known log is judged later`() throws {
        #expect(try !check(dials: "new", applied: 2, leads: 1, log: ["old"]))
    }

    @Test func `An acknowledged move is in the log`() throws {
        try move.checkCommitted(in: log(["old", "new"]))
        expectViolation("a was moved to new, which is not in the log") {
            try move.checkCommitted(in: log(["old"]))
        }
    }
}
