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
        var remaining: [String] = []
        var waiting: [String: Int] = [:]
        for kind in Self.kinds(of: context.view) {
            let count: Int = context.view.count(kind, in: key.name)
            guard count > 0 else {
                terminating[key.name]?[kind] = nil
                continue
            }
            remaining.append("\(kind.plural).\(kind.group) has \(count) resource instances")
            let objects: [Object]
            if kind == .event {
                objects = context.view.entries(kind, index: .namespace, key: key.name)
                    .sorted { $0.precedes($1) }.prefix(Self.burst).compactMap(\.object)
                // Events are not observed, so their removal does not mark the namespace.
                plan.requeue(afterMilliseconds: 100)
            } else {
                let left: Remains = remains(kind, in: key.name, context.view)
                waiting.merge(left.finalizers) { $0 + $1 }
                objects = left.undeleted.prefix(Self.burst).sorted().compactMap {
                    context.view.object(kind, key.name, $0)
                }
            }
            empty(objects, &plan, now: context.now)
            // Pods go first: what they use must outlast them.
            if kind == .pod { break }
        }
        if remaining.isEmpty, let apis = aggregated?.apis(holdingUp: namespace, in: context.view),
            !apis.isEmpty
        {
            remaining = apis.map { "the aggregated API \($0) is not known to be empty" }
            plan.requeue(afterMilliseconds: AggregatedObjects.pollMilliseconds)
        }
        // A namespace that other finalizers keep must not go on reporting content.
        let isOutdated: Bool =
            (finalizers.count > 1 || !namespace.finalizers.isEmpty)
            && namespace.status.conditionIsTrue("NamespaceContentRemaining")
        if remaining.isEmpty, !isOutdated {
            release(namespace, finalizers, &plan, context.view)
        } else {
            report(namespace, remaining, waiting, &plan, now: context.now)
        }
        return plan
    }

    /// Every namespaced kind in the order of deletion: pods first, events last.
    private static func kinds(of view: ClusterView) -> [ResourceKind] {
        let others = view.kinds.filter { $0.isNamespaced && $0 != .pod && $0 != .event }
        return ([.pod] + others + [.event]).filter(view.holds)
    }

    private func empty(_ objects: [Object], _ plan: inout Plan, now: WallTime) {
        var options = DeleteOptions()
        options.propagation = .background
        for object in objects {
            guard plan.writes.count < Self.burst, plan.byteCount < Self.burstBytesMax else {
                plan.requeue(afterMilliseconds: 1)
                return
            }
            if object.kind == .event {
                plan.remove(object)
            } else if !object.isBeingDeleted {
                plan.delete(object, options, now: now)
            }
        }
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

    private static func contentCondition(_ content: [String]) -> Condition {
        guard !content.isEmpty else {
            return Condition(
                type: "NamespaceContentRemaining", status: "False", reason: "ContentRemoved",
                message: "The namespace is empty")
        }
        return Condition(
            type: "NamespaceContentRemaining", status: "True", reason: "SomeResourcesRemain",
            message: "Some resources are remaining: " + content.joined(separator: ", "))
    }

    private func report(
        _ namespace: Object, _ content: [String],
        _ waiting: [String: Int], _ plan: inout Plan, now: WallTime
    ) {
        var status = namespace.status
        let finalizers = waiting.keys.sorted().map {
            "\($0) in \(waiting[$0] ?? 0) resource instances"
        }
        let conditions = [
            Condition(
                type: "NamespaceDeletionDiscoveryFailure", status: "False",
                reason: "ResourcesDiscovered", message: "All resources successfully discovered"),
            Condition(
                type: "NamespaceDeletionGroupVersionParsingFailure", status: "False",
                reason: "ParsedGroupVersions",
                message: "All legacy kube types successfully parsed"),
            Condition(
                type: "NamespaceDeletionContentFailure", status: "False",
                reason: "ContentDeleted",
                message: "All content successfully deleted, may be waiting on finalization"),
            Self.contentCondition(content),
            finalizers.isEmpty
                ? Condition(
                    type: "NamespaceFinalizersRemaining", status: "False",
                    reason: "ContentHasNoFinalizers",
                    message: "All content-preserving finalizers finished")
                : Condition(
                    type: "NamespaceFinalizersRemaining", status: "True",
                    reason: "SomeFinalizersRemain",
                    message: "Some content in the namespace has finalizers remaining: "
                        + finalizers.joined(separator: ", ")),
        ]
        for condition in conditions { status.setCondition(condition, now: now) }
        status["phase"] = "Terminating"
        var changed = namespace.json
        changed["status"] = status
        plan.update(namespace, to: changed)
    }
}
