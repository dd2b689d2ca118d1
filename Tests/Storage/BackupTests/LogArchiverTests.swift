import Backup
import Basics
import Keyspace
import Raft
import TestSupport
import Testing
import WriteAheadLog

/// What an archiver holds of a log at a time, and where it begins.
@Suite struct LogArchiverTests {
    private func entry(_ index: UInt64, term: UInt64 = 1) -> Entry {
        Entry(term: term, index: index, payload: Bytes(repeating: 0, count: 968))
    }

    /// Chunks of format 1 were zlib streams: two puts, and what a new cluster begins with.
    private static let archiveOfFormat1 = """
        4d52544c41524348010000001800000026f816d0109190470200000000000000050000000000000025ca880c
        01000000006a000000530000007801636264e0629ad5f46cd9224606064e66460625a6d9501e576b6ab5bd7b
        abd46c26060830f79ed1cea67ee0220b238338d3ef3e881e1e060646064626c66c4643a02a569094593fba94
        11500a00340115ae654b7ea302ad000000000000000400000000000000cd049617a17f7c8f077de4c7
        """

    @Test func `Archives of format 1 are read`() throws {
        let folder = TemporaryDirectory()
        let name = "0000000000000002-0000000000000005.entries"
        try folder.write(name, digits: Self.archiveOfFormat1)
        let file = try #require(ArchiveFile(path: folder.path + "/" + name))
        let entries = try file.entries()
        #expect(entries.map(\.index) == [2, 3, 4, 5])
        let last = try Command(decoding: try #require(entries.last).payload).unstamped
        let put = PutRequest(key: Bytes("k".utf8), value: Bytes("2".utf8))
        #expect(last == .transaction(TransactionRequest(success: [.put(put)])))
    }

    @Test func `A window holds what fills it, and what is not known to be committed`() {
        var window = LogWindow(behind: 10, through: 900, bytesMax: 10_000)
        var index: UInt64 = 5
        while !window.isFull {
            index += 1
            window.take(.hardState(HardState(term: 1, vote: 1, commit: index - 5)))
            window.take(.entry(entry(index)))
            #expect(window.bytes <= 16_000)
        }
        #expect(window.content.map(\.index) == Array(11...20))
    }

    @Test func `Another leader's entries take the place of what nobody committed`() {
        var window = LogWindow(behind: 0, through: 12, bytesMax: 10_000)
        for index in UInt64(1)...11 { window.take(.entry(entry(index))) }
        #expect(!window.isFull)
        for index in UInt64(8)...13 { window.take(.entry(entry(index, term: 2))) }
        #expect(!window.isFull)
        window.take(.hardState(HardState(term: 2, vote: 1, commit: 13)))
        #expect(!window.isFull)
        window.take(.hardState(HardState(term: 2, vote: 1, commit: 13)))
        #expect(window.isFull)
        #expect(window.content.map(\.term) == [1, 1, 1, 1, 1, 1, 1, 2, 2, 2])
        window.cut(behind: 9)
        #expect(!window.isFull && window.bytes == 9_000)
        #expect(window.content.map(\.index) == Array(1...9))
    }

    /// One write brings the commit index and the entries that it speaks of.
    @Test func `A commit index may cover entries that its own write replaces`() {
        var window = LogWindow(behind: 0, through: 12, bytesMax: 10_000)
        for index in UInt64(1)...11 { window.take(.entry(entry(index))) }
        window.take(.hardState(HardState(term: 2, vote: 1, commit: 12)))
        #expect(!window.isFull)
        for index in UInt64(8)...12 { window.take(.entry(entry(index, term: 2))) }
        window.take(.hardState(HardState(term: 2, vote: 1, commit: 12)))
        #expect(window.isFull)
        #expect(window.content.map(\.term) == [1, 1, 1, 1, 1, 1, 1, 2, 2, 2])
    }

    /// The replica runs on with it, and so does its archive.
    @Test func `Damage below what is archived holds nothing up`() throws {
        let history = try History(seed: 42)
        // Until the newest segment has some entries that are archived, and one that is not.
        var (segments, begin, last) = (0, UInt64(0), UInt64(0))
        while last < 30 || last < begin + 3 {
            try history.step()
            last += 1
            let count = TemporaryDirectory.entries(history.replica + "/log").count
            if count != segments { (segments, begin) = (count, last) }
        }
        #expect(
            try history.archiver.catchUp(applied: last - 1, snapshots: 0...0)
                == .archived(first: 1, last: last - 1))
        try history.spoilLog(segment: segments - 1)
        #expect(
            try history.archiver.catchUp(applied: last, snapshots: 0...0)
                == .archived(first: last, last: last))
        // What is damaged is wanted here.
        let other = LogArchiver(
            log: history.replica + "/log", folder: history.directory.path + "/other",
            clusterID: History.cluster)
        try history.directory.makeDirectory("other")
        #expect(throws: BackupError.self) { try other.catchUp(applied: last, snapshots: 0...0) }
    }

    @Test func `The log is archived in windows, from the oldest snapshot on`() throws {
        let history = try History(seed: 41)
        for _ in 0..<100 { try history.step() }
        try history.saveSnapshot()
        for _ in 0..<300 { try history.step() }
        let archiver = LogArchiver(
            log: history.replica + "/log", folder: history.snapshots, clusterID: History.cluster,
            windowBytes: 30_000)
        #expect(
            try archiver.catchUp(applied: 390, snapshots: 100...100)
                == .archived(first: 101, last: 390))
        #expect(
            try archiver.catchUp(applied: 400, snapshots: 100...100)
                == .archived(first: 391, last: 400))
        let files = try ArchiveFile.all(in: history.snapshots)
        #expect(files.count > 5)
        var next: UInt64 = 101
        for file in files {
            let sizes = try file.entries().map { $0.payload.count + 32 }
            // The last entry fills it.
            #expect(sizes.dropLast().reduce(0, +) < 30_000)
            #expect(file.first == next)
            next = file.last + 1
        }
        let scratch = TemporaryDirectory()
        let prepared = try Restore(
            source: history.snapshots, archives: [history.snapshots], goal: .everything
        ).prepare(scratch: scratch.path)
        try SnapshotFile.restore(prepared.path, into: scratch.path + "/result")
        let keyspace = try Keyspace.open(directory: scratch.path + "/result")
        defer { keyspace.stop() }
        #expect(try keyspace.stateHash() == history.states.last?.hash)
    }
}
