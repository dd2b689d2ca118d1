import Basics
import Disks
import Keyspace
import KeyspaceInspection
import Raft
import ReplicaCore
import TestSupport
import Testing
import WriteAheadLog

/// When a replica commits its buffer, what it lets go of then, and what a start finds.
@Suite struct CommitTests {
    private func put(_ key: UInt8, bytes: Int = 10) -> Command {
        let request = PutRequest(key: [key], value: Bytes(repeating: key, count: bytes))
        return .transaction(TransactionRequest(success: [.put(request)]))
    }

    private func keys(_ fixture: CoreFixture) throws -> [Bytes] {
        try #require(fixture.environment.keyspace).range(RangeRequest(.all)).get().keyValues
            .map(\.key)
    }

    @Test func `A small change waits for its time, and a full buffer does not`() throws {
        let fixture = try CoreFixture(voters: 1) {
            ($0.commitMilliseconds, $0.keyspace.buffer.commitBytes) = (1_000, 200_000)
        }
        let keyspace = try #require(fixture.environment.keyspace)
        try fixture.step([fixture.write(put(1))])
        try fixture.tick(18)
        #expect(keyspace.committedState?.revision == 1)
        try fixture.tick(3)
        #expect(keyspace.committedState == keyspace.state)
        try fixture.step([fixture.write(put(2, bytes: 200_000))])
        #expect(keyspace.committedState?.revision == 3)
    }

    @Test func `Large entries that change nothing bring a commit too`() throws {
        let fixture = try CoreFixture(voters: 1) { $0.keyspace.buffer.commitBytes = 200_000 }
        let keyspace = try #require(fixture.environment.keyspace)
        let value = Bytes(repeating: 1, count: 70_000)
        let conflict = CommitRequest(
            guards: [.modRevision(key: [1], equals: 9)],
            mutations: [.put(key: [1], value: value, lease: 0)])
        for count in 1...3 {
            try fixture.step([fixture.write(.commit(conflict))])
            #expect((keyspace.committedState == keyspace.state) == (count == 3))
        }
        #expect(keyspace.revision == 1)
    }

    @Test func `The buffer holds only a small part of the disk's spare room`() throws {
        let fixture = try CoreFixture(voters: 1)
        fixture.environment.disk = DiskSpace(freeBytes: 28 << 20, totalBytes: 64 << 20)
        let keyspace = try #require(fixture.environment.keyspace)
        for (key, revision) in [(UInt8(1), Int64(1)), (2, 3)] {
            try fixture.step([fixture.write(put(key, bytes: 600_000))])
            try fixture.tick(8)
            #expect(keyspace.committedState?.revision == revision)
        }
    }

    @Test func `A leader holds writes back behind a slow commit, and goes on leading`() throws {
        let fixture = try CoreFixture {
            ($0.campaignsAtOnce, $0.keyspace.buffer.commitBytes) = (true, 100_000)
        }
        try fixture.elect()
        fixture.environment.holdsCommits = true
        for key in UInt8(1)...2 {
            try fixture.step([fixture.write(put(key, bytes: 100_000))])
            try fixture.acknowledge()
        }
        let (last, answer) = (fixture.core.raft?.lastIndex, try fixture.propose(put(3)))
        let sent = fixture.environment.messages.count
        try fixture.tick(4) { [fixture.message(.heartbeatResponse(read: 0))] }
        #expect(fixture.core.raft?.lastIndex == last && fixture.environment.messages.count > sent)
        fixture.environment.holdsCommits = false
        try fixture.step()
        try fixture.acknowledge()
        #expect(answer.withLock { $0 }.map { (try? $0.get()) != nil } == true)
    }

    @Test func `A follower behind a slow commit takes no entries, and answers heartbeats`() throws {
        let fixture = try CoreFixture { $0.keyspace.buffer.commitBytes = 100_000 }
        fixture.environment.holdsCommits = true
        for key in UInt8(1)...3 { try fixture.follow([put(key, bytes: 150_000)]) }
        try fixture.step([fixture.message(.heartbeat(commit: 2, read: 0))])
        #expect(fixture.environment.messages.last?.body == .heartbeatResponse(read: 0))
        #expect(try keys(fixture) == [[1], [2]])
        fixture.environment.holdsCommits = false
        try fixture.step()
        try fixture.follow([put(3)])
        #expect(try keys(fixture) == [[1], [2], [3]])
    }

