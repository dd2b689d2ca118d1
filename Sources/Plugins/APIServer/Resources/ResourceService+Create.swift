import Documents
import Objects
import Pipeline

extension ResourceService {
    func create(_ context: RequestContext) async throws(APIError) -> APIResponse {
        let options: WriteOptions = try context.writeOptions()
        let (body, warnings) = try context.decodeBody()
        let json: JSON = try context.storageForm(body, old: nil)
        guard try Self.requestedVersion(body) == 0 else {
            // Kubernetes notices this last, so admission, validation and quota answer first.
            var trial: WriteOptions = options
            trial.isDryRun = true
            do {
                _ = try await create(context, json, trial)
            } catch {
                guard error.reason == "AlreadyExists" else { throw error }
            }
            throw .badRequest("resourceVersion should not be set on objects to be created")
        }
        return try await create(context, json, options).warning(warnings)
    }

    /// `json` is in the stored version.
    func create(
        _ context: RequestContext, _ json: JSON, _ options: WriteOptions
    ) async throws(APIError) -> APIResponse {
        let result: WriteResult = try await pipeline.create(
            context.kind.storageKind, json, namespace: context.namespace, options)
        var response: APIResponse = try context.response(result, status: 201)
        response.createdKey = result.key
        return response
    }

    /// Stores an object that the API server itself needs.
    func create(
        _ kind: ResourceKind, _ body: JSON, namespace: String, isDryRun: Bool
    ) async throws(APIError) -> WriteResult {
        var options: WriteOptions = Self.ownWrite
        options.isDryRun = isDryRun
        return try await pipeline.create(kind, body, namespace: namespace, options)
    }
}
