import Basics
import Disks
import Keyspace
import ReplicaCore
import Testing

@Suite struct PackingTurnTests {
    @Test func `A follower packs its records while it ticks`() throws {
        let fixture = try CoreFixture {
            ($0.keyspace.packing, $0.keyspace.servesHistoryOnCaller) = (.eager, true)
            ($0.keyspace.packing.stepBytes, $0.keyspace.packing.deltas.stepBytes) = (
                1 << 20, 1 << 20
            )
        }
        defer { fixture.end() }
        let put = CommitRequest.Mutation.put(
            key: [1], value: Bytes(repeating: 7, count: 50_000), lease: 0)
        try fixture.follow(
            Array(repeating: .commit(CommitRequest(guards: [], mutations: [put])), count: 10))
        let keyspace = try #require(fixture.environment.keyspace)
        let plain = keyspace.fileUsage().bytesInUse
        try fixture.tick(5)
        #expect(keyspace.fileUsage().bytesInUse < plain / 3)
        #expect(keyspace.replacedBytes > 0)
    }

    @Test(arguments: [(64 << 30, 0, false), (10 << 20, 0, true), (64 << 30, 1 << 20, true)])
    func `A replica packs only what its disk or its quota cannot spare`(
        freeBytes: UInt64, quota: UInt64, isPacked: Bool
    ) throws {
        let fixture = try CoreFixture {
            ($0.keyspace.packing, $0.keyspace.servesHistoryOnCaller) = (.eager, true)
            ($0.keyspace.packing.roomyBytesMax, $0.keyspace.packing.stepBytes) = (1 << 30, 1 << 20)
            ($0.keyspace.packing.deltas, $0.quotaBytes) = (DeltaRules(), quota)
        }
        defer { fixture.end() }
        fixture.environment.disk = DiskSpace(freeBytes: freeBytes, totalBytes: freeBytes)
        try fixture.tick(4)
        let put = CommitRequest.Mutation.put(
            key: [1], value: Bytes(repeating: 7, count: 50_000), lease: 0)
        try fixture.follow(
            Array(repeating: .commit(CommitRequest(guards: [], mutations: [put])), count: 12))
        let keyspace = try #require(fixture.environment.keyspace)
        let plain = keyspace.fileUsage().bytesInUse
        try fixture.tick(10)
        #expect((keyspace.fileUsage().bytesInUse < plain * 3 / 4) == isPacked)
    }
}
