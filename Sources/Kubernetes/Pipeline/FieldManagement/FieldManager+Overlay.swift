public import Documents
public import Objects

extension FieldManager {
    /// Merges a configuration as server-side apply does, but without owners. It may not contain
    /// atomic lists or objects, because those would replace content that it does not name.
    public func overlay(_ configuration: JSON, on live: JSON) throws(APIError) -> JSON {
        do {
            _ = try shape.claims(configuration)
        } catch {
            throw .badRequest("invalid apply configuration: \(error.path): \(error.reason)")
        }
        if let path: String = shape.firstAtomicContainer(in: configuration) {
            throw .badRequest("invalid apply configuration: \(path) is atomic; use a JSONPatch")
        }
        return shape.merge(configuration, into: live)
    }
}

extension Shape {
    fileprivate func firstAtomicContainer(in value: JSON) -> String? {
        switch self {
        case .atomic: return value.objectValue != nil || value.arrayValue != nil ? "" : nil
        case .list(let list):
            for (index, item) in value.elements.enumerated() {
                if let path = list.element.firstAtomicContainer(in: item) {
                    return "[\(index)]\(path)"
                }
            }
        default:
            for member in value.objectValue ?? JSONObject() {
                if let path = self[member.key].firstAtomicContainer(in: member.value) {
                    return ".\(member.key)\(path)"
                }
            }
        }
        return nil
    }
}
