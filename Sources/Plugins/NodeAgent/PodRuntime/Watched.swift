import Basics
import Host

/// A value under a lock, on which tasks can wait for a condition.
package final class Watched<Value: Sendable>: Sendable {
    private struct Waiter: Sendable {
        var condition: @Sendable (Value) -> Bool
        var continuation: CheckedContinuation<Void, Never>
    }

    private struct State: Sendable {
        var value: Value
        var waiters: [Int: Waiter] = [:]
        var lastToken: Int = 0
    }

    private let state: Locked<State>

    package init(_ value: Value) { state = Locked(State(value: value)) }

    package var value: Value { state.withLock { $0.value } }

    @discardableResult
    package func update<Output: Sendable>(_ change: @Sendable (inout Value) -> Output) -> Output {
        let (output, woken) = state.withLock { state -> (Output, [Int: Waiter]) in
            let output: Output = change(&state.value)
            let value: Value = state.value
            let woken: [Int: Waiter] = state.waiters.filter { $0.value.condition(value) }
            for token in woken.keys { state.waiters[token] = nil }
            return (output, woken)
        }
        for waiter in woken.values { waiter.continuation.resume() }
        return output
    }

    /// Returns when the condition holds or the task is cancelled.
    package func wait(until condition: @escaping @Sendable (Value) -> Bool) async {
        let token: Int = state.withLock { state in
            state.lastToken += 1
            return state.lastToken
        }
        await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
                let isWaiting: Bool = state.withLock { state in
                    guard !Task.isCancelled, !condition(state.value) else { return false }
                    state.waiters[token] = Waiter(condition: condition, continuation: continuation)
                    return true
                }
                if !isWaiting { continuation.resume() }
            }
        } onCancel: {
            state.withLock { $0.waiters.removeValue(forKey: token) }?.continuation.resume()
        }
    }

    package func wait(milliseconds: UInt64, until condition: @escaping @Sendable (Value) -> Bool)
        async
    {
        await interruptible {
            await self.wait(until: condition)
        } by: {
            try? await Pulse.deadlines.sleep(milliseconds: milliseconds)
        }
    }
}

/// Runs `work`. If `interruption` returns first, cancels the work and returns nil.
@discardableResult
package func interruptible<Output: Sendable>(
    _ work: @escaping @Sendable () async -> Output,
    by interruption: @escaping @Sendable () async -> Void
) async -> Output? {
    await withTaskGroup(of: Optional<Output>.self) { group -> Output? in
        group.addTask { await work() }
        group.addTask {
            await interruption()
            return nil
        }
        defer { group.cancelAll() }
        return await group.next() ?? nil
    }
}
