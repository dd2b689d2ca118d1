import Basics
import Keyspace
import KeyspaceInspection
import TestSupport
import Testing

@Suite struct ScanTests {
    private func filled() throws -> Fixture {
        let fixture = try Fixture()
        try fixture.apply(.leaseGrant(id: 4, ttlSeconds: 50))
        var random = SeededRandom(seed: 8)
        for number in 0..<600 {
            let value = String(repeating: "\(random.next()) ", count: 1 + random.below(120))
            try fixture.put("/k/\(number % 150)", value, lease: number % 40 == 0 ? 4 : 0)
        }
        for number in 0..<10 { try fixture.delete("/k/\(number)") }
        fixture.keyspace.stop()
        return fixture
    }

    private func salvage(
        _ fixture: Fixture, elsewhere: [String] = []
    ) throws -> (salvage: Salvage, keyspace: Keyspace) {
        let scan = try KeyspaceScan(directory: fixture.path)
        let path = fixture.directory.path + "/repaired.snapshot"
        let result = try scan.salvage(
            try scan.verify(), elsewhere: elsewhere, clusterID: 1, createdMilliseconds: 0, to: path)
        try SnapshotFile.restore(path, into: fixture.directory.path + "/repaired")
        return (result, try Keyspace.open(directory: fixture.directory.path + "/repaired"))
    }

    @Test func aSoundFileIsSoundAndItsCopyTheSame() throws {
        let fixture = try filled()
        let findings = try KeyspaceScan(directory: fixture.path).verify()
        #expect(findings.damage.isEmpty && findings.lost.isEmpty)
        #expect(findings.keys == 140 && findings.records == 610 && findings.leases == 1)
        let (salvage, repaired) = try salvage(fixture)
        defer { repaired.stop() }
        #expect(salvage.lost.isEmpty && salvage.lostLeases.isEmpty)
        try ScrubberTests.scrub(repaired)
        try fixture.reopen()
        #expect(repaired.state == fixture.keyspace.state)
        for revision in [Int64(0), 100, 400] {
            let request = RangeRequest(.all, revision: revision)
            #expect(repaired.range(request) == fixture.keyspace.range(request))
        }
    }

    @Test func damagedUsersAreThoseOfTheNewestSnapshotFileOrNamedAsLost() throws {
        let fixture = try Fixture()
        let role = Bytes("auditors-of-old".utf8)
        try fixture.apply(.auth(.addRole(role)))
        let snapshot = fixture.directory.path + "/own.snapshot"
        try SnapshotFile.save(fixture.keyspace.snapshot(clusterID: 1), to: snapshot)
        fixture.keyspace.stop()
        var bytes = try fixture.directory.read("keyspace/data.mdb")
        for place in 0..<(bytes.count - role.count) where bytes[place] == role[0] {
            if bytes[place..<(place + role.count)].elementsEqual(role) { bytes[place + 1] ^= 1 }
        }
        try fixture.directory.write("keyspace/data.mdb", bytes)
        let (older, repaired) = try salvage(fixture, elsewhere: [snapshot])
        #expect(older.auth == .older(snapshot))
        #expect(repaired.auth.state.roles.keys.contains(role))
        repaired.stop()
        let scan = try KeyspaceScan(directory: fixture.path)
        let lost = try scan.salvage(
            try scan.verify(), elsewhere: [], clusterID: 1, createdMilliseconds: 0,
            to: fixture.directory.path + "/without.snapshot")
        #expect(lost.auth == .lost && lost.header.auth.isEmpty)
    }

