import Basics
import Raft
import Testing

/// A member that lacks entries which the leader has in its log's files only.
@Suite struct StoredEntriesTests {
    /// Replica 1 leads with ten entries, of which the last three are in memory; 3 was away.
    private func cluster() -> TestCluster {
        var cluster = TestCluster(voters: 3)
        cluster[1].raft.campaign()
        cluster.stabilize()
        cluster.isolate(3)
        for number in 2...10 {
            _ = cluster[1].raft.propose([Array("\(number)".utf8)])
            cluster.stabilize()
        }
        cluster[1].raft.compacted(to: 7)
        return cluster
    }

    private func catchUp(_ cluster: inout TestCluster) {
        cluster.heal()
        for _ in 0..<12 {
            cluster[1].raft.tick()
            cluster.stabilize()
        }
    }

    @Test func `It gets them in pieces, and no snapshot`() {
        var cluster = cluster()
        catchUp(&cluster)
        #expect(cluster[3].applied == cluster[1].applied)
        #expect(cluster[3].entries.map(\.index) == Array(1...10))
        #expect(cluster.logReads == 3)
        #expect(!cluster.takeTrace().contains { $0.contains("streams snapshot") })
    }

    /// As when the log is released while they are read.
    @Test func `It gets a snapshot if they are gone`() {
        var cluster = cluster()
        cluster[1].entries.removeAll { $0.index <= 6 }
        catchUp(&cluster)
        #expect(cluster[3].applied == cluster[1].applied)
        #expect(cluster.takeTrace().contains { $0.contains("streams snapshot") })
    }

    @Test func `It gets a snapshot at once if the log is known to begin later`() {
        var cluster = cluster()
        cluster[1].raft.released(through: 5, term: 1)
        catchUp(&cluster)
        #expect(cluster[3].applied == cluster[1].applied)
        #expect(cluster.logReads == 0)
    }

    /// Entries of a leader that was cut off, and that nobody else has. The leader of today has
    /// begun long after them, and knows nothing of their terms.
    @Test func `A tail that conflicts is passed over in one step`() throws {
        var cluster = TestCluster(voters: 3)
        cluster[1].raft.campaign()
        cluster.stabilize()
        cluster.isolate(1)
        for number in 0..<20 { _ = cluster[1].raft.propose([[UInt8(number)]]) }
        cluster.stabilize()
        var ticks = 0
        while cluster[2].raft.role != .leader, cluster[3].raft.role != .leader, ticks < 100 {
            ticks += 1
            for id in [2, 3] as [UInt64] { cluster[id].raft.tick() }
            cluster.stabilize()
        }
        let first: UInt64 = cluster[2].raft.role == .leader ? 2 : 3
        let second = 5 - first
        for number in 0..<40 {
            _ = cluster[first].raft.propose([Array("\(number)".utf8)])
            cluster.stabilize()
        }
        _ = cluster[first].raft.transferLeadership(to: second)
        cluster.stabilize()
        try #require(cluster[second].raft.role == .leader)
        cluster[second].raft.compacted(to: 38)
        cluster.heal()
        for _ in 0..<30 {
            cluster[second].raft.tick()
            cluster.stabilize()
        }
        #expect(cluster[1].applied == cluster[second].applied)
        // Eighteen or so bring the entries, two at a time; one for each that conflicts makes forty.
        #expect(cluster.logReads < 25)
    }
}
