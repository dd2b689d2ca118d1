import Basics
import Keyspace
import Replica
import Testing

/// Large writes move the core to the replica's thread, small ones let it return to the peers' loop.
@Test(arguments: [UInt64(1), 2])
func `Writes of all sizes at all replicas get a revision each, and are read back`(
    seed: UInt64
) async throws {
    let cluster = try TestCluster()
    cluster.adjust = TestCluster.waitLonger
    try cluster.startAll()
    try await cluster.mustPut(0, "first", "")
    let revisions = try await withThrowingTaskGroup(of: [Int64].self) { group in
        for client in 0..<6 {
            group.addTask {
                var random = SeededRandom(seed: seed * 100 + UInt64(client))
                var revisions: [Int64] = []
                for _ in 0..<15 {
                    let count = random.below(8) == 0 ? 300_000 : 1 + random.below(100)
                    let value = String(repeating: "v", count: count)
                    revisions.append(
                        try await cluster.put(random.below(3), "\(client)", value).get())
                    let request = RangeRequest(.key(Array("\(client)".utf8)))
                    let read = try await cluster.range(random.below(3), request).get()
                    #expect(read.keyValues.map(\.value.count) == [count])
                }
                return revisions
            }
        }
        return try await group.reduce([], +).sorted()
    }
    #expect(revisions == Array(revisions[0]..<revisions[0] + 90))
    #expect(cluster.failures.withLock { $0.isEmpty })
    try await cluster.end()
}
