import AgentCore
import Basics

/// Waits for work that may not heed a cancellation, and that does no harm if it ends unobserved.
///
/// Throws with the reason `RuntimeError.interrupted` once `isObsolete` is set or the task is
/// cancelled, and with the reason `Timeout` after the limit.
package func abandonable<Value: Sendable>(
    after limit: Duration? = nil, when isObsolete: Watched<Bool> = Watched(false),
    _ body: @escaping @Sendable () async throws -> Value
) async throws -> Value {
    let outcome = Watched<Result<Value, any Error>?>(nil)
    let task = Task {
        do {
            let value: Value = try await body()
            outcome.update { $0 = .success(value) }
        } catch {
            outcome.update { $0 = .failure(error) }
        }
    }
    defer { task.cancel() }
    await interruptible {
        await outcome.wait { $0 != nil }
    } by: {
        guard let limit else { return await isObsolete.wait { $0 } }
        await isObsolete.wait(milliseconds: UInt64(clamping: limit.wholeMilliseconds)) { $0 }
    }
    if let result: Result<Value, any Error> = outcome.value { return try result.get() }
    guard let limit, !isObsolete.value, !Task.isCancelled else {
        throw RuntimeError(RuntimeError.interrupted, "the pod changed or ended meanwhile")
    }
    throw RuntimeError("Timeout", "no answer in \(limit.wholeMilliseconds / 1_000) s")
}
