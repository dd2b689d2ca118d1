public import Documents

extension RequestBody {
    /// Normalizes the metadata of a custom or embedded resource, and returns its unknown fields.
    public static func conformMetadata(
        _ metadata: inout JSON, isPartial: Bool
    ) throws(APIError) -> [String] {
        try prune(&metadata, to: Schema.objectMeta, isPartial: isPartial)
    }

    /// Returns the paths of the fields that were dropped because the schema lacks them.
    static func prune(
        _ json: inout JSON, apiVersion: String, kind: String, custom: (any CustomVersion)?,
        isPartial: Bool
    ) throws(APIError) -> [String] {
        guard let custom else {
            let message: SchemaMessage? = Schema.message(apiVersion: apiVersion, kind: kind)
            return try prune(&json, to: message, isPartial: isPartial)
        }
        // `managedFields` repeats the structure a few levels deeper.
        for member in json.objectValue ?? JSONObject() where member.key != "metadata" {
            guard Extent(member.value).depth <= InputLimits.depthMax - 8 else {
                throw .badRequest("\(InputLimits.shortened(member.key)): exceeded max depth")
            }
        }
        return try custom.schema.prune(&json, isPartial: isPartial)
    }

    private static func prune(
        _ json: inout JSON, to message: SchemaMessage?, isPartial: Bool
    ) throws(APIError) -> [String] {
        guard let message else { throw .badRequest("the kind has no schema") }
        var unknown: [String] = []
        do {
            try Conformance.conform(
                &json, to: message, isPartial: isPartial, unknownFields: &unknown)
        } catch {
            throw .badRequest(error.message)
        }
        return unknown
    }
}
