import Basics
import Host
import Keyspace
import Store
import TestSupport
import Testing

@Suite struct DefragmentTests {
    /// Ten of 400 large values are left.
    private func sparse() throws -> Fixture {
        let fixture = try Fixture()
        let value = String(repeating: "v", count: 20_000)
        for number in 0..<400 { try fixture.put("k\(number)", value) }
        for number in 10..<400 { try fixture.delete("k\(number)") }
        _ = try fixture.compact(fixture.keyspace.revision)
        while try fixture.keyspace.compactStep() {}
        return fixture
    }

    @Test func `The file shrinks, and watches and snapshots go on`() throws {
        let fixture = try sparse()
        let keyspace = fixture.keyspace
        let (before, content, hash) = (keyspace.fileUsage(), try fixture.text(.all), keyspace.hash)
        let listener = Listener(keyspace.watch(WatchRequest(.prefix("new"))))
        listener.pull()
        let stream = try keyspace.snapshot(clusterID: 7)
        try keyspace.defragment(in: fixture.path + ".new")
        #expect(keyspace.fileUsage().bytes < before.bytes / 10)
        #expect(try fixture.text(.all) == content && keyspace.hash == hash)
        #expect(!Files.exists(fixture.path + ".new"))
        let revision = try fixture.put("new", "1")
        #expect(listener.text == "+new@\(revision) |\(revision)")
        #expect(try SnapshotFile.save(stream, to: fixture.path + ".snapshot").keys == 10)
        try fixture.reopen()
        #expect(try fixture.text(.all) == content + ["new=1"])
    }

    @Test func `What is applied meanwhile is as in a keyspace that is left alone`() async throws {
        let (fixture, plain) = (try sparse(), try sparse())
        let (keyspace, scratch) = (fixture.keyspace, fixture.path + ".new")
        let isDone = Locked(false)
        let task = Task.detached {
            defer { isDone.withLock { $0 = true } }
            for _ in 0..<5 { try keyspace.defragment(in: scratch) }
        }
        var random = SeededRandom(seed: 1)
        while !isDone.withLock({ $0 }) {
            let (key, choice) = ("k\(random.below(50))", random.below(20))
            for one in [fixture, plain] {
                if choice == 0 {
                    _ = try one.compact(one.keyspace.revision)
                } else if choice < 5 {
                    try one.delete(key)
                } else {
                    try one.put(key, "\(choice)")
                }
            }
            try #require(try fixture.text(.key(key)) == plain.text(.key(key)))
            await Task.yield()
        }
        try await task.value
        try fixture.reopen()
        #expect(fixture.keyspace.state == plain.keyspace.state)
        #expect(fixture.keyspace.hash == plain.keyspace.hash)
        #expect(try fixture.text(.all) == plain.text(.all))
    }

    @Test func `A failed copy leaves the file in use`() throws {
        let fixture = try sparse()
        #expect(throws: KeyspaceError.self) {
            try fixture.keyspace.defragment(in: fixture.path + "/absent/copy")
        }
        try fixture.put("new", "1")
        try fixture.reopen()
        #expect(try fixture.text(.all).count == 11)
    }
}
