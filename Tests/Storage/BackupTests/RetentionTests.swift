import Backup
import Basics
import Glibc
import Keyspace
import TestSupport
import Testing

/// Which of the snapshots taken by the clock are kept.
@Suite struct RetentionTests {
    private func snapshot(
        _ path: String, index: UInt64, milliseconds: UInt64 = 0
    ) -> SnapshotFolder.Found {
        let header = SnapshotHeader(
            clusterID: 7, index: index, term: 1, revision: Int64(index), compactRevision: 0,
            membership: [], createdMilliseconds: milliseconds)
        return (path: path, header: header)
    }

    private func archive(_ first: UInt64, _ last: UInt64) throws -> ArchiveFile {
        func digits(_ number: UInt64) -> String {
            let text = String(number, radix: 16)
            return String(repeating: "0", count: 16 - text.count) + text
        }
        return try #require(ArchiveFile(path: "/s/\(digits(first))-\(digits(last)).entries"))
    }

    @Test func theOldestGoFirst() {
        // The clock was set back before the newest was taken.
        let found = [
            snapshot("c", index: 30, milliseconds: 100), snapshot("a", index: 10),
            snapshot("d", index: 40, milliseconds: 50), snapshot("b", index: 20),
        ]
        #expect(SnapshotFolder.superfluous(found, [], keeping: 2) == ["a", "b"])
        #expect(SnapshotFolder.superfluous(found, [], keeping: 3) == ["a"])
        #expect(SnapshotFolder.superfluous(found, [], keeping: 4).isEmpty)
        #expect(SnapshotFolder.superfluous(found, [], keeping: 5).isEmpty)
        // One stays whatever is asked for.
        #expect(SnapshotFolder.superfluous(found, [], keeping: 0) == ["a", "b", "c"])
        #expect(SnapshotFolder.superfluous([], [], keeping: 2).isEmpty)
    }

    @Test func amongThoseThatReachEquallyFarTheTimeCounts() {
        let found = [
            snapshot("x", index: 10, milliseconds: 3), snapshot("y", index: 10, milliseconds: 1),
            snapshot("z", index: 10, milliseconds: 2),
        ]
        #expect(SnapshotFolder.superfluous(found, [], keeping: 1) == ["y", "z"])
    }

    @Test func archivesStayFromTheOldestKeptOn() throws {
        let found = [snapshot("a", index: 10), snapshot("b", index: 20), snapshot("c", index: 30)]
        let archives = [try archive(1, 10), try archive(11, 20), try archive(21, 25)]
        #expect(
            SnapshotFolder.superfluous(found, archives, keeping: 2)
                == ["a", archives[0].path, archives[1].path])
        // Half of it is needed.
        let across = [try archive(11, 21)]
        #expect(SnapshotFolder.superfluous(found, across, keeping: 2) == ["a"])
        // What no snapshot stands before is not the folder's to remove.
        #expect(SnapshotFolder.superfluous([], archives, keeping: 2).isEmpty)
    }

    @Test func `Entries that are in no archive are named`() throws {
        func gaps(_ archives: [ArchiveFile], _ snapshots: [UInt64]) -> [[UInt64]] {
            ArchiveGap.all(between: archives, snapshots: snapshots)
                .map { [$0.first, $0.last, $0.isBridged ? 1 : 0] }
        }
        let whole = [try archive(1, 10), try archive(5, 8), try archive(11, 20)]
        #expect(gaps(whole, []) == [] && gaps(whole, [3]) == [] && gaps([], [3]) == [])
        // Where the archive begins with nothing before it, nothing is missing.
        #expect(gaps([try archive(7, 9), try archive(12, 15)], []) == [[10, 11, 0]])
        #expect(gaps([try archive(7, 9)], [2]) == [[3, 6, 0]])
        // A snapshot was taken when the gap was found, or much later.
        let parts = [try archive(1, 10), try archive(15, 20), try archive(21, 30)]
        #expect(gaps(parts, [0, 14]) == [[11, 14, 1]])
        #expect(gaps(parts, [0, 17]) == [[11, 14, 1]])
        #expect(gaps(parts, [0, 25]) == [[11, 14, 0]])
    }

    @Test func `What killed processes left half written goes, what is being written stays`() throws
    {
        let history = try History(seed: 32)
        try history.saveSnapshot()
        let old = history.snapshots + "/a.snapshot.1.new"
        try history.directory.write("snapshots/a.snapshot.1.new", [1])
        try history.directory.write("snapshots/b.snapshot.1.new", [1])
        let times = [timeval(tv_sec: 1000, tv_usec: 0), timeval(tv_sec: 1000, tv_usec: 0)]
        try #require(unsafe utimes(old, times) == 0)
        try SnapshotFolder(history.snapshots).retain(1)
        let names = TemporaryDirectory.entries(history.snapshots)
        #expect(names.filter { $0.hasSuffix(".new") } == ["b.snapshot.1.new"])
        #expect(names.count == 2)
    }

    @Test func aDamagedSnapshotDoesNotPushOutTheLastIntactOne() throws {
        let history = try History(seed: 33)
        let names = try (0..<3).map { _ in
            for _ in 0..<20 { try history.step() }
            return String(try history.saveSnapshot().dropFirst(history.snapshots.count + 1))
        }
        let newest = "snapshots/" + names[2]
        try history.directory.write(newest, Bytes(try history.directory.read(newest).dropLast()))
        try SnapshotFolder(history.snapshots).retain(1)
        #expect(Set(TemporaryDirectory.entries(history.snapshots)) == Set(names.suffix(2)))
    }

    @Test func whatIsKeptRestores() throws {
        let history = try History(seed: 31)
        var saved: [String] = []
        for round in 0..<6 {
            for _ in 0..<20 { try history.step() }
            try history.archive()
            if round < 5 { saved.append(try history.saveSnapshot()) }
        }
        try SnapshotFolder(history.snapshots).retain(2)
        let names = TemporaryDirectory.entries(history.snapshots)
        #expect(
            names.filter { $0.hasSuffix(".snapshot") }.map { history.snapshots + "/" + $0 }
                == Array(saved.suffix(2)))
        #expect(try ArchiveFile.all(in: history.snapshots).map(\.first) == [81, 101])
        let end = history.keyspace.revision
        let scratch = TemporaryDirectory()
        let prepared = try Restore(
            source: history.snapshots, archives: [history.snapshots], goal: .revision(end)
        ).prepare(scratch: scratch.path)
        #expect(prepared.header.revision == end)
        let early = #expect(throws: BackupError.self) {
            try Restore(
                source: history.snapshots, archives: [history.snapshots], goal: .revision(2)
            ).prepare(scratch: scratch.path)
        }
        #expect(early?.message.contains("no snapshot to begin with") == true)
    }
}
