import Basics
import Keyspace
import Raft
import ReplicaCore
import TestSupport
import Testing
import WriteAheadLog

/// What a start makes the keyspace of when the operating system crashed with its file open.
@Suite struct RebuildTests {
    private static let clusterID: UInt64 = 9
    private let scratch = TemporaryDirectory()
    private let directory: ReplicaDirectory
    private let notices = Locked<[String]>([])

    /// A log of eight entries that does not say what is committed, snapshot files at entries 3 and
    /// 6, and a keyspace at 8 that no start trusts.
    init() throws {
        directory = ReplicaDirectory(scratch.path + "/replica-1")
        try directory.prepare()
        try directory.writeFounders(ClusterMembers(initial: Self.members))
        try directory.write(
            ReplicaIdentity(clusterID: Self.clusterID, memberID: 1, isJoining: false))
        let (log, _) = try WriteAheadLog.open(
            DirectoryLogFiles(path: directory.log), clusterID: Self.clusterID)
        try FileSystem.makeDirectory(directory.keyspace)
        let keyspace = try Keyspace.open(directory: directory.keyspace)
        try keyspace.setMeta(
            Keyspace.membershipName, ClusterMembers(initial: Self.members).encoded())
        for index in UInt64(1)...8 {
            let command = Command.transaction(
                TransactionRequest(success: [
                    .put(PutRequest(key: Bytes("k\(index)".utf8), value: [UInt8(index)]))
                ]))
            try log.append(
                hardState: HardState(term: 1, vote: 1, commit: 0),
                entries: [Entry(term: 1, index: index, payload: command.encode())])
            _ = try keyspace.apply([AppliedEntry(index: index, term: 1, command: command)])
            guard index == 3 || index == 6 else { continue }
            try SnapshotFile.save(
                keyspace.snapshot(clusterID: Self.clusterID),
                to: directory.snapshot(index: index))
        }
        try log.sync()
        log.close()
        keyspace.stop()
        // Whatever stands in the file now must not be looked at.
        try scratch.write("replica-1/keyspace/data.mdb", Bytes(repeating: 7, count: 9000))
    }

    private static let members = [
        ReplicaMember(id: 1, name: "replica-1", peerHost: "", peerPort: 0)
    ]

    private var settings: ReplicaSettings {
        var settings = ReplicaSettings(
            directory: directory.path, clusterID: Self.clusterID, name: "replica-1",
            members: Self.members, seed: 1)
        let notices = notices
        settings.notice = { line in notices.withLock { $0.append(line) } }
        return settings
    }

