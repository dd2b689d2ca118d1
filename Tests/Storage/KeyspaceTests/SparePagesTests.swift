import Basics
import Host
import Keyspace
import KeyspaceInspection
import LMDB
import TestSupport
import Testing

@Suite struct SparePagesTests {
    /// A keyspace in which a compaction has freed about 1,000 pages.
    private func used(isInMap: Bool = true) throws -> Fixture {
        let fixture = try Fixture { $0.inMapBytesMax = isInMap ? .max : -1 }
        for _ in 0..<8 { try fixture.put("release", String(repeating: "r", count: 500_000)) }
        try fixture.delete("release")
        _ = try fixture.compact(try fixture.put("kept", "yes"))
        while try fixture.keyspace.compactStep() {}
        try renew(fixture, times: 200)
        return fixture
    }

    private func renew(_ fixture: Fixture, times: Int) throws {
        for _ in 0..<times { try fixture.put("lease", String(repeating: "l", count: 700)) }
    }

    private func rest(_ fixture: Fixture) throws {
        for _ in 0..<4 * SparePolicy.stepsPerWindow { try fixture.keyspace.spareStep() }
    }

    private func content(_ fixture: Fixture) throws -> Bytes {
        let count = Int(fixture.keyspace.fileUsage().bytes)
        return Bytes(try Files.read(fixture.path + "/data.mdb", bytesMax: count).prefix(count))
    }

    private func pagesChangedByRenewals(_ fixture: Fixture) throws -> Int {
        let before = try content(fixture)
        try renew(fixture, times: 45)
        let after = try content(fixture)
        try #require(after.count == before.count, "the file grew although it has free pages")
        return stride(from: 0, to: before.count, by: 4096).count {
            before[$0..<$0 + 4096] != after[$0..<$0 + 4096]
        }
    }

    @Test(arguments: [true, false])
    func smallCommitsKeepToFewPages(isInMap: Bool) throws {
        let fixture = try used(isInMap: isInMap)
        #expect(try pagesChangedByRenewals(fixture) > 300)
        let usage = fixture.keyspace.fileUsage()
        try rest(fixture)
        #expect(fixture.keyspace.fileUsage() == usage)
        let spares = fixture.keyspace.sparePages
        try fixture.reopen()
        #expect(fixture.keyspace.sparePages == spares)
        for _ in 0..<10 { #expect(try pagesChangedByRenewals(fixture) < 70) }
    }

    @Test func aLargeWriteUsesSparesBeforeTheFileGrows() throws {
        let fixture = try used()
        try rest(fixture)
        let before = fixture.keyspace.fileUsage().bytes
        for key in ["a", "b", "c"] { try fixture.put(key, String(repeating: key, count: 1 << 20)) }
        #expect(fixture.keyspace.fileUsage().bytes == before)
    }

    @Test func aDefragmentationRemovesThem() throws {
        let fixture = try used()
        try rest(fixture)
        let work = try fixture.keyspace.beginDefragmenting(in: fixture.directory.path + "/copy")
        try rest(fixture)
        try work.finish()
        work.end()
        #expect(fixture.keyspace.sparePages == 0)
        #expect(fixture.keyspace.fileUsage().bytes < 400_000)
        #expect(try fixture.text(.key("kept")) == ["kept=yes"])
    }

    @Test func aDamagedSpareIsNotReleased() throws {
        let fixture = try used()
        try rest(fixture)
        var bytes = try content(fixture)
        fixture.keyspace.stop()
        // Each overflow page now claims the next page too.
        for page in stride(from: 8192, to: bytes.count, by: 4096) where bytes[page + 10] & 4 != 0 {
            bytes[page + 12] = 2
        }
        try Files.write(bytes, to: fixture.path + "/data.mdb")
        #expect(throws: KeyspaceError.self) { try KeyspaceAudit.run(directory: fixture.path) }
        try fixture.reopen()
        #expect(throws: KeyspaceError.self) { try fixture.keyspace.releaseSparesStep() }
        #expect(fixture.keyspace.damage?.code == .corrupt)
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    func aKeyspaceWithSparesEqualsOneWithout(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let (spared, plain) = (try used(isInMap: seed % 2 == 0), try used())
        for _ in 0..<300 {
            let (key, choice) = ("key\(random.below(20))", random.below(20))
            let value = String(repeating: "v", count: 1 << random.below(19))
            for fixture in [spared, plain] {
                switch choice {
                case 0: _ = try fixture.compact(fixture.keyspace.revision)
                case 1...4: try fixture.delete(key)
                default: try fixture.put(key, value)
                }
            }
            if random.chance(1, in: 10) { try rest(spared) }
            if random.chance(1, in: 40) { try spared.keyspace.releaseSparesStep() }
            if random.chance(1, in: 40) { try spared.reopen() }
        }
        try rest(spared)
        #expect(spared.keyspace.sparePages > 0)
        #expect(spared.keyspace.hash == plain.keyspace.hash)
        #expect(try spared.text(.all) == plain.text(.all))
        #expect(spared.keyspace.fileUsage().bytes <= plain.keyspace.fileUsage().bytes * 21 / 20)
        spared.keyspace.stop()
        #expect(try KeyspaceAudit.run(directory: spared.path) == .whole)
        #expect(try KeyspaceScan(directory: spared.path).verify().isSound)
    }

    @Test func aBusyKeyspaceTakesNoSpares() {
        var policy = SparePolicy(appliedIndex: 0)
        let whileBusy = (1...500).count { policy.step(appliedIndex: UInt64($0) * 100) }
        let afterwards = (1...200).count { _ in policy.step(appliedIndex: 50_000) }
        #expect(whileBusy == 0 && afterwards > 0)
    }

    @Test func growthReleasesSparesAlthoughPagesSeemReady() {
        var policy = SparePolicy(appliedIndex: 0)
        let released = [0, 3].map { policy.shortfall(demand: 16, ready: 20, growth: $0) }
        #expect(released[0] == 0 && released[1] > 3)
    }
}
