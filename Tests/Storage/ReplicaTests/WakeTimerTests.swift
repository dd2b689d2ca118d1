import Basics
import Host
import Replica
import Testing

@Suite struct WakeTimerTests {
    @Test(arguments: [0, 1, 5_000_000_001] as [UInt64])
    func `A time in the past wakes the thread that waits for a later one`(past: UInt64) throws {
        let timer = try WakeTimer()
        timer.set(MonotonicTime(nanoseconds: .max))
        let isAwake = Locked(false)
        let thread = OSThread.start("waiter") {
            timer.wait()
            isAwake.withLock { $0 = true }
        }
        #expect(!isAwake.withLock { $0 })
        timer.set(MonotonicTime(nanoseconds: past))
        thread.join()
        #expect(isAwake.withLock { $0 })
    }

    @Test func `A later time replaces one that has come`() throws {
        let timer = try WakeTimer()
        timer.set(.now())
        let later = MonotonicTime.now().advanced(milliseconds: 20)
        timer.set(later)
        timer.wait()
        #expect(MonotonicTime.now() >= later)
    }
}
