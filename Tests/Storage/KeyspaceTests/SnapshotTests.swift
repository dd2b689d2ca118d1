import Basics
import Disks
import Glibc
import Keyspace
import KeyspaceInspection
import TestSupport
import Testing

@Suite struct SnapshotTests {
    let fixture: Fixture
    let file: String

    init() throws {
        fixture = try Fixture()
        file = fixture.directory.path + "/s"
        try fixture.apply(.membership([9, 8]))
        try fixture.apply(.leaseGrant(id: 4, ttlSeconds: 50))
        for number in 0..<30 {
            try fixture.put("k\(number % 7)", String(repeating: "v\(number)", count: 400))
        }
        try fixture.put("leased", "1", lease: 4)
        _ = try fixture.compact(20)
    }

    @Test func aRestoredKeyspaceIsTheSame() throws {
        let header = try SnapshotFile.save(fixture.keyspace.snapshot(clusterID: 5), to: file)
        #expect(header.clusterID == 5)
        #expect(header.membership == [9, 8])
        #expect(header.index == fixture.keyspace.appliedIndex)
        // What comes later is not in it.
        let after = try fixture.put("later", "1")
        #expect(try SnapshotFile.verify(file) == header)
        let target = fixture.directory.path + "/restored"
        #expect(try SnapshotFile.restore(file, into: target) == header)
        #expect(try KeyspaceMark.read(directory: target) == .running)
        let restored = try Keyspace.open(directory: target)
        defer { restored.stop() }
        #expect(restored.revision == after - 1)
        for revision in Int64(20)...(after - 1) {
            let request = RangeRequest(.all, revision: revision)
            var expected = try fixture.keyspace.range(request).get()
            expected.revision -= 1
            #expect(try restored.range(request).get() == expected)
        }
        #expect(try restored.lease(4, keys: true).get().keys == [Bytes("leased".utf8)])
        #expect(try restored.meta(Keyspace.membershipName) == [9, 8])
    }

    /// Chunks of what does not compress are stored as they are.
    @Test func valuesThatDoNotCompressComeBack() throws {
        var random = SeededRandom(seed: 3)
        let values = (0..<40).map { _ in (0..<2_000).map { _ in UInt8(random.below(256)) } }
        for (number, value) in values.enumerated() {
            let put = PutRequest(key: Bytes("r\(number)".utf8), value: value)
            try fixture.transaction(TransactionRequest(success: [.put(put)]))
        }
        try SnapshotFile.save(fixture.keyspace.snapshot(clusterID: 5), to: file)
        #expect(try fixture.directory.read("s").count > 40 * 2_000)
        let target = fixture.directory.path + "/restored"
        try SnapshotFile.restore(file, into: target)
        let restored = try Keyspace.open(directory: target)
        defer { restored.stop() }
        for (number, value) in values.enumerated() {
            let found = try restored.range(RangeRequest(.key("r\(number)"))).get()
            #expect(found.keyValues.map(\.value) == [value])
        }
    }

