import Basics
import Keyspace
import Raft
import ReplicaCore
import TestSupport
import Testing

@Suite struct ClusterVersionTests {
    /// What release 0.7 announces.
    private let previous: Int64 = 4 << 16 | 0x23
    /// The announcement of a member that supports version 0.9, and of one that has stored it.
    private let able: Int64 = 9 << 32 | 4 << 16 | 0x23
    private let stored: Int64 = 9 << 32 | 9 << 16 | 0x23
    private let fourth = ReplicaMember(id: 4, name: "replica-4", peerHost: "", peerPort: 4)
    private let notices = Locked<[String]>([])
    private let scratch = TemporaryDirectory()

    private func start(leads: Bool = false) throws -> CoreFixture {
        let fixture = try CoreFixture(in: scratch) { settings in
            settings.campaignsAtOnce = leads
            settings.newestVersion = ClusterVersion(rawValue: 9)
            settings.notice = { [notices] line in notices.withLock { $0.append(line) } }
        }
        if leads {
            try fixture.elect()
            try fixture.acknowledge()
        }
        return fixture
    }

    private func version(_ fixture: CoreFixture) throws -> String {
        try fixture.step()
        return fixture.environment.status.clusterVersion.description
    }

    private func noticed(_ text: String) -> Int {
        notices.withLock { $0.count { $0.contains(text) } }
    }

