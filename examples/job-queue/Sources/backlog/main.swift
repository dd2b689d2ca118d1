// A plugin that keeps the number of waiting jobs in the key "backlog":
// martlet start --store-only --plugin .build/debug/backlog
import JobQueue
import MartletStore

struct Backlog: KeyReconciler {
    let watched: [Keys] = [JobQueue.waiting.keys, "backlog"]

    func subjects(of change: Revision.Change) -> [String] { ["backlog"] }

    func reconcile(_ key: String, _ decision: inout Decision) throws {
        let waiting: [Entry] = try decision.range(JobQueue.waiting.keys)
        decision.put(key, "\(waiting.count)".utf8)
    }
}

try await StorePlugin.run(Backlog(), name: "backlog")
