import Backup
import Basics
import Testing

/// How long entries stay in the log for the archive.
@Suite struct LogHoldTests {
    private let start = MonotonicTime(nanoseconds: 7_000_000_000)

    @Test func `Entries stay until they are archived, but not for ever`() {
        var hold = LogHold()
        #expect(hold.releasable(archived: 0) == 0)
        // A thousand entries every five seconds.
        for look in UInt64(0)..<100 {
            let now = start.advanced(milliseconds: look * 5_000)
            hold.note(applied: 1_000 * (look + 1), now: now)
            let isLong = look * 5_000 >= LogHold.milliseconds
            let old = isLong ? 1_000 * (look + 1 - LogHold.milliseconds / 5_000) : 0
            #expect(hold.begin == old)
            // The archive stands still.
            #expect(hold.releasable(archived: 500) == max(old, 500))
            // It keeps pace.
            #expect(hold.releasable(archived: 1_000 * look) == 1_000 * look)
        }
    }

    /// As while a snapshot was taken that took long.
    @Test func `What came since the last look is not given up`() {
        var hold = LogHold()
        hold.note(applied: 10, now: start)
        hold.note(applied: 900, now: start.advanced(milliseconds: 2 * LogHold.milliseconds))
        #expect(hold.releasable(archived: 0) == 10)
    }
}
