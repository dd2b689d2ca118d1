import Basics
import Raft
import ReplicaCore
import Testing

/// Member 2 has to be steady for 24 ticks.
@Suite struct LeaderPriorityTests {
    private static let fit: Int64 = 4

    private func leader(priority: Int8) throws -> CoreFixture {
        let fixture = try CoreFixture {
            $0.campaignsAtOnce = true
            $0.leaderPriority = priority
        }
        try fixture.elect()
        try fixture.acknowledge()
        return fixture
    }

    /// Member 2 answers heartbeats and never takes over. Returns how often it was asked to.
    private func handovers(_ fixture: CoreFixture, after ticks: Int) throws -> Int {
        for _ in 0..<ticks {
            try fixture.tick()
            try fixture.confirm()
        }
        return fixture.environment.messages.count { message in
            if case .timeoutNow = message.body { message.to == 2 } else { false }
        }
    }

    @Test func `A leader hands over to a steady member, and pauses ever longer`() throws {
        let fixture = try leader(priority: 1)
        defer { fixture.end() }
        try fixture.step([fixture.announcement(Self.fit | 2 << 8)])
        #expect(try handovers(fixture, after: 24) == 0)
        #expect(try handovers(fixture, after: 4) > 0)
        _ = try handovers(fixture, after: 400)
        let later = try handovers(fixture, after: 0)
        #expect(try handovers(fixture, after: 300) == later)
    }

    @Test(arguments: [Int64(4 + 256), Int64(512)])
    func `It stays beside an equal, or a better one that is unfit`(bits: Int64) throws {
        let fixture = try leader(priority: 1)
        defer { fixture.end() }
        try fixture.step([fixture.announcement(bits)])
        #expect(try handovers(fixture, after: 100) == 0)
    }

    @Test func `A witness hands over at once, also to a member that announces nothing`() throws {
        let fixture = try leader(priority: -1)
        defer { fixture.end() }
        #expect(try handovers(fixture, after: 3) > 0)
    }

    @Test func `The last server is not removed from beside a witness`() throws {
        let fixture = try CoreFixture(voters: 2) { $0.campaignsAtOnce = true }
        defer { fixture.end() }
        try fixture.elect()
        try fixture.acknowledge()
        try fixture.step([fixture.announcement(Self.fit | 255 << 8)])
        let answer = try fixture.ask(.changeMembers(.remove(1)))
        guard case .failure(let error)? = answer.withLock({ $0 }) else {
            Issue.record("it was not refused")
            return
        }
        #expect("\(error)".contains("only witnesses"))
    }
}