    @Test(arguments: [UInt64(2), 3])
    func `Only a replica that its cluster cannot spare takes snapshots`(voters: UInt64) throws {
        let fixture = try CoreFixture(voters: voters) { $0.snapshotLogBytes = 100_000 }
        for key in UInt8(1)...4 { try fixture.follow([put(key, bytes: 60_000)]) }
        let committed = try #require(fixture.environment.keyspace?.committedState).appliedIndex
        let marks = fixture.environment.marks.map(\.index)
        #expect(fixture.environment.savedSnapshots == (voters == 2 ? 1 : 0))
        #expect(voters == 2 ? marks.isEmpty : committed > 0 && marks.last == committed)
    }

    @Test func `A replica that loses its peers takes a snapshot at once`() throws {
        let fixture = try CoreFixture { $0.snapshotLogBytes = 100_000 }
        for key in UInt8(1)...2 { try fixture.follow([put(key, bytes: 60_000)]) }
        try fixture.tick()
        #expect(fixture.environment.savedSnapshots == 0)
        let change = MembershipChange([MembershipChange.Step(.remove, 3)])
        let entry = Entry(term: 1, index: 3, kind: .membership, payload: change.encoded())
        try fixture.step([
            fixture.message(.append(prevIndex: 2, prevTerm: 1, entries: [entry], commit: 3))
        ])
        try fixture.tick(2)
        #expect(fixture.environment.savedSnapshots == 1)
    }

    @Test func `A start knows that no snapshot file stands behind the log's mark`() throws {
        let scratch = TemporaryDirectory()
        var settings: ReplicaSettings?
        let first = try CoreFixture(voters: 1, in: scratch) { settings = $0 }
        try first.step([first.write(put(1))])
        let state = try #require(first.environment.keyspace).state
        first.end()
        let opened = try ReplicaOpening(#require(settings)).open()
        try opened.log.mark(SnapshotMark(index: state.appliedIndex, term: state.appliedTerm))
        try opened.log.sync()
        opened.log.close()
        opened.keyspace.stop()
        let fixture = try CoreFixture(voters: 1, in: scratch)
        defer { fixture.end() }
        try fixture.tick(2)
        #expect(fixture.environment.savedSnapshots == 1)
    }

    /// The log does not know that its last entry is committed. The note does.
    private func killedFollower(in scratch: TemporaryDirectory) throws {
        let fixture = try CoreFixture(in: scratch)
        try fixture.follow([put(1), put(2)])
        let entry = Entry(term: 1, index: 3, payload: put(3).encode())
        try fixture.step([
            fixture.message(.append(prevIndex: 2, prevTerm: 1, entries: [entry], commit: 2))
        ])
        try fixture.step([fixture.message(.heartbeat(commit: 3, read: 0))])
        #expect(try keys(fixture).count == 3)
        #expect(fixture.environment.keyspace?.committedState?.appliedIndex == 0)
        fixture.end()
    }

    @Test func `A start after a kill, and an inspector, see all that was applied`() throws {
        let scratch = TemporaryDirectory()
        try killedFollower(in: scratch)
        let replica = scratch.path + "/replica-1"
        for (own, count) in [(replica, 3), (nil, 0)] {
            let inspector = try KeyspaceInspector(directory: replica + "/keyspace", replica: own)
            #expect(try inspector.summary().keys == count)
            #expect(try inspector.snapshot(clusterID: 7).header.index == UInt64(count))
        }
        // The file has only the first revision, so the log is replayed for any later one.
        for (last, count) in [(Int64(1), 0), (2, 3)] {
            let inspector = try KeyspaceInspector(
                directory: replica + "/keyspace", replica: replica)
            inspector.restrict(to: 1...last)
            #expect(try inspector.summary().keys == count)
            #expect(try inspector.missingEntries() == nil)
        }
        #expect(try keys(CoreFixture(in: scratch)) == [[1], [2], [3]])
    }

    @Test func `A compaction brings a commit only if somebody waits for it`() throws {
        let fixture = try CoreFixture(voters: 1)
        let keyspace = try #require(fixture.environment.keyspace)
        for command in [put(1), put(1), .compact(3)] { try fixture.step([fixture.write(command)]) }
        try fixture.tick(4)
        #expect(!keyspace.isCompacting && keyspace.committedState?.revision == 1)
        keyspace.whenRemoved(to: 3) { _ in }
        try fixture.tick()
        #expect(keyspace.committedState == keyspace.state)
    }

    @Test(arguments: [UInt64(1), 3])
    func `A log that has lost applied entries is noticed`(voters: UInt64) throws {
        let scratch = TemporaryDirectory()
        let fixture = try CoreFixture(voters: voters, in: scratch)
        func write(_ key: UInt8) throws {
            try voters == 1 ? fixture.step([fixture.write(put(key))]) : fixture.follow([put(key)])
        }
        try write(1)
        let name = try #require(try FileSystem.names(in: scratch.path + "/replica-1/log").first)
        let older = try scratch.read("replica-1/log/" + name)
        try write(2)
        fixture.end()
        try scratch.write("replica-1/log/" + name, older)
        guard voters > 1 else {
            try scratch.delete("replica-1/keyspace/1.journal")
            let failure = #expect(throws: ReplicaFailure.self) {
                try CoreFixture(voters: 1, in: scratch)
            }
            return #expect(failure?.exitCode == 72)
        }
        let again = try CoreFixture(in: scratch)
        #expect(try again.core.raft?.lost == .unknown && keys(again) == [[1]])
    }

