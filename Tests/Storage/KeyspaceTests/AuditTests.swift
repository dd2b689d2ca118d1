import Basics
import Keyspace
import LMDB
import TestSupport
import Testing

/// Files whose pages come from different transactions.
@Suite struct AuditTests {
    private func fixture() throws -> Fixture {
        let fixture = try Fixture {
            $0.packing = .eager
            $0.compactionRecordsPerApply = 2
            // Without a sparse tail, so that reading the file is quick.
        }
        try fixture.directory.makeDirectory("torn")
        return fixture
    }

    /// Every entry of every table, by another reader than the audit's.
    private func content(_ directory: String) throws -> [Bytes] {
        let file = try PageFile(directory + "/data.mdb")
        var all: [Bytes] = []
        for (name, tree) in file.tables(try #require(file.metas().metas.first), { _ in }) {
            all.append(Bytes(name.utf8))
            file.walk(tree, after: nil) {
                all += [$0.key, $0.value]
                return true
            } damaged: {
                Issue.record("\($0.reason)")
            }
        }
        return all
    }

    private func step(_ fixture: Fixture, _ operations: inout RandomOperations) throws {
        var model = Model()
        model.revision = fixture.keyspace.revision
        model.compactRevision = fixture.keyspace.compactRevision
        switch operations.random.below(10) {
        case 0: try fixture.keyspace.packStep()
        case 1:
            let blob = Bytes(repeating: UInt8(operations.random.below(256)), count: 3000)
            try fixture.keyspace.setMeta("large", blob[0] < 40 ? nil : blob)
        default: try fixture.apply(operations.command(model))
        }
    }

    @Test(arguments: UInt64(0)..<8)
    func aTornFileIsRefusedOrHoldsAStateThatWasCommitted(seed: UInt64) throws {
        let fixture = try fixture()
        let torn = fixture.directory.path + "/torn"
        var operations = RandomOperations(random: SeededRandom(seed: seed))
        var random = SeededRandom(seed: seed)
        var (images, states, refused) = ([Bytes](), [try content(fixture.path)], 0)
        for _ in 0..<60 {
            try step(fixture, &operations)
            #expect(try KeyspaceAudit.run(directory: fixture.path) == .whole)
            images = try images.suffix(7) + [fixture.directory.read("keyspace/data.mdb")]
            states.append(try content(fixture.path))
            for _ in 0..<4 {
                try fixture.directory.write("torn/data.mdb", tear(images, &random))
                _ = try KeyspaceAudit.label(directory: torn)
                do {
                    guard try KeyspaceAudit.run(directory: torn) == .whole else { continue }
                } catch {
                    #expect(error.code == .corrupt)
                    refused += 1
                    continue
                }
                let isKnown = states.contains(try content(torn))
                #expect(isKnown)
                // A stale list of free pages would show now.
                let keyspace = try Keyspace.open(directory: torn, options: fixture.options)
                try keyspace.setMeta("more", Bytes(repeating: 1, count: 3000))
                keyspace.stop()
                #expect(try KeyspaceAudit.run(directory: torn) == .whole)
            }
        }
        #expect((20..<220).contains(refused))
    }

    /// The newest image, with some pages or sectors as they were in the others.
    private func tear(_ images: [Bytes], _ random: inout SeededRandom) -> Bytes {
        var bytes = images[images.count - 1]
        let (unit, rarity) = [(4096, 2), (4096, 10), (4096, 30), (512, 50)][random.below(4)]
        for start in stride(from: 0, to: bytes.count, by: unit) where random.chance(1, in: rarity) {
            let (old, part) = (images[random.below(images.count)], start..<start + unit)
            bytes[part] = start < old.count ? old[part] : Bytes(repeating: 0, count: unit)[...]
        }
        return bytes
    }

    /// Such as the users: no other entry depends on it, and its own checksum holds.
    @Test func anEarlierVersionOfABlobIsFound() throws {
        let fixture = try fixture()
        for byte in UInt8(1)...2 {
            try fixture.keyspace.setMeta("large", Bytes(repeating: byte, count: 3000))
        }
        var bytes = try fixture.directory.read("keyspace/data.mdb")
        let pages = stride(from: 0, to: bytes.count, by: 4096).filter { bytes[$0 + 10] == 4 }
        let old = try #require(pages.first { bytes[$0 + 100] == 1 })
        let new = try #require(pages.first { bytes[$0 + 100] == 2 })
        bytes[new + 8..<new + 4096] = bytes[old + 8..<old + 4096]
        try fixture.directory.write("torn/data.mdb", bytes)
        let error = #expect(throws: KeyspaceError.self) {
            try KeyspaceAudit.run(directory: fixture.directory.path + "/torn")
        }
        #expect(error?.message.contains("not all of the same transaction") == true)
    }

    @Test(arguments: UInt64(0)..<3) func everyWriterKeepsTheSeal(seed: UInt64) throws {
        let fixture = try Fixture { $0.packing = .eager }
        let (file, copy) = (fixture.directory.path + "/file", fixture.directory.path + "/copy")
        var operations = RandomOperations(random: SeededRandom(seed: seed))
        for _ in 0..<4 {
            for _ in 0..<60 { try step(fixture, &operations) }
            #expect(try KeyspaceAudit.run(directory: fixture.path) == .whole)
            try fixture.keyspace.defragment(in: fixture.directory.path + "/scratch")
            #expect(try KeyspaceAudit.run(directory: fixture.path) == .whole)
            try SnapshotFile.save(fixture.keyspace.snapshot(clusterID: 1), to: file)
            try SnapshotFile.restore(file, into: copy, replacing: true, options: fixture.options)
            #expect(try KeyspaceAudit.run(directory: copy) == .whole)
        }
    }

    @Test func theQuickCheckOfASnapshotAgreesWithTheFullOne() throws {
        let fixture = try fixture()
        try fixture.put("key", "value")
        let file = fixture.directory.path + "/file"
        let header = try SnapshotFile.save(fixture.keyspace.snapshot(clusterID: 1), to: file)
        #expect(try SnapshotFile.verifyChecksums(file) == header)
        let whole = try fixture.directory.read("file")
        for place in whole.indices {
            var flipped = whole
            flipped[place] ^= 1
            for bytes in [flipped, Bytes(whole[..<place])] {
                try fixture.directory.write("file", bytes)
                #expect(throws: KeyspaceError.self) { try SnapshotFile.verify(file) }
                #expect(throws: KeyspaceError.self) { try SnapshotFile.verifyChecksums(file) }
            }
        }
    }
}
