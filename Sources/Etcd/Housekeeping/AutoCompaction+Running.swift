import Basics
package import Logging
package import Store

extension AutoCompaction {
    /// Compacts by the clock, as etcd's auto-compaction, until the task is cancelled.
    package func run(on store: any Store, log: Logger) async {
        var compaction: AutoCompaction = self
        repeat {
            guard let status: StoreStatus = try? await store.status(),
                let revision: Int64 = compaction.next(
                    revision: status.revision, isLeader: status.leaderID == status.memberID,
                    now: .now())
            else { continue }
            do throws(StoreError) {
                _ = try await store.compact(to: revision)
                log.info("auto-compaction: compacted to revision \(revision)")
            } catch {
                // Somebody else has compacted further, or the next time does it.
                if error.code != .compacted {
                    log.warning("auto-compaction to revision \(revision): \(error.message)")
                }
            }
        } while (try? await Task.sleep(for: .milliseconds(pauseMilliseconds))) != nil
    }
}
