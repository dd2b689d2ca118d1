public import Basics
import Documents
import Kinds
import ObjectCache
public import Objects
public import Reconciling

/// Empties a namespace that is being deleted, pods first, and then lets it go.
public struct NamespaceController: Reconciler {
    private struct Remains {
        /// The names of objects whose deletion has not begun.
        var undeleted: Set<String> = []
        var finalizers: [String: Int] = [:]

        mutating func count(_ object: Object?, by amount: Int) {
            guard let object else { return }
            for finalizer in object.finalizers { finalizers.adjust(finalizer, by: amount) }
            if amount > 0, !object.isBeingDeleted {
                undeleted.insert(object.name)
            } else {
                undeleted.remove(object.name)
            }
        }
    }

    static let finalizer = "kubernetes"
    /// Deletions in one plan.
    static let burst = 1000
    static let burstBytesMax = 4 << 20

    public let component = "namespace-controller"
    /// For each namespace that is being deleted, its objects of the kinds reached so far.
    private var terminating: [String: [ResourceKind: Remains]] = [:]

    private let aggregated: AggregatedObjects?

    public init() { aggregated = nil }

    init(aggregated: AggregatedObjects?) { self.aggregated = aggregated }

    public func observes(_ kind: ResourceKind) -> Bool {
        kind == .namespace || (kind.isNamespaced && kind != .event)
    }

    public mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .namespace {
            let name: String = change.latest.name
            let isTerminating: Bool = change.new?.isBeingDeleted == true
            terminating[name] = isTerminating ? terminating[name] ?? [:] : nil
            if isTerminating { dirty.mark(change.reference) }
            return
        }
        guard !terminating.isEmpty, change.kind.isNamespaced else { return }
        let name: String = change.latest.namespace
        guard terminating[name] != nil else { return }
        terminating[name]?[change.kind]?.count(change.old, by: -1)
        terminating[name]?[change.kind]?.count(change.new, by: 1)
        dirty.mark(ObjectReference(.namespace, namespace: "", name: name))
    }

    private mutating func remains(
        _ kind: ResourceKind, in namespace: String, _ view: ClusterView
    ) -> Remains {
        if let known: Remains = terminating[namespace]?[kind] { return known }
        var found = Remains()
        for cached in view.entries(kind, index: .namespace, key: namespace) {
            found.count(cached.object, by: 1)
        }
        terminating[namespace]?[kind] = found
        return found
    }

    public mutating func reconcile(
        _ key: ObjectReference, _ context: inout ReconcileContext
    ) -> Plan {
        guard let namespace = context.view[key], namespace.isBeingDeleted else { return Plan() }
        let finalizers = namespace.spec["finalizers"]?.elements ?? []
        guard finalizers.contains(.string(Self.finalizer)) else { return Plan() }
        var plan = Plan()
        plan.reportsRejectedDeletions = true
        var progress = NamespaceProgress()
        for kind in Self.kinds(of: context.view) {
            let count: Int = context.view.count(kind, in: key.name)
            guard count > 0 else {
                terminating[key.name]?[kind] = nil
                continue
            }
            progress.content.append("\(kind.plural).\(kind.group) has \(count) resource instances")
            let objects: [CachedObject]
            if kind == .event {
                objects = context.view.entries(kind, index: .namespace, key: key.name)
                    .sorted { $0.precedes($1) }
                // Events are not observed, so their removal does not mark the namespace.
                plan.requeue(afterMilliseconds: 100)
            } else {
                let left: Remains = remains(kind, in: key.name, context.view)
                progress.finalizers.merge(left.finalizers) { $0 + $1 }
                objects = left.undeleted.prefix(Self.burst).sorted().compactMap {
                    context.view.entry(ObjectReference(kind, namespace: key.name, name: $0))
                }
            }
            if let refusal: APIError = empty(objects, &plan, context) {
                progress.deletionFailures.append(refusal.message)
            }
            // Pods go first: what they use must outlast them.
            if kind == .pod { break }
        }
        if progress.content.isEmpty, let aggregated {
            progress.note(aggregated, holdingUp: namespace, in: context.view)
            if !progress.content.isEmpty {
                plan.requeue(afterMilliseconds: AggregatedObjects.pollMilliseconds)
            }
        }
        // A namespace that other finalizers keep must not go on reporting content.
        let isOutdated: Bool =
            (finalizers.count > 1 || !namespace.finalizers.isEmpty)
            && namespace.status.conditionIsTrue("NamespaceContentRemaining")
        if progress.content.isEmpty, !isOutdated {
            release(namespace, finalizers, &plan, context.view)
        } else {
            plan.update(namespace, to: progress.reported(in: namespace, now: context.now))
        }
        return plan
    }

    /// Every namespaced kind in the order of deletion: pods first, events last.
    private static func kinds(of view: ClusterView) -> [ResourceKind] {
        let others = view.kinds.filter { $0.isNamespaced && $0 != .pod && $0 != .event }
        return ([.pod] + others + [.event]).filter(view.holds)
    }

    /// Returns the first refusal by admission.
    private func empty(_ objects: [CachedObject], _ plan: inout Plan, _ context: ReconcileContext)
        -> APIError?
    {
        var refusal: APIError?
        var options = DeleteOptions()
        options.propagation = .background
        for cached in objects.prefix(Self.burst) {
            guard plan.writes.count < Self.burst, plan.byteCount < Self.burstBytesMax else {
                plan.requeue(afterMilliseconds: 1)
                break
            }
            guard let object: Object = cached.object else { continue }
            if let error: APIError = context.rejection(of: object) {
                refusal = refusal ?? error
            } else if object.kind == .event {
                plan.remove(object)
            } else if !object.isBeingDeleted {
                plan.delete(object, options, now: context.now)
            }
        }
        return refusal
    }

    /// The namespace goes only if nothing has been put into it since it was seen empty.
    private func release(
        _ namespace: Object, _ finalizers: [JSON], _ plan: inout Plan, _ view: ClusterView
    ) {
        for kind in Self.kinds(of: view) {
            plan.requireUnchanged(kind.prefix(namespace: namespace.name), since: view.revision)
        }
        var changed = namespace.json
        let rest = finalizers.filter { $0 != .string(Self.finalizer) }
        changed.set(rest.isEmpty ? nil : .array(rest), at: "spec", "finalizers")
        plan.update(namespace, to: changed)
    }
}
