import Basics
import Keyspace
import Raft
import ReplicaCore
import Testing

/// Idle replicas wake up for every second tick.
@Suite struct RestTests {
    private func sleep(_ fixture: CoreFixture) throws -> UInt64 {
        let slept = fixture.core.nextRound.milliseconds(since: fixture.now)
        fixture.now = fixture.core.nextRound
        try fixture.step()
        return slept
    }

    private func idleLeader(_ adjust: (inout ReplicaSettings) -> Void) throws -> CoreFixture {
        let fixture = try CoreFixture { settings in
            (settings.campaignsAtOnce, settings.restsWhenIdle) = (true, true)
            adjust(&settings)
        }
        try fixture.elect()
        try fixture.acknowledge()
        try fixture.step([fixture.message(from: 3, .appended(index: 1))])
        return fixture
    }

    @Test func `An idle leader sends every second heartbeat, a busy one each`() throws {
        let fixture = try idleLeader { _ in }
        let before = fixture.environment.messages.count
        #expect(try [sleep(fixture), sleep(fixture)] == [100, 100])
        #expect(fixture.environment.messages.count - before == 4)
        try fixture.step([fixture.write(.compact(1))])
        #expect(try sleep(fixture) == 50)
    }

    /// Bit 6 says that the member has no watchers. Release 0.7 never sets it.
    @Test(arguments: [(0x23, 3), (0x63, 6)])
    func `A leader wakes before its tick for an append that it has held`(
        announced: Int64, milliseconds: UInt64
    ) throws {
        let fixture = try idleLeader { _ in }
        try fixture.tick { [2, 3].map { fixture.announcement(from: $0, announced) } }
        for index in UInt64(2)...4 {
            try fixture.step([fixture.write(.compact(1))])
            try fixture.acknowledge()
            #expect(fixture.core.raft?.commitIndex == index)
        }
        #expect(fixture.core.raft?.progress.map(\.next) == [5, 4])
        #expect(try sleep(fixture) == milliseconds)
        #expect(fixture.core.raft?.progress.map(\.next) == [5, 5])
        #expect(try sleep(fixture) > 6)
    }

    @Test(arguments: [(false, 3), (true, 1)])
    func `A tick waits a little for the next of frequent writes, but not with read leases`(
        hasReadLeases: Bool, milliseconds: UInt64
    ) throws {
        let fixture = try idleLeader { $0.hasReadLeases = hasReadLeases }
        try fixture.tick { [fixture.announcement(from: 3, 0x63)] }
        fixture.now = fixture.now.advanced(milliseconds: 49)
        for _ in 0..<3 {
            try fixture.step([fixture.write(.compact(1))])
            try fixture.acknowledge()
        }
        #expect(fixture.core.nextRound.milliseconds(since: fixture.now) == milliseconds)
    }

    @Test(arguments: UInt64(0)..<4)
    func `No follower goes without a message for much more than two heartbeats`(
        seed: UInt64
    ) throws {
        let fixture = try idleLeader { _ in }
        try fixture.tick { [2, 3].map { fixture.announcement(from: $0, seed < 2 ? 0x63 : 0x23) } }
        var random = SeededRandom(seed: seed)
        var heardAt = [UInt64(2): fixture.now, 3: fixture.now]
        var answers = [(at: MonotonicTime, input: ReplicaInput)]()
        var (nextWrite, longest) = (fixture.now, UInt64(0))
        for _ in 0..<300 {
            fixture.now = min(nextWrite, fixture.core.nextRound, answers.first?.at ?? nextWrite)
            var inputs = answers.prefix { $0.at <= fixture.now }.map(\.input)
            answers.removeFirst(inputs.count)
            if nextWrite <= fixture.now {
                inputs.append(fixture.write(.compact(1)))
                let pause = random.below([4, 60, 400][random.below(3)])
                nextWrite = fixture.now.advanced(milliseconds: UInt64(pause))
            }
            let before = fixture.environment.messages.count
            try fixture.step(inputs)
            for message in fixture.environment.messages[before...] {
                let last = try #require(heardAt[message.to])
                heardAt[message.to] = fixture.now
                longest = max(longest, fixture.now.milliseconds(since: last))
                var body = Message.Body.heartbeatResponse(read: 0)
                if case .append(let index, _, let entries, _) = message.body {
                    body = .appended(index: index + UInt64(entries.count))
                }
                let delay = UInt64(random.below(message.to == 3 ? 20 : 2))
                answers.append(
                    (
                        fixture.now.advanced(milliseconds: delay),
                        fixture.message(from: message.to, body)
                    ))
            }
            answers.sort { $0.at < $1.at }
        }
        #expect((100...120).contains(longest))
    }

    @Test func `A member announces whether it has watchers`() throws {
        let fixture = try CoreFixture()
        func saysUnwatched() throws -> Bool {
            try fixture.tick()
            guard case .value(let bits)? = fixture.environment.answers.last?.body else {
                throw StoreError.stopped
            }
            return bits & 0x40 != 0
        }
        #expect(try saysUnwatched())
        var watch = fixture.environment.keyspace?.watch(WatchRequest(.all))
        #expect(try !saysUnwatched() && watch != nil)
        watch = nil
        #expect(try saysUnwatched())
    }

    @Test func `Not with read leases or a short election timeout`() throws {
        #expect(try sleep(idleLeader { $0.hasReadLeases = true }) == 50)
        #expect(try sleep(idleLeader { $0.electionMilliseconds = 250 }) == 50)
    }

    /// From the last heartbeat to the first request for a vote.
    private func patience(seed: UInt64, rests: Bool) throws -> UInt64 {
        let fixture = try CoreFixture { ($0.seed, $0.restsWhenIdle) = (seed, rests) }
        for _ in 0..<3 {
            fixture.now = fixture.now.advanced(milliseconds: rests ? 100 : 50)
            try fixture.step([fixture.message(.heartbeat(commit: 0, read: 0))])
        }
        #expect(fixture.core.nextRound.milliseconds(since: fixture.now) == (rests ? 125 : 75))
        var passed: UInt64 = 0
        while fixture.environment.status.role == .follower { passed += try sleep(fixture) }
        return passed
    }

    @Test(arguments: [UInt64(1), 2, 3, 4])
    func `A follower misses its leader at the same time`(seed: UInt64) throws {
        #expect(try patience(seed: seed, rests: true) == patience(seed: seed, rests: false))
    }
}
