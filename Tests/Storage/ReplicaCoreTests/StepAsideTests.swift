import Basics
import Disks
import Keyspace
import Raft
import ReplicaCore
import Testing

/// One of three replicas runs out of space.
@Suite struct StepAsideTests {
    private let put: Command = .transaction(
        TransactionRequest(success: [.put(PutRequest(key: [1], value: [2]))]))

    private func alarm(_ member: UInt64) -> Command {
        .alarm(AlarmChange(isRaised: true, memberID: member, kind: .noSpace))
    }

    private func error(_ fixture: CoreFixture, _ command: Command) throws -> StoreError? {
        let answer = try fixture.propose(command)
        if fixture.environment.status.role == .leader { try fixture.acknowledge() }
        guard case .failure(let error) = try #require(answer.withLock { $0 }) else { return nil }
        return error
    }

    /// Two seconds, in which member 2 sends heartbeats.
    private func wait(_ fixture: CoreFixture, freeBytes: UInt64) throws {
        fixture.environment.disk = DiskSpace(freeBytes: freeBytes, totalBytes: 8 << 30)
        for _ in 0..<40 {
            fixture.now = fixture.now.advanced(milliseconds: 50)
            try fixture.step([fixture.message(.heartbeat(commit: 0, read: 0))])
        }
    }

    @Test func `Writes stop only when those with space are no quorum`() throws {
        let fixture = try CoreFixture { settings in
            settings.campaignsAtOnce = true
            settings.isEssential = { if case .leaseGrant = $0 { true } else { false } }
        }
        defer { fixture.end() }
        try fixture.elect()
        #expect(try error(fixture, alarm(3)) == nil)
        #expect(try error(fixture, put) == nil)
        #expect(fixture.environment.status.writeRefusal == nil)
        #expect(try error(fixture, alarm(2)) == nil)
        #expect(try error(fixture, put) == .noSpace)
        #expect(try error(fixture, .leaseGrant(id: 5, ttlSeconds: 10)) == nil)
        #expect(fixture.environment.status.writeRefusal == .noSpace)
    }

    @Test func `A full follower takes no entries until it has space`() throws {
        let fixture = try CoreFixture()
        defer { fixture.end() }
        try fixture.follow([alarm(1)])
        try wait(fixture, freeBytes: 200 << 20)
        try fixture.follow([put])
        #expect(fixture.environment.status.appliedIndex == 2)
        try wait(fixture, freeBytes: 1 << 20)
        try fixture.follow([put])
        let status = fixture.environment.status
        #expect(status.appliedIndex == 2 && status.leaderID == 0 && status.term == 1)
        #expect(status.writeRefusal == .noSpace && status.alarms.map(\.memberID) == [1])
        #expect(try error(fixture, put) == .outOfService)
        #expect(try fixture.read().withLock { $0 } == .failure(.outOfService))
        #expect(fixture.environment.isOutOfService)
        try wait(fixture, freeBytes: 4 << 30)
        try fixture.follow([put])
        #expect(fixture.environment.status.appliedIndex == 3)
    }

    @Test func `A follower that stepped aside returns when the leader refuses writes`() throws {
        let fixture = try CoreFixture()
        defer { fixture.end() }
        try fixture.follow([alarm(1)])
        for _ in 0..<4 { try wait(fixture, freeBytes: 100 << 20) }
        #expect(fixture.environment.status.leaderID == 0)
        let probe = try #require(fixture.environment.requests.last)
        try fixture.step([
            .peerAnswers(from: 2, [PeerAnswer(number: probe.number, body: .failed(.noSpace))])
        ])
        try wait(fixture, freeBytes: 100 << 20)
        try fixture.follow([alarm(3)])
        #expect(fixture.environment.status.alarms.map(\.memberID) == [1, 3])
    }

    /// Member 2 sends one entry of a megabyte, and has committed many more.
    private func sendBacklog(_ fixture: CoreFixture, freeBytes: UInt64) throws {
        fixture.environment.disk = DiskSpace(freeBytes: freeBytes, totalBytes: 8 << 30)
        let last = try #require(fixture.core.raft).lastIndex
        let value = Bytes(repeating: 1, count: 1 << 20)
        let large = Command.transaction(
            TransactionRequest(success: [.put(PutRequest(key: [1], value: value))]))
        let entry = Entry(term: 1, index: last + 1, payload: large.encode())
        try fixture.step([
            fixture.message(.append(prevIndex: last, prevTerm: 1, entries: [entry], commit: 1_000))
        ])
    }

    @Test func `A follower without an alarm steps aside from a backlog that is too large`() throws {
        let fixture = try CoreFixture()
        defer { fixture.end() }
        try fixture.follow([put])
        try sendBacklog(fixture, freeBytes: 140 << 20)
        #expect(fixture.environment.status.appliedIndex == 2)
        try sendBacklog(fixture, freeBytes: 129 << 20)
        try wait(fixture, freeBytes: 129 << 20)
        let status = fixture.environment.status
        #expect(status.appliedIndex == 2 && status.leaderID == 0 && status.writeRefusal == .noSpace)
        #expect(
            fixture.environment.requests.contains {
                if case .propose(let payload) = $0.body {
                    payload == alarm(1).encode()
                } else {
                    false
                }
            })
        try wait(fixture, freeBytes: 4 << 30)
        try sendBacklog(fixture, freeBytes: 4 << 30)
        #expect(fixture.environment.status.appliedIndex == 3)
    }

    @Test func `A follower that is needed takes its backlog while that fits`() throws {
        let fixture = try CoreFixture()
        defer { fixture.end() }
        try fixture.follow([alarm(3)])
        try sendBacklog(fixture, freeBytes: 10 << 20)
        try sendBacklog(fixture, freeBytes: 3 << 20)
        let status = fixture.environment.status
        #expect(status.appliedIndex == 2 && status.leaderID == 2)
    }

    @Test func `A full follower stays if the others are full too`() throws {
        let fixture = try CoreFixture()
        defer { fixture.end() }
        try fixture.follow([alarm(1), alarm(3)])
        try wait(fixture, freeBytes: 1 << 20)
        try fixture.follow([.nothing])
        #expect(fixture.environment.status.appliedIndex == 3)
    }
}
