import Basics
import Keyspace
import LMDB
import Raft
import ReplicaCore
import TestSupport
import Testing
import WriteAheadLog

/// What the only replica does with a keyspace file that its mark says too much or too little about.
@Suite struct KeyspaceEvidenceTests {
    private static let file = "keyspace/data.mdb"
    private let scratch = TemporaryDirectory()
    private var directory: ReplicaDirectory { ReplicaDirectory(scratch.path) }
    /// The file after each of twelve entries.
    private var images: [Bytes] = []
    private var hash: UInt64 = 0

    init() throws {
        let opened = try open()
        for index in UInt64(1)...12 {
            let value = Bytes(repeating: UInt8(index), count: 900)
            let put = PutRequest(key: [UInt8(1 + index % 3)], value: value)
            let command = Command.transaction(TransactionRequest(success: [.put(put)]))
            try opened.log.append(
                hardState: HardState(term: 1, vote: 1, commit: index),
                entries: [Entry(term: 1, index: index, payload: command.encode())])
            _ = try opened.keyspace.apply([AppliedEntry(index: index, term: 1, command: command)])
            images.append(try scratch.read(Self.file))
        }
        hash = opened.keyspace.hash
        try opened.log.sync()
        opened.log.close()
        opened.keyspace.stop()
    }

    private func open() throws -> OpenedReplica {
        var settings = ReplicaSettings(
            directory: scratch.path, clusterID: 9, name: "a",
            members: [ReplicaMember(id: 1, name: "a", peerHost: "", peerPort: 0)], seed: 1)
        settings.isNewCluster = true
        settings.keyspace.buffer.defersCommits = false
        settings.logSegmentBytes = 1 << 16
        settings.notice = { _ in }
        return try ReplicaOpening(settings).open()
    }

    private func expectAllWrites() throws {
        let opened = try open()
        defer { opened.log.close() }
        _ = try opened.keyspace.apply(
            opened.initial.entries.map {
                AppliedEntry(index: $0.index, term: 1, command: try Command(decoding: $0.payload))
            })
        let found = try opened.keyspace.range(RangeRequest(.all)).get().keyValues
        #expect(found.map(\.value.first) == [12, 10, 11])
        #expect(opened.keyspace.hash == hash)
        opened.keyspace.stop()
        #expect(try KeyspaceAudit.run(directory: directory.keyspace) == .whole)
    }

    private func mark(_ text: String) throws {
        try scratch.write("keyspace/boot", Bytes(text.utf8))
    }

    /// As if the log had been released up to a snapshot that is gone.
    private func loseTheBase() throws {
        let opened = try open()
        try opened.log.mark(SnapshotMark(index: 12, term: 1, isInstalled: true))
        try opened.log.sync()
        opened.log.close()
        opened.keyspace.stop()
        // It would vouch for the entries that still stand before the mark.
        try FileSystem.remove(directory.keyspace + "/" + AppliedNote.fileName)
    }

    /// Changes an entry of `meta` as another release would; nil deletes it.
    private func alter(_ name: String, _ change: (Bytes) -> Bytes?) throws {
        let transaction = try Environment(path: directory.keyspace).beginWrite()
        let table = try transaction.create("meta")
        try unsafe Bytes(name.utf8).withUnsafeBytes { key in
            let found = try unsafe transaction.view.get(key, in: table).map { unsafe Bytes($0) }
            let old = try #require(found)
            try unsafe transaction.changes.delete(key, in: table)
            try unsafe change(old)?.withUnsafeBytes {
                try unsafe transaction.changes.put(key, $0, in: table)
            }
        }
        try transaction.commit()
    }

    @Test(arguments: [false, true]) func lostPagesCostNoWrite(isClean: Bool) throws {
        var random = SeededRandom(seed: isClean ? 1 : 2)
        let newest = images[11]
        var files = [[], images[4], Bytes(newest[..<20_000]), newest.map { _ in 0 }]
        for _ in 0..<25 {
            var bytes = newest
            let old = images[random.below(11)]
            for start in stride(from: 0, to: old.count, by: 4096) where random.chance(1, in: 5) {
                bytes[start..<start + 4096] = old[start..<start + 4096]
            }
            files.append(bytes)
        }
        for bytes in files {
            try scratch.write(Self.file, bytes)
            if isClean { try KeyspaceMark.clean.write(directory: directory.keyspace) }
            try expectAllWrites()
        }
    }

