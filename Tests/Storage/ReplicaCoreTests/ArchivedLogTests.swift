import Basics
import Disks
import Keyspace
import ReplicaCore
import Testing
import WriteAheadLog

/// When the log lets go of what a snapshot file covers, while somebody archives it.
@Suite struct ArchivedLogTests {
    private func saved(at index: UInt64) -> ReplicaInput {
        .snapshotSaved(
            .success(
                SnapshotHeader(
                    clusterID: 7, index: index, term: 1, revision: 1, compactRevision: 0,
                    membership: [])))
    }

    /// The marks that the log gets in a round, 50 ms later: behind each of them it may begin.
    private func marks(_ fixture: CoreFixture, _ inputs: [ReplicaInput] = []) throws -> [UInt64] {
        fixture.now = fixture.now.advanced(milliseconds: 50)
        try fixture.core.step(inputs, now: fixture.now)
        let works = fixture.environment.works
        try fixture.step()
        return works.compactMap { work in
            if case .snapshot(let mark) = work { mark.index } else { nil }
        }
    }

    @Test func `Entries stay until they are archived`() throws {
        let fixture = try CoreFixture()
        fixture.environment.archived = 0
        #expect(try marks(fixture, [saved(at: 10)]) == [])
        #expect(try marks(fixture, [saved(at: 20)]) == [])
        fixture.environment.archived = 9
        #expect(try marks(fixture) == [])
        fixture.environment.archived = 19
        #expect(try marks(fixture) == [10])
        #expect(try marks(fixture) == [])
        fixture.environment.archived = 35
        #expect(try marks(fixture) == [20])
        #expect(try marks(fixture, [saved(at: 30)]) == [30])
    }

    @Test func `Without an archive they go at once`() throws {
        let fixture = try CoreFixture()
        #expect(try marks(fixture, [saved(at: 10)]) == [10])
    }

    @Test func `On a disk that is nearly full nothing stays for the archive`() throws {
        let fixture = try CoreFixture()
        fixture.environment.archived = 0
        fixture.environment.disk = DiskSpace(freeBytes: 2 << 30, totalBytes: 8 << 30)
        for index in UInt64(1)...5 { #expect(try marks(fixture, [saved(at: index)]) == []) }
        fixture.environment.disk?.freeBytes = 300 << 20
        var found: [UInt64] = []
        for _ in 0..<4 { found += try marks(fixture) }
        #expect(found == [5])
    }
}
