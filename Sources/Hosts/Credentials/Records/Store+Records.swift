package import Basics
package import Store

extension Store {
    package func record(_ key: Bytes) async throws -> KeyValue? {
        try await range(RangeRequest(.key(key))).keyValues.first
    }

    package func records(under prefix: Bytes) async throws -> [KeyValue] {
        try await range(RangeRequest(.prefix(prefix))).keyValues
    }

    package func apply(_ mutations: [CommitRequest.Mutation]) async throws {
        if !mutations.isEmpty { _ = try await commit(CommitRequest(mutations: mutations)) }
    }

    /// Calls `body` with all records, and again after each change, until the task is cancelled.
    package func follow(_ prefix: Bytes, _ body: ([KeyValue]) async -> Void) async {
        while !Task.isCancelled {
            do {
                let listed: RangeResponse = try await range(RangeRequest(.prefix(prefix)))
                await body(listed.keyValues)
                try await waitForChange(in: .prefix(prefix), after: listed.revision)
            } catch {
                try? await Task.sleep(for: .milliseconds(500))
            }
        }
    }

    /// Returns at the first change of these keys after a revision.
    package func waitForChange(in range: KeyRange, after revision: Int64) async throws {
        let stream: any WatchStream = watch(WatchRequest(range, startRevision: revision + 1))
        defer { stream.cancel() }
        try await withTaskCancellationHandler {
            while try await stream.next().events.isEmpty {}
        } onCancel: {
            stream.cancel()
        }
    }
}
