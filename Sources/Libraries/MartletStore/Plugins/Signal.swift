import Basics

/// Wakes the one task that waits for it. A signal that nobody waits for is kept for the next wait.
final class Signal: Sendable {
    private let state: Locked<(isRaised: Bool, waiter: CheckedContinuation<Void, Never>?)> = Locked(
        (false, nil))

    func raise() {
        state.withLock { state in
            state.isRaised = state.waiter == nil
            return state.waiter.take()
        }?
        .resume()
    }

    /// Also returns at the deadline, and when the task is cancelled.
    func wait(until deadline: StoreClock.Instant?, by clock: StoreClock) async {
        await withTaskGroup(of: Void.self) { tasks in
            if let deadline {
                tasks.addTask {
                    if (try? await clock.sleep(until: deadline)) != nil { self.raise() }
                }
            }
            await withTaskCancellationHandler {
                await withCheckedContinuation { continuation in
                    let wasRaised: Bool = state.withLock { state in
                        if !state.isRaised { state.waiter = continuation }
                        return exchange(&state.isRaised, with: false)
                    }
                    if wasRaised { continuation.resume() }
                }
            } onCancel: {
                raise()
            }
            tasks.cancelAll()
        }
    }
}