    @Test(arguments: UInt64(0)..<60)
    func aFlippedBitIsNamedOrHarmlessAndWhatIsIntactIsKept(seed: UInt64) throws {
        let fixture = try filled()
        var random = SeededRandom(seed: seed)
        var bytes = try fixture.directory.read("keyspace/data.mdb")
        // Whole pages and single bits, anywhere but in the meta pages.
        let place = 8192 + random.below(bytes.count - 8192)
        if random.chance(1, in: 3) {
            let page = place / 4096 * 4096
            for index in page..<(page + 4096) { bytes[index] = UInt8(random.below(256)) }
        } else {
            bytes[place] ^= 1 << UInt8(random.below(8))
        }
        let whole = try fixture.directory.read("keyspace/data.mdb")
        try fixture.reopen()
        let expected = try fixture.keyspace.range(RangeRequest(.all)).get().keyValues
        fixture.keyspace.stop()
        try fixture.directory.write("keyspace/data.mdb", bytes)
        let findings = try KeyspaceScan(directory: fixture.path).verify()
        let (salvage, repaired) = try salvage(fixture)
        defer { repaired.stop() }
        try ScrubberTests.scrub(repaired)
        // Nothing is made up: what stands there now stood there once.
        let lost = Set(salvage.lost.map(\.key))
        let kept = try repaired.range(RangeRequest(.all)).get().keyValues
        for keyValue in expected where !kept.contains(keyValue) {
            let isNamed = lost.contains(keyValue.key) || !findings.isSound
            #expect(isNamed, "\(String(decoding: keyValue.key, as: UTF8.self)) seed \(seed)")
        }
        if findings.isSound { #expect(kept == expected) }
        _ = whole
    }

    @Test func aDamagedRecordIsNamedWithItsKeyAndTakenFromAnotherSnapshot() throws {
        let fixture = try Fixture()
        try fixture.put("a", "first")
        try fixture.put("b", "needle-in-the-page")
        try fixture.put("c", "third")
        let other = fixture.directory.path + "/other.snapshot"
        try SnapshotFile.save(fixture.keyspace.snapshot(clusterID: 1), to: other)
        fixture.keyspace.stop()
        try damage(fixture, wherever: "needle-in-the-page")
        let findings = try KeyspaceScan(directory: fixture.path).verify()
        #expect(findings.lost.map(\.key) == [Bytes("b".utf8)])
        #expect(findings.lost.first?.isCurrent == true)
        #expect(findings.damage.contains { $0.held.contains("b, 18 bytes") })
        #expect(findings.damage.contains { $0.offset != nil && $0.reason.contains("checksum") })
        let (alone, keyspace) = try salvage(fixture)
        #expect(alone.lost.map(\.revision) == [3])
        #expect(keyspace.compactRevision == keyspace.revision)
        #expect(try keyspace.range(RangeRequest(.all)).get().keyValues.count == 2)
        try ScrubberTests.scrub(keyspace)
        keyspace.stop()
        try fixture.directory.makeDirectory("second")
        let scan = try KeyspaceScan(directory: fixture.path)
        let path = fixture.directory.path + "/second/whole.snapshot"
        let whole = try scan.salvage(
            findings, elsewhere: [other], clusterID: 1, createdMilliseconds: 0, to: path)
        #expect(whole.lost.isEmpty && whole.foundElsewhere == 1)
        #expect(try SnapshotFile.verify(path).revision == 4)
    }

    /// Most versions of a key are named by the next one alone, which may be lost as well.
    @Test func `All lost versions of a key are found elsewhere`() throws {
        let fixture = try Fixture()
        for number in 0..<30 { try fixture.put("a", "needle \(number)") }
        try fixture.put("a", "last")
        let other = fixture.directory.path + "/other.snapshot"
        try SnapshotFile.save(fixture.keyspace.snapshot(clusterID: 1), to: other)
        fixture.keyspace.stop()
        try damage(fixture, wherever: "needle")
        let (salvage, keyspace) = try salvage(fixture, elsewhere: [other])
        defer { keyspace.stop() }
        #expect(salvage.lost.isEmpty && salvage.foundElsewhere == 30)
        // Damage of records may hide more than is named: the past goes, whatever was found of it.
        #expect(salvage.records == 1)
        #expect(keyspace.compactRevision == keyspace.revision)
        try ScrubberTests.scrub(keyspace)
    }

    private func damage(_ fixture: Fixture, wherever text: String) throws {
        var bytes = try fixture.directory.read("keyspace/data.mdb")
        let needle = Bytes(text.utf8)
        for place in 0..<(bytes.count - needle.count)
        where bytes[place] == needle[0] && bytes[place...].starts(with: needle) {
            bytes[place + 3] ^= 4
        }
        try fixture.directory.write("keyspace/data.mdb", bytes)
    }

    @Test func `Keys of a damaged lease stay, on no lease`() throws {
        let fixture = try filled()
        var bytes = try fixture.directory.read("keyspace/data.mdb")
        // Key and granted time of the lease's entry, also on pages that are not in use.
        let entry: Bytes = [0, 0, 0, 0, 0, 0, 0, 4, 50, 0, 0, 0, 0, 0, 0, 0]
        for place in 0..<(bytes.count - entry.count)
        where bytes[place + 7] == 4 && bytes[place...].starts(with: entry) {
            bytes[place + 8] ^= 1
        }
        try fixture.directory.write("keyspace/data.mdb", bytes)
        let (salvage, repaired) = try salvage(fixture)
        defer { repaired.stop() }
        #expect(salvage.lost.isEmpty)
        #expect(salvage.lostLeases.map(\.id) == [4] && salvage.lostLeases[0].keys == 3)
        try ScrubberTests.scrub(repaired)
        let kept = try repaired.range(RangeRequest(.all)).get().keyValues
        #expect(kept.count == 140 && kept.allSatisfy { $0.lease == 0 })
    }

    @Test func garbageIsNeverFollowed() throws {
        let fixture = try filled()
        let whole = try fixture.directory.read("keyspace/data.mdb")
        var random = SeededRandom(seed: 99)
        for _ in 0..<30 {
            var bytes = whole
            for _ in 0..<200 { bytes[random.below(bytes.count)] = UInt8(random.below(256)) }
            if random.chance(1, in: 3) { bytes.removeLast(random.below(bytes.count)) }
            try fixture.directory.write("keyspace/data.mdb", bytes)
            let scan = try KeyspaceScan(directory: fixture.path)
            if let findings = try? scan.verify() { #expect(!findings.isSound) }
        }
    }
}
