public import Basics
import Documents
import Kinds
public import Objects
public import Reconciling

/// Sees to it that the namespaces exist that every cluster has.
public struct SystemNamespaces: Reconciler {
    static let names = ["default", "kube-system", "kube-public", "kube-node-lease"]

    public let component = "namespace-controller"

    public init() {}

    public var startKeys: [ObjectReference] {
        Self.names.map { ObjectReference(.namespace, namespace: "", name: $0) }
    }

    public var observedKinds: [ResourceKind]? { [.namespace] }

    public mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .namespace, change.isDeletion,
            Self.names.contains(change.reference.name)
        {
            dirty.mark(change.reference)
        }
    }

    public mutating func reconcile(
        _ key: ObjectReference, _ context: inout ReconcileContext
    ) -> Plan {
        var plan = Plan()
        guard context.view[key] == nil else { return plan }
        do throws(APIError) {
            plan.create(
                try context.make(
                    .namespace,
                    [
                        "apiVersion": "v1", "kind": "Namespace",
                        "metadata": ["name": .string(key.name)],
                    ], namespace: ""))
        } catch {
            plan.fail(error.message)
        }
        return plan
    }
}
