import Host

extension BackupFailures {
    /// Runs a step, and records it as failing once it has taken longer than `seconds`. A dead
    /// network share or a silent remote gives no error, but holds up every later backup.
    package func watch(
        _ step: String, seconds: UInt64, _ body: () async throws -> Void
    ) async throws {
        try await withThrowingDiscardingTaskGroup { group in
            group.addTask {
                let limit = Duration.seconds(UInt32(clamping: seconds))
                guard (try? await Task.sleep(for: limit)) != nil else { return }
                let reason = "one has been running for over \(seconds) s, so the next is overdue"
                try? await onThread { try note(reason, of: step) }
            }
            defer { group.cancelAll() }
            try await body()
        }
    }
}
