import Basics
import Kinds
import ObjectCache
import Objects
import PluginCore

/// Every call of a reconciler goes through the crash guard.
extension PluginHost {
    /// Decodes one change at a time, because a new view reports every object of the cluster.
    func observe(_ changes: [EntryChange]) {
        let now: WallTime = cache.wallTime
        let skipsAnything: Bool = crashGuard.skipsAnything
        for entry in changes {
            if entry.kind == .customResourceDefinition { hasStaleKinds = true }
            let interested: [(index: Int, component: String)] = observers(of: entry.kind)
            guard !interested.isEmpty, let latest: CachedObject = entry.new ?? entry.old,
                let change: Change = entry.decoded
            else { continue }
            if entry.new == nil { recorder.forget(ObjectReference(change.latest), uid: latest.uid) }
            let subject: String = CrashLog.subject(key: latest.key, revision: latest.revision)
            let skipOld: Set<String> = skipsAnything ? crashGuard.skippers(of: change.old) : []
            let skipNew: Set<String> = skipsAnything ? crashGuard.skippers(of: change.new) : []
            for (index, component) in interested {
                var dirty = DirtyKeys()
                crashGuard.enter(component, subject)
                if skipOld.isEmpty, skipNew.isEmpty {
                    reconcilers[index].observe(change, in: view, now: now, dirty: &dirty)
                } else if let rest: Change = EntryChange(
                    kind: entry.kind, old: skipOld.contains(component) ? nil : entry.old,
                    new: skipNew.contains(component) ? nil : entry.new
                ).decoded {
                    reconcilers[index].observe(rest, in: view, now: now, dirty: &dirty)
                }
                crashGuard.leave()
                for reference in dirty.keys {
                    let key = WorkKey(reconciler: index, reference: reference)
                    if let end: MonotonicTime = pacer.pauseEnd(of: key, now: .now()) {
                        queue.add(key, at: end)
                    } else {
                        queue.add(key)
                    }
                    if !parked.entries.isEmpty { parked.entries[key]?.isDirty = true }
                }
            }
        }
    }

    private func observers(of kind: ResourceKind) -> [(index: Int, component: String)] {
        if let known = observers[kind] { return known }
        let found: [(index: Int, component: String)] = reconcilers.indices
            .filter { reconcilers[$0].observes(kind) }.map { ($0, reconcilers[$0].component) }
        observers[kind] = found
        return found
    }

    /// A crash during admission counts against the reconciled object too.
    func guardedPlan(_ key: WorkKey, _ context: inout ReconcileContext) async -> Plan? {
        let reference: ObjectReference = key.reference
        let component: String = reconcilers[key.reconciler].component
        let subject: String = CrashLog.subject(
            key: reference.kind.key(namespace: reference.namespace, name: reference.name),
            revision: context.view.entry(reference)?.revision ?? 0)
        if crashGuard.skippers(of: subject).contains(component) { return Plan() }
        return await executor.attribute(to: component, subject) {
            await admittedPlan(key, &context)
        }
    }

    func reconcile(_ key: WorkKey, _ context: inout ReconcileContext) -> Plan {
        let start: MonotonicTime = .now()
        let plan: Plan = reconcilers[key.reconciler].reconcile(key.reference, &context)
        if configuration.pacesCostlyKeys {
            pacer.record(key, writes: plan.writes.count, from: start, to: .now())
        }
        return plan
    }
}

/// Records a Warning event on each object that another reconciler skips.
struct SkipReporter: Reconciler {
    let component: String = "crash-guard"
    let crashGuard: CrashGuard

    func observes(_ kind: ResourceKind) -> Bool { crashGuard.skipsAnything }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if let new: Object = change.new, crashGuard.skips(new) { dirty.mark(new) }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        if let object: Object = context.view[key],
            let message: String = crashGuard.warning(for: object)
        {
            plan.record(EventRecord(.warning, CrashGuard.eventReason, message, about: object))
        }
        return plan
    }
}
