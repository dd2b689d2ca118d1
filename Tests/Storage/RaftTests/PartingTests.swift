import Raft
import Testing

/// What members say of a leadership that ends.
@Suite struct PartingTests {
    /// Once, however often it stands for election after it.
    @Test func followersMissTheirLeader() {
        var raft = member()
        raft.step(Message(from: 2, to: 1, term: 1, body: .heartbeat(commit: 0, read: 0)))
        let partings = partings(&raft, ticks: 100)
        #expect(partings.count == 1)
        guard case .leaderSilent(2, let ticks) = partings.first else {
            Issue.record("\(partings)")
            return
        }
        #expect((10...20).contains(ticks))
    }

    /// The connection broke with the process at its other end.
    @Test func followersMissALeaderThatIsGone() {
        var raft = member()
        raft.step(Message(from: 2, to: 1, term: 1, body: .heartbeat(commit: 0, read: 0)))
        // The timer stands still until the new term is durable.
        if let mark = raft.takeReady()?.mark { raft.persisted(mark) }
        raft.forgetLeader()
        let partings = partings(&raft, ticks: 100)
        #expect(partings.count == 1)
        if case .leaderSilent(2, _) = partings.first { return }
        Issue.record("\(partings)")
    }

    @Test func leadersMissTheirMajority() {
        var raft = leader()
        #expect(partings(&raft, ticks: 20) == [])
        #expect(partings(&raft, ticks: 100) == [.majoritySilent])
    }

    @Test func leadersThatHandOverSayNothing() {
        var raft = leader()
        raft.step(Message(from: 3, to: 1, term: 1, body: .appended(index: 1)))
        _ = raft.transferLeadership(to: 3)
        raft.step(
            Message(
                from: 3, to: 1, term: 2, body: .vote(lastIndex: 1, lastTerm: 1, isTransfer: true)))
        #expect(raft.role == .follower)
        #expect(partings(&raft, ticks: 0) == [])
    }

    @Test func leadersHearOfNewerTerms() {
        var raft = leader()
        raft.step(Message(from: 3, to: 1, term: 7, body: .heartbeatResponse(read: 0)))
        #expect(partings(&raft, ticks: 0) == [.newerTerm(7, of: 3)])
    }

    @Test func leadersOnStalledDisksNameTheirHeir() {
        var raft = leader()
        _ = raft.propose([[1]])
        while raft.takeReady() != nil {}
        raft.step(Message(from: 2, to: 1, term: 1, body: .appended(index: 2)))
        raft.step(Message(from: 3, to: 1, term: 1, body: .appended(index: 2)))
        #expect(partings(&raft, ticks: 9) == [.diskStalled(ticks: 8, heir: 2)])
    }

    private func member() -> Raft {
        Raft(
            Raft.Configuration(id: 1, electionTicksMin: 10, seed: 1),
            Raft.InitialState(membership: Membership(voters: [1, 2, 3])))
    }

    private func leader() -> Raft {
        var raft = member()
        raft.campaign()
        for body in [Message.Body.preVoteResponse(granted: true), .voteResponse(granted: true)] {
            raft.step(Message(from: 2, to: 1, term: 1, body: body))
            drain(&raft)
        }
        return raft
    }

    private func partings(_ raft: inout Raft, ticks: Int) -> [Parting] {
        var partings: [Parting] = []
        while let ready = raft.takeReady() { partings += ready.partings }
        for _ in 0..<ticks {
            raft.tick()
            while let ready = raft.takeReady() { partings += ready.partings }
        }
        return partings
    }
}