    @Test func `A founder that has lost its keyspace turns to the members that came later`() throws
    {
        let scratch = TemporaryDirectory()
        let fixture = try CoreFixture(in: scratch) {
            ($0.snapshotLogBytes, $0.logSegmentBytes) = (100_000, 65_536)
        }
        for key in UInt8(1)...6 { try fixture.follow([put(key, bytes: 60_000)]) }
        try fixture.environment.releaseLog()
        fixture.end()
        try FileSystem.removeTree(fixture.keyspacePath)
        // Its settings name nobody else.
        let again = try CoreFixture(voters: 1, in: scratch)
        #expect(again.core.raft?.lost == .upTo(term: 1, index: 6))
        #expect(again.core.raft?.isBlank == true)
        // It elects only a member that has all that its log had, and only one in a term.
        for (peer, last, isGranted) in [(UInt64(2), UInt64(5), false), (3, 6, true), (2, 7, false)]
        {
            let request = Message.Body.vote(lastIndex: last, lastTerm: 1, isTransfer: false)
            try again.step([again.message(from: peer, term: 2, request)])
            #expect(again.environment.messages.last?.body == .voteResponse(granted: isGranted))
        }
    }

    @Test func `A snapshot that conflicts with the log does not displace the keyspace`() throws {
        let scratch = TemporaryDirectory()
        let fixture = try CoreFixture(in: scratch) {
            ($0.snapshotLogBytes, $0.logSegmentBytes) = (100_000, 65_536)
        }
        for key in UInt8(1)...6 { try fixture.follow([put(key, bytes: 60_000)]) }
        try fixture.environment.releaseLog()
        let tail = (UInt64(7)...8).map { Entry(term: 1, index: $0, payload: put(9).encode()) }
        try fixture.step([
            fixture.message(.append(prevIndex: 6, prevTerm: 1, entries: tail, commit: 6))
        ])
        fixture.end()
        // The next leader's snapshot has arrived, and the log never got its mark.
        try scratch.makeDirectory("leader")
        let leader = try Keyspace.open(directory: scratch.path + "/leader")
        defer { leader.stop() }
        _ = try leader.apply((1...7).map { AppliedEntry(index: $0, term: 2, command: .nothing) })
        _ = try ReplicaDirectory(scratch.path + "/replica-1").saveSnapshot(of: leader, clusterID: 7)
        let again = try CoreFixture(in: scratch)
        defer { again.end() }
        #expect(try again.core.raft?.lost == nil && keys(again).count == 6)
    }

    @Test func `An inspector names the applied entries that a damaged log hides`() throws {
        let scratch = TemporaryDirectory()
        try killedFollower(in: scratch)
        let replica = scratch.path + "/replica-1"
        try FileSystem.removeTree(replica + "/log")
        try FileSystem.makeDirectory(replica + "/log")
        let inspector = try KeyspaceInspector(directory: replica + "/keyspace", replica: replica)
        #expect(try inspector.missingEntries() == 1...3)
    }
}
