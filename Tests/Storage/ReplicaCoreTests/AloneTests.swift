import Basics
import Keyspace
import Raft
import ReplicaCore
import TestSupport
import Testing

/// When a replica lets linearizable reads do without a barrier.
@Suite struct AloneTests {
    private func put(_ number: Int) -> Command {
        .transaction(
            TransactionRequest(success: [.put(PutRequest(key: [1], value: Bytes("\(number)".utf8)))]
            ))
    }

    private func revision(_ fixture: CoreFixture) -> Int64? {
        fixture.environment.isAlone ? fixture.environment.keyspace?.revision : nil
    }

    @Test func `A read without the barrier sees what one with it sees`() throws {
        var random = SeededRandom(seed: 1)
        let fixture = try CoreFixture(voters: 1)
        try fixture.step()
        for number in 0..<60 {
            // Some writes are not durable yet when the reads come.
            try fixture.core.step([fixture.write(put(number))], now: fixture.now)
            if random.chance(1, in: 2) { try fixture.step() }
            let direct = try #require(revision(fixture))
            #expect(try fixture.read().withLock { $0 }?.get() == direct)
        }
        #expect(revision(fixture) == 61)
        fixture.end()
        #expect(!fixture.environment.isAlone)
    }

    @Test func `Not before the log of the last process is applied`() throws {
        let scratch = TemporaryDirectory()
        let first = try CoreFixture(voters: 1, in: scratch)
        try first.step()
        try first.core.step([first.write(put(1))], now: first.now)
        _ = try first.environment.finishLog()
        first.end()
        let second = try CoreFixture(voters: 1, in: scratch)
        try second.core.step([], now: second.now)
        #expect(revision(second) == nil)
        try second.step()
        #expect(revision(second) == 2)
    }

    /// A learner applies entries, and answers its clients, perhaps before the leader does.
    @Test func `Not while there is a learner`() throws {
        let fixture = try CoreFixture(voters: 1)
        try fixture.step()
        let learner = ReplicaMember(id: 0, name: "other", peerHost: "other", peerPort: 2)
        let added = try fixture.ask(.changeMembers(.add(learner, staysLearner: true)))
        let id = UInt64(bitPattern: try #require(added.withLock { $0 }).get())
        #expect(!fixture.environment.isAlone)
        #expect(fixture.environment.messages.contains { $0.to == id })
        #expect(fixture.environment.sentWhileAlone == 0)
        _ = try fixture.ask(.changeMembers(.remove(id)))
        #expect(fixture.environment.isAlone)
    }

    @Test func `Not as the leader of three`() throws {
        let fixture = try CoreFixture { $0.campaignsAtOnce = true }
        try fixture.elect()
        try fixture.acknowledge()
        #expect(!fixture.environment.isAlone)
    }

    @Test func `The only member compares no hashes`() throws {
        let fixture = try CoreFixture(voters: 1) { $0.hashCheckMilliseconds = 50 }
        try fixture.step()
        _ = try fixture.propose(put(1))
        let last = fixture.core.raft?.lastIndex
        fixture.now = fixture.now.advanced(milliseconds: 100)
        try fixture.step()
        #expect(fixture.core.raft?.lastIndex == last)
    }
}
