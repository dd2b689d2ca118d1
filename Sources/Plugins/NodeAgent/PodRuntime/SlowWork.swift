import AgentCore
import Basics
import Glibc
import Host

/// Runs blocking work on a thread of its own, because it may take long: a huge volume, a file
/// server that is gone, a program that waits. All shared pools are small, and the Lease needs them.
///
/// Cancelling the task does not end the wait. Throws if no thread can be started.
package func onOwnThread<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value)
    async throws -> Value
{
    try await withCheckedThrowingContinuation { continuation in
        let work = unsafe Unmanaged.passRetained(
            ThreadWork { continuation.resume(with: Result(catching: body)) })
        var thread = pthread_t()
        let code: Int32 = unsafe pthread_create(
            &thread, nil,
            { raw in
                guard let raw = unsafe raw else { return nil }
                unsafe Unmanaged<ThreadWork>.fromOpaque(raw).takeRetainedValue().run()
                return nil
            }, work.toOpaque())
        guard code == 0 else {
            unsafe work.release()
            return continuation.resume(
                throwing: RuntimeError("Error", "cannot start a thread: \(errnoText(code))"))
        }
        pthread_detach(thread)
    }
}

private final class ThreadWork: Sendable {
    let run: @Sendable () -> Void

    init(_ run: @escaping @Sendable () -> Void) { self.run = run }
}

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
