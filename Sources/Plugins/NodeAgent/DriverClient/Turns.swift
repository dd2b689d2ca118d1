import PodRuntime

/// Lets one task at a time work on each thing, so that a slow call holds up only its own.
package struct Turns: Sendable {
    private let busy: Watched<Set<String>> = Watched([])

    package init() {}

    /// Throws `CancellationError` if the task is cancelled while it waits.
    package func take<Value>(_ key: String, _ body: () async throws -> Value) async throws -> Value
    {
        while !busy.update({ $0.insert(key).inserted }) {
            await busy.wait { !$0.contains(key) }
            try Task.checkCancellation()
        }
        defer { busy.update { _ = $0.remove(key) } }
        return try await body()
    }
}
