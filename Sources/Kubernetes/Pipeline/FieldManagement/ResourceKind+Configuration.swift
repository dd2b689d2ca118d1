public import Documents
public import Objects

extension ResourceKind {
    /// An applied configuration of this version, as one of `storageKind` that claims the same.
    public func storedConfiguration(_ given: JSON) -> JSON {
        var configuration: JSON = toStorage(given)
        guard storageKind != self else { return configuration }
        // The client does not claim the empty fields that every conversion adds.
        for added in toStorage([:]).objectValue ?? JSONObject()
        where configuration[added.key] == added.value { configuration[added.key] = nil }
        return Shape.record(Schema.message(of: storageKind))
            .completed(configuration, served: Schema.message(of: self))
    }
}

extension Shape {
    /// A record that is atomic only in the served version is replaced as a whole: the fields that
    /// it omits become nulls.
    fileprivate func completed(_ value: JSON, served: SchemaMessage) -> JSON {
        var result: JSON = value
        for member in value.objectValue ?? JSONObject() where member.value.objectValue != nil {
            guard case .record(let stored) = self[member.key],
                let field: SchemaField = served.property(member.key)
            else { continue }
            if case .record(let inner) = Shape(field) {
                result[member.key] = self[member.key].completed(member.value, served: inner)
                continue
            }
            for omitted in stored.sortedProperties where member.value[omitted.name] == nil {
                result.set(JSON.null, at: member.key, omitted.name)
            }
        }
        return result
    }
}
