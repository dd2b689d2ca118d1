import Basics
import Keyspace
import KeyspaceInspection
import LMDB
import TestSupport
import Testing

@Suite struct PackingTests {
    private static func pod(_ number: Int, _ random: inout SeededRandom) -> String {
        let container = #"{"name":"c","terminationMessagePath":"/dev/termination-log"},"#
        return #"{"kind":"Pod","uid":"\#(random.next())","containers":["#
            + String(repeating: container, count: 10 + number % 70) + "]}"
    }

    /// 400 changes of 150 pods, none packed yet.
    private func filled(
        _ adjust: (inout Keyspace.Options) -> Void = { _ in }
    ) throws -> Fixture {
        let fixture = try Fixture {
            $0.packing = .eager
            $0.packing.stepBytes = 100_000
            $0.packing.deltas = DeltaRules()
            adjust(&$0)
        }
        var random = SeededRandom(seed: 5)
        for number in 0..<400 {
            try fixture.put("/registry/pods/\(number % 150)", Self.pod(number, &random))
        }
        return fixture
    }

    private func frames(_ stream: SnapshotStream) throws -> Bytes {
        var bytes = Bytes()
        while let frame = try stream.next() { bytes += frame }
        return bytes
    }

    private func snapshot(_ fixture: Fixture) throws -> Bytes {
        try frames(fixture.keyspace.snapshot(clusterID: 1))
    }

    /// The keys and values of a table of a stopped keyspace.
    private func nodes(_ table: String, _ fixture: Fixture) throws -> [PageFile.Node] {
        let file = try PageFile(fixture.path + "/data.mdb")
        let meta = try #require(file.metas().metas.first)
        let tree = try #require(file.tables(meta) { _ in }.first { $0.name == table }).tree
        var nodes: [PageFile.Node] = []
        file.walk(tree, after: nil) {
            nodes.append($0)
            return true
        } damaged: {
            Issue.record("\($0.reason)")
        }
        return nodes
    }

    private func format(_ fixture: Fixture) throws -> UInt8? {
        try nodes("meta", fixture).first { $0.key == Bytes("state".utf8) }?.value[4]
    }

