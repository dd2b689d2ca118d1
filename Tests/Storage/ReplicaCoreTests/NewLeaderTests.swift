import Basics
import Keyspace
import Raft
import ReplicaCore
import TestSupport
import Testing

/// How soon a replica leads, and keeps the time of leases.
@Suite struct NewLeaderTests {
    @Test func aSoleVoterStandsAtOnceAtEachStart() throws {
        let scratch = TemporaryDirectory()
        for _ in 0..<2 {
            let fixture = try CoreFixture(voters: 1, in: scratch)
            try fixture.step()
            #expect(fixture.environment.status.role == .leader)
            fixture.end()
        }
    }

    /// Where leaders have leases of reads, one that was removed may have such a lease still.
    @Test func aSoleVoterWithLeasesOfReadsWaits() throws {
        let fixture = try CoreFixture(voters: 1) { $0.hasReadLeases = true }
        try fixture.step()
        #expect(fixture.environment.status.role == .follower)
        fixture.end()
    }

    /// Under load there is always something that is committed and not applied yet.
    @Test func leasesAreTakenOverWithTheFirstEntryOfTheTerm() throws {
        let fixture = try CoreFixture { settings in
            settings.campaignsAtOnce = true
            settings.messageBytesMax = 16 << 20
        }
        // More than a round applies.
        let writes = (0..<6).map { number in
            let value = Bytes(repeating: UInt8(number), count: 900_000)
            return fixture.write(
                .transaction(
                    TransactionRequest(success: [
                        .put(PutRequest(key: [UInt8(number)], value: value))
                    ])))
        }
        try fixture.elect(writes)
        #expect(fixture.core.knownSeconds(ofLease: 1) == nil)
        try fixture.acknowledge()
        let raft = try #require(fixture.core.raft)
        try #require(raft.commitIndex == 7 && raft.appliedIndex > 0 && raft.appliedIndex < 7)
        #expect(fixture.core.knownSeconds(ofLease: 1) == 0)
    }

    @Test(arguments: [false, true])
    func aLateSnapshotCommitsOnlyAtAFollower(leads: Bool) throws {
        let fixture = try CoreFixture()
        let entries = [Entry(term: 1, index: 1, payload: [])]
        try fixture.step([
            fixture.message(.append(prevIndex: 0, prevTerm: 0, entries: entries, commit: 0))
        ])
        if leads {
            try fixture.step([fixture.message(.timeoutNow)])
            try fixture.step([fixture.message(from: 3, term: 2, .voteResponse(granted: true))])
            try #require(fixture.core.raft?.role == .leader)
        }
        let members = (UInt64(1)...3).map {
            ReplicaMember(id: $0, name: "replica-\($0)", peerHost: "", peerPort: Int($0))
        }
        let header = SnapshotHeader(
            clusterID: 7, index: 1, term: 1, revision: 1, compactRevision: 0,
            membership: ClusterMembers(initial: members).encoded())
        try fixture.step([.snapshotReceived(from: 2, term: 1, path: "late", header)])
        #expect(fixture.core.raft?.commitIndex == (leads ? 0 : 1))
    }

    /// The locks of who is gone must come free under load too.
    @Test func leasesEndWhileManyWritesAreUnderWay() throws {
        let fixture = try CoreFixture { $0.campaignsAtOnce = true }
        try fixture.elect()
        try fixture.step([fixture.write(.leaseGrant(id: 7, ttlSeconds: 60))])
        try fixture.acknowledge()
        try #require(fixture.core.knownSeconds(ofLease: 7) ?? 0 > 0)
        let put = PutRequest(key: [1], value: [1])
        let write = Command.transaction(TransactionRequest(success: [.put(put)]))
        try fixture.step((0..<3_000).map { _ in fixture.write(write) })
        let before = try #require(fixture.core.raft).lastIndex
        fixture.now = fixture.now.advanced(milliseconds: 61_000)
        try fixture.step([fixture.message(.heartbeatResponse(read: 0))])
        #expect(try #require(fixture.core.raft).lastIndex == before + 1)
    }

    /// Applying took so long that the lease's time is up, and with it the proof of leadership.
    @Test func aRenewalThatWaitedForALongRoundKeepsTheLease() throws {
        let fixture = try CoreFixture { $0.campaignsAtOnce = true }
        try fixture.elect()
        try fixture.step([fixture.write(.leaseGrant(id: 7, ttlSeconds: 5))])
        try fixture.acknowledge()
        let last = try #require(fixture.core.raft).lastIndex
        fixture.now = fixture.now.advanced(milliseconds: 6_000)
        let answer = try fixture.ask(.leaseKeepAlive(7))
        #expect(answer.withLock { $0 } == nil)
        #expect(try #require(fixture.core.raft).lastIndex == last)
        try fixture.confirm()
        #expect(try answer.withLock { $0 }?.get() == 5)
        #expect(fixture.core.knownSeconds(ofLease: 7) == 5)
    }

    /// Followers may have committed a grant, and answered it, before a leader whose disk is slow.
    @Test func aLeaseThatIsNotAppliedYetIsNotDenied() throws {
        let fixture = try CoreFixture { $0.campaignsAtOnce = true }
        try fixture.elect()
        try fixture.acknowledge()
        _ = try fixture.ask(.leaseKeepAlive(9))
        try fixture.confirm()
        let grant = fixture.write(.leaseGrant(id: 7, ttlSeconds: 60))
        try fixture.core.step([grant], now: fixture.now)
        let answer = Locked<Result<Int64, StoreError>?>(nil)
        let question = PendingQuestion(
            question: .leaseKeepAlive(7), deadline: fixture.now.advanced(milliseconds: 60_000)
        ) { result in
            answer.withLock { $0 = result }
        }
        let last = try #require(fixture.core.raft).lastIndex
        let acknowledged = [UInt64(2), 3].map { member in
            fixture.message(from: member, .appended(index: last))
        }
        try fixture.core.step(acknowledged + [.question(question)], now: fixture.now)
        try #require(fixture.core.raft?.commitIndex == last)
        #expect(answer.withLock { $0 } == nil)
        try fixture.step()
        fixture.now = fixture.now.advanced(milliseconds: 50)
        try fixture.step()
        #expect(try answer.withLock { $0 }?.get() == 60)
    }
}
