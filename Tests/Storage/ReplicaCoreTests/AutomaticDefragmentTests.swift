import Basics
import Keyspace
import Raft
import ReplicaCore
import Testing

/// One check with each tick.
@Suite struct AutomaticDefragmentTests {
    /// A follower with a megabyte of data, which is deleted and compacted away if `isEmptied`.
    private func follower(isEmptied: Bool) throws -> CoreFixture {
        let fixture = try CoreFixture {
            $0.defragmentBytesMin = 256 << 10
            $0.defragmentCheckMilliseconds = 50
            $0.commitMilliseconds = 0
        }
        let value = Bytes(repeating: 7, count: 1 << 20)
        try fixture.follow([
            .commit(CommitRequest(guards: [], mutations: [.put(key: [1], value: value, lease: 0)]))
        ])
        guard isEmptied else { return fixture }
        try fixture.follow([.commit(CommitRequest(guards: [], mutations: [.delete(key: [1])]))])
        try fixture.follow([.compact(3)])
        return fixture
    }

    @Test func `A file that is mostly in use stays`() throws {
        let fixture = try follower(isEmptied: false)
        defer { fixture.end() }
        try fixture.tick(20)
        #expect(fixture.environment.defragmentations == 0)
    }

    @Test func `A mostly free file waits for its turn, and a pause follows`() throws {
        let fixture = try follower(isEmptied: true)
        defer { fixture.end() }
        try fixture.step([fixture.announcement(16), fixture.announcement(from: 3, 8)])
        try fixture.tick(20)
        #expect(fixture.environment.defragmentations == 0)
        try fixture.step([fixture.announcement(0)])
        try fixture.tick()
        #expect(fixture.environment.defragmentations == 1)
        try fixture.step([.defragmented])
        try fixture.tick(100)
        #expect(fixture.environment.defragmentations == 1)
        try fixture.tick(30)
        #expect(fixture.environment.defragmentations == 2)
    }
}