    @Test(arguments: [900, 20_000])
    func `Deltas and newer snapshots come only once the version is stored`(bytes: Int) throws {
        let fixture = try start(leads: true)
        let value = Bytes((0..<bytes).map { UInt8(truncatingIfNeeded: $0 * $0 >> 3) })
        /// The bytes that the entry of an update leaves out.
        func update() throws -> Int {
            let found = try #require(fixture.environment.keyspace).range(RangeRequest(.key([1])))
            let revision = try found.get().keyValues.first?.modRevision ?? 0
            let command = Command.commit(
                CommitRequest(
                    guards: [.modRevision(key: [1], equals: revision)],
                    mutations: [.put(key: [1], value: value, lease: 0)]))
            try fixture.step([try #require(fixture.clientWrite(command))])
            try fixture.acknowledge()
            let entries = fixture.environment.messages.flatMap { message -> [Entry] in
                if case .append(_, _, let entries, _) = message.body { entries } else { [] }
            }
            return Command.omittedBytes(of: entries.max { $0.index < $1.index }?.payload ?? [])
        }
        try fixture.tick(2) {
            [fixture.announcement(able), fixture.announcement(from: 3, previous)]
        }
        try fixture.confirm()
        #expect(try [update(), update()] == [0, 0])
        #expect(fixture.environment.keyspace?.hasOlderPeers.withLock { $0 } == true)
        try fixture.tick(2) { [fixture.announcement(from: 3, able)] }
        try fixture.confirm()
        #expect(try version(fixture) == "0.9")
        #expect(try update() == value.count)
        #expect(fixture.environment.keyspace?.hasOlderPeers.withLock { $0 } == false)
    }

    @Test(arguments: [0, 4_095, 4_096, 16_383, 16_384, 70_000])
    func `An update is refused by the exact length of its encoding`(bytes: Int) throws {
        let fixture = try start(leads: true)
        let value = Bytes(repeating: 7, count: bytes)
        let commit = CommitRequest(
            guards: [.modRevision(key: [1], equals: 5)],
            mutations: [[1], [2]].map { .put(key: $0, value: value, lease: 0) })
        let transaction = TransactionRequest(
            compares: [[1], [2]].map { Compare(.key($0 as Bytes), .equal, .modRevision(5)) },
            success: [[1], [2], [3]].map { .put(PutRequest(key: $0, value: value)) })
        let stamped = Command.stamped(AuthStamp(user: [9], version: 1), .transaction(transaction))
        for command in [.commit(commit), .transaction(transaction), stamped] {
            let length = command.encode().count
            #expect(fixture.clientWrite(command, bytesMax: length) != nil)
            #expect(fixture.clientWrite(command, bytesMax: length - 1) == nil)
        }
    }

    @Test func `Kept values count as an answer until the version is stored`() throws {
        let fixture = try start(leads: true)
        let put = PutRequest(key: [1], value: [], ignoresValue: true)
        let command = Command.transaction(TransactionRequest(success: [.put(put)]))
        func proposed() throws -> Command? {
            try fixture.step([try #require(fixture.clientWrite(command))])
            try fixture.acknowledge()
            let entries = fixture.environment.messages.flatMap { message -> [Entry] in
                if case .append(_, _, let entries, _) = message.body { entries } else { [] }
            }
            return try Command(decoding: entries.max { $0.index < $1.index }?.payload ?? [])
        }
        try fixture.tick(2) {
            [fixture.announcement(able), fixture.announcement(from: 3, previous)]
        }
        try fixture.confirm()
        #expect(try proposed() == command)
        try fixture.tick(2) { [fixture.announcement(from: 3, able)] }
        try fixture.confirm()
        #expect(try version(fixture) == "0.9")
        #expect(try proposed() == command.keepingAnyValues && command != command.keepingAnyValues)
    }

    @Test func `It rises when every member was heard, and outlasts a restart without them`() throws
    {
        let first = try start(leads: true)
        first.environment.down = [3]
        try first.tick(2) { [first.announcement(able), first.announcement(from: 3, previous)] }
        try first.confirm()
        #expect(try version(first) == "0.4")
        try first.tick { [first.announcement(from: 3, able)] }
        #expect(try version(first) == "0.4")
        try first.confirm()
        #expect(try version(first) == "0.9")
        first.end()
        try FileSystem.removeTree(first.keyspacePath)

        let second = try start()
        defer { second.end() }
        try second.step([second.announcement(previous), .peerUp(2)])
        #expect(try version(second) == "0.9")
        let told = second.environment.answers.compactMap { answer -> Int64? in
            if case .value(let bits) = answer.body { bits & stored } else { nil }
        }
        #expect(told == [stored])
    }

    @Test(arguments: [false, true])
    func `A follower raises it only on the current members`(missesOne: Bool) throws {
        let fixture = try start()
        defer { fixture.end() }
        try fixture.follow([.nothing])
        try fixture.tick { [fixture.announcement(able), fixture.announcement(from: 3, able)] }
        let tokens = fixture.environment.messages.flatMap { message -> [UInt64] in
            if case .readIndex(let tokens) = message.body { tokens } else { [] }
        }
        try fixture.step([fixture.message(.readIndexResponse(index: 2, tokens: tokens))])
        #expect(try version(fixture) == "0.4")
        let change = MembershipChange.addLearner(4, context: fourth.encoded()).encoded()
        let entry = Entry(
            term: 1, index: 2, kind: missesOne ? .membership : .normal,
            payload: missesOne ? change : [])
        try fixture.step([
            fixture.message(.append(prevIndex: 1, prevTerm: 1, entries: [entry], commit: 2))
        ])
        #expect(try version(fixture) == (missesOne ? "0.4" : "0.9"))
    }

    @Test func `A damaged copy is reported, and replaced by a peer's once there is room`() throws {
        try start().end()
        try scratch.write("replica-1/cluster-version", [0, 0, 0, 0, 9, 0])
        let repaired = try start()
        #expect(try noticed("cluster-version is damaged") == 1 && version(repaired) == "0.4")
        repaired.end()
        let fixture = try start()
        defer { fixture.end() }
        #expect(noticed("cluster-version is damaged") == 1)
        fixture.environment.versionFailure = .noSpace("the disk")
        try fixture.step([fixture.announcement(stored)])
        #expect(!fixture.core.isShort([]))
        #expect(try version(fixture) == "0.4")
        #expect(fixture.core.isShort([]) && noticed("cannot store") == 1)
        fixture.environment.versionFailure = nil
        try fixture.tick(100)
        #expect(try version(fixture) == "0.9")
    }

    /// Release 0.3 announces nothing, and 0.4 lacks a bit.
    @Test(arguments: [(nil, false), (3, false), (4 << 16 | 0x23, true)] as [(Int64?, Bool)])
    func `A new member that is too old gets no data`(bits: Int64?, isRaised: Bool) throws {
        let fixture = try start(leads: true)
        defer { fixture.end() }
        try fixture.step([fixture.announcement(isRaised ? stored : previous)])
        _ = try fixture.ask(.changeMembers(.add(fourth, staysLearner: false)))
        try fixture.acknowledge()
        let added = try #require(fixture.environment.status.members.first { $0.peerPort == 4 })
        let asks = fixture.message(
            from: added.id, .appendRejected(index: 0, hintIndex: 0, hintTerm: 0))
        try fixture.step([.greeted(added)])
        if let bits { try fixture.step([fixture.announcement(from: added.id, bits)]) }
        try fixture.tick(310) { [fixture.message(.heartbeatResponse(read: 0)), asks] }
        #expect(fixture.environment.snapshotReceivers.isEmpty)
        #expect(noticed("gets no data: upgrade it to release \(isRaised ? "0.9" : "0.7")") == 1)
        try fixture.step([fixture.announcement(from: added.id, isRaised ? able : previous), asks])
        #expect(fixture.environment.snapshotReceivers == [added.id])
    }

    @Test func `A version that this program does not support ends it with the reason`() throws {
        let fixture = try start()
        let told = #expect(throws: ReplicaFailure.self) {
            try fixture.step([fixture.announcement(0x0102 << 16)])
        }
        fixture.end()
        try ReplicaDirectory(scratch.path + "/replica-1").store(ClusterVersion(rawValue: 0x0102))
        let found = #expect(throws: ReplicaFailure.self) { try start().end() }
        for failure in [told, found] {
            #expect(failure?.exitCode == 71)
            #expect(failure?.description.contains("start release 1.2 or later") == true)
        }
    }

    @Test func `A restored cluster has it before its members have met`() throws {
        let source = try CoreFixture()
        defer { source.end() }
        try source.follow([.nothing])
        let file = scratch.path + "/backup"
        let keyspace = try #require(source.environment.keyspace)
        try SnapshotFile.save(keyspace.snapshot(clusterID: 7), to: file)
        try ReplicaOpening.seed(
            directory: scratch.path + "/replica-1", snapshot: file, clusterID: 7, name: "replica-1",
            members: source.environment.status.members)
        let restored = try start()
        defer { restored.end() }
        #expect(try version(restored) == ClusterVersion.newest.description)
    }
}
