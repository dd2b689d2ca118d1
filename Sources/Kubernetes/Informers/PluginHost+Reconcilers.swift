import Basics
import Kinds
import Objects

/// Every call of a reconciler goes through the crash guard.
extension PluginHost {
    func observe(_ changes: [Change]) {
        let now: WallTime = .now()
        for change in changes {
            if change.kind == .customResourceDefinition { hasStaleKinds = true }
            let subject: String = CrashGuard.subject(change.latest)
            let skipOld: Set<String> = crashGuard.skippers(of: change.old)
            let skipNew: Set<String> = crashGuard.skippers(of: change.new)
            for index in reconcilers.indices {
                let component: String = reconcilers[index].component
                let old: Object? = skipOld.contains(component) ? nil : change.old
                let new: Object? = skipNew.contains(component) ? nil : change.new
                if old == nil, new == nil { continue }
                var dirty: DirtyKeys = DirtyKeys()
                crashGuard.attribute(to: component, subject) {
                    reconcilers[index].observe(
                        Change(old: old, new: new), in: view, now: now, dirty: &dirty)
                }
                for reference in dirty.keys {
                    let key = WorkKey(reconciler: index, reference: reference)
                    queue.add(key)
                    if !parked.entries.isEmpty { parked.entries[key]?.isDirty = true }
                }
            }
        }
    }

    /// A crash during admission counts against the reconciled object too.
    func guardedPlan(_ key: WorkKey, _ context: inout ReconcileContext) async -> Plan? {
        let reference: ObjectReference = key.reference
        let component: String = reconcilers[key.reconciler].component
        let subject: String = CrashLog.subject(
            key: reference.kind.key(namespace: reference.namespace, name: reference.name),
            revision: context.view[reference]?.revision ?? 0)
        if crashGuard.skippers(of: subject).contains(component) { return Plan() }
        return await executor.attribute(to: component, subject) {
            await admittedPlan(key, &context)
        }
    }

    func reconcile(_ key: WorkKey, _ context: inout ReconcileContext) -> Plan {
        reconcilers[key.reconciler].reconcile(key.reference, &context)
    }
}

/// Records a Warning event on each object that another reconciler skips.
struct SkipReporter: Reconciler {
    let component: String = "crash-guard"
    let crashGuard: CrashGuard

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if let new: Object = change.new, crashGuard.skips(new) { dirty.mark(new) }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan: Plan = Plan()
        if let object: Object = context.view[key],
            let message: String = crashGuard.warning(for: object)
        {
            plan.record(EventRecord(.warning, CrashGuard.eventReason, message, about: object))
        }
        return plan
    }
}
