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

    package static func object(_ kind: ResourceKind, namespace: String) -> Object {
        let metadata: JSON = ["name": .string(name), "namespace": .string(namespace)]
        var object = Object(kind: kind, json: ["metadata": metadata], revision: 1)
        if kind == .networkPolicy {
            object.spec = ["podSelector": [:], "policyTypes": ["Ingress", "Egress"]]
        }
        return object
    }

    static func stored(_ kind: ResourceKind, namespace: String) -> KeyValue {
        let object: Object = Self.object(kind, namespace: namespace)
        return KeyValue(
            key: object.key, value: object.encodeStored(), createRevision: 1, modRevision: 1,
            version: 1)
    }
}
