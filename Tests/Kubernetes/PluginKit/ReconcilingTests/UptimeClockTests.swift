import Basics
import Reconciling
import Testing

struct UptimeClockTests {
    private func time(_ seconds: UInt64) -> MonotonicTime {
        MonotonicTime(nanoseconds: seconds * 1_000_000_000)
    }

    @Test func anOutageIsNotCounted() {
        var clock = UptimeClock(trustMilliseconds: 3000, now: time(100))
        for second: UInt64 in 101...110 { clock.storeAnswered(now: time(second)) }
        #expect(clock.read(now: time(111)) == time(11))
        #expect(clock.read(now: time(400)) == time(13))
        clock.storeAnswered(now: time(500))
        #expect(clock.read(now: time(501)) == time(14))
    }
}
