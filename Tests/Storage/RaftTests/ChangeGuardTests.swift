import Raft
import Testing

@Suite struct ChangeGuardTests {
    private func tick(_ cluster: inout TestCluster) {
        for _ in 0..<25 {
            cluster[1].raft.tick()
            cluster.stabilize()
        }
    }

    @Test func aLearnerThatHangsIsNotPromoted() {
        var cluster = TestCluster(voters: 1, learners: 1)
        cluster[1].raft.campaign()
        tick(&cluster)
        cluster.isolate(2)
        tick(&cluster)
        let asked = cluster[1].raft.proposeMembership(.addVoter(2))
        #expect(asked == .refused)
        _ = cluster[1].raft.proposeMembership(.join(2))
        tick(&cluster)
        #expect(cluster[1].raft.membership.joining == [2])
        cluster.heal()
        tick(&cluster)
        #expect(cluster[1].raft.appliedMembership.voters == [1, 2])
    }
}
