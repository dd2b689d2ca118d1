import Keyspace
import Raft
import ReplicaCore
import Testing

/// An older copy of a directory, or another one, in the place of a replica's: nothing here shows
/// it, but the leader remembers what was acknowledged.
@Suite struct ForgottenLogTests {
    @Test func endsInOrder() throws {
        let fixture = try CoreFixture()
        try fixture.follow([.leaseCheckpoint([])])
        let heartbeat = fixture.message(.heartbeat(commit: 9, read: 0))
        let failure = #expect(throws: ReplicaFailure.self) { try fixture.step([heartbeat]) }
        #expect(failure?.exitCode == 72)
        #expect(failure?.description.contains("acknowledged entry 9") == true)
        // Not even an answer to the heartbeat has left.
        #expect(!fixture.environment.messages.contains { $0.body == .heartbeatResponse(read: 0) })
        fixture.end()
    }
}
