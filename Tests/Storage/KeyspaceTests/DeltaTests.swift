import Basics
import Keyspace
import KeyspaceInspection
import LMDB
import TestSupport
import Testing

extension SeededRandom {
    fileprivate mutating func noise(_ count: Int, letters: Int = 256) -> Bytes {
        (0..<count).map { _ in UInt8(below(letters)) }
    }

    /// Inserts, removes or replaces up to `most` bytes at one place.
    fileprivate mutating func edit(_ value: inout Bytes, most: Int = 20) {
        let start = below(value.count + 1)
        let end = min(value.count, start + below(most))
        value.replaceSubrange(start..<end, with: noise(below(most)))
    }
}

@Suite struct DeltaTests {
    private let key = "/registry/large"

    private func put(_ key: String, _ value: Bytes) -> Operation {
        .put(PutRequest(key: Bytes(key.utf8), value: value))
    }

    /// Versions of an incompressible value, from revision 2 on. None is a delta yet.
    private func patched(
        _ count: Int, _ adjust: (inout Keyspace.Options) -> Void = { _ in }
    ) throws -> (Fixture, [Bytes]) {
        let fixture = try Fixture {
            $0.packing.deltas.plainBytesMax = 0
            adjust(&$0)
        }
        var random = SeededRandom(seed: 1)
        var value = random.noise(50_000)
        let values = try (0..<count).map { _ in
            random.edit(&value)
            try fixture.transaction(TransactionRequest(success: [put(key, value)]))
            return value
        }
        return (fixture, values)
    }

    private func holds(_ keyspace: Keyspace, _ values: [Bytes]) throws -> Bool {
        try zip(Int64(2)..., values).allSatisfy { revision, value in
            try keyspace.range(RangeRequest(.key(key), revision: revision)).get().keyValues
                .map { CRC32C.checksum($0.value) } == [CRC32C.checksum(value)]
        }
    }

    private func frames(_ stream: SnapshotStream) throws -> Bytes {
        var bytes = Bytes()
        while let frame = try stream.next() { bytes += frame }
        return bytes
    }

    private func snapshot(_ fixture: Fixture) throws -> Bytes {
        try frames(fixture.keyspace.snapshot(clusterID: 1))
    }

    private func rebuild(_ fixture: Fixture) throws {
        let path = fixture.directory.path + "/snapshot"
        try SnapshotFile.save(fixture.keyspace.snapshot(clusterID: 1), to: path)
        fixture.keyspace.stop()
        try SnapshotFile.restore(
            path, into: fixture.path, replacing: true, options: fixture.options)
        try fixture.reopen()
    }

    private func check(_ fixture: Fixture) throws {
        try ScrubberTests.scrub(fixture.keyspace)
        fixture.keyspace.stop()
        #expect(try KeyspaceAudit.run(directory: fixture.path) == .whole)
        #expect(try KeyspaceScan(directory: fixture.path).verify().isSound)
        try fixture.reopen()
    }

    private func format(_ fixture: Fixture) throws -> UInt8? {
        let file = try PageFile(fixture.path + "/data.mdb")
        let meta = try #require(file.metas().metas.first)
        let tree = try #require(file.tables(meta) { _ in }.first { $0.name == "meta" }).tree
        return file.find(Bytes("state".utf8), in: tree)?[4]
    }

    @Test(arguments: UInt64(0)..<100)
    func aBaseInPartsGivesTheSameValue(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let base = random.noise(1 + random.below(3000), letters: 256)
        // Runs of the base that overlap, repeat and go back.
        let target = (0..<random.below(8)).flatMap { _ in
            base.dropFirst(random.below(base.count)).prefix(random.below(900)) + [7]
        }
        let delta = try #require(ByteDelta.make(target, from: base, bytesMax: .max))
        let cuts = ([0, base.count] + (0..<12).map { _ in random.below(base.count) }).sorted()
        let built = unsafe try base.withUnsafeBytes { raw in
            let parts = unsafe zip(cuts, cuts.dropFirst()).map {
                unsafe UnsafeRawBufferPointer(rebasing: raw[$0..<$1])
            }
            return unsafe try ValuePieces.with(delta, base: parts, count: target.count) {
                unsafe $0.bytes
            }
        }
        #expect(built == target && ByteDelta.builds(target, delta, from: base))
        #expect(!ByteDelta.builds(target + [0], delta, from: base))
        guard !target.isEmpty else { return }
        var other = target
        other[random.below(other.count)] ^= 1
        #expect(!ByteDelta.builds(other, delta, from: base))
    }

