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
        let deletion = try DeleteOptions(PolicyV1.Eviction(body).deleteOptions.json)
        var options: WriteOptions = try context.writeOptions()
        options.isDryRun = options.isDryRun || deletion.isDryRun
        // Webhooks see the eviction, and not the delete that it causes.
        options.skipsDynamicAdmission = true
        for _ in 0..<Self.attemptsMax {
            let request: CommitRequest = try await pipeline.eviction(
                of: context.info.name, namespace: context.namespace, deletion, options)
            if !options.isDryRun, !request.mutations.isEmpty {
                guard case .committed = try await commit(request) else { continue }
            }
            return APIResponse.created.warning(warnings)
        }
        throw .tooManyRequests("the pod or its disruption budget keeps changing; try again")
    }
}
