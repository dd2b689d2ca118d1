import HTTP
import Host

extension HTTPError {
    static let deadlineExceeded: HTTPError = HTTPError(.timeout, "context deadline exceeded")
}

/// Cancels `body` and throws a timeout if it takes too long.
public func withTimeout<Value: Sendable>(
    milliseconds: UInt64, _ body: @escaping @Sendable () async throws -> Value
) async throws -> Value {
    try await withThrowingTaskGroup(of: Value.self) { tasks in
        tasks.addTask { try await body() }
        tasks.addTask {
            try await Pulse.deadlines.sleep(milliseconds: milliseconds)
            throw HTTPError.deadlineExceeded
        }
        defer { tasks.cancelAll() }
        guard let value = try await tasks.next() else { throw CancellationError() }
        return value
    }
}

/// Runs the operations until one returns, and cancels the others.
public func race(_ operations: @Sendable () async throws -> Void...) async {
    await withTaskGroup(of: Void.self) { tasks in
        for operation in operations { tasks.addTask { try? await operation() } }
        await tasks.next()
        tasks.cancelAll()
    }
}
