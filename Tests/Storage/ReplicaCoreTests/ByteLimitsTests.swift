import Basics
import Keyspace
import Raft
import ReplicaCore
import Testing

/// How many bytes may be on their way.
@Suite struct ByteLimitsTests {
    private typealias Answer = Result<CommandResult, StoreError>

    private func put(_ key: String, _ fixture: CoreFixture) throws -> Locked<Answer?> {
        let put = PutRequest(key: Bytes(key.utf8), value: Bytes("value".utf8))
        return try fixture.propose(.transaction(TransactionRequest(success: [.put(put)])))
    }

    private func isDone(_ answer: Locked<Answer?>) -> Bool {
        if case .success? = answer.withLock({ $0 }) { true } else { false }
    }

    private func error(_ answer: Locked<Answer?>) -> StoreError? {
        if case .failure(let error)? = answer.withLock({ $0 }) { error } else { nil }
    }

    @Test func raftIsTold() throws {
        let small = try CoreFixture { settings in
            settings.inflightBytesMax = 1_234
            settings.uncommittedBytesMax = 5_678
        }
        let told = try #require(small.core.raft).configuration
        #expect(told.inflightBytesMax == 1_234)
        #expect(told.uncommittedBytesMax == 5_678)
        let usual = try CoreFixture()
        let untold = try #require(usual.core.raft).configuration
        #expect(untold.inflightBytesMax == 16 << 20)
        #expect(untold.uncommittedBytesMax == 64 << 20)
    }

    @Test func aWriteBehindTooMuchWaits() throws {
        let fixture = try CoreFixture { settings in
            settings.campaignsAtOnce = true
            settings.uncommittedBytesMax = 1
        }
        try fixture.elect()
        try fixture.acknowledge()
        let writes = try ["first", "second", "third"].map { try put($0, fixture) }
        for done in 1...3 {
            // The first entry of the term, and one put at a time.
            #expect(fixture.core.raft?.lastIndex == UInt64(done + 1))
            try fixture.acknowledge()
            #expect(writes.map { isDone($0) } == (1...3).map { $0 <= done })
        }
        #expect(writes.allSatisfy { error($0) == nil })
        #expect(fixture.core.raft?.tally.refusedProposals ?? 0 > 0)
    }
}
