import Basics
import Keyspace
import KeyspaceInspection
import LMDB
import TestSupport
import Testing

/// Files that earlier formats wrote.
@Suite struct FormatTests {
    /// Format 2 had the whole entry in `history`, as `current` has it.
    @Test func historyOfFormat2IsReadAndGoesOn() throws {
        let fixture = try Fixture()
        let keys = ["a", "b", "c"]
        let first = try fixture.put("a", "1")
        try fixture.put("b", "2")
        try fixture.put("c", "3")
        fixture.keyspace.stop()
        try rewrite(fixture.path, keys)
        try fixture.reopen()
        for key in keys { try fixture.put(key, key + key) }
        try fixture.delete("b")
        #expect(try fixture.text(.prefix("")) == ["a=aa", "c=cc"])
        #expect(try fixture.text(.prefix(""), at: first) == ["a=1"])
        #expect(try fixture.text(.prefix(""), at: first + 2) == ["a=1", "b=2", "c=3"])
        try scrub(fixture.keyspace)
        _ = try fixture.compact(first + 3).get()
        #expect(try fixture.text(.prefix(""), at: first + 3) == ["a=aa", "b=2", "c=3"])
        try scrub(fixture.keyspace)
        fixture.keyspace.stop()
        #expect(try formatVersion(fixture.path) == 4)
    }

    /// Before format 4 history had an entry of every change.
    @Test func historyOfEveryChangeIsReadAndGoesOn() throws {
        let fixture = try Fixture()
        let keys = ["a", "b"]
        var right: [Int64: [String]] = [:]
        for version in 1...20 {
            for key in keys { try fixture.put(key, "\(key)\(version)") }
            right[fixture.keyspace.revision] = keys.map { "\($0)=\($0)\(version)" }
            fixture.keyspace.stop()
            if version <= 13 { try rewrite(fixture.path, keys) }
            try fixture.reopen()
        }
        for (revision, texts) in right {
            #expect(try fixture.text(.prefix(""), at: revision) == texts)
        }
        try scrub(fixture.keyspace)
        for compacted in right.keys.sorted().enumerated() where compacted.offset % 5 == 3 {
            _ = try fixture.compact(compacted.element).get()
            while try fixture.keyspace.compactStep() {}
            try scrub(fixture.keyspace)
            for (revision, texts) in right where revision >= compacted.element {
                #expect(try fixture.text(.prefix(""), at: revision) == texts)
            }
        }
    }

    /// As Martlet saved it when chunks were zlib streams: `k` put twice, `long` put and deleted.
    private static let snapshotOfFormat2 = """
        4d52544c534e415002000000b80000009e9171f4f3bf65923c09d4a6a2010000010000000000000054c1ae90
        0904000000070000000000000001000000000000000500000000000000000000000000000000000000000000
        0000000000000000000000000000000000000000006dd5816b9b10b34cdab121d5ba5d521f4a0301e6eeb088
        b9cf8791e60100000001e6eeb088b9cf8791e601097265706c6963612d31093132372e302e302e31fdc00101
        16687474703a2f2f3132372e302e302e313a323437303000e4ad082b01000000006001000070000000780163
        146080002628cd906291ac7683818105ccd70092301946980a1c744e7e5e7a22918011662d33cc30abcdfbce
        cd606080580222613284accd36841b06713350af55a3f2de4e6c86c1fc02b31566098c9f6d04378c15266633
        fbd2c72f8cd000810962a3d10d0705080001f41f1ab9013daf026a010000000000000400000000000000d873
        f3f253731346660c9ed9
        """

    @Test func aSnapshotOfFormat2IsRestored() throws {
        let fixture = try Fixture()
        try fixture.directory.write("old", digits: Self.snapshotOfFormat2)
        let path = fixture.directory.path
        #expect(try SnapshotSurvey(path + "/old").damage.isEmpty)
        try SnapshotFile.restore(path + "/old", into: path + "/restored")
        let restored = try Keyspace.open(directory: path + "/restored")
        defer { restored.stop() }
        let now = try restored.range(RangeRequest(.all)).get().keyValues
        #expect(now.map(\.value) == [Bytes("2".utf8)])
        var earlier = RangeRequest(.key("long"))
        earlier.revision = 3
        #expect(
            try restored.range(earlier).get().keyValues.map(\.value)
                == [Bytes(repeating: UInt8(ascii: "a"), count: 40)])
    }

    /// Throws at the first damage.
    private func scrub(_ keyspace: Keyspace) throws {
        var scrubber = Scrubber()
        while try scrubber.step(
            keyspace, bytesMax: 1 << 20, now: { MonotonicTime(nanoseconds: 0) })
        {}
    }

    private func environment(_ path: String) throws -> Environment {
        var options = Environment.Options()
        options.mapBytes = 1 << 30
        return try Environment(path: path, options: options)
    }

    private func rewrite(_ path: String, _ keys: [String]) throws {
        let transaction = try environment(path).beginWrite()
        let current = try #require(try unsafe transaction.view.open("current"))
        let history = try #require(try unsafe transaction.view.open("history"))
        for key in keys {
            let entry = try #require(
                try unsafe Bytes(key.utf8).withUnsafeBytes { raw in
                    unsafe try transaction.view.get(raw, in: current).map { unsafe Bytes($0) }
                })
            let historyKey =
                Bytes(key.utf8) + [0] + entry[0..<8].reversed() + entry[40..<44].reversed()
            let sum = CRC32C.checksum(
                Bytes(entry[..<52]), continuing: CRC32C.checksum(historyKey))
            let value = Bytes(entry[..<52]) + littleEndian(sum)
            unsafe try put(historyKey, value, history, transaction.changes)
        }
        let meta = try #require(try unsafe transaction.view.open("meta"))
        var state = try #require(try unsafe get("state", meta, transaction.view))
        state[4] = 2
        let sum = littleEndian(CRC32C.checksum(Bytes(state[4...])))
        unsafe try put(Bytes("state".utf8), sum + state[4...], meta, transaction.changes)
        try transaction.commit()
    }

    private func formatVersion(_ path: String) throws -> UInt8 {
        let transaction = try environment(path).beginRead()
        let meta = try #require(try unsafe transaction.view.open("meta"))
        return try #require(try unsafe get("state", meta, transaction.view))[4]
    }

    private func get(
        _ key: String, _ database: Database, _ view: TransactionView
    ) throws -> Bytes? {
        try unsafe Bytes(key.utf8).withUnsafeBytes { raw in
            unsafe try view.get(raw, in: database).map { unsafe Bytes($0) }
        }
    }

    private func put(
        _ key: Bytes, _ value: Bytes, _ database: Database, _ changes: TransactionChanges
    ) throws {
        try unsafe key.withUnsafeBytes { key in
            try unsafe value.withUnsafeBytes { unsafe try changes.put(key, $0, in: database) }
        }
    }

    private func littleEndian(_ value: UInt32) -> Bytes {
        (0..<4).map { UInt8(truncatingIfNeeded: value >> (8 * $0)) }
    }
}
