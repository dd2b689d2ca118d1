import Basics
import Keyspace
import ReplicaCore
import TestSupport
import Testing

/// A leader makes a snapshot file for each follower that needs one, and others for its own log.
@Suite struct SnapshotSourceTests {
    @Test func `Files of one entry that are made at once are all whole`() async throws {
        let scratch = TemporaryDirectory()
        let directory = ReplicaDirectory(scratch.path + "/replica-1")
        try directory.prepare()
        try scratch.makeDirectory("keyspace")
        let keyspace = try Keyspace.open(directory: scratch.path + "/keyspace")
        defer { keyspace.stop() }
        var random = SeededRandom(seed: 6)
        for index in UInt64(1)...8 {
            let value = Bytes((0..<(1 << 19)).map { _ in UInt8(truncatingIfNeeded: random.next()) })
            let put = PutRequest(key: Bytes("k\(index)".utf8), value: value)
            _ = try keyspace.apply([
                AppliedEntry(
                    index: index, term: 1,
                    command: .transaction(TransactionRequest(success: [.put(put)])))
            ])
        }
        let paths = try await withThrowingTaskGroup(of: String.self) { writers in
            for _ in 0..<4 {
                writers.addTask {
                    let path = try SnapshotSource.choose(
                        keyspace, in: directory, clusterID: 5, resuming: .nothing, oldest: 0)
                    // Others may be writing: what stands there is whole all the same.
                    #expect(try SnapshotFile.verify(path).index == 8)
                    return path
                }
            }
            return try await writers.reduce(into: Set()) { $0.insert($1) }
        }
        #expect(paths == [directory.snapshot(index: 8)])
        #expect(TemporaryDirectory.entries(directory.snapshots).count == 1)
    }
}
