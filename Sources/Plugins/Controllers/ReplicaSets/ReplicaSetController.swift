public import Basics
import Documents
import Kinds
public import ObjectCache
public import Objects
public import Reconciling

/// Keeps as many pods of a template as a ReplicaSet or ReplicationController asks for.
///
/// Pods and the status that counts them change in one commit, so the status is true at every
/// revision.
public struct ReplicaSetController: Reconciler {
    private struct Owner: Hashable {
        let namespace: String
        let uid: String
    }

    /// Pods made or deleted by one plan.
    static let burst = 500
    /// Bytes of new pods in one plan, about: the entry must fit into the log with others.
    static let burstBytesMax = 1 << 20

    public let component: String
    private let kind: ResourceKind
    private var censuses: [Owner: PodCensus] = [:]
    /// The active pods, by name, of each set that has taken part in a scale-down.
    private var ranks: [Owner: [String: DeletionOrder.Rank]] = [:]
    private var backoffs: [Owner: ReplacementBackoff] = [:]

    public init() { self.init(.replicaSet, component: "replicaset-controller") }

    init(_ kind: ResourceKind, component: String) {
        self.kind = kind
        self.component = component
    }

    public var observedKinds: [ResourceKind]? { [kind, .pod] }

    public var indexes: [ResourceKind: [ObjectIndex]] { ClusterView.adoptionIndexes(kind) }

