import Basics
import Keyspace
import Raft
import ReplicaCore
import Testing

@Suite struct RepeatedWriteTests {
    private let put: Command = .transaction(
        TransactionRequest(success: [.put(PutRequest(key: [1], value: [2]))]))

    private func forwarded(_ fixture: CoreFixture) -> [Bytes] {
        fixture.environment.requests.compactMap { request -> Bytes? in
            if case .propose(let payload) = request.body { payload } else { nil }
        }
    }

    /// Follows member 2 in term 1, with one entry; both peers have said these bits.
    private func follower(hearing bits: Int64?) throws -> CoreFixture {
        let fixture = try CoreFixture()
        try fixture.follow([.nothing])
        if let bits {
            try fixture.step([fixture.announcement(bits), fixture.announcement(from: 3, bits)])
        }
        return fixture
    }

    /// Member 3 leads in term 2, and its entries behind the first are these.
    private func succeed(_ fixture: CoreFixture, _ entries: [Entry], commit: UInt64) throws {
        let append = Message.Body.append(
            prevIndex: 1, prevTerm: 1, entries: entries, commit: commit)
        try fixture.step([fixture.message(from: 3, term: 2, append)])
    }

    @Test func `An origin changes neither the command nor its time`() throws {
        var plain = put.encode()
        let origin = CommandOrigin(member: .max, number: 1 << 40, term: 7)
        var marked = origin.added(to: plain)
        Command.stamp(&plain, milliseconds: 99)
        Command.stamp(&marked, milliseconds: 99)
        #expect(CommandOrigin(of: marked) == origin && CommandOrigin(of: plain) == nil)
        #expect(try Command(decoding: marked) == put && Command.milliseconds(of: marked) == 99)
        #expect(CommandOrigin.removed(from: marked) == plain)
        #expect(throws: DecodingFailure.self) { try Command(decoding: Bytes(marked.prefix(20))) }
    }

    @Test func `A write that the next leader commits is answered and not repeated`() throws {
        let fixture = try follower(hearing: 3)
        defer { fixture.end() }
        let answer = try fixture.propose(put)
        try fixture.step([.peerDown(2)])
        let kept = Entry(term: 1, index: 2, payload: try #require(forwarded(fixture).first))
        try succeed(fixture, [kept, Entry(term: 2, index: 3, payload: [])], commit: 3)
        _ = try #require(answer.withLock { $0 }).get()
        #expect(forwarded(fixture).count == 1)
    }

    @Test func `A lost write is repeated only when an entry of the new term is applied`() throws {
        let fixture = try follower(hearing: 3)
        defer { fixture.end() }
        let answer = try fixture.propose(put)
        try fixture.step([.peerDown(2)])
        let first = Entry(term: 2, index: 2, payload: [])
        try succeed(fixture, [first], commit: 1)
        #expect(forwarded(fixture).count == 1)
        try succeed(fixture, [first], commit: 2)
        #expect(forwarded(fixture).map { CommandOrigin(of: $0)?.term } == [1, 2])
        #expect(answer.withLock { $0 == nil })
    }

    @Test(arguments: [nil, 1] as [Int64?])
    func `Beside an older member a write has no origin, and is never repeated`(bits: Int64?) throws
    {
        let fixture = try follower(hearing: bits)
        defer { fixture.end() }
        let answer = try fixture.propose(put)
        try fixture.step([.peerDown(2)])
        try succeed(fixture, [Entry(term: 2, index: 2, payload: [])], commit: 2)
        #expect(forwarded(fixture) == [put.encode()])
        #expect(throws: StoreError.leaderChanged) { try answer.withLock { $0 }?.get() }
    }

    @Test func `A deposed leader sends its overwritten write to its successor`() throws {
        let fixture = try CoreFixture { $0.campaignsAtOnce = true }
        defer { fixture.end() }
        try fixture.elect()
        try fixture.acknowledge()
        let answer = try fixture.propose(put)
        try succeed(fixture, [Entry(term: 2, index: 2, payload: [])], commit: 2)
        #expect(forwarded(fixture) == [put.encode()] && answer.withLock { $0 == nil })
    }

    @Test func `A leader takes an origin only in its term`() throws {
        let fixture = try CoreFixture { $0.campaignsAtOnce = true }
        defer { fixture.end() }
        try fixture.elect()
        try fixture.acknowledge()
        func isTaken(term: UInt64) throws -> Bool {
            let before = fixture.core.raft?.lastIndex
            let payload = CommandOrigin(member: 2, number: 9, term: term).added(to: put.encode())
            let request = PeerRequest(number: 9, body: .propose(payload))
            try fixture.step([.peerRequests(from: 2, [request], nil)])
            return fixture.core.raft?.lastIndex != before
        }
        #expect(try !isTaken(term: 2))
        #expect(try isTaken(term: 1))
        let restarted = ReplicaMember(id: 3, name: "replica-3", peerHost: "", peerPort: 3)
        try fixture.step([.greeted(restarted), .peerDown(3)])
        #expect(try isTaken(term: 1))
    }
}
