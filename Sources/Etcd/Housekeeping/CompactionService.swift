package import Logging
import RemoteStore
package import Store

/// The shell round `CompactionRound`: compacts a foreign etcd, as kube-apiserver does.
package enum CompactionService {
    /// Until the task is cancelled.
    package static func run(on store: any Store, intervalSeconds: UInt64, log: Logger) async {
        guard intervalSeconds > 0 else { return }
        var round = CompactionRound()
        while true {
            do { try await Task.sleep(for: .seconds(intervalSeconds)) } catch { return }
            do throws(StoreError) {
                let answer = try await store.transaction(round.transaction)
                guard let revision = round.answered(answer) else { continue }
                _ = try await store.compact(to: revision)
                log.info("etcd is compacted to revision \(revision)")
            } catch {
                // Another server may have compacted further.
                if error.code != .compacted {
                    log.warning("compaction will be retried: \(error.message)")
                }
            }
        }
    }
}
