import Basics
import Keyspace
import ReplicaCore
import Store
import TestSupport
import Testing

/// When a replica takes snapshot files, which let its log begin later.
@Suite struct SnapshotGrowthTests {
    /// Many short lives, none of which writes enough by itself.
    @Test func theLogsGrowthCountsAcrossRestarts() throws {
        let scratch = TemporaryDirectory()
        var lives = 0
        var saved = 0
        while saved == 0, lives < 12 {
            lives += 1
            let fixture = try CoreFixture(voters: 1, in: scratch) { $0.snapshotLogBytes = 2 << 20 }
            try fixture.step()
            // They leave nothing in the keyspace.
            let put = Operation.put(
                PutRequest(key: [1], value: Bytes(repeating: 7, count: 500_000)))
            let never = Compare(.key([1]), .greater, .version(0))
            _ = try fixture.propose(
                .transaction(TransactionRequest(compares: [never], success: [put])))
            saved = fixture.environment.savedSnapshots
            fixture.end()
        }
        #expect(saved == 1 && lives == 5)
    }
}
