import Basics
import Keyspace
import Testing

@Suite struct LeaseFailoverTests {
    private func at(_ milliseconds: UInt64) -> MonotonicTime {
        MonotonicTime(nanoseconds: milliseconds * 1_000_000)
    }

    @Test func `A renewal keeps the extension that covers the old leader's renewals`() {
        var lessor = Lessor()
        let lease = LeaseStatus(id: 1, grantedTTLSeconds: 4, remainingTTLSeconds: 4)
        lessor.promote([lease], now: at(0), extendMilliseconds: 1_000)
        #expect(lessor.keepAlive(id: 1, now: at(10)) == .done(ttlSeconds: 4))
        #expect(lessor.expired(now: at(4_999)) == [])
        #expect(lessor.expired(now: at(5_000)) == [1])
    }

    @Test(arguments: [20, 60, 3_600] as [Int64])
    func `A lease ends although the leader changes every seven seconds`(ttl: Int64) throws {
        var remaining = ttl
        var lessor = Lessor()
        var end: Int64?
        for second in 0..<3 * ttl where end == nil {
            let now = at(UInt64(second) * 1_000)
            if second % 7 == 0 {
                let lease = LeaseStatus(
                    id: 1, grantedTTLSeconds: ttl, remainingTTLSeconds: remaining)
                lessor.promote([lease], now: now, extendMilliseconds: 1_000)
            }
            if lessor.expired(now: now) == [1] { end = second }
            for told in lessor.checkpoints(now: now) { remaining = told.remainingSeconds }
        }
        let ended = try #require(end)
        #expect(ended >= ttl)
    }
}
