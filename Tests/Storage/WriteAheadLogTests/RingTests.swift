import Basics
import Glibc
import Raft
import Testing
import WriteAheadLog

/// A log on a disk, and a ring for it.
private final class RingLog {
    let path: String = "/var/tmp/martlet-ring-\(UInt64.random(in: .min ... .max))"
    let ring: LogRing
    let log: WriteAheadLog

    /// Whether this machine has io_uring and direct writes.
    static var isSupported: Bool {
        guard LogRing() != nil, let disk = try? RingLog() else { return false }
        return (try? disk.write(entry(2))) == true
    }

    /// The log has one durable entry.
    init(writesDirectly: Bool = true, segmentBytes: UInt64 = 1 << 20) throws {
        ring = try #require(LogRing())
        try #require(unsafe mkdir(path, 0o700) == 0)
        var options = WriteAheadLog.Options()
        options.segmentBytes = segmentBytes
        options.firstReserveBytes = 1 << 16
        let files = DirectoryLogFiles(path: path, writesDirectly: writesDirectly)
        log = try WriteAheadLog.open(files, clusterID: cluster, options: options).log
        try write(entry(1))
    }

    deinit {
        let files = DirectoryLogFiles(path: path)
        for name in (try? files.names()) ?? [] { try? files.remove(name) }
        unsafe rmdir(path)
    }

    /// Makes an entry durable as a replica does, and returns whether the ring did it.
    @discardableResult
    func write(_ entry: Entry, _ hardState: HardState? = nil) throws -> Bool {
        try log.append(hardState: hardState, entries: [entry])
        if log.submit(to: ring), log.complete(result()) { return true }
        try log.sync()
        log.prepareForRing()
        return false
    }

    /// Waits only for the notifier, as an event loop does.
    func result() -> Int32 {
        var notifier = pollfd(fd: ring.notifier, events: Int16(POLLIN), revents: 0)
        var count: UInt64 = 0
        while true {
            unsafe poll(&notifier, 1, -1)
            unsafe read(ring.notifier, &count, 8)
            if case .ended(let result) = ring.poll() { return result }
        }
    }

    /// Appends the second entry, and reports `result` in the place of the ring's.
    func writeEnding(with result: Int32) throws {
        try log.append(entries: [entry(2)])
        try #require(log.submit(to: ring))
        _ = self.result()
        #expect(!log.complete(result))
        #expect(!log.isDurable)
    }

    func reopened() throws -> RecoveredLog {
        log.close()
        return try WriteAheadLog.open(DirectoryLogFiles(path: path), clusterID: cluster).recovered
    }

    func contents() throws -> [Bytes] {
        let files = DirectoryLogFiles(path: path, isReadOnly: true)
        return try files.names().map { try files.open($0).read(at: 0, count: 1 << 24) }
    }
}

@Suite(.enabled(if: RingLog.isSupported)) struct RingTests {
    @Test func `Both ways leave the same bytes in the same files`() throws {
        let (direct, cached) = (try RingLog(), try RingLog(writesDirectly: false))
        var random = SeededRandom(seed: 1)
        var (written, ringWrites): ([Entry], Int) = ([entry(1)], 0)
        for index in UInt64(2)...200 {
            let bytes: Int = random.below(random.chance(1, in: 12) ? 400_000 : 3_000)
            let state = HardState(term: 1 + index / 50, vote: 7, commit: index - 1)
            written.append(entry(index, term: state.term, bytes: bytes))
            if try direct.write(written[written.count - 1], state) { ringWrites += 1 }
            #expect(try !cached.write(written[written.count - 1], state))
        }
        #expect((100..<199).contains(ringWrites))
        #expect(try direct.contents().count > 2)
        let areSame: Bool = try direct.contents() == cached.contents()
        #expect(areSame)
        let isWhole: Bool = try direct.reopened().entries == written
        #expect(isWhole)
    }

    @Test func `A frame is not durable before its completion`() throws {
        let disk = try RingLog()
        try disk.log.append(entries: [entry(2)])
        try #require(disk.log.submit(to: disk.ring))
        #expect(!disk.log.isDurable)
        #expect(disk.log.complete(disk.result()))
        #expect(disk.log.isDurable)
        #expect(try !disk.log.sync())
    }

    @Test func `What needs more than one write is left to the thread`() throws {
        let disk = try RingLog()
        #expect(try !disk.write(entry(2), HardState(term: 1, vote: 7, commit: 0)), "a vote")
        #expect(try disk.write(entry(3), HardState(term: 1, vote: 7, commit: 2)))
        #expect(try !disk.write(entry(4, bytes: 70_000)), "more space")
        try disk.log.append(entries: [entry(5)])
        try disk.log.flush()
        #expect(try !disk.write(entry(6)), "an earlier frame that is not synced")
        #expect(try disk.write(entry(7)))
    }

    @Test func `An append that is large or begins a segment is not in memory`() throws {
        let (roomy, tight) = (try RingLog(), try RingLog(segmentBytes: 1 << 16))
        #expect(roomy.log.appendsInMemory([entry(2, bytes: 200_000)]))
        #expect(!roomy.log.appendsInMemory(entries(2...3, bytes: 200_000)))
        #expect(tight.log.appendsInMemory([entry(2, bytes: 50_000)]))
        #expect(!tight.log.appendsInMemory([entry(2, bytes: 70_000)]))
    }

    @Test(arguments: [0, 512, -EINVAL, -EAGAIN, -ECANCELED])
    func `A short or refused write is made again`(result: Int32) throws {
        let disk = try RingLog()
        let before: Bytes = try disk.contents()[0]
        try disk.writeEnding(with: result)
        let files = DirectoryLogFiles(path: disk.path)
        let descriptor: Int32 = unsafe open(files.place(of: try files.names()[0]), O_WRONLY)
        defer { close(descriptor) }
        // The ring has in fact written the frame, so that is undone.
        try #require(unsafe pwrite(descriptor, before, before.count, 0) == before.count)
        #expect(try !disk.write(entry(3)))
        #expect(try disk.reopened().entries == entries(1...3))
    }

    @Test(arguments: [(EIO, "cannot write"), (ENOSPC, "sync failed")])
    func `An error that may be the sync's is final`(code: Int32, words: String) throws {
        let disk = try RingLog()
        try disk.writeEnding(with: -code)
        let error: LogError? = #expect(throws: LogError.self) { try disk.log.sync() }
        #expect(error?.fatalExit == .syncFailed)
        #expect(error?.reason.hasPrefix(words) == true)
    }

    @Test func `A segment stays locked while a ring can write to it`() throws {
        let disk = try RingLog()
        let files = DirectoryLogFiles(path: disk.path)
        let descriptor: Int32 = unsafe open(files.place(of: try files.names()[0]), O_RDONLY)
        defer { close(descriptor) }
        #expect(flock(descriptor, LOCK_EX | LOCK_NB) != 0)
        try disk.write(entry(2))
        #expect(try disk.reopened().entries == entries(1...2))
    }
}