    @Test(arguments: UInt64(0)..<12)
    func aPackedKeyspaceAnswersAsAPlainOne(seed: UInt64) throws {
        let plain = try Fixture()
        let packed = try Fixture {
            $0.packing = .eager
            $0.packing.stepBytes = [1, 5000, 100_000][Int(seed % 3)]
            $0.packing.deltas = DeltaRules()
            if seed % 4 == 0 { $0.packing.prefixes = [Bytes("b".utf8)] }
        }
        var operations = RandomOperations(random: SeededRandom(seed: seed))
        var model = Model()
        for step in 0..<200 {
            let command = operations.command(model)
            #expect(try "\(packed.apply(command))" == "\(plain.apply(command))", "step \(step)")
            model.revision = plain.keyspace.revision
            model.compactRevision = plain.keyspace.compactRevision
            try packed.keyspace.packStep()
            let request = operations.rangeRequest(model)
            #expect(packed.keyspace.range(request) == plain.keyspace.range(request))
            #expect(packed.keyspace.hash == plain.keyspace.hash)
            guard step % 20 == 19 else { continue }
            let revision = operations.revision(model)
            #expect(
                packed.keyspace.hash(atRevision: revision)
                    == plain.keyspace.hash(atRevision: revision))
            #expect(try snapshot(packed) == snapshot(plain), "step \(step)")
            try ScrubberTests.scrub(packed.keyspace)
            if operations.random.chance(1, in: 2) {
                packed.keyspace.stop()
                #expect(try KeyspaceScan(directory: packed.path).verify().isSound)
                try packed.reopen()
            }
            if operations.random.chance(1, in: 3) {
                try packed.keyspace.defragment(in: packed.directory.path + "/scratch")
            }
        }
        packed.keyspace.stop()
        #expect(try format(packed) == 5)
    }

    @Test(arguments: [false, true])
    func packingFreesPagesAndChangesNothingElse(isOnCaller: Bool) throws {
        let fixture = try filled { $0.servesHistoryOnCaller = isOnCaller }
        let (before, bytes) = (try snapshot(fixture), fixture.keyspace.fileUsage().bytesInUse)
        let all = fixture.keyspace.range(RangeRequest(.all))
        while try fixture.keyspace.packStep() {
            #expect(fixture.keyspace.range(RangeRequest(.all)) == all)
        }
        #expect(fixture.keyspace.fileUsage().bytesInUse < bytes / 5)
        #expect(try snapshot(fixture) == before)
        var changes: [Int64] = []
        fixture.keyspace.stop()
        try KeyspaceInspector(directory: fixture.path).records { changes.append($0.revision) }
        #expect(changes == Array(2...401))
        #expect(try KeyspaceScan(directory: fixture.path).verify().records == 400)
    }

    @Test func partsThatHardlyShrinkStayPlainAndLaterTextIsPacked() throws {
        let fixture = try Fixture {
            $0.packing = .eager
            $0.packing.deltas = DeltaRules()
        }
        var random = SeededRandom(seed: 5)
        // Each chunk would shrink by a tenth.
        let dense = (0..<8).flatMap { _ in
            (0..<900).map { _ in UInt8(33 + random.below(90)) } + Bytes(repeating: 32, count: 100)
        }
        let value = String(decoding: dense, as: UTF8.self) + String(repeating: "text", count: 5000)
        for key in ["/registry/a", "/registry/b", "newest"] { try fixture.put(key, value) }
        let all = fixture.keyspace.range(RangeRequest(.all))
        while try fixture.keyspace.packStep() {}
        #expect(fixture.keyspace.range(RangeRequest(.all)) == all)
        fixture.keyspace.stop()
        #expect(try nodes("packed", fixture).map { $0.key[15] } == Bytes(4...14) + Bytes(4...14))
    }

    @Test(arguments: UInt64(0)..<8)
    func samplingTriesFewDenseChunksAndMissesFewOthers(seed: UInt64) {
        var (random, sampler) = (SeededRandom(seed: seed), PackingSampler())
        /// The number of chunks that were tried.
        func scan(records: Int, chunks: Int, packedBytes: Int) -> Int {
            (0..<records * chunks).count { number in
                guard sampler.tries(beginsRecord: number % chunks == 0) else { return false }
                #expect(sampler.accepts(packedBytes: packedBytes, of: 2000) == (packedBytes < 1501))
                return true
            }
        }
        for _ in 0..<20 {
            _ = scan(records: 1 + random.below(2), chunks: 1 + random.below(9), packedBytes: 1501)
            #expect(scan(records: 5, chunks: 2, packedBytes: 1500) == 10)
        }
        #expect(scan(records: 1000, chunks: 1 + random.below(4), packedBytes: 1900) < 80)
        #expect(scan(records: 100, chunks: 2, packedBytes: 500) >= 200 - 63)
    }

    /// Stored chunks refer to it.
    @Test func theDictionaryIsThatOfFormat5() {
        #expect(PackingDictionary.bytes.count == 9254)
        #expect(CRC32C.checksum(PackingDictionary.bytes) == 0x644b_3139)
    }

    @Test func aSmallKeyspaceKeepsFormat4() throws {
        let fixture = try filled { $0.packing = PackingRules() }
        #expect(try !fixture.keyspace.packStep())
        fixture.keyspace.stop()
        #expect(try format(fixture) == 4 && nodes("packed", fixture).isEmpty)
    }

    @Test func recentRevisionsAndOtherKeysStayPlain() throws {
        let fixture = try Fixture {
            ($0.packing.plainBytesMax, $0.packing.recentRevisions) = (0, 2)
        }
        for key in ["/registry/a", "other", "/martlet/b", "/registry/c", "x", "/registry/d"] {
            try fixture.put(key, "value")
        }
        while try fixture.keyspace.packStep() {}
        fixture.keyspace.stop()
        #expect(try nodes("packed", fixture).map { $0.key[7] } == [2, 4])
    }

    @Test(arguments: [(1 << 30, 1 << 40, false), (100, 1 << 40, true), (1 << 30, 400, true)])
    func packingBeginsWhenTheDiskOrTheMemoryHasNoRoomToSpare(
        spareBytes: Int64, memoryBytes: Int, isPacked: Bool
    ) throws {
        let fixture = try Fixture {
            ($0.packing.plainBytesMax, $0.packing.recentRevisions) = (0, 0)
            $0.packing.fit(memoryBytes: memoryBytes)
        }
        for _ in 0..<3 { try fixture.put("/registry/a", "value") }
        while try fixture.keyspace.packStep(spareBytes: spareBytes) {}
        fixture.keyspace.stop()
        #expect(try nodes("packed", fixture).isEmpty != isPacked)
    }

    @Test(arguments: [false, true])
    func packingWaitsForTheEndOfABurstAndDeltasDoNot(makesDeltas: Bool) throws {
        let fixture = try Fixture {
            $0.packing = .eager
            $0.packing.burstBytes = 1000
            $0.servesHistoryOnCaller = true
            if !makesDeltas { $0.packing.deltas = DeltaRules() }
        }
        let value = String(repeating: "text", count: 3000)
        for number in 0..<40 {
            try fixture.put("/registry/a", value + "\(number)")
            #expect(try fixture.keyspace.packStep())
        }
        try fixture.keyspace.sync()
        #expect(try nodes("packed", fixture).isEmpty)
        #expect(try format(fixture) == (makesDeltas ? 6 : 4))
        // No further write is needed to take the packing up again.
        while try fixture.keyspace.packStep() {}
        fixture.keyspace.stop()
        #expect(try nodes("packed", fixture).count > 30)
    }

    @Test func aSnapshotThatBeganBeforeThePackingIsWhole() throws {
        let fixture = try filled()
        let expected = try snapshot(fixture)
        let stream = try fixture.keyspace.snapshot(clusterID: 1)
        let begun = try #require(try stream.next()) + #require(try stream.next())
        while try fixture.keyspace.packStep() {}
        #expect(try begun + frames(stream) == expected)
    }

    @Test func aCompactionRemovesPackedChunksAndThoseOfAPreparedBatch() throws {
        let fixture = try filled()
        for _ in 0..<4 { try fixture.keyspace.packStep() }
        _ = try fixture.compact(fixture.keyspace.revision).get()
        while try fixture.keyspace.compactStep() {}
        while try fixture.keyspace.packStep() {}
        try ScrubberTests.scrub(fixture.keyspace)
        fixture.keyspace.stop()
        let findings = try KeyspaceScan(directory: fixture.path).verify()
        #expect(findings.isSound && findings.records == 150)
    }

    @Test func aRestorePacksAsItLoads() throws {
        let fixture = try filled()
        let (path, expected) = (fixture.directory.path + "/snapshot", try snapshot(fixture))
        let bytes = fixture.keyspace.fileUsage().bytesInUse
        try SnapshotFile.save(fixture.keyspace.snapshot(clusterID: 1), to: path)
        fixture.keyspace.stop()
        var options = fixture.options
        options.packing.stepBytes = PackingRules().stepBytes
        try SnapshotFile.restore(path, into: fixture.path, replacing: true, options: options)
        try fixture.reopen()
        #expect(fixture.keyspace.fileUsage().bytesInUse < bytes / 5)
        #expect(try snapshot(fixture) == expected)
        try ScrubberTests.scrub(fixture.keyspace)
    }

    @Test(arguments: UInt64(0)..<8)
    func aFlippedBitInAPackedChunkIsAnErrorAndIsRepairedFromASnapshot(seed: UInt64) throws {
        let fixture = try filled()
        let copy = fixture.directory.path + "/copy.snapshot"
        try SnapshotFile.save(fixture.keyspace.snapshot(clusterID: 1), to: copy)
        let all = fixture.keyspace.range(RangeRequest(.all))
        while try fixture.keyspace.packStep() {}
        fixture.keyspace.stop()
        var random = SeededRandom(seed: seed)
        let packed = try nodes("packed", fixture)
        let node = packed[random.below(packed.count)]
        var bytes = try fixture.directory.read("keyspace/data.mdb")
        let entry = node.key + node.value
        let (place, bit) = (16 + random.below(node.value.count), UInt8(1 << random.below(8)))
        let page = Int(node.page) * 4096
        let start = try #require((page..<page + 4096).first { bytes[$0...].starts(with: entry) })
        bytes[start + place] ^= bit
        try fixture.directory.write("keyspace/data.mdb", bytes)
        try fixture.reopen()
        let revision = Int64(node.key[6]) << 8 | Int64(node.key[7])
        #expect(throws: StoreError.self) { try fixture.text(.all, at: revision) }
        #expect(fixture.keyspace.damage?.message.contains("revision \(revision).0") == true)
        #expect(throws: KeyspaceError.self) { try snapshot(fixture) }
        #expect(throws: KeyspaceError.self) { try ScrubberTests.scrub(fixture.keyspace) }
        fixture.keyspace.stop()
        let scan = try KeyspaceScan(directory: fixture.path)
        let findings = try scan.verify()
        #expect(findings.lost.map(\.revision) == [revision])
        let repaired = fixture.directory.path + "/repaired.snapshot"
        let salvage = try scan.salvage(
            findings, elsewhere: [copy], clusterID: 1, createdMilliseconds: 0, to: repaired)
        #expect(salvage.lost.isEmpty)
        try SnapshotFile.restore(repaired, into: fixture.directory.path + "/repaired")
        let keyspace = try Keyspace.open(directory: fixture.directory.path + "/repaired")
        defer { keyspace.stop() }
        #expect(keyspace.range(RangeRequest(.all)) == all)
    }
}
