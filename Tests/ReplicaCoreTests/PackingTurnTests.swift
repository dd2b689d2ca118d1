import Basics
import Keyspace
import ReplicaCore
import Testing

@Suite struct PackingTurnTests {
    @Test func `Records are packed only once no member runs release 0.3`() throws {
        let fixture = try CoreFixture {
            ($0.keyspace.packing, $0.keyspace.servesHistoryOnCaller) = (.eager, true)
            $0.keyspace.packing.stepBytes = 1 << 20
        }
        defer { fixture.end() }
        let put = CommitRequest.Mutation.put(
            key: [1], value: Bytes(repeating: 7, count: 50_000), lease: 0)
        try fixture.follow(
            Array(repeating: .commit(CommitRequest(guards: [], mutations: [put])), count: 10))
        let keyspace = try #require(fixture.environment.keyspace)
        let plain = keyspace.fileUsage().bytesInUse
        try fixture.step([fixture.announcement(1)])
        try fixture.tick(5)
        #expect(keyspace.fileUsage().bytesInUse == plain)
        try fixture.step([fixture.announcement(from: 3, 4 << 16 | 3)])
        try fixture.tick(5)
        #expect(keyspace.fileUsage().bytesInUse < plain / 3)
    }

    @Test(arguments: [false, true])
    func `The first delta waits until no member runs release 0.4`(isUpgraded: Bool) throws {
        let fixture = try CoreFixture {
            ($0.keyspace.packing, $0.keyspace.servesHistoryOnCaller) = (.eager, true)
        }
        defer { fixture.end() }
        let put = CommitRequest.Mutation.put(key: [1], value: [7], lease: 0)
        try fixture.follow(
            Array(repeating: .commit(CommitRequest(guards: [], mutations: [put])), count: 10))
        let upgraded: Int64 = 4 << 16 | 1 << 5 | 3
        try fixture.step([
            fixture.announcement(upgraded),
            fixture.announcement(from: 3, isUpgraded ? upgraded : 3),
        ])
        try fixture.tick(5)
        let keyspace = try #require(fixture.environment.keyspace)
        #expect((keyspace.replacedBytes > 0) == isUpgraded)
    }
}
