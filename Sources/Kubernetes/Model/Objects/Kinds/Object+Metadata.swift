public import Basics
public import Documents

extension Object {
    public var metadata: JSON {
        get { json["metadata"] ?? .object(JSONObject()) }
        set { json["metadata"] = newValue }
    }

    public var spec: JSON {
        get { json["spec"] ?? .object(JSONObject()) }
        set { json["spec"] = newValue }
    }

    public var status: JSON {
        get { json["status"] ?? .object(JSONObject()) }
        set { json["status"] = newValue }
    }

    public var name: String { json.path("metadata", "name")?.stringValue ?? "" }
    /// Empty for kinds without namespaces.
    public var namespace: String { json.path("metadata", "namespace")?.stringValue ?? "" }
    public var uid: String { json.path("metadata", "uid")?.stringValue ?? "" }
    public var generation: Int64 { json.path("metadata", "generation")?.intValue ?? 0 }

    public var labels: [String: String] { strings("labels") }
    public var annotations: [String: String] { strings("annotations") }

    public func label(_ key: String) -> String? {
        json.path("metadata", "labels", key)?.stringValue
    }

    public func annotation(_ key: String) -> String? {
        json.path("metadata", "annotations", key)?.stringValue
    }

    /// Sets an annotation; nil removes it.
    public mutating func setAnnotation(_ key: String, _ value: String?) {
        json.set(value.map(JSON.string), at: "metadata", "annotations", key)
    }

    /// Sets a label; nil removes it.
    public mutating func setLabel(_ key: String, _ value: String?) {
        json.set(value.map(JSON.string), at: "metadata", "labels", key)
    }

    public var finalizers: [String] {
        get { json.path("metadata", "finalizers")?.elements.compactMap(\.stringValue) ?? [] }
        set {
            let value = newValue.isEmpty ? nil : JSON.array(newValue.map(JSON.string))
            json.set(value, at: "metadata", "finalizers")
        }
    }

    public var ownerReferences: [OwnerReference] {
        get { json.path("metadata", "ownerReferences")?.elements.map(OwnerReference.init) ?? [] }
        set {
            let value = newValue.isEmpty ? nil : JSON.array(newValue.map(\.json))
            json.set(value, at: "metadata", "ownerReferences")
        }
    }

    /// The one owner that manages the object.
    public var controllerOwner: OwnerReference? {
        let owners: [JSON] = json["metadata"]?["ownerReferences"]?.elements ?? []
        return owners.first { $0["controller"]?.boolValue == true }.map { OwnerReference($0) }
    }

    public var creationTimestamp: WallTime? { time("creationTimestamp") }
    public var deletionTimestamp: WallTime? { time("deletionTimestamp") }
    public var isBeingDeleted: Bool { json.path("metadata", "deletionTimestamp") != nil }
    public var deletionGracePeriodSeconds: Int64? {
        json.path("metadata", "deletionGracePeriodSeconds")?.intValue
    }

    private func time(_ key: String) -> WallTime? {
        json.path("metadata", key)?.stringValue.flatMap(WallTime.init(rfc3339:))
    }

    private func strings(_ key: String) -> [String: String] {
        var result: [String: String] = [:]
        for member in json.path("metadata", key)?.objectValue ?? JSONObject() {
            result[member.key] = member.value.stringValue
        }
        return result
    }
}
