import Documents
import Objects
import Pipeline

extension ResourceService {
    func update(
        _ context: RequestContext, subresource: Subresource = .none
    ) async throws(APIError) -> APIResponse {
        let kind: ResourceKind = context.kind
        let options: WriteOptions = try context.writeOptions()
        let (body, warnings) = try context.decodeBody()
        try context.checkIdentity(of: body)
        let isUnconditional: Bool = try Self.requestedVersion(body) == 0
        let creates: Bool = subresource == .none && kind.createsOnUpdate && isUnconditional
        let response: APIResponse = try await write(context, subresource, options, creates: creates)
        {
            old throws(APIError) in
            if let old {
                try Self.checkVersionAndUID(of: body, against: old)
                if isUnconditional, !kind.allowsUnconditionalUpdate {
                    let detail: String = "must be specified for an update"
                    throw .invalid(
                        kind, old.name, [.invalid("metadata.resourceVersion", .integer(0), detail)])
                }
            }
            return try context.storageForm(body, old: old)
        }
        return response.warning(warnings)
    }

    /// Updates the request's object or, with `creates`, creates it if it is missing. `make` gives
    /// the new object in the stored version, and runs again after a lost race.
    func write(
        _ context: RequestContext, _ subresource: Subresource, _ options: WriteOptions,
        creates: Bool, _ make: (Object?) async throws(APIError) -> JSON
    ) async throws(APIError) -> APIResponse {
        for _ in 0..<Self.attemptsMax {
            do {
                return try context.response(try await change(context, subresource, options, make))
            } catch {
                let missing: APIError = .notFound(context.kind.storageKind, context.info.name)
                guard creates, error == missing else { throw error }
            }
            let json: JSON = try await make(nil)
            try context.checkIdentity(of: json)
            if let uid = json.path("metadata", "uid")?.stringValue {
                throw .conflict(
                    context.kind, context.info.name,
                    "uid mismatch: no object with UID \(uid) exists")
            }
            do {
                return try await create(context, json, options)
            } catch {
                guard error.reason == "AlreadyExists" else { throw error }
            }
        }
        throw .conflict(context.kind, context.info.name)
    }

    func change(
        _ context: RequestContext, _ subresource: Subresource, _ options: WriteOptions,
        _ edit: (Object) async throws(APIError) -> JSON
    ) async throws(APIError) -> WriteResult {
        try await pipeline.update(
            context.kind.storageKind, namespace: context.namespace, name: context.info.name,
            subresource: subresource, options, edit: edit)
    }

    /// The version that an object in a request says it is of; 0 for none.
    static func requestedVersion(_ json: JSON) throws(APIError) -> Int64 {
        let text = json.path("metadata", "resourceVersion")?.stringValue ?? ""
        guard !text.isEmpty else { return 0 }
        guard let version = Int64(text), version >= 0 else {
            throw .badRequest("invalid resource version \"\(text)\"")
        }
        return version
    }

    /// A resource version in the request is a precondition.
    static func checkVersion(of json: JSON, against old: Object) throws(APIError) {
        let version: Int64 = try requestedVersion(json)
        guard version == 0 || version == old.revision else { throw .conflict(old.kind, old.name) }
    }

    /// The preconditions of an update or a Binding. The UID comes first, because programs tell a
    /// replaced object from a changed one by these words.
    static func checkVersionAndUID(of json: JSON, against old: Object) throws(APIError) {
        let uid: String = json.path("metadata", "uid")?.stringValue ?? ""
        guard uid.isEmpty || uid == old.uid else {
            throw .conflict(
                old.kind, old.name,
                "StorageError: invalid object, Code: 4, Precondition failed: "
                    + "UID in precondition: \(uid), UID in object meta: \(old.uid)")
        }
        try checkVersion(of: json, against: old)
    }
}
