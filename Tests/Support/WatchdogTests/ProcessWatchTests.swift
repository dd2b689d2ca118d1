import Basics
import Glibc
import Stalls
import Testing
import Watchdog

@Suite struct ProcessWatchTests {
    /// One part is stuck, and another one works.
    private func secondsUntilReplaced(_ watch: inout ProcessWatch, excusedFor: UInt64 = 0)
        -> UInt64?
    {
        (0..<1_000).first { (second: UInt64) in
            watch.observe(
                ["stuck": 1, "busy": second], milliseconds: 1_000, isExcused: second <= excusedFor)
            return watch.needsReplacement
        }
    }

    @Test func `Each replacement gives the next process more time, until it has been calm`() {
        var watch = ProcessWatch()
        for seconds: UInt64 in [30, 45, 90, 180, 360, 360] {
            let waited = secondsUntilReplaced(&watch)
            #expect(waited == seconds && watch.stalledParts == ["stuck"])
            watch.restart(afterStall: true)
        }
        for _ in 0..<600 { watch.observe([:], milliseconds: 1_000) }
        let waited = secondsUntilReplaced(&watch)
        #expect(waited == 30)
    }

    @Test func `A process gets its whole time after its disk has come back`() {
        var watch = ProcessWatch()
        let waited = secondsUntilReplaced(&watch, excusedFor: 500)
        #expect(waited == 530)
    }

    @Test(arguments: UInt64(1)...20) func `Slow steps and suspensions are no stall`(seed: UInt64) {
        var (random, watch) = (SeededRandom(seed: seed), ProcessWatch())
        for step in UInt64(0)..<100 {
            for _ in 0...random.below(6) {
                watch.observe(["part": step], milliseconds: random.next() >> random.below(64))
                #expect(watch.verdict != .stalled && !watch.needsReplacement)
            }
        }
    }

    @Test func `Only time in which a process could have worked counts`() {
        func counted(_ isRunnable: Bool, running: UInt64, queued: UInt64) -> UInt64 {
            let old = ThreadTimes(
                isRunnable: isRunnable, runningMilliseconds: 0, queuedMilliseconds: 0)
            let new = ThreadTimes(
                isRunnable: isRunnable, runningMilliseconds: running, queuedMilliseconds: queued)
            return ThreadTimes.countedMilliseconds(of: 1_000, from: [1: old], to: [1: new])
        }
        #expect(counted(false, running: 0, queued: 0) == 1_000)
        #expect(counted(true, running: 0, queued: 0) == 0)
        #expect(counted(true, running: 1_000, queued: 0) == 250)
        #expect(counted(true, running: 120, queued: 880) == 30)
        #expect(counted(true, running: .max, queued: .max) == 0)
    }

    @Test func `A part is reported only while it has work of its own`() async {
        func reading() -> UInt64? {
            ProgressReport(line: ProgressReport.current.line[...]).counters["a b"]
        }
        let counter = ProgressCounter("a\tb")
        await counter.count {
            let first = reading()
            await ProgressCounter.excusing { #expect(reading() == nil) }
            #expect(first != nil && reading() != nil && reading() != first)
        }
        #expect(reading() == nil)
    }

    @Test func `A child is watched from its first report, and each action comes once`() {
        var (watchdog, now) = (ChildWatchdog("child"), MonotonicTime(nanoseconds: 0))
        func actions() -> [Int] {
            (0..<100).filter { _ in
                now = now.advanced(milliseconds: 1_000)
                return watchdog.look(at: .max, now: now) != nil
            }
        }
        #expect(actions() == [])
        watchdog.hear(ProgressReport())
        #expect(actions() == [12, 30])
        #expect(watchdog.stall == "child is stalled: it makes no progress")
    }

    @Test func `An old sheet blames its supervisor`() throws {
        let (sheet, now) = (StallSheet(), MonotonicTime.now())
        sheet.write(["one", "two"], now: now)
        let path = try #require(StallSheet.path(in: getpid()))
        #expect(StallSheet.read(path, now: now) == ["one", "two"])
        #expect(StallSheet.read(path, now: now.advanced(milliseconds: 16_000))?.count == 3)
        sheet.write([], now: nil)
        withExtendedLifetime(sheet) { #expect(StallSheet.read(path, now: now) == []) }
    }
}
