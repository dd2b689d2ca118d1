import Basics
import Keyspace
import KeyspaceInspection
import Raft
import ReplicaCore
import TestSupport
import Testing

/// What the only member does when its log is damaged or lost.
@Suite struct JournalTests {
    enum Fault: CaseIterable {
        case middleDamaged, endCutOff, headerDamaged, lost
    }

    private let scratch = TemporaryDirectory()
    private var directory: ReplicaDirectory { ReplicaDirectory(scratch.path + "/replica-1") }
    private let segment: String = "replica-1/log/0000000000000001.wal"

    private func put(_ key: UInt8) -> Command {
        let request = PutRequest(key: [key], value: Bytes(repeating: key, count: 700))
        return .transaction(TransactionRequest(success: [.put(request)]))
    }

    private func start() throws -> CoreFixture {
        let fixture = try CoreFixture(voters: 1, in: scratch)
        try fixture.step()
        return fixture
    }

    private func keys(_ fixture: CoreFixture) throws -> [UInt8] {
        try #require(fixture.environment.keyspace).range(RangeRequest(.all)).get().keyValues
            .map { $0.key[0] }
    }

    private func journals() throws -> [String] {
        try FileSystem.names(in: directory.keyspace).filter { $0.hasSuffix(".journal") }
    }

    /// Writes the keys 1 to 20 and an alarm, and commits after the fifth key.
    private func write(isStopped: Bool = false) throws {
        let fixture: CoreFixture = try start()
        for key in UInt8(1)...20 {
            try fixture.step([fixture.write(put(key))])
            if key == 5 { try fixture.environment.keyspace?.sync() }
        }
        let alarm = AlarmChange(isRaised: true, memberID: 0, kind: .corrupt)
        try fixture.step([fixture.write(.alarm(alarm))])
        if isStopped { try fixture.core.stop() }
        fixture.end()
    }

    private func spoilLog(_ fault: Fault) throws {
        var bytes: Bytes = try scratch.read(segment)
        let middle: Int = try #require(bytes.firstRange(of: Bytes(repeating: 10, count: 99)))
            .lowerBound
        switch fault {
        case .middleDamaged: bytes[middle] ^= 1
        case .endCutOff: bytes.removeSubrange(middle...)
        case .headerDamaged: for place in [40, 552] { bytes[place] ^= 1 }
        case .lost: return try scratch.delete(segment)
        }
        try scratch.write(segment, bytes)
    }

    /// Makes the note one that another boot has left.
    private func reboot() throws {
        var note: Bytes = try scratch.read("replica-1/keyspace/applied")
        guard note[28] == 1 else { return }
        note[24] ^= 1
        var checksum = ByteWriter()
        checksum.writeLittleEndian(CRC32C.checksum(note[..<32]))
        note.replaceSubrange(32..<36, with: checksum.bytes)
        try scratch.write("replica-1/keyspace/applied", note)
        #expect(try AppliedNote.read(directory: directory.keyspace)?.isOriginal == true)
    }

    @Test(arguments: Fault.allCases, [false, true])
    func `Applied entries outlast the log`(fault: Fault, isStopped: Bool) throws {
        try write(isStopped: isStopped)
        #expect(try journals().count == (isStopped ? 0 : 1))
        try spoilLog(fault)
        if isStopped { try reboot() }
        #expect(
            try KeyspaceInspector(directory: directory.keyspace, replica: directory.path).summary()
                .keys == 20)
        let again: CoreFixture = try start()
        #expect(try keys(again) == Array(1...20))
        #expect(again.environment.status.alarms.map(\.kind) == [.corrupt])
        let end = AlarmChange(isRaised: false, memberID: 0, kind: .corrupt)
        for command in [.alarm(end), put(21)] { try again.step([again.write(command)]) }
        again.end()
        // The new log and its snapshot are enough for a rebuild.
        try FileSystem.removeTree(directory.keyspace)
        let rebuilt: CoreFixture = try start()
        defer { rebuilt.end() }
        #expect(try keys(rebuilt) == Array(1...21))
    }

    @Test(arguments: Fault.allCases)
    func `After a power cut only the log's end can show that nothing is lost`(fault: Fault) throws {
        try write()
        try reboot()
        try spoilLog(fault)
        guard fault == .middleDamaged || fault == .headerDamaged else {
            let failure = #expect(throws: ReplicaFailure.self) { try start() }
            return #expect(failure?.exitCode == 72)
        }
        // The log has the entries that the journal has lost.
        let name: String = "replica-1/keyspace/" + (try #require(try journals().first))
        try scratch.write(name, Bytes(try scratch.read(name).dropLast(2000)))
        let again: CoreFixture = try start()
        defer { again.end() }
        #expect(try keys(again) == Array(1...20))
        #expect(FileSystem.exists("\(scratch.path)/\(segment).damaged"))
    }

    @Test(arguments: UInt64(1)...12)
    func `A bad journal is used up to the bad place, and never hides a loss`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        try write()
        let name: String = "replica-1/keyspace/" + (try #require(try journals().first))
        var bytes: Bytes = try scratch.read(name)
        let place: Int = random.below(bytes.count)
        if seed % 2 == 0 { bytes[place] ^= 0x40 } else { bytes.removeSubrange(place...) }
        try scratch.write(name, bytes)
        let log: Bytes = try scratch.read(segment)
        try spoilLog(.lost)
        let found: Int =
            try KeyspaceInspector(directory: directory.keyspace, replica: directory.path).summary()
            .keys
        let whole: Int = (UInt8(6)...20).count {
            bytes[..<place].contains(Bytes(repeating: $0, count: 700))
        }
        #expect((4 + whole...5 + whole).contains(found))
        #expect(#expect(throws: ReplicaFailure.self) { try start() }?.exitCode == 72)
        try scratch.write(segment, log)
        let again: CoreFixture = try start()
        defer { again.end() }
        #expect(try keys(again) == Array(1...20))
        // A commit has closed the gap.
        #expect(try #require(again.environment.keyspace?.committedState).revision == 21)
        #expect(!FileSystem.exists("\(scratch.path)/\(name)"))
    }

    @Test func `A member with peers keeps no journal`() throws {
        let fixture = try CoreFixture(voters: 2, in: scratch)
        defer { fixture.end() }
        try fixture.follow([put(1)])
        #expect(try keys(fixture) == [1] && journals().isEmpty)
    }
}
