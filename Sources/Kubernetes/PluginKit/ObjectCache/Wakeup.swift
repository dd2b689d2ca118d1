public import Basics
import Host

/// Wakes one waiting task. A signal that comes early is kept for the next wait.
public final class Wakeup: Sendable {
    private struct State: Sendable {
        var isSignalled: Bool = false
        var waiter: CheckedContinuation<Void, Never>?
        /// The earliest deadline. It outlives a wait, so that a busy loop starts few timers.
        var alarm: Pulse.Alarm?
    }

    private let state: Locked<State> = Locked(State())

    public init() {}

    deinit {
        if let alarm = state.withLock({ $0.alarm }) { Pulse.deadlines.cancel(alarm) }
    }

    public func signal() {
        let waiter: CheckedContinuation<Void, Never>? = state.withLock { state in
            state.isSignalled = state.waiter == nil
            return state.waiter.take()
        }
        waiter?.resume()
    }

    /// Returns on a signal, at the deadline or on cancellation, and possibly earlier.
    public func wait(until deadline: MonotonicTime? = nil) async {
        if let deadline { setAlarm(deadline) }
        await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
                let isSignalled: Bool = state.withLock { state in
                    defer { state.isSignalled = false }
                    if !state.isSignalled { state.waiter = continuation }
                    return state.isSignalled
                }
                if isSignalled { continuation.resume() }
            }
        } onCancel: {
            signal()
        }
    }

    private func setAlarm(_ deadline: MonotonicTime) {
        let now: MonotonicTime = .now()
        guard now < deadline else { return signal() }
        if let previous: Pulse.Alarm = state.withLock({ $0.alarm }) {
            if now < previous.time, previous.time <= deadline { return }
            Pulse.deadlines.cancel(previous)
        }
        let time: MonotonicTime = min(deadline, now.advanced(milliseconds: 60_000))
        let alarm: Pulse.Alarm = Pulse.deadlines.schedule(at: time) { [weak self] in
            self?.signal()
        }
        state.withLock { $0.alarm = alarm }
    }
}