    @Test func truncatedAndAlteredFilesAreRefusedBeforeAnythingIsWritten() throws {
        try SnapshotFile.save(fixture.keyspace.snapshot(clusterID: 5), to: file)
        let whole = try fixture.directory.read("s")
        var random = SeededRandom(seed: 1)
        func refuses(_ bytes: Bytes, _ what: String) throws {
            try fixture.directory.write("bad", bytes)
            let target = fixture.directory.path + "/restored"
            let error = #expect(throws: KeyspaceError.self, "\(what)") {
                try SnapshotFile.restore(fixture.directory.path + "/bad", into: target)
            }
            #expect(error?.message.contains("/bad") == true || error?.code == .corrupt)
            #expect(TemporaryDirectory.entries(fixture.directory.path) == ["bad", "keyspace", "s"])
        }
        for count in [0, 5, 16, 40, 100, whole.count - 29, whole.count - 1] {
            try refuses(Bytes(whole[..<count]), "cut to \(count)")
        }
        try refuses(whole + [0], "one byte more")
        for _ in 0..<300 {
            var bytes = whole
            let at = random.below(bytes.count)
            bytes[at] ^= 1 << UInt8(random.below(8))
            try refuses(bytes, "bit at \(at)")
        }
    }

    @Test func `A file that would take what is left to others is given up`() throws {
        let stream = try fixture.keyspace.snapshot(clusterID: 5)
        let host = TemporaryDirectory()
        try host.makeDirectory("node")
        var node = NodeDisks(directory: host.path + "/node")
        node.node.bytes = [Threshold(amount: .max)]
        try node.save()
        let room = try DiskClaim(.backup, in: host.path, host: host.path)
        defer { host.remove() }
        let error = #expect(throws: KeyspaceError.self) {
            try SnapshotFile.save(stream, to: file, room: room)
        }
        #expect(error?.code == .noSpace)
        #expect(error?.message.contains(host.path) == true)
        for path in [file, file + ".1.new"] { #expect(unsafe access(path, F_OK) != 0) }
    }

    /// A replica's own snapshot and one for a follower may be of the same entry.
    @Test func `A file that is written twice at once is whole from the first end on`() throws {
        let first = try fixture.keyspace.snapshot(clusterID: 5)
        let second = try fixture.keyspace.snapshot(clusterID: 5)
        var frames = 0
        try ChunkedFile.save(file) { () throws(KeyspaceError) in
            frames += 1
            if frames == 2 {
                try SnapshotFile.save(second, to: file)
                try SnapshotFile.verify(file)
            }
            if frames > 2 { try SnapshotFile.verify(file) }
            return try first.next()
        }
        #expect(frames > 3)
        #expect(try SnapshotFile.verify(file) == first.header)
        #expect(TemporaryDirectory.entries(fixture.directory.path) == ["keyspace", "s"])
    }

    /// What a killed process left half written is nobody's, and in nobody's way.
    @Test func `What is left of a write does not hold up the next one`() throws {
        try fixture.directory.write("s.1.new", [1, 2, 3])
        try SnapshotFile.save(fixture.keyspace.snapshot(clusterID: 5), to: file)
        try SnapshotFile.verify(file)
        #expect(
            TemporaryDirectory.entries(fixture.directory.path) == ["keyspace", "s", "s.1.new"])
    }

    @Test func aDirectoryThatIsNotEmptyIsRefused() throws {
        try SnapshotFile.save(fixture.keyspace.snapshot(clusterID: 5), to: file)
        let error = #expect(throws: KeyspaceError.self) {
            try SnapshotFile.restore(file, into: fixture.path)
        }
        #expect(error?.code == .notEmpty)
    }
}

