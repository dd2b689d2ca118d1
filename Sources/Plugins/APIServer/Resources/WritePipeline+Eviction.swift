import Basics
import Documents
import Kinds
import ObjectCache
package import Objects
package import Pipeline
package import Store
import Views

extension WritePipeline {
    /// The commit that evicts a pod and charges its budget. Throws 429 if the budget forbids it.
    package func eviction(
        of name: String, namespace: String, _ deletion: DeleteOptions, _ options: WriteOptions
    ) async throws(APIError) -> CommitRequest {
        let now: WallTime = cache.wallTime
        let session = AdmissionSession(cache: cache, freshness: .current)
        guard let old = try await session.object(.pod, namespace: namespace, name: name)
        else { throw .notFound(.pod, name) }
        var pod = CoreV1.Pod(old)
        var writes: [AdmittedWrite] = []
        let budgets: [Object] = try await session.list(
            .podDisruptionBudget, namespace: old.namespace)
        if let budget = try EvictionRules.budget(of: pod, among: budgets) {
            let charged: JSON = try EvictionRules.charge(pod, to: budget, now: now)
            writes.append(
                try await admit(
                    .replace(budget, with: charged), ResourceService.ownWrite, session, now: now))
        }
        pod.raiseCondition(
            "DisruptionTarget", reason: "EvictionByEvictionAPI", message: "The pod was evicted",
            now: now)
        let marked = Object(kind: .pod, json: pod.json, revision: old.revision)
        let decision: DeleteDecision = try Strategy.prepareDelete(
            .pod, old: marked, options: deletion, now: now)
        writes.append(try await admit(.delete(old, decision), options, session, now: now))
        return session.commit(writes).journaled(options, at: now)
    }
}