    public mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == kind, change.new != nil { dirty.mark(change.reference) }
        if change.kind == kind, !backoffs.isEmpty, let old: Object = change.old,
            old.uid != change.new?.uid || old.spec != change.new?.spec
        {
            backoffs[Owner(namespace: old.namespace, uid: old.uid)] = nil
        }
        guard change.kind == .pod else { return }
        let (old, new) = (member(change.old), member(change.new))
        if let old, !ranks.isEmpty { ranks[old.owner]?[change.latest.name] = nil }
        if let new, new.entry.isActive, ranks[new.owner] != nil, let pod: Object = change.new {
            ranks[new.owner]?[pod.name] = DeletionOrder.Rank(pod)
        }
        if let old, let new, old == new { return }
        if let old, old.entry.isActive, let pod: Object = change.new, !pod.isBeingDeleted,
            new == nil || pod.podHasEnded, view.object(uid: old.owner.uid) != nil
        {
            backoffs[old.owner, default: ReplacementBackoff()].notePodLost(now: view.uptime)
        }
        if let new { censuses[new.owner, default: PodCensus()].add(new.entry) }
        if let old {
            censuses[old.owner]?.add(old.entry, -1)
            if censuses[old.owner]?.total == 0 {
                censuses[old.owner] = nil
                ranks[old.owner] = nil
            }
        }
        dirty.markOwners(kind, of: change, in: view)
    }

    private func member(_ pod: Object?) -> (owner: Owner, entry: PodCensus.Entry)? {
        guard let pod, let owner = pod.controllerOwner, owner.kind == kind.kind else { return nil }
        return (Owner(namespace: pod.namespace, uid: owner.uid), PodCensus.Entry(pod))
    }

    /// Nil if some pod that names the set's UID was not counted for it.
    private func census(of set: Object, _ view: ClusterView) -> PodCensus? {
        let census = censuses[Owner(namespace: set.namespace, uid: set.uid)] ?? PodCensus()
        return census.total == view.count(.pod, index: .controller, key: set.uid) ? census : nil
    }

    public mutating func reconcile(
        _ key: ObjectReference, _ context: inout ReconcileContext
    ) -> Plan {
        guard let set = context.view[key] else { return Plan() }
        var plan = Plan()
        let selector = LabelSelector(stored: set.workloadSelector)
        if selector.isEverything { return plan }
        // The set's pods are read only if one has to be released.
        let known: PodCensus? = census(of: set, context.view).flatMap {
            $0.allMatch(selector) ? $0 : nil
        }
        let controlled: [Object] = known == nil ? context.view.controlled(.pod, by: set) : []
        // A pod that has ended or is terminating keeps the owner that it has.
        let claims = Claims(
            owner: set, selector: selector,
            controlled: controlled.filter { $0.podIsActive || selector.matches($0) },
            orphans: context.view.orphans(.pod, selectedBy: set).filter(\.podIsActive))
        var pods: PodCensus = known ?? PodCensus()
        for pod in claims.owned { pods.add(PodCensus.Entry(pod)) }
        var failure: Condition?
        var deleted: Set<ObjectReference> = []
        let wanted = set.isBeingDeleted ? pods.active : Int(set.spec["replicas"]?.intValue ?? 1)
        if pods.active < wanted, mayCreate(for: set, wanted: wanted, context.view, &plan) {
            let budget = PodBudget(
                template: set.spec["template"] ?? [:], existing: pods.active + pods.terminating,
                wanted: wanted - pods.active, view: context.view)
            let made: [Object] = create(budget.allowed, for: set, &context, &plan, &failure)
            if let first: Object = made.first { pods.add(PodCensus.Entry(first), made.count) }
            if budget.allowed == 0, let refusal = budget.refusal {
                failure = report(refusal, for: set, &plan)
            }
        } else if pods.active > wanted {
            var active = claims.owned.filter(\.podIsActive).map(DeletionOrder.Rank.init)
            if known != nil { active += activePods(of: set, context.view) }
            for pod in delete(pods.active - wanted, of: active, from: set, context, &plan) {
                deleted.insert(ObjectReference(pod))
                pods.add(PodCensus.Entry(pod), -1)
                if !pod.podNode.isEmpty { pods.terminating += 1 }
            }
        }
        claims.write(to: &plan, except: deleted)
        let counts = ReplicaSetStatus(
            set: set, pods: pods, now: context.now, steps: context.view.clockSteps)
        if let next = counts.nextAvailable { plan.requeue(at: next, now: context.now) }
        var changed = set.json
        changed["status"] = counts.json(failure: failure, now: context.now)
        if changed == set.json {
            if !plan.isEmpty { plan.require(set) }
        } else {
            plan.update(set, to: changed)
        }
        return plan
    }

    private mutating func mayCreate(
        for set: Object, wanted: Int, _ view: ClusterView, _ plan: inout Plan
    ) -> Bool {
        let owner = Owner(namespace: set.namespace, uid: set.uid)
        guard let next: MonotonicTime = backoffs[owner]?.nextCreation(replicas: wanted) else {
            return true
        }
        guard plan.isDue(next, uptime: view.uptime) else { return false }
        backoffs[owner]?.lastCreation = view.uptime
        return true
    }

    private func report(_ refusal: String, for set: Object, _ plan: inout Plan) -> Condition {
        if set.status.condition("ReplicaFailure") == nil {
            plan.record(EventRecord(.warning, "FailedCreate", refusal, about: set))
        }
        // Nodes may be added.
        plan.requeue(afterMilliseconds: 60_000)
        return Condition(
            type: "ReplicaFailure", status: "True", reason: "FailedCreate", message: refusal)
    }

    private func create(
        _ count: Int, for set: Object, _ context: inout ReconcileContext, _ plan: inout Plan,
        _ failure: inout Condition?
    ) -> [Object] {
        guard let namespace = context.view.object(.namespace, "", set.namespace),
            !namespace.isBeingDeleted
        else { return [] }
        let template = PodTemplate.pod(set.spec["template"] ?? [:], controller: set)
        var made: [Object] = []
        var names: Set<String> = []
        while made.count < min(count, Self.burst), plan.byteCount < Self.burstBytesMax {
            let pod: Object
            do throws(APIError) {
                if let first: Object = made.first {
                    pod = try context.copy(first)
                } else {
                    pod = try context.make(.pod, template, namespace: set.namespace)
                }
            } catch {
                failure = Condition(
                    type: "ReplicaFailure", status: "True", reason: "FailedCreate",
                    message: error.message)
                plan.record(
                    EventRecord(
                        .warning, "FailedCreate", "Error creating: \(error.message)", about: set))
                plan.fail("creating a pod: \(error.message)")
                return made
            }
            // Suffixes are short: another draw is cheaper than a refused commit.
            if context.view[ObjectReference(pod)] != nil || !names.insert(pod.name).inserted {
                continue
            }
            plan.create(pod)
            made.append(pod)
            guard plan.reportsProgress else { continue }
            plan.record(
                EventRecord(.normal, "SuccessfulCreate", "Created pod: \(pod.name)", about: set))
        }
        if made.count < count { plan.requeue(afterMilliseconds: 1) }
        return made
    }

    /// Returns the pods that the plan deletes.
    private mutating func delete(
        _ count: Int, of active: [DeletionOrder.Rank], from set: Object,
        _ context: ReconcileContext, _ plan: inout Plan
    ) -> [Object] {
        let view: ClusterView = context.view
        let pods: [DeletionOrder.Rank] = active.sorted { $0.name < $1.name }
        var related: [DeletionOrder.Rank] = pods
        if let owner = set.controllerOwner {
            related = view.controlled(kind, byUID: owner.uid)
                .filter { $0.namespace == set.namespace }.flatMap { activePods(of: $0, view) }
        }
        if count > Self.burst { plan.requeue(afterMilliseconds: 1) }
        let order: [Int] = DeletionOrder(now: context.now).positions(of: pods, related: related)
        var deleted: [Object] = []
        for position in order.prefix(min(count, Self.burst))
        where plan.byteCount < 4 * Self.burstBytesMax {
            guard let pod = view.object(.pod, set.namespace, pods[position].name) else { continue }
            plan.delete(pod, now: context.now)
            deleted.append(pod)
            guard plan.reportsProgress else { continue }
            plan.record(
                EventRecord(.normal, "SuccessfulDelete", "Deleted pod: \(pod.name)", about: set))
        }
        return deleted
    }

    private mutating func activePods(of set: Object, _ view: ClusterView) -> [DeletionOrder.Rank] {
        let owner = Owner(namespace: set.namespace, uid: set.uid)
        let isFollowed: Bool = census(of: set, view) != nil
        if isFollowed, let known = ranks[owner] { return Array(known.values) }
        var found: [String: DeletionOrder.Rank] = [:]
        for cached in view.entries(.pod, index: .controller, key: owner.uid) {
            guard cached.namespace == owner.namespace, let pod = cached.object, pod.podIsActive
            else { continue }
            found[pod.name] = DeletionOrder.Rank(pod)
        }
        ranks[owner] = isFollowed && !found.isEmpty ? found : nil
        return Array(found.values)
    }
}
