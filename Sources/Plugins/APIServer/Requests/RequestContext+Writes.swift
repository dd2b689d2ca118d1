import Basics
import Documents
import HTTP
import Identity
import Journal
import Objects
import Pipeline

/// What the write handlers read from a request.
extension RequestContext {
    private static let fieldManagerBytesMax: Int = 128

    /// Empty for a cluster-scoped kind, including a Namespace.
    var namespace: String { kind.isNamespaced ? info.namespace : "" }
    var mediaType: String { trimmed(contentType.prefix { $0 != ";" }).lowercased() }

    /// Set if the body is a custom resource.
    var customBody: (any CustomVersion)? { info.subresource == "scale" ? nil : kind.custom }

    func writeOptions() throws(APIError) -> WriteOptions {
        var options = WriteOptions(user: identity.info, fieldManager: try fieldManager())
        options.isDryRun = try isDryRun()
        if let name: String = request.head.headers.first("kubectl-session") {
            let command: String = request.head.headers.first("kubectl-command") ?? ""
            options.session = JournalEntry.Session(name: name, command: command)
        }
        if kind.storageKind != kind { options.requestKind = kind }
        options.isApply = info.verb == "patch" && mediaType == PatchBody.applyType
        options.authorized = AccessRequest(
            verb: info.verb, group: info.group, resource: info.resource,
            subresource: info.subresource, namespace: info.namespace, name: info.name)
        if options.isApply, query["fieldManager"] == nil {
            throw invalidOption(.required("fieldManager", "is required for apply patch"))
        }
        if info.verb == "patch", !options.isApply, query.has("force") {
            throw invalidOption(.forbidden("force", "may not be specified for non-apply patch"))
        }
        return options
    }

    /// The parameter, or else the program named in the User-Agent.
    private func fieldManager() throws(APIError) -> String {
        guard let name = query["fieldManager"] else {
            let agent: String = request.head.headers.first("user-agent") ?? ""
            let program: [UInt8] = agent.utf8.prefix { $0 != UInt8(ascii: "/") }
                .filter { (0x20..<0x7f).contains($0) }
            if program.isEmpty { return "unknown" }
            return String(decoding: program.prefix(Self.fieldManagerBytesMax), as: UTF8.self)
        }
        guard name.utf8.count <= Self.fieldManagerBytesMax else {
            throw invalidOption(.tooLong("fieldManager", bytesMax: Self.fieldManagerBytesMax))
        }
        guard name.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7f }) else {
            throw invalidOption(.invalid("fieldManager", name, "must be printable"))
        }
        return name
    }

    /// The body, by default as the kind of the path.
    func decodeBody(
        apiVersion: String? = nil, kind name: String? = nil
    ) throws(APIError) -> (json: JSON, warnings: [String]) {
        try RequestBody.decode(
            contentType: contentType, body, apiVersion: apiVersion ?? kind.apiVersion,
            kind: name ?? kind.kind, custom: customBody, fieldValidation: fieldValidation())
    }

    /// The body of a server-side apply.
    func decodeConfiguration(
        apiVersion: String, kind: String
    ) throws(APIError) -> (json: JSON, warnings: [String]) {
        var duplicates: [String] = []
        let json: JSON
        do {
            json = try YAML.parse(body, duplicates: &duplicates)
        } catch {
            throw .badRequest("error decoding YAML: \(error.message)")
        }
        let validation: FieldValidation = try fieldValidation()
        let faults: [String] =
            validation == .ignore
            ? [] : duplicates.map { "duplicate field \"\($0)\"" }
        if validation == .strict, !faults.isEmpty {
            let lines: [String] = (try? YAML.repeatedKeys(in: body)) ?? faults
            throw .badRequest("error strict decoding YAML: " + lines.joined(separator: ", "))
        }
        let configuration: JSON = try RequestBody.configuration(
            json, apiVersion: apiVersion, kind: kind, custom: customBody)
        return (configuration, faults)
    }

    /// The body must be about the object that the path names.
    func checkIdentity(of json: JSON) throws(APIError) {
        let given = Object(kind: kind, json: json)
        guard info.name.isEmpty || given.name == info.name else {
            throw .badRequest(
                "the name of the object (\(given.name)) does not match the name on the URL "
                    + "(\(info.name))")
        }
        guard !kind.isNamespaced || given.namespace.isEmpty || given.namespace == namespace else {
            throw .badRequest(
                "the namespace of the provided object does not match the namespace sent on the "
                    + "request")
        }
    }

    /// Applies the rules of the served version and converts to the stored one.
    func storageForm(_ served: JSON, old: Object?) throws(APIError) -> JSON {
        guard kind.storageKind != kind else { return served }
        var json: JSON = served
        Strategy.applyDefaults(kind, &json)
        try checkServedVersion(json, old: old)
        return try RequestBody.conform(kind.toStorage(json), expected: kind.storageKind).json
    }

    func checkServedVersion(_ json: JSON, old: Object?) throws(APIError) {
        guard kind.storageKind != kind else { return }
        let errors: [FieldError] = Strategy.validateVersion(
            kind, json, old: old.map { kind.fromStorage($0.json) })
        if !errors.isEmpty { throw .invalid(kind, Object(kind: kind, json: json).name, errors) }
    }

    func item(_ result: WriteResult) throws(APIError) -> StoredItem {
        try StoredItem(kind: kind, key: result.key, value: result.value, revision: result.revision)
    }

    func response(_ result: WriteResult, status: Int = 200) throws(APIError) -> APIResponse {
        // Watches and lists will want the same bytes, which for a large object are costly to make.
        let isKept: Bool =
            result.value.count > 32 << 10 && info.verb != "delete" && !result.isGone
            && !query.has("dryRun")
        let representer = Representer(
            kind, as: representation, cache: isKept ? representations : nil, for: .get)
        let body: Bytes = try representer.body(ReadItem(item(result), key: result.key))
        return APIResponse(status: status, body: body)
            .warning(result.warnings)
    }
}
