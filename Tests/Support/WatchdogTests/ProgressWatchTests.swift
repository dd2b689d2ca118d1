import Basics
import Testing
import Watchdog

@Suite struct ProgressWatchTests {
    private let fresh = ProgressWatch(stalledMilliseconds: 4_000, intervalMilliseconds: 1_000)

    @Test func `A counter that stands is slow, then stalled, until it moves`() {
        var watch = fresh
        let verdicts = [7, 7, 7, 7, 7, 7, 0].map { (counter: UInt64) in
            watch.observe(counter)
            return watch.verdict
        }
        #expect(verdicts == [.working, .working, .working, .slow, .stalled, .stalled, .working])
    }

    @Test func `Idle time does not count against later work`() {
        var watch = fresh
        for _ in 0..<100 { watch.observe(1, hasWork: false) }
        watch.observe(1)
        #expect(watch.waitedMilliseconds == 0)
    }

    @Test func `A suspended observer counts one interval`() {
        var watch = fresh
        watch.observe(1)
        watch.observe(1, milliseconds: 8 * 3_600_000)
        #expect(watch.waitedMilliseconds == 1_000)
    }

    @Test func `Extreme limits do not overflow`() {
        var watch = ProgressWatch(stalledMilliseconds: .max, intervalMilliseconds: .max)
        for _ in 0..<3 { watch.observe(1) }
        #expect(watch.isStalled)
    }

    @Test(arguments: UInt64(1)...20) func `The verdict follows from the history`(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var (watch, counter) = (fresh, UInt64(0))
        var history: [(counter: UInt64, hasWork: Bool, time: UInt64)] = []
        for _ in 0..<300 {
            if random.chance(1, in: 8) { counter += 1 }
            let (hasWork, time) = (random.chance(9, in: 10), UInt64(random.below(3_000)))
            history.append((counter, hasWork, time))
            watch.observe(counter, hasWork: hasWork, milliseconds: time)
            let standing = history.reversed().prefix { $0.hasWork && $0.counter == counter }
            let waited = standing.dropLast().reduce(UInt64(0)) { $0 + min($1.time, 1_000) }
            #expect(watch.isStalled == (waited >= 4_000))
        }
    }
}
