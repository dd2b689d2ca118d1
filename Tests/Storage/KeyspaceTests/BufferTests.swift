import Basics
import Host
import Keyspace
import TestSupport
import Testing

/// What waits in memory, and what the file has.
@Suite struct BufferTests {
    private func buffered(_ adjust: (inout Keyspace.Options) -> Void = { _ in }) throws -> Fixture {
        try Fixture {
            $0.buffer.defersCommits = true
            adjust(&$0)
        }
    }

    private func fill(_ fixture: Fixture, keys: Int, lease: Int64 = 0) throws {
        for page in stride(from: 0, to: keys, by: 100) {
            let puts = (page..<page + 100).map { Operation.put("k\(1000 + $0)", "v", lease: lease) }
            try fixture.transaction(TransactionRequest(success: puts))
        }
    }

    private static let deleteAll = TransactionRequest(success: [
        .deleteRange(DeleteRangeRequest(.prefix("k")))
    ])

    @Test func `The file has what was committed, and readers see the rest too`() throws {
        let fixture = try buffered()
        let before = try fixture.directory.read("keyspace/data.mdb")
        try fixture.put("a", "1")
        #expect(try fixture.directory.read("keyspace/data.mdb") == before)
        #expect(fixture.keyspace.beginCommit())
        try fixture.put("b", "2")
        #expect(try fixture.text(.all) == ["a=1", "b=2"])
        #expect(fixture.keyspace.committedState?.appliedIndex == 0)
        try fixture.keyspace.finishCommit()
        #expect(try fixture.text(.all) == ["a=1", "b=2"])
        #expect(fixture.keyspace.committedState?.appliedIndex == 1)
        try fixture.reopen()
        #expect(try fixture.text(.all) == ["a=1"])
        #expect(!fixture.keyspace.beginCommit())
    }

