package import Basics
import CTimer
import Glibc
import Host
package import ReplicaCore

/// The time at which one thread wakes up. Any thread can move it without waking that one.
package final class WakeTimer: Sendable {
    private let descriptor: Int32

    package init() throws(ReplicaFailure) {
        descriptor = timerfd_create(CLOCK_MONOTONIC, Int32(TFD_CLOEXEC))
        guard descriptor >= 0 else {
            throw ReplicaFailure(nil, "cannot create a timer: \(errnoText(errno))")
        }
    }

    deinit { close(descriptor) }

    /// Replaces the time, also one that has come and that nobody has waited for.
    package func set(_ time: MonotonicTime) {
        // Zero would turn the timer off.
        let (seconds, rest): (UInt64, UInt64) = max(1, time.nanoseconds)
            .quotientAndRemainder(dividingBy: 1_000_000_000)
        var setting = itimerspec(
            it_interval: timespec(), it_value: timespec(tv_sec: Int(seconds), tv_nsec: Int(rest)))
        let result = unsafe timerfd_settime(descriptor, Int32(TFD_TIMER_ABSTIME), &setting, nil)
        precondition(result == 0, "an open timer takes any time")
    }

    /// Returns once for each time that comes, and early after a signal.
    package func wait() {
        var expirations: UInt64 = 0
        _ = unsafe read(descriptor, &expirations, MemoryLayout<UInt64>.size)
    }
}