@Suite struct DirectoryTests {
    @Test func aChangedRecordIsDetectedAndNeverReturned() throws {
        let fixture = try Fixture()
        let marker = String(repeating: "needle-in-the-page", count: 200)
        try fixture.put("a", marker)
        try fixture.put("b", "fine")
        fixture.keyspace.stop()
        var bytes = try fixture.directory.read("keyspace/data.mdb")
        let needle = Bytes("needle-in-the-page".utf8)
        // Older copies of the page may lie about too.
        let places = (0..<(bytes.count - needle.count)).filter {
            bytes[$0] == needle[0] && bytes[$0...].starts(with: needle)
        }
        #expect(!places.isEmpty)
        for place in places { bytes[place + 3] ^= 4 }
        try fixture.directory.write("keyspace/data.mdb", bytes)
        try fixture.reopen()
        let result = fixture.keyspace.range(RangeRequest(.key("a")))
        guard case .failure(let error) = result else {
            Issue.record("damaged data was returned")
            return
        }
        #expect(error.code == .unavailable)
        #expect(error.message.contains("table records, revision 2.0, chunk 0"))
        #expect(fixture.keyspace.damage?.place?.table == "records")
        #expect(try fixture.text(.key("b")) == ["b=fine"])
        let listener = Listener(
            fixture.keyspace.watch(WatchRequest(.all, startRevision: 2)))
        listener.pull()
        #expect(listener.text.contains("replica is damaged"))
        // Damage does not spread into snapshots either.
        #expect(throws: KeyspaceError.self) {
            try SnapshotFile.save(
                fixture.keyspace.snapshot(clusterID: 1), to: fixture.directory.path + "/s")
        }
    }

    @Test func whatAKilledProcessLeavesHoldsEveryAppliedBatch() throws {
        let fixture = try Fixture()
        try fixture.directory.makeDirectory("copy")
        for number in 1...20 {
            try fixture.put("k\(number % 3)", String(repeating: "\(number)", count: 3000))
            // Nothing was synced or closed: the page cache is all there is.
            try fixture.directory.write(
                "copy/data.mdb", fixture.directory.read("keyspace/data.mdb"))
            let copy = try Keyspace.open(directory: fixture.directory.path + "/copy")
            defer { copy.stop() }
            #expect(copy.state == fixture.keyspace.state)
            #expect(
                copy.range(RangeRequest(.all)) == fixture.keyspace.range(RangeRequest(.all)))
        }
    }

    @Test func anInspectorReadsBesideTheWriter() throws {
        let fixture = try Fixture()
        for number in 0..<500 { try fixture.put("k/\(number % 100)", "\(number)") }
        try fixture.delete("k/7")
        let writer = fixture.keyspace
        let inspector = try inspector(fixture)
        let summary = try inspector.summary()
        #expect(summary.state == writer.state)
        #expect(summary.keys == 99)
        var records: [Int64] = []
        try inspector.records { records.append($0.revision) }
        #expect(records == Array(2...502))
        var keys: [KeyspaceInspector.Change] = []
        try inspector.keys(.prefix("k/")) { keys.append($0) }
        #expect(keys.count == 99)
        var rest: [Bytes] = []
        try inspector.keys(.prefix("k/"), after: keys[50]) { rest.append($0.key) }
        #expect(rest == keys[51...].map(\.key))
        var changes: [KeyspaceInspector.Change] = []
        try inspector.changes(.key("k/7")) { changes.append($0) }
        #expect(changes.map { $0.isDelete ? -1 : $0.version } == [1, 2, 3, 4, 5, -1])
        var last: [Int64] = []
        try inspector.changes(.key("k/7"), after: changes[3]) { last.append($0.revision) }
        #expect(last == changes[4...].map(\.revision))
        let old = try inspector.get(Bytes("k/7".utf8), revision: 200).get()
        #expect(old?.value == Bytes("107".utf8))
    }

    /// Another process would open the file in place; in this one a copy has to do.
    private func inspector(_ fixture: Fixture) throws -> KeyspaceInspector {
        try fixture.directory.makeDirectory("copy")
        try fixture.directory.write(
            "copy/data.mdb", fixture.directory.read("keyspace/data.mdb"))
        return try KeyspaceInspector(directory: fixture.directory.path + "/copy")
    }

    /// Long keys with the same beginning stand in the order of their hashes.
    @Test func changesOfLongKeysGoOnBehindTheLast() throws {
        let fixture = try Fixture()
        for number in 0..<5 { try fixture.put(String(repeating: "x", count: 500 + number), "1") }
        let inspector = try inspector(fixture)
        var all: [Int64] = []
        var last: KeyspaceInspector.Change?
        repeat {
            var next: KeyspaceInspector.Change?
            try inspector.changes(.all, after: last) { if next == nil { next = $0 } }
            last = next
            if let next { all.append(next.revision) }
        } while last != nil && all.count < 10
        #expect(all.sorted() == Array(2...6))
    }

    @Test func compactionGivesPagesBack() throws {
        let fixture = try Fixture()
        for round in 0..<20 {
            for _ in 0..<50 { try fixture.put("hot", String(repeating: "x", count: 1500)) }
            _ = try fixture.compact(fixture.keyspace.revision)
            while try fixture.keyspace.compactStep(records: 20) {}
            #expect(fixture.keyspace.fileUsage().bytesInUse < 200_000, "round \(round)")
        }
        #expect(fixture.keyspace.fileUsage().bytes < 1_000_000)
    }

    /// Reading it, and syncing what its frames are written to, may take long on a busy machine.
    @Test func `A snapshot that is read keeps no pages from the writer`() throws {
        let fixture = try Fixture()
        for number in 0..<2_000 {
            try fixture.put("k\(number)", String(repeating: "v", count: 500))
        }
        let stream = try fixture.keyspace.snapshot(clusterID: 5)
        let before = fixture.keyspace.fileUsage().bytes
        for _ in 0..<3 {
            #expect(try stream.next() != nil)
            for _ in 0..<200 { try fixture.put("k1", "x") }
        }
        while try stream.next() != nil {}
        #expect(try stream.next() == nil)
        for _ in 0..<200 { try fixture.put("k1", "x") }
        // One page for each put would be twice as much.
        #expect(fixture.keyspace.fileUsage().bytes < before + 400 * 4096)
        withExtendedLifetime(stream) {}
    }

    @Test func `A snapshot is of its beginning, whatever changes while it is read`() throws {
        let fixture = try Fixture()
        for id in Int64(1)...3 { try fixture.apply(.leaseGrant(id: id, ttlSeconds: 50)) }
        for number in 0..<2_000 {
            try fixture.put("k\(number % 1_500)", String(repeating: "\(number)", count: 200))
        }
        let revision = try fixture.put("leased", "1", lease: 2)
        _ = try fixture.compact(800)
        let all = RangeRequest(.all, revision: revision)
        let expected = try fixture.keyspace.range(all).get()
        let older = try fixture.keyspace.range(RangeRequest(.all, revision: 900)).get()

        let stream = try fixture.keyspace.snapshot(clusterID: 5)
        var file = Bytes()
        var number = 0
        while let frame = try stream.next() {
            file += frame
            number += 1
            for key in 0..<50 { try fixture.put("k\(key * number)", "later") }
            if number == 2 {
                try fixture.apply(.leaseRevoke(id: 2))
                try fixture.apply(.leaseGrant(id: 9, ttlSeconds: 50))
                _ = try fixture.compact(fixture.keyspace.revision)
            }
            #expect(try !fixture.keyspace.compactStep(records: 10_000))
        }
        #expect(number > 3)
        // What waited for the snapshot goes now.
        while try fixture.keyspace.compactStep(records: 10_000) {}
        #expect(fixture.keyspace.fileUsage().bytesInUse < 2_000_000)

        try fixture.directory.write("s", file)
        let target = fixture.directory.path + "/restored"
        try SnapshotFile.restore(fixture.directory.path + "/s", into: target)
        let restored = try Keyspace.open(directory: target)
        defer { restored.stop() }
        #expect(restored.revision == revision)
        #expect(try restored.range(all).get() == expected)
        #expect(
            try restored.range(RangeRequest(.all, revision: 900)).get().keyValues == older.keyValues
        )
        #expect(try restored.leases().get().map(\.id) == [1, 2, 3])
        #expect(try restored.lease(2, keys: true).get().keys == [Bytes("leased".utf8)])
    }

    @Test(arguments: [false, true])
    func `A snapshot for older peers has format 3, and the same content`(isOlder: Bool) throws {
        let fixture = try Fixture()
        for number in 0..<9 { try fixture.put("k\(number)", String(repeating: "v", count: 99_000)) }
        let (hash, file) = (fixture.keyspace.hash, fixture.directory.path + "/snapshot")
        fixture.keyspace.hasOlderPeers.withLock { $0 = isOlder }
        try SnapshotFile.save(fixture.keyspace.snapshot(clusterID: 1), to: file)
        let bytes = try fixture.directory.read("snapshot")
        let wholeHash = bytes.dropLast(29).reduce(0xcbf2_9ce4_8422_2325 as UInt64) {
            ($0 ^ UInt64($1)) &* 0x100_0000_01b3
        }
        #expect(bytes[8] == (isOlder ? 3 : 4))
        #expect(try (SnapshotFile.status(file).hash == wholeHash) == isOlder)
        fixture.keyspace.stop()
        try SnapshotFile.restore(file, into: fixture.path, replacing: true)
        try fixture.reopen()
        #expect(fixture.keyspace.hash == hash)
    }

    @Test func metaBlobsAreKept() throws {
        let fixture = try Fixture()
        try fixture.keyspace.setMeta("member", [1, 2])
        try fixture.keyspace.setMeta("gone", [1])
        try fixture.keyspace.setMeta("gone", nil)
        try fixture.reopen()
        #expect(try fixture.keyspace.meta("member") == [1, 2])
        #expect(try fixture.keyspace.meta("gone") == nil)
    }
}

