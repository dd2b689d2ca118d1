import Basics
import Keyspace
import KeyspaceInspection
import LMDB
import TestSupport
import Testing

/// Keyspace files that were created on a host with another page size.
@Suite struct OtherHostTests {
    /// LMDB uses 32 KiB on a host with larger pages.
    private static let pageSizes: [Int] = [4096, 16_384, 32_768]

    /// The two meta pages that LMDB writes into a new file on a host with pages of this size.
    private func emptyFile(pageBytes: Int) -> Bytes {
        var writer = ByteWriter()
        for number in UInt64(0)...1 {
            let header: [UInt64] = [number, 0x08 << 16, 1 << 32 | 0xBEEF_C0DE, 0, 1 << 30]
            let freeTree: [UInt64] = [0x08 << 32 | UInt64(pageBytes), 0, 0, 0, 0, .max]
            let mainTree: [UInt64] = [0, 0, 0, 0, 0, .max]
            let words: [UInt64] = header + freeTree + mainTree + [1, 0]
            for word in words { writer.writeLittleEndian(word) }
            writer.write(Bytes(repeating: 0, count: pageBytes - 8 * words.count))
        }
        return writer.bytes
    }

    private func fixture(pageBytes: Int) throws -> Fixture {
        let fixture = try Fixture { $0.packing = .eager }
        fixture.keyspace.stop()
        try fixture.directory.write("keyspace/data.mdb", emptyFile(pageBytes: pageBytes))
        try fixture.reopen()
        return fixture
    }

    private func pageBytes(of fixture: Fixture) throws -> Int {
        let file = try PageFile(fixture.path + "/data.mdb")
        #expect(file.metas().metas.count == 2)
        return file.pageBytes
    }

    private func expectSame(_ one: Keyspace, _ other: Keyspace) {
        #expect(one.state == other.state && one.hash == other.hash)
        for revision in [other.compactRevision, other.revision] {
            let request = RangeRequest(.all, revision: revision)
            #expect(one.range(request) == other.range(request))
        }
    }

    @Test(arguments: pageSizes, UInt64(0)..<3)
    func `A file with any page size holds what this host's file holds`(size: Int, seed: UInt64)
        throws
    {
        let (moved, plain) = (try fixture(pageBytes: size), try Fixture())
        var operations = RandomOperations(random: SeededRandom(seed: seed))
        for step in 1...300 {
            var model = Model()
            model.revision = plain.keyspace.revision
            model.compactRevision = plain.keyspace.compactRevision
            let command: Command = operations.command(model)
            for one in [moved, plain] { try one.apply(command) }
            try moved.keyspace.packStep()
            if step == 100 { try moved.reopen() }
            if step == 200 { try moved.keyspace.defragment(in: moved.path + ".new") }
            if step % 50 == 0 { expectSame(moved.keyspace, plain.keyspace) }
        }
        #expect(try pageBytes(of: moved) == size)
        try ScrubberTests.scrub(moved.keyspace)
        #expect(try KeyspaceAudit.run(directory: moved.path) == .whole)
        let snapshot: String = moved.directory.path + "/snapshot"
        try SnapshotFile.save(moved.keyspace.snapshot(clusterID: 1), to: snapshot)
        moved.keyspace.stop()
        #expect(try KeyspaceScan(directory: moved.path).verify().isSound)
        try SnapshotFile.restore(snapshot, into: moved.path, replacing: true)
        try moved.reopen()
        expectSame(moved.keyspace, plain.keyspace)
    }

    /// Only the first meta page says where the second one is.
    @Test(arguments: pageSizes)
    func `A file without its first page is refused, and its keys are salvaged`(size: Int) throws {
        let moved: Fixture = try fixture(pageBytes: size)
        for number in 0..<50 { try moved.put("k\(number)", "\(number)") }
        let content: [String] = try moved.text(.all)
        // The second meta page may be one commit behind.
        try moved.keyspace.setMeta("later", [1])
        moved.keyspace.stop()
        var bytes: Bytes = try moved.directory.read("keyspace/data.mdb")
        bytes[..<512] = Bytes(repeating: 0, count: 512)[...]
        try moved.directory.write("keyspace/data.mdb", bytes)
        #expect(#expect(throws: KeyspaceError.self) { try moved.reopen() }?.code == .corrupt)
        let scan = try KeyspaceScan(directory: moved.path)
        let snapshot: String = moved.directory.path + "/snapshot"
        let salvage: Salvage = try scan.salvage(
            try scan.verify(), elsewhere: [], clusterID: 1, createdMilliseconds: 0, to: snapshot)
        #expect(salvage.lost.isEmpty)
        try SnapshotFile.restore(snapshot, into: moved.path, replacing: true)
        try moved.reopen()
        #expect(try moved.text(.all) == content)
    }

    @Test func `Meta pages that disagree about the page size are damage`() throws {
        let directory = TemporaryDirectory()
        let mixed: Bytes =
            Bytes(emptyFile(pageBytes: 4096).prefix(4096))
            + emptyFile(pageBytes: 16_384).suffix(16_384)
        try directory.write("data.mdb", mixed)
        let file = try PageFile(directory.path + "/data.mdb")
        #expect(file.damageAtOpening()?.reason == "meta page: pages of 16384 bytes")
        #expect(file.pageBytes == 4096)
    }

    @Test func `A small address space has room for two maps`() {
        #expect(AddressSpace.mapBytes(stackAddress: 0x7f_ffff_f000) == 1 << 37)
        #expect(AddressSpace.mapBytes(stackAddress: 0x7fff_ffff_f000) == 1 << 40)
        #expect(AddressSpace.mapBytes(stackAddress: 0xffff_ffff_f000) == 1 << 40)
        #expect(AddressSpace.mapBytes(stackAddress: 0) == 1 << 37)
    }
}
