import Basics
import Documents
import Kinds
package import Objects
import Store

/// The object that stands in for the guards of one kind and namespace that do not fit into memory.
///
/// A guard is an object without which more traffic would pass. For NetworkPolicies the stand-in is
/// a policy that isolates every pod. The ingress knows the others by their name, and fails closed.
package enum MissingGuard {
    /// No stored object of these kinds has a capital letter in its name.
    package static let name: String = "MemoryBudgetExceeded"

    /// What a refused Ingress restricts, which the rules of other namespaces must not serve either.
    package struct Place: Sendable, Hashable {
        package let host: String
        /// Its first bytes.
        package let path: String
    }

    /// For each namespace, because the stand-in is outside the budget.
    static let placesMax: Int = 64

    /// Of an Ingress, or of the stand-in for some. Other kinds have none.
    package static func places(in object: Object) -> [Place] {
        guard object.kind == .ingress else { return [] }
        let rules: [JSON] = object.spec["rules"]?.elements ?? []
        let all = rules.lazy.flatMap { rule -> [Place] in
            var paths: [String] = (rule.path("http", "paths")?.elements ?? []).map {
                String(decoding: ($0["path"]?.stringValue ?? "").utf8.prefix(256), as: UTF8.self)
            }
            if object.spec["defaultBackend"] != nil { paths.append("") }
            return paths.map { Place(host: rule["host"]?.stringValue ?? "", path: $0) }
        }
        return Array(all.prefix(placesMax))
    }

    package static func object(_ kind: ResourceKind, namespace: String, places: [Place] = [])
        -> Object
    {
        let metadata: JSON = ["name": .string(name), "namespace": .string(namespace)]
        var object = Object(kind: kind, json: ["metadata": metadata], revision: 1)
        if kind == .networkPolicy {
            object.spec = ["podSelector": [:], "policyTypes": ["Ingress", "Egress"]]
        }
        let rules: [JSON] = places.map {
            ["host": .string($0.host), "http": ["paths": [["path": .string($0.path)]]]]
        }
        if !rules.isEmpty { object.spec = ["rules": .array(rules)] }
        return object
    }

    static func stored(_ kind: ResourceKind, namespace: String, places: [Place]) -> KeyValue {
        let object: Object = Self.object(kind, namespace: namespace, places: places)
        return KeyValue(
            key: object.key, value: object.encodeStored(), createRevision: 1,
            modRevision: Int64(1 + places.count),
            version: 1)
    }
}
