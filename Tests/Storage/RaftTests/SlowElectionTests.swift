import Raft
import Testing

/// The shortest election timeout of a `TestCluster` is ten ticks.
@Suite struct SlowElectionTests {
    private func ticksUntilCampaign(_ cluster: inout TestCluster) -> Int {
        var ticks = 0
        while cluster[1].raft.role != .preCandidate, ticks < 1_000 {
            cluster[1].raft.tick()
            ticks += 1
        }
        return ticks
    }

    /// Member 1 wins a pre-vote, and nobody hears its requests.
    private func stand(_ cluster: inout TestCluster) {
        cluster.isolate(1)
        cluster[1].raft.campaign()
        let term = cluster[1].raft.term + 1
        cluster[1].raft.step(
            Message(from: 2, to: 1, term: term, body: .preVoteResponse(granted: true)))
        cluster.stabilize()
    }

    @Test func aCandidateWaitsForItsOwnSync() {
        var cluster = TestCluster(voters: 3)
        cluster[1].isDiskManual = true
        stand(&cluster)
        #expect(ticksUntilCampaign(&cluster) == 1_000)
        cluster.persist(1, count: .max)
        #expect((170...180).contains(ticksUntilCampaign(&cluster)))
    }

    @Test func failedRoundsBackOffUntilALeaderIsHeard() {
        var cluster = TestCluster(voters: 3)
        for factor in [1, 2, 4, 8, 16, 16] {
            stand(&cluster)
            #expect((10 * factor...20 * factor).contains(ticksUntilCampaign(&cluster)))
        }
        cluster[1].raft.step(Message(from: 2, to: 1, term: 6, body: .heartbeat(commit: 0, read: 0)))
        #expect(ticksUntilCampaign(&cluster) <= 20)
    }

    @Test(arguments: [1, 12, 30, 70], [1, 12, 30, 70])
    func twoOfThreeElectALeader(first: Int, second: Int) {
        var cluster = TestCluster(voters: 3)
        cluster.isolate(3)
        var waited = [0, 0]
        for _ in 0..<1_500 {
            for (slot, syncTicks) in [first, second].enumerated() {
                let id = UInt64(slot + 1)
                cluster[id].isDiskManual = true
                cluster[id].raft.tick()
                if !cluster[id].pendingWrites.isEmpty { waited[slot] += 1 }
                guard waited[slot] == syncTicks else { continue }
                cluster.persist(id, count: .max)
                waited[slot] = 0
            }
            cluster.stabilize()
            if cluster.replicas.contains(where: \.raft.hasCommittedInTerm) { return }
        }
        Issue.record("nobody leads in term \(cluster[1].raft.term)")
    }

    @Test(arguments: [9, 25, 159, 160]) func aTransferWaitsForASlowDisk(syncTicks: Int) {
        var cluster = TestCluster(voters: 3)
        cluster[1].raft.campaign()
        cluster.stabilize()
        cluster[2].isDiskManual = true
        _ = cluster[1].raft.propose([[1]])
        _ = cluster[1].raft.transferLeadership(to: 2)
        for _ in 0..<syncTicks {
            cluster[1].raft.tick()
            cluster.stabilize()
        }
        cluster[2].isDiskManual = false
        cluster.persist(2, count: .max)
        cluster.stabilize()
        #expect(cluster[3].raft.leader == (syncTicks < 160 ? 2 : 1))
        #expect(cluster[1].raft.transferee == 0)
    }

    @Test(arguments: [25, 170]) func aLearnerWithASlowDiskCatchesUp(syncTicks: Int) {
        var cluster = TestCluster(voters: 2, learners: 1)
        cluster[1].raft.campaign()
        cluster.stabilize()
        cluster[3].isDiskManual = true
        for round in 1...5 {
            for _ in 0..<syncTicks {
                _ = cluster[1].raft.propose([[1]])
                cluster.stabilize()
                cluster[1].raft.tick()
            }
            #expect(cluster[1].raft.progress[1].hasCaughtUp == (round == 5 && syncTicks == 25))
            cluster.persist(3, count: .max)
        }
    }
}