    @Test func `A writer that nobody commits for keeps the buffer bounded`() throws {
        let fixture = try buffered { $0.buffer.commitBytes = 100_000 }
        for number in 0..<300 {
            try fixture.put("k\(number)", String(repeating: "v", count: 5_000))
            if number == 30 { #expect(fixture.keyspace.beginCommit()) }
            let load = fixture.keyspace.bufferLoad
            #expect(max(load.bytes, load.committingBytes) < 230_000)
        }
        #expect(try fixture.text(.all).count == 300)
    }

    @Test func `Buffered values count as in use`() throws {
        let fixture = try buffered()
        let empty = fixture.keyspace.fileUsage().bytesInUse
        try fixture.put("a", String(repeating: "v", count: 1_000_000))
        let early = fixture.keyspace.fileUsage().bytesInUse - empty
        try fixture.keyspace.sync()
        let late = fixture.keyspace.fileUsage().bytesInUse - empty
        #expect((late * 9 / 10...late).contains(early))
    }

    @Test func `A physical compaction ends when the file has it`() throws {
        let fixture = try buffered()
        try fixture.put("a", "1")
        let revision = try fixture.put("a", "2")
        let isRemoved = Locked(false)
        _ = try fixture.compact(revision)
        fixture.keyspace.whenRemoved(to: revision) { _ in isRemoved.withLock { $0 = true } }
        while try fixture.keyspace.compactStep() {}
        #expect(!isRemoved.withLock { $0 } && fixture.keyspace.bufferLoad.isPressing)
        try fixture.keyspace.sync()
        #expect(isRemoved.withLock { $0 } && !fixture.keyspace.bufferLoad.isPressing)
    }

    @Test func `Reads that keep stepping over deleted keys call for a commit`() throws {
        let fixture = try buffered()
        try fill(fixture, keys: 3000)
        try fixture.transaction(Self.deleteAll)
        #expect(!fixture.keyspace.bufferLoad.isPressing)
        for _ in 0..<400 { #expect(try fixture.text(.prefix("k")) == []) }
        #expect(fixture.keyspace.bufferLoad.isPressing)
    }

    @Test func `A commit that does not fit can be tried again, and loses nothing`() throws {
        let fixture = try buffered { $0.mapBytes = 1 << 20 }
        try fixture.put("a", String(repeating: "v", count: 1_400_000))
        for _ in 0..<2 {
            let error = #expect(throws: KeyspaceError.self) { try fixture.keyspace.sync() }
            #expect(error?.code == .noSpace)
            #expect(try fixture.text(.all).map(\.count) == [1_400_002])
        }
        #expect(try KeyspaceAudit.run(directory: fixture.path) == .whole)
    }

    @Test(arguments: [false, true])
    func `A change in pieces is seen whole, and a crash within it takes it back`(isByLease: Bool)
        throws
    {
        let fixture = try buffered {
            ($0.buffer.changeBytesMax, $0.deletedKeysPerPage) = (60_000, 50)
        }
        try fixture.apply(.leaseGrant(id: 1, ttlSeconds: 9))
        try fill(fixture, keys: 2000, lease: 1)
        try fixture.keyspace.sync()
        let committed = fixture.keyspace.hash
        try fixture.put("later", "1")
        let before = try fixture.text(.all)
        var images: Set<Bytes> = []
        let pulse = Pulse {
            guard (try? UnfinishedChange.exists(in: fixture.path)) == true,
                images.insert((try? fixture.directory.read("keyspace/data.mdb")) ?? []).inserted
            else { return }
            #expect((try? fixture.text(.all)) == before)
        }
        let command: Command = isByLease ? .leaseRevoke(id: 1) : .transaction(Self.deleteAll)
        let entry = AppliedEntry(
            index: fixture.keyspace.appliedIndex + 1, term: 1, command: command)
        _ = try fixture.keyspace.apply([entry], pulse: pulse)
        #expect(try fixture.text(.all) == ["later=1"] && images.count > 3)
        try fixture.reopen()
        #expect(try fixture.text(.all) == ["later=1"])
        for image in images {
            fixture.keyspace.stop()
            try fixture.directory.write("keyspace/data.mdb", image)
            #expect(throws: KeyspaceError.self) { try KeyspaceAudit.run(directory: fixture.path) }
            try fixture.reopen()
            #expect(fixture.keyspace.hash == committed)
            #expect(try KeyspaceAudit.run(directory: fixture.path) == .whole)
        }
    }

    @Test func `A change in pieces that fails leaves the state before it`() throws {
        let fixture = try buffered { ($0.buffer.changeBytesMax, $0.mapBytes) = (50_000, 1 << 20) }
        try fixture.put("a", "1")
        try fixture.keyspace.sync()
        let value = String(repeating: "v", count: 100_000)
        let batch = (UInt64(2)..<30).map {
            AppliedEntry(
                index: $0, term: 1,
                command: .transaction(TransactionRequest(success: [.put("k\($0)", value)])))
        }
        for _ in 0..<2 {
            let error = #expect(throws: KeyspaceError.self) { try fixture.keyspace.apply(batch) }
            #expect(error?.code == .noSpace)
            #expect(try fixture.text(.all) == ["a=1"])
        }
        try fixture.reopen()
        try fixture.put("b", "2")
        #expect(try fixture.text(.all) == ["a=1", "b=2"])
    }

    /// Each transaction gives all keys the same value, so a mixed state shows at once.
    @Test(arguments: [false, true])
    func `Readers beside the writer and its commits see whole states`(isInPieces: Bool) throws {
        let fixture = try buffered { if isInPieces { $0.buffer.changeBytesMax = 0 } }
        let (keyspace, isDone, faults) = (fixture.keyspace, Locked(false), Locked([String]()))
        var threads = (0..<3).map { _ in
            OSThread.start("reader") {
                var newest: Int64 = 0
                while !isDone.withLock({ $0 }) {
                    let found = try? keyspace.range(RangeRequest(.all)).get()
                    let revision = found?.revision ?? 0
                    let wanted = revision == 1 ? [] : Array(repeating: revision, count: 20)
                    if revision < max(1, newest) || found?.keyValues.map(\.modRevision) != wanted {
                        faults.withLock { $0.append("revision \(revision) after \(newest)") }
                    }
                    newest = revision
                }
            }
        }
        threads.append(
            OSThread.start("commit") { while !isDone.withLock({ $0 }) { try? keyspace.sync() } })
        let request = TransactionRequest(success: (0..<20).map { .put("k\($0)", "v") })
        for index in stride(from: UInt64(1), to: 600, by: 2) {
            let batch = [index, index + 1].map {
                AppliedEntry(index: $0, term: 1, command: .transaction(request))
            }
            #expect(throws: Never.self) { try keyspace.apply(batch) }
        }
        isDone.withLock { $0 = true }
        for thread in threads { thread.join() }
        #expect(faults.withLock { $0 } == [] && keyspace.revision == 601)
    }

    @Test func `The note names the applied entry, and a copy is known as one`() throws {
        let fixture = try buffered()
        #expect(try AppliedNote.read(directory: fixture.path) == nil)
        try fixture.keyspace.beginNotingApplied()
        for _ in 0..<3 { try fixture.put("a", "1") }
        let note = try #require(try AppliedNote.read(directory: fixture.path))
        #expect((note.index, note.term, note.isOriginal) == (3, 1, true))
        var bytes = try fixture.directory.read("keyspace/applied")
        try fixture.directory.write("applied", bytes)
        let copy = try #require(try AppliedNote.read(directory: fixture.directory.path))
        #expect((copy.index, copy.isOriginal) == (3, false))
        bytes[0] ^= 1
        try fixture.directory.write("applied", bytes)
        #expect(try AppliedNote.read(directory: fixture.directory.path) == nil)
    }
}
