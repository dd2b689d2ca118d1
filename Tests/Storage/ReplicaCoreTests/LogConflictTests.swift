import Basics
import Keyspace
import Raft
import ReplicaCore
import TestSupport
import Testing

/// The replica has committed two entries of term 1.
@Suite struct LogConflictTests {
    private static let grants: [Command] = [7, 8].map { .leaseGrant(id: $0, ttlSeconds: 60) }
    private static let contradictions: [Message.Body] = [
        .append(prevIndex: 2, prevTerm: 2, entries: [], commit: 2),
        .append(
            prevIndex: 1, prevTerm: 1, entries: [Entry(term: 2, index: 2, payload: [])], commit: 2),
        .append(
            prevIndex: 1, prevTerm: 1, entries: [Entry(term: 1, index: 2, payload: [])], commit: 2),
    ]

    @Test(arguments: contradictions) func itKeepsItsDataAndRaisesAnAlarm(body: Message.Body) throws
    {
        let scratch = TemporaryDirectory()
        let first = try CoreFixture(in: scratch)
        try first.follow(Self.grants)
        try first.step([first.message(from: 3, term: 2, body)])
        #expect(first.environment.status.hasConflict && first.environment.isOutOfService)
        first.end()

        let second = try CoreFixture(in: scratch)
        let later = Message.Body.append(prevIndex: 9, prevTerm: 2, entries: [], commit: 9)
        try second.tick(20) { [second.message(from: 3, term: 2, later)] }
        #expect(second.core.raft?.lastIndex == 2 && second.environment.messages.isEmpty)
        #expect(try second.read().withLock { $0 } == .failure(.outOfService))
        let alarm = Command.alarm(AlarmChange(isRaised: true, memberID: 1, kind: .corrupt))
        #expect(second.environment.requests.first?.body == .propose(alarm.encode()))
    }

    @Test func aDeposedLeaderProvesNothing() throws {
        let fixture = try CoreFixture()
        try fixture.follow(Self.grants)
        try fixture.step([fixture.message(term: 3, .heartbeat(commit: 2, read: 0))])
        try fixture.step([fixture.message(from: 3, term: 2, Self.contradictions[1])])
        #expect(!fixture.environment.status.hasConflict)
    }

    @Test func aLeaderRaisesTheAlarmOfAnOlderRelease() throws {
        let fixture = try CoreFixture { $0.campaignsAtOnce = true }
        try fixture.elect()
        try fixture.step([fixture.message(from: 3, .appended(index: 99))])
        for _ in 0..<7 {
            try fixture.tick()
            try fixture.acknowledge()
        }
        #expect(fixture.environment.status.alarms == [ClusterAlarm(memberID: 3, kind: .corrupt)])
    }

    @Test func aSnapshotWithoutItsFileIsIgnored() throws {
        let fixture = try CoreFixture()
        let meta = SnapshotMeta(index: 9, term: 1, membership: Membership(voters: [1, 2, 3]))
        try fixture.step([fixture.message(.installSnapshot(meta))])
        #expect(fixture.core.raft?.lastIndex == 0)
    }
}