    /// - Parameter firstLeft: the first entry that is left for Raft.
    private func open(firstLeft: UInt64? = nil) throws -> UInt64 {
        let opened = try ReplicaOpening(settings).open()
        defer {
            opened.keyspace.stop()
            opened.log.close()
        }
        let first = try opened.keyspace.range(RangeRequest(.all)).get().keyValues.first?.value
        #expect(opened.keyspace.appliedIndex == 0 || first == [1])
        #expect(opened.initial.entries.last?.index == 8)
        if let firstLeft { #expect(opened.initial.entries.first?.index == firstLeft) }
        #expect(!FileSystem.exists(directory.keyspaceInMaking))
        return opened.keyspace.appliedIndex
    }

    private func damage(_ index: UInt64, at part: (Int) -> Int) throws {
        let name = "replica-1/snapshots/" + ReplicaDirectory.digits(index) + ".snapshot"
        var bytes = try scratch.read(name)
        bytes[part(bytes.count)] ^= 0x10
        try scratch.write(name, bytes)
    }

    @Test func theNewestSnapshotFileIsTaken() throws {
        #expect(try open() == 6)
        #expect(notices.withLock { $0 }.isEmpty)
        // The machine is the same one now: the file is used as it is.
        try FileSystem.removeTree(directory.snapshots)
        #expect(try open() == 6)
    }

    /// There may be more of it than fits into memory.
    @Test func whatIsCommittedIsAppliedWhileTheLogIsRead() throws {
        let (log, _) = try WriteAheadLog.open(
            DirectoryLogFiles(path: directory.log), clusterID: Self.clusterID)
        try log.append(hardState: HardState(term: 1, vote: 1, commit: 7), entries: [])
        try log.sync()
        log.close()
        #expect(try open(firstLeft: 8) == 7)
    }

    @Test func changesOfMembersAreAppliedWithTheRest() throws {
        let newcomer = ReplicaMember(id: 2, name: "replica-2", peerHost: "", peerPort: 0)
        let change = MembershipChange.addVoter(2, context: newcomer.encoded())
        let alarm = Command.alarm(AlarmChange(isRaised: true, memberID: 2, kind: .noSpace))
        try append(commit: 10) { index in
            index == 9
                ? Entry(term: 1, index: 9, kind: .membership, payload: change.encoded())
                : Entry(term: 1, index: 10, payload: alarm.encode())
        }
        let opened = try ReplicaOpening(settings).open()
        defer {
            opened.keyspace.stop()
            opened.log.close()
        }
        #expect(opened.keyspace.appliedIndex == 10)
        #expect(opened.initial.membership.voters == [1, 2])
        let blob = try #require(try opened.keyspace.meta(Keyspace.membershipName))
        let members = try ClusterMembers(decoding: blob)
        #expect(members.members == Self.members + [newcomer])
        #expect(members.alarms == [ClusterAlarm(memberID: 2, kind: .noSpace)])
    }

    /// Whom the settings name may have left since: nobody else has what would be given up.
    @Test func damageOfTheOnlyLogIsNotGivenUp() throws {
        try append(commit: 8) { Entry(term: 1, index: $0, payload: []) }
        let name = try #require(try FileSystem.names(in: directory.log).first)
        var bytes = try scratch.read("replica-1/log/" + name)
        let value = Bytes("k8".utf8)
        let place = try #require(
            bytes.indices.first { bytes[$0...].prefix(2).elementsEqual(value) })
        bytes[place] ^= 1
        try scratch.write("replica-1/log/" + name, bytes)
        var settings = settings
        for id in UInt64(2)...3 {
            settings.members.append(
                ReplicaMember(id: id, name: "replica-\(id)", peerHost: "", peerPort: 0))
        }
        let failure = #expect(throws: ReplicaFailure.self) { try ReplicaOpening(settings).open() }
        #expect(failure?.exitCode == 72)
        #expect(try scratch.read("replica-1/log/" + name) == bytes)
    }

    /// Entries 9 and 10, in a write of their own.
    private func append(commit: UInt64, _ entry: (UInt64) -> Entry) throws {
        let (log, _) = try WriteAheadLog.open(
            DirectoryLogFiles(path: directory.log), clusterID: Self.clusterID)
        try log.append(
            hardState: HardState(term: 1, vote: 1, commit: commit), entries: [entry(9), entry(10)])
        try log.sync()
        log.close()
    }

    /// What stands there then has not been held against the log, and has not all of it.
    @Test func aRebuildThatIsBrokenOffIsNotTrusted() throws {
        let uses = Locked(0)
        let (log, none) = (directory.log, scratch.path + "/none")
        var settings = settings
        settings.makeLogFiles = { _ in
            // The look whether the log suffices, and the replay.
            let isEarly = uses.withLock { uses in
                uses += 1
                return uses <= 2
            }
            return DirectoryLogFiles(path: isEarly ? log : none)
        }
        #expect(throws: ReplicaFailure.self) { try ReplicaOpening(settings).open() }
        #expect(uses.withLock { $0 } == 3)
        #expect(try KeyspaceMark.read(directory: directory.keyspace) == nil)
        #expect(try self.open() == 6)
    }

    @Test func aSnapshotFileThatIsDamagedIsPassedOver() throws {
        try damage(6) { $0 / 2 }
        #expect(try open() == 3)
        #expect(notices.withLock { $0.contains { $0.contains("6.snapshot is skipped") } })
    }

    @Test func damageThatShowsOnlyAtTheEndLeavesNothingOfTheFile() throws {
        try damage(6) { $0 - 1 }
        try damage(3) { _ in 2 }
        // The log is whole: everything is applied once more.
        #expect(try open() == 0)
        #expect(notices.withLock { $0.count } == 2)
    }
}
