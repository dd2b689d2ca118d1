import Basics
import Dispatch

/// Runs blocking work on a thread of its own, so that it holds up no task, even if it hangs.
///
/// Cancelling the task does not end the wait. Throws if no thread can be started.
package func onThread<Value: Sendable>(
    _ body: @escaping @Sendable () throws -> Value
) async throws -> Value {
    try await withCheckedThrowingContinuation { continuation in
        do {
            _ = try OSThread.attempt("files") { continuation.resume(with: Result(catching: body)) }
        } catch {
            continuation.resume(throwing: error)
        }
    }
}

/// Waits for asynchronous work. Only for code that `onThread` runs.
package func blockOn<Value: Sendable>(
    _ body: @escaping @Sendable () async throws -> Value
) throws -> Value {
    let result: Locked<Result<Value, any Error>> = Locked(.failure(CancellationError()))
    let done = DispatchSemaphore(value: 0)
    Task {
        do {
            let value: Value = try await body()
            result.withLock { $0 = .success(value) }
        } catch {
            result.withLock { $0 = .failure(error) }
        }
        done.signal()
    }
    done.wait()
    return try result.withLock { $0 }.get()
}
