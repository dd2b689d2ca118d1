import Backup
import Basics
import Keyspace
import TestSupport
import Testing

@Suite struct BackupFileTests {
    private let directory = TemporaryDirectory()
    private let header = BackupFile.Header(
        clusterID: .max, revision: 7, createdMilliseconds: 1_700_000_000_000, server: "s1",
        volumeNodes: ["a"])
    private let contents: [(BackupFile.Member, [Bytes])] = [
        (.setting("cluster.json"), [[1, 2]]), (.key("empty"), []), (.snapshot, [[3], [4, 5]]),
        (.volumes(node: "a"), [Bytes(repeating: 9, count: 3000)]),
    ]

    private var path: String { directory.path + "/file" }

    private func save(_ contents: [(BackupFile.Member, [Bytes])], failsAt: String = "") throws {
        try BackupFile.save(header, members: contents.map(\.0), to: path) { member in
            if member.name == failsAt { throw BackupError("the source failed") }
            var pieces = (contents.first { $0.0 == member }?.1 ?? [])[...]
            return { pieces.popFirst() }
        }
    }

    private func read() throws -> [BackupFile.Member: Bytes] {
        let reader = try BackupReader(path)
        #expect(reader.header == header)
        var found: [BackupFile.Member: Bytes] = [:]
        while let member = try reader.nextMember() {
            found[member] = []
            while let piece = try reader.nextPiece() { found[member]? += piece }
        }
        return found
    }

    @Test func everyCutAndEveryChangedByteIsAnError() throws {
        try save(contents)
        #expect(
            try read() == Dictionary(uniqueKeysWithValues: contents.map { ($0, $1.flatMap { $0 }) })
        )
        let whole = try directory.read("file")
        for index in whole.indices {
            var changed = whole
            changed[index] ^= 0x10
            for bytes in [changed, Bytes(whole[..<index])] {
                try directory.write("file", bytes)
                #expect(throws: BackupError.self) { try read() }
            }
        }
    }

    @Test func aFailedSaveLeavesTheEarlierFile() throws {
        try save(contents)
        let before = try directory.read("file")
        #expect(throws: BackupError.self) { try save(contents, failsAt: "volumes/a") }
        #expect(try directory.read("file") == before)
        #expect(TemporaryDirectory.entries(directory.path) == ["file"])
    }

    @Test func missingAndRepeatedMembersAreErrors() throws {
        for bad in [Array(contents.dropLast()), contents + [contents[3]]] {
            try save(bad)
            #expect(throws: BackupError.self) { try read() }
        }
    }

    @Test(arguments: [
        "", "/snapshot", "pki/..", "pki/../x", "pki/a/b", "pki/", "../x", "settings/lock",
        "volumes/.", "pki/a\nb", "pki/a\0b", "pki/a/\u{301}b",
    ])
    func noNameLeavesTheTarget(name: String) {
        #expect(BackupFile.Member(name: name) == nil)
    }

    @Test(arguments: UInt64(1)...3)
    func rewindingGivesTheModelsState(seed: UInt64) throws {
        let history = try History(seed: seed)
        for _ in 0..<120 { try history.step() }
        let snapshot = try history.saveSnapshot()
        for state in history.states where history.random.chance(1, in: 10) {
            let scratch = TemporaryDirectory()
            let file = scratch.path + "/rewound"
            let header = try Rewind.save(
                snapshot, at: state.revision, to: file, scratch: scratch.path + "/work")
            try SnapshotFile.restore(file, into: scratch.path + "/result")
            let keyspace = try Keyspace.open(directory: scratch.path + "/result")
            defer { keyspace.stop() }
            #expect(header.revision == state.revision)
            #expect(try keyspace.stateHash() == state.hash)
        }
    }

    @Test func twoClustersDoNotTakeTurnsAtOneFolder() throws {
        let history = try History(seed: 1)
        try history.saveSnapshot()
        try history.step()
        try history.archive()
        let before = TemporaryDirectory.entries(history.snapshots)
        let folder = SnapshotFolder(history.snapshots)
        #expect(try folder.setAsidePredecessor(of: History.cluster) == nil)
        let aside = try #require(try folder.setAsidePredecessor(of: 2))
        #expect(TemporaryDirectory.entries(aside) == before)
        _ = try folder.save(history.keyspace, clusterID: 2, room: nil)
        #expect(try folder.setAsidePredecessor(of: History.cluster) == nil)
    }
}
