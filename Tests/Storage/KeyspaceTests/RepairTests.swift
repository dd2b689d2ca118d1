import Basics
import Keyspace
import KeyspaceInspection
import TestSupport
import Testing

/// What is left of a damaged snapshot file is a state like any other: it can be scrubbed, written
/// to and compacted.
@Suite struct RepairTests {
    private let fixture: Fixture
    private var path: String { fixture.directory.path }

    init() throws {
        fixture = try Fixture()
        try fixture.apply(.leaseGrant(id: 4, ttlSeconds: 50))
    }

    /// The frames of a snapshot file as it would be now, and what its chunks hold.
    private func snapshot() throws -> (fields: Bytes, frames: [Bytes], chunks: [Bytes]) {
        let stream = try fixture.keyspace.snapshot(clusterID: 5)
        var frames: [Bytes] = []
        while let frame = try stream.next() { frames.append(frame) }
        try fixture.directory.write("whole", frames.flatMap(\.self))
        let reader = try ChunkedReader(path + "/whole", Self.kind)
        var chunks: [Bytes] = []
        for _ in 0..<(frames.count - 2) { chunks.append(try #require(try reader.next())) }
        return (reader.fields, frames, chunks)
    }

    private static let kind = ChunkedFile(
        magic: "MRTLSNAP", versions: 4...4, name: "a snapshot", hashesChecksumsFrom: 4)

    /// What a repair makes of a file, restored.
    private func repaired(_ file: Bytes) throws -> (salvage: Salvage, keyspace: Keyspace) {
        try fixture.directory.write("damaged", file)
        let (_, salvage) = try SnapshotSurvey.salvage(
            path + "/damaged", createdMilliseconds: 1, to: path + "/saved")
        try SnapshotFile.restore(path + "/saved", into: path + "/repaired")
        return (salvage, try Keyspace.open(directory: path + "/repaired"))
    }

    private func apply(_ commands: [Command], to keyspace: Keyspace) throws {
        let index = keyspace.appliedIndex + 1
        _ = try keyspace.apply(
            commands.enumerated().map { offset, command in
                AppliedEntry(index: index + UInt64(offset), term: 1, command: command)
            })
    }

    /// Leases are the last chunk.
    @Test func `Keys whose lease is cut off stay, on no lease`() throws {
        try fixture.put("free", "1")
        try fixture.put("leased", "1", lease: 4)
        let (salvage, keyspace) = try repaired(snapshot().frames.dropLast(2).flatMap(\.self))
        defer { keyspace.stop() }
        #expect(salvage.lostLeases.map(\.id) == [4] && salvage.lostLeases[0].keys == 1)
        #expect(salvage.lost.isEmpty && salvage.records == 2)
        try ScrubberTests.scrub(keyspace)
        let found = try keyspace.range(RangeRequest(.all)).get().keyValues
        #expect(found.map(\.key) == [Bytes("free".utf8), Bytes("leased".utf8)])
        #expect(found.map(\.lease) == [0, 0])
        // Another lease of the same id takes the key along.
        let put = TransactionRequest(success: [.put("leased", "2", lease: 4)])
        try apply([.leaseGrant(id: 4, ttlSeconds: 9), .transaction(put)], to: keyspace)
        try ScrubberTests.scrub(keyspace)
        try apply([.leaseRevoke(id: 4)], to: keyspace)
        #expect(try keyspace.range(RangeRequest(.all)).get().count == 1)
        try ScrubberTests.scrub(keyspace)
    }

    /// Such a file would end every replica that begins with it.
    @Test func `A key on a lease that is not there is refused, and can be repaired`() throws {
        try fixture.put("leased", "1", lease: 4)
        var (fields, _, chunks) = try snapshot()
        // The state record stands behind 25 bytes: no hash, as in files that were repaired.
        fields.replaceSubrange(93..<101, with: Bytes(repeating: 0, count: 8))
        let checksum = CRC32C.checksum(fields[29..<109])
        for byte in 0..<4 { fields[25 + byte] = UInt8(truncatingIfNeeded: checksum >> (8 * byte)) }
        var writer = ChunkedWriter(Self.kind)
        let file = try writer.header(fields) + writer.chunk(chunks[0], entries: 1)
        try fixture.directory.write("refused", file + writer.trailer())
        let error = #expect(throws: KeyspaceError.self) {
            try SnapshotFile.restore(path + "/refused", into: path + "/none")
        }
        #expect(error?.message.hasSuffix("leased is on lease 4, which is not there") == true)
        let (salvage, keyspace) = try repaired(fixture.directory.read("refused"))
        defer { keyspace.stop() }
        #expect(salvage.lostLeases.map(\.id) == [4] && salvage.lostLeases[0].keys == 1)
        #expect(salvage.entriesLost == 0)
        try ScrubberTests.scrub(keyspace)
    }

    /// A compaction takes a deletion away, and the put that it says it deleted: with that one lost,
    /// an older one would be left.
    @Test func `What stood before a lost change never comes back`() throws {
        var random = SeededRandom(seed: 4)
        func fill(_ name: String) throws {
            for number in 0..<40 {
                let value = (0..<2_000).map { _ in "\(random.below(10_000))" }.joined()
                try fixture.put("\(name)\(number)", value)
            }
        }
        try fixture.put("gone", "the first value")
        try fill("a")
        try fixture.put("gone", "the second value")
        try fill("b")
        try fixture.delete("gone")
        try fill("c")
        var (_, frames, chunks) = try snapshot()
        let place = try #require(chunks.firstIndex { $0.contains(Bytes("second value".utf8)) })
        try #require(!chunks[place].contains(Bytes("first value".utf8)))
        frames.remove(at: place + 1)
        let (salvage, keyspace) = try repaired(frames.flatMap(\.self))
        defer { keyspace.stop() }
        #expect(salvage.lost.contains { $0.key == Bytes("gone".utf8) })
        let put = TransactionRequest(success: [.put("d", "1")])
        try apply([.transaction(put), .compact(keyspace.revision + 1)], to: keyspace)
        while try keyspace.compactStep(records: 100) {}
        try ScrubberTests.scrub(keyspace)
        #expect(try keyspace.range(RangeRequest(.key("gone"))).get().count == 0)
        #expect(try keyspace.range(RangeRequest(.prefix("c"))).get().count == 40)
    }
}
