import Basics
import Keyspace
import Raft
import ReplicaCore
import Testing

/// The limit is 200 ticks.
@Suite struct StallTests {
    private let put: Command = .transaction(
        TransactionRequest(success: [.put(PutRequest(key: [1], value: [2]))]))

    /// Both followers have the whole log.
    private func leader() throws -> CoreFixture {
        let fixture = try CoreFixture { $0.campaignsAtOnce = true }
        try fixture.elect()
        try run(fixture, ticks: 1, syncing: [2, 3])
        return fixture
    }

    /// Both followers answer heartbeats.
    private func run(_ fixture: CoreFixture, ticks: Int, syncing: [UInt64] = [2]) throws {
        try fixture.tick(ticks) {
            let last = fixture.core.raft?.lastIndex ?? 0
            return [2, 3].map { fixture.message(from: $0, .heartbeatResponse(read: 0)) }
                + syncing.map { fixture.message(from: $0, .appended(index: last)) }
        }
    }

    /// The fixture's own log completes nothing.
    private func hang(_ fixture: CoreFixture, ticks: Int, _ inputs: [ReplicaInput]) throws {
        for _ in 0..<ticks {
            fixture.now = fixture.now.advanced(milliseconds: 50)
            try fixture.core.step(inputs, now: fixture.now)
            try fixture.core.checkInvariants()
        }
    }

    @Test func `No change relies on a disk that hangs in an idle cluster`() throws {
        let fixture = try leader()
        try run(fixture, ticks: 300)
        #expect(fixture.core.raft?.lastIndex == 1)
        let answer = try fixture.ask(.changeMembers(.remove(2)))
        try run(fixture, ticks: 220)
        #expect(answer.withLock { $0 } == .failure(.notEnoughStarted))
        #expect(fixture.core.raft?.membership.voters == [1, 2, 3])
    }

    @Test func `A change waits for a slow disk`() throws {
        let fixture = try leader()
        let answer = try fixture.ask(.changeMembers(.remove(2)))
        try run(fixture, ticks: 150)
        try run(fixture, ticks: 3, syncing: [2, 3])
        #expect(answer.withLock { $0 } == .success(2))
    }

    @Test(arguments: [150, 210]) func `Only a stalled follower is replaced`(ticks: Int) throws {
        let fixture = try leader()
        _ = try fixture.propose(put)
        try run(fixture, ticks: ticks)
        let stalled = Locked<[UInt64]>([])
        try fixture.step([
            .report { report in
                let entries = (try? MemberReport(decoding: report.encoded()))?.entries ?? []
                stalled.withLock { $0 = entries.filter(\.isStalled).map(\.member.id) }
            }
        ])
        #expect(stalled.withLock { $0 } == (ticks > 200 ? [3] : []))
        _ = try fixture.ask(.changeMembers(.replace(name: "replica-3")))
        try run(fixture, ticks: 2)
        #expect(fixture.core.raft?.membership.contains(3) == (ticks < 200))
    }

    @Test func `Leadership is not offered to a stalled follower`() throws {
        let fixture = try leader()
        _ = try fixture.propose(put)
        try run(fixture, ticks: 210)
        let answer = try fixture.ask(.transferLeadership(to: 3))
        #expect(answer.withLock { $0 } == .failure(.badTransferee))
    }

    @Test func `A follower whose disk hangs leaves the service`() throws {
        let fixture = try CoreFixture()
        let entry = Entry(term: 1, index: 1, payload: put.encode())
        let append = fixture.message(
            .append(prevIndex: 0, prevTerm: 0, entries: [entry], commit: 0))
        try hang(fixture, ticks: 190, [append])
        #expect(!fixture.environment.isOutOfService)
        try hang(fixture, ticks: 20, [append])
        #expect(fixture.environment.isOutOfService && fixture.environment.status.isDiskStalled)
        #expect(try fixture.read().withLock { $0 } == .failure(.outOfService))
        try fixture.tick()
        #expect(!fixture.environment.status.isDiskStalled)
    }

    @Test func `The only voter reports its stall and serves reads`() throws {
        let fixture = try CoreFixture(voters: 1)
        try fixture.tick()
        try hang(fixture, ticks: 210, [fixture.write(put)])
        #expect(fixture.environment.status.isDiskStalled && !fixture.environment.isOutOfService)
    }
}
