import Raft
import Testing

/// A deposed leader keeps a promotion in its log that nobody else has. It needs the learner's vote
/// from then on, and the learner cannot stand for election itself.
@Suite struct AbandonedPromotionTests {
    static let changes = [
        MembershipChange.addVoter(4),
        MembershipChange([.init(.addVoter, 4), .init(.remove, 2)]),
    ]

    /// Only replica 1 has the change. Replica 3 has just won the next term with the vote of 2.
    private func cluster(_ change: MembershipChange) throws -> TestCluster {
        var cluster = TestCluster(voters: 3, learners: 1)
        cluster[1].raft.campaign()
        cluster.stabilize()
        cluster.isolate(1)
        _ = cluster[1].raft.proposeMembership(change)
        cluster.stabilize()
        for id in cluster.ids { cluster[id].restart() }
        cluster[3].raft.campaign()
        for _ in ["pre-vote", "vote"] {
            _ = cluster.handleReady(3)
            cluster.deliver(to: [2])
            _ = cluster.handleReady(2)
            cluster.deliver(to: [3])
        }
        try #require(cluster[1].raft.membership.isVoter(4))
        try #require(cluster[3].raft.role == .leader)
        return cluster
    }

    @Test(arguments: changes, [false, true])
    func theOthersElectALeaderWhenTheSuccessorIsLost(change: MembershipChange, commits: Bool) throws
    {
        var cluster = try cluster(change)
        if !commits { cluster.cutLink(3, 2) }
        cluster.stabilize()
        #expect(cluster[3].raft.hasCommittedInTerm == commits)
        cluster.heal()
        cluster.isolate(3)
        for _ in 0..<200 {
            for id in cluster.ids { cluster[id].raft.tick() }
            cluster.stabilize()
        }
        #expect(cluster[commits ? 2 : 1].raft.hasCommittedInTerm)
    }

    @Test func theLearnerGetsTheNewTermsEntryWithItsCommit() throws {
        var cluster = try cluster(.addVoter(4))
        cluster[2].isDiskManual = true
        cluster.stabilize()
        #expect(cluster[4].raft.lastTerm == 1)
        cluster.persist(2, count: .max)
        cluster.stabilize()
        #expect(cluster[4].raft.lastTerm == 2)
        #expect(cluster[4].raft.commitIndex == cluster[3].raft.lastIndex)
    }
}