    @Test func instructionsGiveTheValueBackAndCostWhatChanged() throws {
        var random = SeededRandom(seed: 2)
        for round in 0..<600 {
            let base = random.noise(
                random.below(round % 2 == 0 ? 70 : 3000), letters: [1, 2, 256][round % 3])
            var target = base
            let edits = random.below(5)
            for _ in 0..<edits { random.edit(&target) }
            var delta = try #require(ByteDelta.make(target, from: base, bytesMax: .max))
            #expect(ByteDelta.apply(delta, to: base, count: target.count) == target)
            #expect(ByteDelta.apply(delta, to: base, count: target.count + 1) == nil)
            #expect(delta.count <= 40 + 150 * edits)
            #expect(ByteDelta.make(target, from: base, bytesMax: delta.count - 1) == nil)
            random.edit(&delta)
            let wrong = ByteDelta.apply(delta, to: base, count: target.count)
            #expect(wrong == nil || wrong?.count == target.count)
        }
    }

    @Test(arguments: UInt64(0)..<8)
    func aKeyspaceWithDeltasAnswersAsAPlainOne(seed: UInt64) throws {
        let plain = try Fixture { $0.compactionRecordsPerApply = 1 }
        let small = try Fixture {
            ($0.packing, $0.compactionRecordsPerApply) = (.eager, 1)
            if seed % 2 == 0 { $0.packing.plainBytesMax = .max }
            $0.packing.deltas.stepBytes = 30_000
        }
        var random = SeededRandom(seed: seed)
        let keys = ["a", "b", String(repeating: "c", count: 2500)]
        var values = [random.noise(1900), random.noise(7000), random.noise(3000)]
        var stepsWithDeltas = 0
        for step in 0..<200 {
            let oldest = max(1, plain.keyspace.compactRevision)
            let revision = oldest + Int64(random.below(Int(plain.keyspace.revision - oldest) + 1))
            let operations = keys.indices.compactMap { number -> Operation? in
                if random.chance(1, in: 2) { return nil }
                if random.chance(1, in: 40) {
                    return .deleteRange(DeleteRangeRequest(.key(keys[number])))
                }
                random.edit(&values[number], most: random.chance(1, in: 10) ? 4000 : 20)
                return put(keys[number], values[number])
            }
            let command: Command =
                random.chance(1, in: 25)
                ? .compact(revision) : .transaction(TransactionRequest(success: operations))
            for fixture in [plain, small] { try fixture.apply(command) }
            try small.keyspace.packStep()
            if small.keyspace.replacedBytes > 0 { stepsWithDeltas += 1 }
            let request = RangeRequest(.all, revision: revision)
            #expect(try small.keyspace.range(request).get() == plain.keyspace.range(request).get())
            #expect(small.keyspace.hash == plain.keyspace.hash)
            #expect(
                small.keyspace.hash(atRevision: revision)
                    == plain.keyspace.hash(atRevision: revision))
            guard step % 25 == 24 else { continue }
            var watch = WatchRequest(.all, startRevision: revision)
            watch.wantsPrevious = true
            if step % 3 == 0 { try rebuild(small) }
            if step % 3 == 1 { try small.keyspace.defragment(in: small.directory.path + "/copy") }
            try check(small)
            // Deltas have fewer chunks, so a compaction that is under way may be further.
            for fixture in [plain, small] { while try fixture.keyspace.compactStep() {} }
            #expect(try snapshot(small) == snapshot(plain))
            try plain.reopen()
            let listeners = [plain, small].map { Listener($0.keyspace.watch(watch)) }
            for listener in listeners { listener.pull() }
            #expect(listeners[0].text == listeners[1].text)
        }
        #expect(stepsWithDeltas > 100)
    }

    @Test func fileSnapshotAndRebuildCostWhatChanged() throws {
        let (fixture, values) = try patched(300) { $0.servesHistoryOnCaller = false }
        let (before, bytes) = (try snapshot(fixture), fixture.keyspace.fileUsage().bytesInUse)
        #expect(before.count < bytes / 20)
        #expect(try format(fixture) == 4)
        while try fixture.keyspace.packStep() {}
        #expect(fixture.keyspace.fileUsage().bytesInUse < bytes / 20)
        #expect(fixture.keyspace.expandedBytes() > bytes * 9 / 10)
        #expect(try format(fixture) == 6)
        try rebuild(fixture)
        #expect(fixture.keyspace.fileUsage().bytesInUse < bytes / 20)
        #expect(try holds(fixture.keyspace, values))
        _ = try fixture.compact(fixture.keyspace.revision).get()
        while try fixture.keyspace.compactStep() {}
        #expect(try fixture.keyspace.replacedBytes == 0 && format(fixture) == 5)
        try check(fixture)
    }

    @Test func smallUnrelatedAndForeignValuesStayFull() throws {
        let (fixture, _) = try patched(0)
        var random = SeededRandom(seed: 3)
        let same = random.noise(17_000)
        for _ in 0..<5 {
            let puts = [
                put(key, random.noise(17_000)), put("foreign", same),
                put("/registry/small", Bytes(same[..<16_000])),
            ]
            try fixture.transaction(TransactionRequest(success: puts))
        }
        while try fixture.keyspace.packStep() {}
        #expect(try format(fixture) == 4)
    }

    @Test func aSnapshotGoesOnInARecordThatBecameADeltaAndWasCompacted() throws {
        let (fixture, _) = try patched(20)
        let expected = try snapshot(fixture)
        let stream = try fixture.keyspace.snapshot(clusterID: 1)
        let begun = try #require(try stream.next()) + #require(try stream.next())
        while try fixture.keyspace.packStep() {}
        _ = try fixture.compact(fixture.keyspace.revision).get()
        while try fixture.keyspace.compactStep() {}
        #expect(fixture.keyspace.replacedBytes > 0)
        #expect(try begun + frames(stream) == expected)
    }

    @Test func aPreparedDeltaDoesNotBringBackACompactedRecord() throws {
        let (fixture, _) = try patched(20)
        try fixture.keyspace.packStep()
        _ = try fixture.compact(fixture.keyspace.revision).get()
        while try fixture.keyspace.compactStep() {}
        while try fixture.keyspace.packStep() {}
        #expect(fixture.keyspace.replacedBytes == 0)
        try check(fixture)
    }

    @Test func aRepairOfASoundFileKeepsEveryVersion() throws {
        let (fixture, values) = try patched(10)
        try fixture.keyspace.makeDeltas()
        #expect(try format(fixture) == 6)
        fixture.keyspace.stop()
        let (scan, path) = (try KeyspaceScan(directory: fixture.path), fixture.path + ".repaired")
        _ = try scan.salvage(
            scan.verify(), elsewhere: [], clusterID: 1, createdMilliseconds: 0, to: path + ".file")
        try SnapshotFile.restore(path + ".file", into: path)
        let keyspace = try Keyspace.open(directory: path)
        defer { keyspace.stop() }
        #expect(try holds(keyspace, values))
    }

    /// Of nine versions, 8 and 9 are full, and 4 is a delta on which 1 to 3 depend.
    @Test(arguments: [(4, 1...4), (7, 7...7), (8, 1...8), (9, 9...9)])
    func damageIsNamedWithItsDependentsAndRepaired(version: Int, lost: ClosedRange<Int>) throws {
        let (fixture, values) = try patched(9)
        let copy = fixture.directory.path + "/copy.snapshot"
        try SnapshotFile.save(fixture.keyspace.snapshot(clusterID: 1), to: copy)
        while try fixture.keyspace.packStep() {}
        // Leaves no free pages with the full records.
        try fixture.keyspace.defragment(in: fixture.directory.path + "/scratch")
        fixture.keyspace.stop()
        var bytes = try fixture.directory.read("keyspace/data.mdb")
        try PageFile(fixture.path + "/data.mdb").salvage { node in
            guard node.key.count == 16, node.key[7] == version + 1,
                node.key[15] == (version < 8 ? 0 : 1)
            else { return }
            let (page, entry) = (Int(node.page) * 4096, node.key + node.value)
            for start in page..<page + 4096 where bytes[start...].starts(with: entry) {
                bytes[start + entry.count - 1] ^= 1
            }
        }
        try fixture.directory.write("keyspace/data.mdb", bytes)
        #expect(throws: KeyspaceError.self) { try KeyspaceAudit.run(directory: fixture.path) }
        try fixture.reopen()
        for version in lost {
            #expect(throws: StoreError.self) { try fixture.text(.all, at: Int64(version + 1)) }
        }
        #expect(throws: KeyspaceError.self) { try snapshot(fixture) }
        #expect(throws: KeyspaceError.self) { try ScrubberTests.scrub(fixture.keyspace) }
        fixture.keyspace.stop()
        let scan = try KeyspaceScan(directory: fixture.path)
        let findings = try scan.verify()
        #expect(!findings.isSound)
        for copies in [[], [copy]] {
            let path = fixture.directory.path + "/repaired-\(copies.count)"
            let salvage = try scan.salvage(
                findings, elsewhere: copies, clusterID: 1, createdMilliseconds: 0,
                to: path + ".snapshot")
            try SnapshotFile.restore(path + ".snapshot", into: path)
            let keyspace = try Keyspace.open(directory: path)
            defer { keyspace.stop() }
            let newest = try keyspace.range(RangeRequest(.all)).get().keyValues.map(\.value)
            if copies.isEmpty {
                #expect(salvage.lost.map { Int($0.revision) - 1 }.sorted() == Array(lost))
                #expect(newest == [values[version == 9 ? 7 : 8]])
            } else {
                #expect(salvage.lost.isEmpty && newest == [values[8]])
            }
        }
    }
}
