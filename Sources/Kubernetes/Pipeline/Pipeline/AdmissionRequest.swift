public import Documents
public import Identity
public import Objects
public import Store
package import Views

/// One write, as admission plugins see it.
public struct AdmissionRequest: Sendable {
    public enum Operation: Sendable { case create, update, delete }

    public let operation: Operation
    public let kind: ResourceKind
    public let subresource: Subresource
    public let options: WriteOptions
    /// The stored object; nil for a create.
    public let old: Object?
    /// The new object; for a delete, the stored one.
    public var object: JSON
    /// What must still hold when the write commits.
    public var guards: [CommitRequest.Guard] = []
    public var warnings: [String] = []

    public var user: UserInfo { options.user }
    public var name: String { metadata.name }
    public var namespace: String { metadata.namespace }
    package var metadata: MetaV1.ObjectMeta { AnyKind(object).metadata }

    package var podSpec: CoreV1.PodSpec { CoreV1.Pod(object).spec }

    /// Changes a pod's spec without copying it.
    package mutating func updatePodSpec(_ change: (inout CoreV1.PodSpec) -> Void) {
        object.update("spec") { json in
            var spec: CoreV1.PodSpec = .absent
            swap(&spec.json, &json)
            change(&spec)
            swap(&spec.json, &json)
        }
    }

    public func creates(_ kind: ResourceKind) -> Bool { operation == .create && self.kind == kind }

    /// Whether this creates or updates the object itself, not a subresource.
    public func writes(_ kind: ResourceKind) -> Bool {
        self.kind == kind && operation != .delete && subresource == Subresource.none
    }

    /// The 403 of an admission plugin.
    public func forbidden(_ reason: String) -> APIError {
        var details: JSON = ["name": .string(name), "kind": .string(kind.plural)]
        if !kind.group.isEmpty { details["group"] = .string(kind.group) }
        return .forbidden(
            "\(kind.qualifiedPlural) \"\(name)\" is forbidden: \(reason)", details: details)
    }
}