@Suite struct CommandTests {
    @Test func aStampChangesNothingButTheTime() throws {
        let command = Command.leaseGrant(id: 7, ttlSeconds: 60)
        var payload = command.encode()
        #expect(Command.milliseconds(of: payload) == 0)
        Command.stamp(&payload, milliseconds: 0x0102_0304_0506_0708)
        #expect(Command.milliseconds(of: payload) == 0x0102_0304_0506_0708)
        #expect(try Command(decoding: payload) == command)
        var empty: Bytes = []
        Command.stamp(&empty, milliseconds: 5)
        #expect(empty.isEmpty && Command.milliseconds(of: empty) == 0)
    }

    @Test func garbageIsRefusedAndNeverCrashes() throws {
        var operations = RandomOperations(random: SeededRandom(seed: 5))
        let model = Model()
        for _ in 0..<2000 {
            var bytes = operations.command(model).encode()
            if bytes.isEmpty { continue }
            if operations.random.chance(1, in: 2) {
                bytes.removeLast(1 + operations.random.below(bytes.count))
            } else {
                bytes[operations.random.below(bytes.count)] ^= UInt8(operations.random.below(256))
            }
            if let decoded = try? Command(decoding: bytes) {
                #expect(try Command(decoding: decoded.encode()) == decoded)
            }
        }
        let error = #expect(throws: DecodingFailure.self) { try Command(decoding: [4, 1]) }
        #expect(error?.description == "command version at byte 1: 4 is not known")
    }

    /// LMDB frees the reader slots of its process when it closes a file, also of one that was
    /// opened anew meanwhile.
    @Test func `A stream ends with its keyspace, and readers of the file opened anew keep theirs`()
        throws
    {
        let fixture = try Fixture()
        for number in 0..<2_000 {
            try fixture.put("k\(number)", String(repeating: "v", count: 500))
        }
        var stream: SnapshotStream? = try fixture.keyspace.snapshot(clusterID: 5)
        #expect(try stream?.next() != nil)
        #expect(try stream?.next() != nil)
        try fixture.reopen()
        #expect(try fixture.keyspace.range(RangeRequest(.key("k7"))).get().count == 1)
        let failure = #expect(throws: KeyspaceError.self) { try stream?.next() }
        #expect(failure?.code == .closed)
        stream = nil
        #expect(try fixture.keyspace.range(RangeRequest(.key("k7"))).get().count == 1)
        fixture.keyspace.stop()
        let late = #expect(throws: KeyspaceError.self) {
            try fixture.keyspace.snapshot(clusterID: 5)
        }
        #expect(late?.code == .closed)
    }
}
