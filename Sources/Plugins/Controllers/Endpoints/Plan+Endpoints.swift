import Documents
import Kinds
import Objects
import Reconciling

extension ResourceKind {
    var emptyObject: JSON { ["apiVersion": .string(apiVersion), "kind": .string(kind)] }
}

extension Plan {
    /// Creates an object derived from `source`, unless that or its namespace is being deleted.
    mutating func create(
        _ kind: ResourceKind, _ json: JSON, beside source: Object,
        _ context: inout ReconcileContext
    ) {
        let namespace: Object? = context.view.object(.namespace, "", source.namespace)
        guard !source.isBeingDeleted, namespace?.isBeingDeleted != true else { return }
        do throws(APIError) {
            create(try context.make(kind, json, namespace: source.namespace))
            require(source)
        } catch {
            fail(error.message)
        }
    }
}
