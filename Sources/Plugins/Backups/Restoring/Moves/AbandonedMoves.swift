import Basics
import Credentials
import Host
package import HostFiles
package import Logging
package import Store

/// In each server: lets the pods of a move run again whose command has been killed or cut off.
package enum AbandonedMoves {
    /// Runs until the task is cancelled. It goes by renewals, so no two clocks need to agree.
    package static func end(in store: any Store, _ directory: DataDirectory, log: Logger) async {
        var timers: [KeyValue: Task<Void, Never>] = [:]
        await store.follow(MoveRecord.prefix) { records in
            for old in timers.keys where !records.contains(old) {
                timers.removeValue(forKey: old)?.cancel()
            }
            for stored in records where timers[stored] == nil {
                timers[stored] = Task {
                    while (try? await Task.sleep(for: MoveRecord.patience)) != nil {
                        do { try await takeOver(stored, store, directory, log) } catch {
                            log.warning("cannot end an abandoned volume move yet: \(error)")
                        }
                    }
                }
            }
        }
        for timer in timers.values { timer.cancel() }
    }

    private static func takeOver(
        _ stored: KeyValue, _ store: any Store, _ directory: DataDirectory, _ log: Logger
    ) async throws {
        // It may be this server that was cut off.
        guard try await store.record(stored.key) == stored else { return }
        let record = try MoveRecord(stored)
        let removal = CommitRequest(
            guards: [.modRevision(key: stored.key, equals: stored.modRevision)],
            mutations: [.delete(key: stored.key)])
        log.info("ending the abandoned move of \(record.volumes.joined(separator: ", "))")
        try await onThread {
            let client = MoveClient(directory)
            let failures = MoveStep.takeover.run { step in
                if step == .lift { try client.lift(record) }
                if step == .restart { for line in try client.restart(record) { log.warning(line) } }
                if step == .forget { _ = try blockOn { try await store.commit(removal) } }
            }
            if let failure = failures.first { throw failure.error }
        }
    }
}
