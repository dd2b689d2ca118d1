import Basics
import Disks
import Keyspace
import Raft
import ReplicaCore
import Testing

/// An idle replica without other members sleeps through its ticks.
@Suite struct DozeTests {
    private func alone(rests: Bool = true, freeBytes: UInt64 = 6 << 30) throws -> CoreFixture {
        let fixture = try CoreFixture(voters: 1) { $0.restsWhenIdle = rests }
        fixture.environment.disk = DiskSpace(freeBytes: freeBytes, totalBytes: 8 << 30)
        try fixture.tick(20)
        return fixture
    }

    private func pause(_ fixture: CoreFixture) -> UInt64 {
        fixture.core.nextRound.milliseconds(since: fixture.now)
    }

    @Test func `It sleeps for a second, unless its disk could fill meanwhile`() throws {
        #expect(try pause(alone()) == 1_050)
        #expect(try pause(alone(freeBytes: 2 << 30)) == 100)
        #expect(try pause(alone(rests: false)) == 50)
    }

    @Test func `It counts each tick while a write waits for the disk`() throws {
        let fixture = try alone()
        try fixture.core.step([fixture.write(.leaseGrant(id: 1, ttlSeconds: 9))], now: fixture.now)
        #expect(pause(fixture) == 50)
    }

    @Test func `It looks at the disk as soon as it is woken`() throws {
        let fixture = try alone()
        fixture.environment.disk?.freeBytes = 100 << 20
        fixture.now = fixture.now.advanced(milliseconds: 200)
        try fixture.step()
        #expect(fixture.environment.status.alarms.count == 1)
    }

    @Test func `A renewal that comes with a late round still counts`() throws {
        let fixture = try alone()
        _ = try fixture.propose(.leaseGrant(id: 1, ttlSeconds: 3))
        try fixture.tick(3)
        fixture.now = fixture.now.advanced(milliseconds: 5_000)
        _ = try fixture.ask(.leaseKeepAlive(1))
        #expect(fixture.core.knownSeconds(ofLease: 1) == 3)
    }

    /// When each entry was applied, in milliseconds, and how many rounds came without an input.
    private func story(seed: UInt64, rests: Bool) throws -> (times: [UInt64], rounds: Int) {
        let fixture = try alone(rests: rests)
        var random = SeededRandom(seed: seed)
        let (start, first) = (fixture.now, fixture.environment.status.appliedIndex)
        var (times, rounds): ([UInt64], Int) = ([], 0)
        func note() {
            while first + UInt64(times.count) < fixture.environment.status.appliedIndex {
                times.append(fixture.now.milliseconds(since: start))
            }
        }
        func pass(_ milliseconds: UInt64) throws {
            note()
            let end = fixture.now.advanced(milliseconds: milliseconds)
            while fixture.core.nextRound <= end {
                fixture.now = fixture.core.nextRound
                try fixture.step()
                rounds += 1
                note()
            }
            fixture.now = end
        }
        for id in Int64(1)...6 {
            _ = try fixture.propose(
                .leaseGrant(id: id, ttlSeconds: .random(in: 2...6, using: &random)))
            for _ in 0..<Int.random(in: 0...3, using: &random) {
                try pass(.random(in: 1...1_800, using: &random))
                _ = try fixture.ask(.leaseKeepAlive(id))
            }
            try pass(.random(in: 7_000...8_000, using: &random))
        }
        return (times, rounds)
    }

    @Test(arguments: [UInt64(1), 2, 3, 4])
    func `Leases end and get checkpoints as with a round at each tick`(seed: UInt64) throws {
        let dozing = try story(seed: seed, rests: true)
        let plain = try story(seed: seed, rests: false)
        #expect(plain.times.count >= 12 && dozing.times.count == plain.times.count)
        for (one, other) in zip(dozing.times, plain.times) {
            #expect(max(one, other) - min(one, other) <= 100)
        }
        #expect(dozing.rounds * 5 < plain.rounds)
    }
}
