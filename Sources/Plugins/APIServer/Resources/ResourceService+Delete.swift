import Basics
import Documents
import Objects
import Pipeline

extension ResourceService {
    func delete(_ context: RequestContext) async throws(APIError) -> APIResponse {
        let (kind, info) = (context.kind, context.info)
        let result = try await pipeline.delete(
            kind.storageKind, namespace: context.namespace, name: info.name,
            try deleteOptions(context), try context.writeOptions())
        guard result.isGone, !kind.rules.returnsDeletedObject else {
            return try context.response(result)
        }
        let uid = try context.item(result).object().uid
        return APIResponse(json: APIError.success(kind, name: info.name, uid: uid)).warning(
            result.warnings)
    }

    private func deleteOptions(_ context: RequestContext) throws(APIError) -> DeleteOptions {
        let query = context.query
        var options = DeleteOptions()
        if !context.body.isEmpty {
            options = try RequestBody.decodeDeleteOptions(
                contentType: context.contentType, context.body)
        }
        if let text = query["gracePeriodSeconds"] {
            guard let seconds = Int64(text) else {
                throw .badRequest("strconv.ParseInt: parsing \"\(text)\": invalid syntax")
            }
            options.gracePeriodSeconds = seconds
        }
        if let text = query["propagationPolicy"] { try options.setPropagation(text) }
        if query.has("orphanDependents") {
            options.propagation = query.flag("orphanDependents") ? .orphan : .background
        }
        let dryRun = query.all("dryRun")
        if !dryRun.isEmpty { try options.setDryRun(dryRun) }
        return options
    }

    /// Deletes what is selected, one by one: what is gone already is no error. Like
    /// kube-apiserver, it answers with the list that it worked from.
    func deleteCollection(_ context: RequestContext) async throws(APIError) -> APIResponse {
        let options = try deleteOptions(context)
        let write = try context.writeOptions()
        let (page, cursor): (Page, ListCursor) = try await open(context)
        // All names are read first, so that a compaction cannot end the deletion halfway.
        var names: [(namespace: String, name: String)] = []
        var ahead: ListCursor = cursor
        ahead.needsData = false
        while !ahead.isAtEnd {
            for item in try await ahead.next() {
                let object: Object = try item.stored(as: context.kind, needsData: false).object()
                names.append((object.namespace, object.name))
            }
        }
        let response: APIResponse = try await respond(
            cursor, metadata: ["resourceVersion": .string(String(page.revision))])
        for (namespace, name) in names {
            do {
                _ = try await pipeline.delete(
                    context.kind.storageKind, namespace: namespace, name: name, options, write)
            } catch {
                if error.code != 404 { throw error }
            }
        }
        return response
    }
}