    @Test(arguments: ["running another-boot\n", ""])
    func aWholeFileThatNothingCanReplaceIsUsed(text: String) throws {
        try loseTheBase()
        try mark(text)
        try expectAllWrites()
    }

    @Test func aWholeFileThatIsOlderThanItsSnapshotIsRebuilt() throws {
        let opened = try open()
        _ = try directory.saveSnapshot(of: opened.keyspace, clusterID: 9)
        opened.log.close()
        opened.keyspace.stop()
        try scratch.write(Self.file, images[10])
        let again = try open()
        #expect(again.keyspace.appliedIndex == 12)
        again.log.close()
        again.keyspace.stop()
        try expectAllWrites()
    }

    @Test(arguments: [false, true]) func aUselessFileThatNothingCanReplaceIsKept(isOld: Bool) throws
    {
        try loseTheBase()
        let bytes = isOld ? images[4] : Bytes(images[11][..<20_000])
        try scratch.write(Self.file, bytes)
        try mark("running another-boot\n")
        for _ in 0..<2 {
            let failure = #expect(throws: ReplicaFailure.self) { try open() }
            #expect(failure?.exitCode == 72)
            #expect(try scratch.read("keyspace.damaged/data.mdb") == bytes)
        }
    }

    @Test(arguments: ["running another-boot\n", "clean x\n", "damaged x\n", ""])
    func aNewerFileIsLeftAlone(text: String) throws {
        try alter("state") { state in
            let rest = [99] + state[5...]
            var writer = ByteWriter()
            writer.writeLittleEndian(CRC32C.checksum(rest))
            return writer.bytes + rest
        }
        try mark(text)
        let bytes = try scratch.read(Self.file)
        let failure = #expect(throws: ReplicaFailure.self) { try open() }
        #expect(failure?.exitCode == 71)
        #expect(try scratch.read(Self.file) == bytes)
    }

    @Test(arguments: [false, true], [false, true])
    func theFileOfAnOlderReleaseGetsASeal(isClean: Bool, isOnlyCopy: Bool) throws {
        if isOnlyCopy { try loseTheBase() }
        try alter("blob/seal") { _ in nil }
        if isClean { try KeyspaceMark.clean.write(directory: directory.keyspace) }
        // A rebuild removes it.
        try scratch.write("keyspace/1.journal", [])
        try expectAllWrites()
        #expect(FileSystem.exists(directory.keyspace + "/1.journal") == (isClean || isOnlyCopy))
        #expect(!FileSystem.exists(directory.damagedKeyspace))
    }

    @Test(arguments: ["running another-boot\n", "clean x\n", "damaged x\n"], [false, true])
    func aDamagedFileIsNotRebuiltFromAShorterLog(text: String, hasLog: Bool) throws {
        let opened = try open()
        _ = try opened.keyspace.apply([AppliedEntry(index: 13, term: 1, command: .nothing)])
        opened.log.close()
        opened.keyspace.stop()
        let bytes = try scratch.read(Self.file)
            .replacing(Bytes(repeating: 11, count: 100), with: Bytes(repeating: 99, count: 100))
        try scratch.write(Self.file, bytes)
        try mark(text)
        if !hasLog { try FileSystem.removeTree(directory.log) }
        for _ in 0..<2 {
            let failure = #expect(throws: ReplicaFailure.self) { try open() }
            #expect(failure?.exitCode == 72)
            #expect(failure?.description.contains("entry \(hasLog ? 12 : 0), before 13") == true)
            #expect(try scratch.read(Self.file) == bytes)
        }
    }

    @Test func aCopyWhoseLogIsOlderThanItsKeyspaceGoesOn() throws {
        let opened = try open()
        _ = try opened.keyspace.apply([AppliedEntry(index: 13, term: 1, command: .nothing)])
        opened.log.close()
        opened.keyspace.stop()
        try expectAllWrites()
        try FileSystem.removeTree(directory.keyspace)
        try expectAllWrites()
        #expect(try KeyspaceAudit.label(directory: directory.keyspace).appliedIndex == 13)
    }
}
