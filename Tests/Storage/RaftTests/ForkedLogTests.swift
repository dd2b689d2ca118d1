import Basics
import Raft
import Testing

/// What a member may hear after another one has forgotten its promises.
@Suite struct ForkedLogTests {
    private func elected() -> TestCluster {
        var cluster = TestCluster(voters: 3)
        cluster[1].raft.campaign()
        cluster.stabilize()
        return cluster
    }

    /// Release 0.5 answers an append below its commit index with that index, and compares nothing.
    @Test func aMemberBeyondTheLogCountsForNothing() {
        var cluster = elected()
        let claim = Message(from: 2, to: 1, term: 1, body: .appended(index: 3))
        cluster[1].raft.step(claim)
        #expect(cluster[1].raft.conflictingMembers == [2])
        cluster.isolate(3)
        _ = cluster[1].raft.propose([[1], [2], [3]])
        cluster[1].raft.step(claim)
        cluster[1].raft.tick()
        cluster.stabilize()
        #expect(cluster[1].raft.commitIndex == 1 && cluster[2].raft.lastIndex == 1)
        cluster.heal()
        cluster[2].raft.readIndex(7)
        cluster.stabilize()
        #expect(!cluster.trace.contains { $0.hasPrefix("  read 7 at") })
    }

    @Test(arguments: [1, 2] as [UInt64]) func aSecondLeaderOfATermIsAConflict(id: UInt64) {
        var raft = elected()[id].raft
        raft.step(Message(from: 3, to: id, term: 1, body: .heartbeat(commit: 0, read: 0)))
        #expect(raft.hasConflict && raft.leader == 0)
    }

    @Test func aSnapshotCanContradictACommittedEntry() {
        var raft = elected()[2].raft
        let meta = SnapshotMeta(index: 1, term: 2, membership: raft.membership)
        raft.step(Message(from: 3, to: 2, term: 2, body: .installSnapshot(meta)))
        #expect(raft.hasConflict)
    }

    @Test(arguments: [false, true]) func aNewerSnapshotHidesNoConflict(isForked: Bool) {
        var cluster = elected()
        let backup = cluster[2]
        if isForked { cluster.isolate(3) }
        _ = cluster[1].raft.propose([[1]])
        cluster.stabilize()
        if isForked { cluster[2] = backup }
        cluster.heal()
        cluster.isolate(1)
        cluster[2].restart()
        cluster[3].raft.campaign()
        cluster.stabilize()
        _ = cluster[3].raft.propose([[2], [3], [4]])
        cluster.stabilize()
        cluster[3].compact(to: 5)
        cluster.heal()
        cluster[3].raft.tick()
        // The append arrives before the stream ends.
        for id in [3, 1, 3] as [UInt64] {
            _ = cluster.handleReady(id)
            cluster.deliver(to: cluster.ids)
        }
        cluster.stabilize()
        #expect(cluster[1].raft.hasConflict == isForked)
        #expect(cluster[1].raft.appliedIndex == (isForked ? 2 : 6))
    }

    /// Members 1 and 3 each lead term 2, with the vote of member 2, which is restored in between.
    @Test(arguments: [false, true]) func equalTermsHideNoConflict(knowsCommit: Bool) {
        var cluster = elected()
        let backup = cluster[2]
        for (round, leader) in ([1, 3, 3] as [UInt64]).enumerated() {
            if round == 1 { cluster[2] = backup }
            cluster.heal()
            cluster.isolate(4 - leader)
            for id in [leader, 2] { cluster[id].restart() }
            cluster[leader].raft.campaign()
            cluster.stabilize()
            _ = cluster[leader].raft.propose(leader == 1 ? [[1]] : [[2], [3]])
            cluster.stabilize()
        }
        if !knowsCommit { cluster[1].restart() }
        cluster.heal()
        cluster[3].raft.tick()
        cluster.stabilize()
        #expect(cluster[1].raft.hasConflict && cluster[1].raft.lastIndex == 3)
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>) func noMessageEndsAMember(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        let start = elected()
        for _ in 0..<1_000 {
            var replica = start[UInt64(1 + random.below(2))]
            for _ in 0..<30 {
                let commit = replica.raft.commitIndex
                replica.raft.step(draw(for: replica.raft, &random))
                replica.raft.tick()
                if random.chance(1, in: 3) { _ = replica.raft.propose([[1]]) }
                while let ready = replica.raft.takeReady() {
                    if let mark = ready.mark { replica.raft.persisted(mark) }
                    replica.apply(ready.committed)
                    if let meta = ready.snapshotToInstall { replica.raft.snapshotInstalled(meta) }
                }
                if random.chance(1, in: 9) { replica.compact(to: replica.raft.appliedIndex) }
                let raft = replica.raft
                #expect(commit <= raft.commitIndex && raft.lastTerm <= raft.term)
            }
        }
    }

    /// Any message that the codec accepts, mostly with numbers near the member's own.
    private func draw(for raft: Raft, _ random: inout SeededRandom) -> Message {
        func near(_ own: UInt64) -> UInt64 {
            random.chance(3, in: 4) ? own : [0, own &- 1, own + 1, own + 5, .max][random.below(5)]
        }
        let (index, other) = (near(raft.lastIndex), near(raft.commitIndex))
        let (term, logTerm) = (near(raft.term), near(raft.lastTerm))
        let changes: [MembershipChange] = [
            .leaveJoint, .addVoter(4), MembershipChange([.init(.addVoter, 5), .init(.remove, 3)]),
            MembershipChange((1...5).map { .init(.remove, $0) }),
        ]
        let entry = Entry(
            term: max(logTerm, near(raft.term)), index: index &+ 1,
            kind: random.chance(1, in: 2) ? .normal : .membership,
            payload: (changes.map { $0.encoded() } + [[9]])[random.below(5)])
        let entries: [Entry] = index == .max ? [] : [entry]
        let bodies: [Message.Body] = [
            .preVote(lastIndex: index, lastTerm: logTerm), .preVoteResponse(granted: true),
            .vote(lastIndex: index, lastTerm: logTerm, isTransfer: true),
            .voteResponse(granted: true), .timeoutNow, .appended(index: index),
            .append(prevIndex: index, prevTerm: logTerm, entries: entries, commit: other),
            .appendRejected(index: index, hintIndex: other, hintTerm: logTerm),
            .heartbeat(commit: index, read: other), .heartbeatResponse(read: other),
            .readIndex(tokens: [other]), .readIndexResponse(index: index, tokens: [other]),
            .installSnapshot(
                SnapshotMeta(index: index, term: logTerm, membership: raft.membership)),
        ]
        let from: UInt64 = random.chance(7, in: 8) ? 3 - raft.id : UInt64(3 + random.below(2))
        return Message(from: from, to: raft.id, term: term, body: bodies[random.below(13)])
    }
}
