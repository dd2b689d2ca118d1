package import Basics
import Documents
import DynamicAdmission
import Fairness
import Kinds
package import Objects
package import Pipeline
import Views

/// The objects that configure the API server, and what their changes have left to do.
package struct ServerObjects: Sendable {
    static let kinds: [ResourceKind] = [
        .apiService, .flowSchema, .priorityLevelConfiguration, .validatingAdmissionPolicy,
    ]
    private static let defaults: [Bytes: Object] = Dictionary(
        uniqueKeysWithValues: DefaultFlows.objects.map { ($0.key, $0) })

    /// A default that is missing from the store is here with the revision 0.
    private var objects: [Bytes: Object] = defaults
    /// Includes the key of every object that is not stored with its right status.
    private var unsettled: Set<Bytes> = Set(defaults.keys)
    private var hasNewFlows: Bool = true
    private var hasNewServices: Bool = false

    package init() {}

    /// Takes what the store now holds under a key.
    package mutating func set(_ key: Bytes, to stored: Object?) {
        let (old, new): (Object?, Object?) = (objects[key], stored ?? Self.defaults[key])
        guard let latest: Object = new ?? old else { return }
        objects[key] = new
        unsettled.insert(key)
        if latest.kind == .apiService { hasNewServices = true }
        if Self.isFlow(latest), old?.uid != new?.uid || old?.spec != new?.spec {
            hasNewFlows = true
        }
        guard latest.kind == .priorityLevelConfiguration, old == nil || new == nil else { return }
        for (key, other) in objects
        where other.kind == .flowSchema && Self.level(of: other) == latest.name {
            unsettled.insert(key)
        }
    }

    /// All FlowSchemas and priority levels, if a spec has changed since the previous call.
    package mutating func takeFlows() -> [Object]? {
        defer { hasNewFlows = false }
        return hasNewFlows ? objects.values.filter(Self.isFlow) : nil
    }

    /// All APIServices, if one has changed since the previous call.
    package mutating func takeServices() -> [Object]? {
        defer { hasNewServices = false }
        return hasNewServices ? objects.values.filter { $0.kind == .apiService } : nil
    }

    /// Creates missing defaults and corrects statuses. A write is pending until `set` shows it.
    package mutating func pendingWrites() -> [ObjectWrite] {
        let keys: [Bytes] = unsettled.sorted { $0.lexicographicallyPrecedes($1) }
        var writes: [ObjectWrite] = []
        unsettled = []
        for key in keys {
            guard let object: Object = objects[key] else { continue }
            let json: JSON = withStatus(object)
            guard object.revision == 0 || json != object.json else { continue }
            unsettled.insert(key)
            writes.append(
                object.revision == 0
                    ? .create(Object(kind: object.kind, json: json)) : .replace(object, with: json))
        }
        return writes
    }

    private static func isFlow(_ object: Object) -> Bool {
        object.kind == .flowSchema || object.kind == .priorityLevelConfiguration
    }

    private static func level(of schema: Object) -> String {
        FlowControlV1.FlowSchema(schema).spec.priorityLevelConfiguration.name
    }

    private func withStatus(_ object: Object) -> JSON {
        switch object.kind {
        case .validatingAdmissionPolicy: return PolicyTypeCheck.checked(object)
        case .apiService where !APIRegistrationV1.APIService(object).spec.service.exists:
            return StatusCondition("Available", true, "Local", "this server serves it").set(
                in: object.json)
        case .flowSchema:
            let level: String = Self.level(of: object)
            let key: Bytes = ResourceKind.priorityLevelConfiguration.key(namespace: "", name: level)
            let exists: Bool = objects[key] != nil
            let message: String =
                "priority level \"\(level)\" " + (exists ? "exists" : "does not exist")
            return StatusCondition("Dangling", !exists, exists ? "Found" : "NotFound", message).set(
                in: object.json)
        default: return object.json
        }
    }
}
