import Basics
import Keyspace
import Raft
import ReplicaCore
import Testing

/// The limit is 60 ticks.
@Suite struct OutOfServiceTests {
    private let put: Command = .transaction(
        TransactionRequest(success: [.put(PutRequest(key: [1], value: [2]))]))

    /// A watcher that waits; its error comes into the box.
    private func watch(_ fixture: CoreFixture) throws -> Locked<StoreError?> {
        let failure = Locked<StoreError?>(nil)
        let watch = try #require(fixture.environment.keyspace).watch(WatchRequest(.key([9])))
        watch.next(bytesMax: 100) { result in
            if case .failure(let error) = result { failure.withLock { $0 = error } }
        }
        return failure
    }

    private func heartbeat(_ fixture: CoreFixture) -> [ReplicaInput] {
        [fixture.message(.heartbeat(commit: 0, read: 0))]
    }

    @Test func `A replica that hears nobody ends its watches and refuses what it holds`() throws {
        let fixture = try CoreFixture()
        defer { fixture.end() }
        let failure = try watch(fixture)
        let held = try fixture.propose(put)
        try fixture.tick(59)
        #expect(failure.withLock { $0 } == nil && held.withLock { $0 == nil })
        try fixture.tick()
        #expect(fixture.environment.isOutOfService)
        #expect(failure.withLock { $0 } == .outOfService)
        #expect(try watch(fixture).withLock { $0 } == .outOfService)
        #expect(throws: StoreError.outOfService) { try held.withLock { $0 }?.get() }
        #expect(try fixture.read().withLock { $0 } == .failure(.outOfService))
    }

    @Test func `It returns only when it has what a quorum confirms`() throws {
        let fixture = try CoreFixture()
        defer { fixture.end() }
        try fixture.tick(60)
        try fixture.tick(3) { heartbeat(fixture) }
        let tokens: [UInt64] = fixture.environment.messages.flatMap { message -> [UInt64] in
            if case .readIndex(let tokens) = message.body { tokens } else { [] }
        }
        try fixture.step([fixture.message(.readIndexResponse(index: 2, tokens: tokens))])
        try fixture.follow([put])
        #expect(fixture.environment.isOutOfService)
        try fixture.follow([put])
        #expect(!fixture.environment.isOutOfService)
        #expect(try watch(fixture).withLock { $0 } == nil)
    }

    @Test(arguments: [true, false])
    func `Hearing the leader counts only if it can be answered`(isUp: Bool) throws {
        let fixture = try CoreFixture()
        defer { fixture.end() }
        fixture.environment.down = isUp ? [] : [2]
        try fixture.tick(100) { heartbeat(fixture) }
        #expect(fixture.environment.isOutOfService == !isUp)
    }

    @Test func `Neither a replica alone nor one that stood still goes out of service`() throws {
        let alone = try CoreFixture(voters: 1)
        let paused = try CoreFixture()
        defer { for fixture in [alone, paused] { fixture.end() } }
        try alone.tick(100)
        paused.now = paused.now.advanced(milliseconds: 60_000)
        try paused.tick()
        #expect(!alone.environment.isOutOfService && !paused.environment.isOutOfService)
    }
}
