import MartletStore

/// Jobs that are done in the order of their numbers, by one worker at a time.
public struct JobQueue: Sendable {
    public static let waiting: KeyPrefix<Int, String> = KeyPrefix("waiting/")
    public static let results: KeyPrefix<Int, String> = KeyPrefix("results/")

    private let store: StoreHandle

    public init(_ store: some KeyValueStore) { self.store = store.handle }

    /// A job that has a result is not added again, so it is safe to repeat this after an error.
    public func add(_ id: Int, _ input: String) async throws {
        try await store.transaction { work in
            guard try await work.get(Self.results[id]) == nil else { return }
            try work.put(Self.waiting[id], input)
        }
    }

    /// Waits for the lock, and then does jobs until the task is cancelled or the lock is lost.
    public func work(_ perform: @escaping @Sendable (String) async throws -> String) async throws {
        try await store.withLock("worker", seconds: 2) { lock in
            for try await _ in store.listAndWatch(Self.waiting.keys) {
                while let job = try await store.range(Self.waiting, limit: 1).first {
                    let result: String = try await perform(job.value)
                    _ = try await lock.store.transaction(then: [
                        .delete(Self.waiting[job.id].keys), .put(Self.results[job.id], result),
                    ])
                }
            }
        }
    }

    /// Waits until the job is done.
    public func result(of id: Int) async throws -> String {
        for try await _ in store.listAndWatch(Self.results[id].keys) {
            if let result: String = try await store.get(Self.results[id]) { return result }
        }
        throw CancellationError()
    }
}
