import Basics

/// Raised once; whoever waits goes on.
public final class StopLatch: Sendable {
    private struct State {
        var isRaised = false
        var waiters: [CheckedContinuation<Void, Never>] = []
    }
    private let state = Locked(State())

    package var isRaised: Bool { state.withLock { $0.isRaised } }

    public init() {}

    public func raise() {
        let waiters = state.withLock { state in
            state.isRaised = true
            return exchange(&state.waiters, with: [])
        }
        for waiter in waiters { waiter.resume() }
    }

    public func wait() async {
        await withCheckedContinuation { continuation in
            let isRaised = state.withLock { state in
                if !state.isRaised { state.waiters.append(continuation) }
                return state.isRaised
            }
            if isRaised { continuation.resume() }
        }
    }
}

extension StopLatch {
    /// Runs `work` until the latch is raised, and then cancels it. Work that waits for the store is
    /// left behind: when all of a cluster stops, no majority may be there to answer it.
    ///
    /// - Parameter grace: what it may take to end.
    public func run(
        grace: Duration = .milliseconds(500), _ work: @escaping @Sendable () async -> Void
    ) async {
        let ended = StopLatch()
        let task = Task {
            await work()
            ended.raise()
        }
        await wait()
        task.cancel()
        let timer = Task {
            try? await Task.sleep(for: grace)
            ended.raise()
        }
        await ended.wait()
        timer.cancel()
    }
}
