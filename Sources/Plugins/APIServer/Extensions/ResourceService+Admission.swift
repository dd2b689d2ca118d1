import Documents
import DynamicAdmission
import Objects
import Pipeline
import Views

/// Webhooks and policies for the subresources that store no object.
extension ResourceService {
    /// The body of a create, after admission.
    func admittedBody(
        _ context: RequestContext, _ part: Subresource, apiVersion: String, kind: String
    ) async throws(APIError) -> (json: JSON, warnings: [String]) {
        var body = try context.decodeBody(apiVersion: apiVersion, kind: kind)
        guard dynamicAdmission.mayApply else { return body }
        body.json["apiVersion"] = .string(apiVersion)
        body.json["kind"] = .string(kind)
        var options: WriteOptions = try context.writeOptions()
        if !PolicyV1.Eviction(body.json).deleteOptions.dryRun.isEmpty {
            options.isDryRun = true
        }
        let admitted = try await dynamicAdmission.admit(
            ReviewedRequest(
                .create, context.kind, part, namespace: context.namespace, name: context.info.name,
                body: body.json, options: options))
        return (admitted.json, body.warnings + admitted.warnings)
    }

    func admitConnection(_ context: RequestContext, _ part: Subresource) async throws(APIError) {
        guard dynamicAdmission.mayApply else { return }
        let query: QueryParameters = context.query
        var body: JSON = [
            "kind": .string(Discovery.responseKind(context.kind, part).kind), "apiVersion": "v1",
        ]
        switch part {
        case .proxy:
            body["path"] = .string(String(context.info.subresource.dropFirst("proxy".count)))
        case .portForward:
            let ports: [Int64] = query.all("ports").joined(separator: ",").split(separator: ",")
                .compactMap { Int64($0) }
            if !ports.isEmpty { body["ports"] = .array(ports.map(JSON.integer)) }
        default:
            for flag in ["stdin", "stdout", "stderr", "tty"] where query.flag(flag) {
                body[flag] = true
            }
            body["container"] = query["container"].map(JSON.string)
            if part == .exec {
                body["command"] = .array(query.allIncludingEmpty("command").map(JSON.string))
            }
        }
        _ = try await dynamicAdmission.admit(
            ReviewedRequest(
                .connect, context.kind, part, namespace: context.namespace, name: context.info.name,
                body: body, options: WriteOptions(user: context.identity.info, fieldManager: "")))
    }
}
