import Basics
import Keyspace
import Raft
import ReplicaCore
import Testing

@Suite struct LongApplyTests {
    private static let put = Operation.put(PutRequest(key: [1], value: [2]))
    private static let wide = Operation.deleteRange(DeleteRangeRequest(.all))

    private static func transaction(_ operations: Operation...) -> Command {
        .transaction(TransactionRequest(success: operations))
    }

    /// Entry 2 is `command`, entry 3 a put, and neither is acknowledged.
    private func leader(of command: Command) throws -> CoreFixture {
        let fixture = try CoreFixture { $0.campaignsAtOnce = true }
        try fixture.elect()
        try fixture.step([2, 3].map { fixture.message(from: $0, .appended(index: 1)) })
        try fixture.step([fixture.write(command)])
        try fixture.step([fixture.write(Self.transaction(Self.put))])
        return fixture
    }

    /// Those who were told that entry 2 is committed.
    private func told(_ fixture: CoreFixture) -> [UInt64] {
        fixture.environment.messages.compactMap { message in
            if case .append(_, _, _, commit: 2) = message.body { message.to } else { nil }
        }
    }

    @Test(
        arguments: [
            transaction(wide), .leaseRevoke(id: 5),
            .hashReport(HashReport(member: 2, index: 1, hash: 0)),
            transaction(.transaction(TransactionRequest(success: [], failure: [wide]))),
            transaction(.put(PutRequest(key: [1], value: Bytes(repeating: 0, count: 300_000)))),
        ], [false, true])
    func `Followers hear of a commit that may take long before the leader applies it`(
        command: Command, isBrief: Bool
    ) throws {
        let fixture = try leader(of: command)
        defer { fixture.end() }
        try fixture.core.step(
            [fixture.message(.appended(index: 2))], now: fixture.now, isBrief: isBrief)
        #expect(told(fixture) == [2, 3])
        #expect(fixture.core.isInterrupted == isBrief)
        #expect(fixture.environment.keyspace?.appliedIndex == (isBrief ? 1 : 2))
        try fixture.core.resume()
        #expect(!fixture.core.isInterrupted && fixture.environment.status.appliedIndex == 2)
    }

    private static let filling = Command.transaction(
        TransactionRequest(
            success: (0..<1000).map { .put(PutRequest(key: Bytes("k\($0)".utf8), value: [])) }))
    private static let counting = transaction(.range(RangeRequest(.all)), put)

    @Test(arguments: [transaction(wide), counting], [false, true])
    func `A leader sends heartbeats while an entry takes long`(command: Command, isLong: Bool)
        throws
    {
        let fixture = try leader(of: Self.filling)
        defer { fixture.end() }
        try fixture.acknowledge()
        try fixture.step([fixture.write(command)])
        let before = fixture.environment.messages.count
        fixture.environment.isRoundLong = isLong
        try fixture.acknowledge()
        let signs = fixture.environment.messages[before...].filter {
            $0.body == .heartbeat(commit: 0, read: 0) && $0.term == 1
        }
        #expect(Set(signs.map(\.to)) == (isLong ? [2, 3] : []))
    }

    @Test func `A follower answers its leader while an entry takes long`() throws {
        let fixture = try CoreFixture()
        defer { fixture.end() }
        fixture.environment.isRoundLong = true
        let entry = Entry(term: 1, index: 1, kind: .normal, payload: Self.filling.encode())
        try fixture.step([
            fixture.message(.append(prevIndex: 0, prevTerm: 0, entries: [entry], commit: 1))
        ])
        let signs = fixture.environment.messages.filter { $0.body == .heartbeatResponse(read: 0) }
        #expect(fixture.environment.status.appliedIndex == 1)
        #expect(Set(signs.map(\.to)) == [2])
    }

    @Test func `A put is applied in a brief round, and its commit waits for the next`() throws {
        let fixture = try leader(of: Self.transaction(Self.put))
        defer { fixture.end() }
        try fixture.core.step(
            [fixture.message(.appended(index: 2))], now: fixture.now, isBrief: true)
        #expect(told(fixture).isEmpty)
        #expect(!fixture.core.isInterrupted && fixture.environment.status.appliedIndex == 2)
    }
}
