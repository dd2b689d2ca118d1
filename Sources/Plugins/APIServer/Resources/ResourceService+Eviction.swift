import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Pipeline
import Store
import Views

extension ResourceService {
    /// Deletes a pod if its disruption budget allows it. The budget is charged in the same commit,
    /// so concurrent evictions cannot exceed it.
    func evict(_ context: RequestContext) async throws(APIError) -> APIResponse {
        let (body, warnings) = try await admittedBody(
            context, .eviction, apiVersion: "policy/v1", kind: "Eviction")
        try context.checkIdentity(of: body)
        let deletion = try DeleteOptions(body["deleteOptions"] ?? .null)
        var options: WriteOptions = try context.writeOptions()
        options.isDryRun = options.isDryRun || deletion.isDryRun
        // Webhooks see the eviction, and not the delete that it causes.
        options.skipsDynamicAdmission = true
        for _ in 0..<Self.attemptsMax {
            let request: CommitRequest = try await planEviction(context, deletion, options)
            if !options.isDryRun, !request.mutations.isEmpty {
                guard case .committed = try await commit(request) else { continue }
            }
            return APIResponse.created.warning(warnings)
        }
        throw .tooManyRequests("the pod or its disruption budget keeps changing; try again")
    }

    private func planEviction(
        _ context: RequestContext, _ deletion: DeleteOptions, _ options: WriteOptions
    ) async throws(APIError) -> CommitRequest {
        let now: WallTime = .now()
        let session = AdmissionSession(cache: cache, freshness: .current)
        let name: String = context.info.name
        guard let old = try await session.object(.pod, namespace: context.namespace, name: name)
        else { throw .notFound(.pod, name) }
        var pod = CoreV1.Pod(old)
        var writes: [AdmittedWrite] = []
        let budgets: [Object] = try await session.list(
            .podDisruptionBudget, namespace: old.namespace)
        if let budget = try EvictionRules.budget(of: pod, among: budgets) {
            let charged: JSON = try EvictionRules.charge(pod, to: budget, now: now)
            writes.append(
                try await pipeline.admit(
                    .replace(budget, with: charged), Self.ownWrite, session, now: now))
        }
        pod.raiseCondition(
            "DisruptionTarget", reason: "EvictionByEvictionAPI", message: "The pod was evicted",
            now: now)
        let marked = Object(kind: .pod, json: pod.json, revision: old.revision)
        let decision: DeleteDecision = try Strategy.prepareDelete(
            .pod, old: marked, options: deletion, now: now)
        writes.append(try await pipeline.admit(.delete(old, decision), options, session, now: now))
        return session.commit(writes).journaled(options)
    }
}
