import Basics
import Keyspace
import Raft
import ReplicaCore
import Testing

@Suite struct PublishedStatusTests {
    @Test func `An alarm is in the status by the time that its write is answered`() throws {
        let fixture = try CoreFixture { $0.campaignsAtOnce = true }
        defer { fixture.end() }
        try fixture.elect()
        try fixture.acknowledge()
        let published = fixture.environment.publishedStatus
        let seen = Locked<[ClusterAlarm]?>(nil)
        let raise = Command.alarm(AlarmChange(isRaised: true, memberID: 3, kind: .noSpace))
        let write = PendingWrite(
            payload: raise.encode(), deadline: fixture.now.advanced(milliseconds: 60_000)
        ) { _ in
            seen.withLock { $0 = published.withLock { $0.alarms } }
        }
        try fixture.step([.write(write)])
        try fixture.acknowledge()
        #expect(seen.withLock { $0 } == [ClusterAlarm(memberID: 3, kind: .noSpace)])
    }
}
