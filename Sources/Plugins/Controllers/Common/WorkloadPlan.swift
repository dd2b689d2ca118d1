import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Views

/// Builds the plan of one workload: a bounded number of writes, their events, and the status last.
struct WorkloadPlan {
    private static let writesMax: Int = 500
    private static let bytesMax: Int = 1 << 20

    let owner: Object
    private var context: ReconcileContext
    private var plan: Plan = Plan()
    private var written: Set<ObjectReference> = []
    private var isCreateRefused: Bool = false

    var view: ClusterView { context.view }
    var now: WallTime { context.now }
    /// Whether an object could not be created.
    var hasFailed: Bool { plan.failure != nil }
    /// For times that are kept in memory: it does not step with the wall clock.
    var steadyNow: WallTime { view.clockSteps.steady(now) }

    /// `decide` returns the workload's new status, or nil to keep it.
    static func make(
        _ key: ObjectReference, _ context: inout ReconcileContext,
        decide: (inout WorkloadPlan) -> JSON?
    ) -> Plan {
        guard let owner: Object = context.view[key] else { return Plan() }
        var work = WorkloadPlan(owner: owner, context: context)
        if let status: JSON = decide(&work), status != owner.status {
            var changed: Object = owner
            changed.status = status
            work.plan.update(owner, to: changed.json)
        } else if !work.plan.writes.isEmpty {
            // Events alone need no guard, which would lose those that are recorded only once.
            work.plan.require(owner)
        }
        context.random = work.context.random
        return work.plan
    }

    private init(owner: Object, context: ReconcileContext) {
        self.owner = owner
        self.context = context
    }

    /// The objects that the workload controls. Nil if this plan adopts or releases some first.
    mutating func claim(
        _ kind: ResourceKind, finalizer: String? = nil,
        adopts: (Object) -> Bool = { _ in true }
    ) -> [Object]? {
        let claims = Claims(
            owner: owner, selector: LabelSelector(stored: owner.workloadSelector),
            controlled: view.controlled(kind, by: owner),
            orphans: view.orphans(kind, selectedBy: owner).filter(adopts))
        for (old, new) in claims.released { update(old, to: new) }
        for (old, new) in claims.adopted {
            var adopted = Object(kind: kind, json: new)
            if let finalizer, !old.finalizers.contains(finalizer) {
                adopted.finalizers.append(finalizer)
            }
            update(old, to: adopted.json)
        }
        return claims.adopted.isEmpty && claims.released.isEmpty ? claims.owned : nil
    }

    /// How many of the wanted pods the `PodBudget` allows.
    mutating func allowedPods(existing: Int, wanted: Int) -> Int {
        guard wanted > 0 else { return 0 }
        let budget = PodBudget(
            template: owner.workloadTemplate, existing: existing, wanted: wanted, view: view)
        if budget.allowed == 0, let refusal: String = budget.refusal {
            record(.warning, "FailedCreate", refusal)
            // Nodes may be added.
            requeue(at: now.adding(seconds: 60))
        }
        return min(budget.allowed, Self.writesMax)
    }

    // MARK: Writing

    /// Nil if the plan is full, or if this or an earlier object cannot be created.
    mutating func create(_ kind: ResourceKind, _ json: JSON) -> Object? {
        guard !isCreateRefused, hasRoom(),
            view.object(.namespace, "", owner.namespace)?.isBeingDeleted == false
        else { return nil }
        var document: JSON = json
        document["apiVersion"] = .string(kind.apiVersion)
        document["kind"] = .string(kind.kind)
        let object: Object
        do throws(APIError) {
            object = try context.make(kind, document, namespace: owner.namespace)
        } catch {
            isCreateRefused = true
            failCreate(error.message)
            return nil
        }
        let reference = ObjectReference(object)
        guard view[reference] == nil, written.insert(reference).inserted else {
            if AnyKind(json).metadata.name.isEmpty { return create(kind, json) }
            failCreate("\(kind.singular) \(object.name) already exists")
            return nil
        }
        plan.create(object)
        if kind != .controllerRevision, plan.reportsProgress {
            record(.normal, "SuccessfulCreate", "Created \(kind.singular): \(object.name)")
        }
        return object
    }

    mutating func failCreate(_ cause: String) {
        guard plan.failure == nil else { return }
        record(.warning, "FailedCreate", "Error creating: \(cause.prefix(1000))")
        plan.fail(cause)
    }

    /// Returns whether the write is in this plan.
    @discardableResult mutating func update(_ old: Object, to json: JSON) -> Bool {
        guard json != old.json, reserve(old) else { return false }
        plan.update(old, to: json)
        return true
    }

    /// Returns whether the deletion is in this plan.
    @discardableResult mutating func delete(_ object: Object) -> Bool {
        guard !object.isBeingDeleted, reserve(object) else { return false }
        var options = DeleteOptions()
        options.propagation = .background
        plan.delete(object, options, now: now)
        if object.kind != .controllerRevision, plan.reportsProgress {
            record(.normal, "SuccessfulDelete", "Deleted \(object.kind.singular): \(object.name)")
        }
        return true
    }

    private mutating func reserve(_ object: Object) -> Bool {
        hasRoom() && written.insert(ObjectReference(object)).inserted
    }

    /// If the plan is full, the workload is reconciled again.
    mutating func hasRoom() -> Bool {
        if written.count < Self.writesMax, plan.byteCount < Self.bytesMax { return true }
        plan.requeue(afterMilliseconds: 1)
        return false
    }

    // MARK: Events and timers

    mutating func record(
        _ kind: EventRecord.Kind, _ reason: String, _ message: String, about subject: Object? = nil
    ) {
        plan.record(EventRecord(kind, reason, message, about: subject ?? owner))
    }

    mutating func requeue(at time: WallTime) {
        plan.requeue(at: time, now: now)
    }

    /// Whether the time has come. If not, the workload is reconciled again then.
    mutating func isDue(_ time: WallTime) -> Bool {
        if time > now { requeue(at: time) }
        return time <= now
    }

    /// Whether so much time has really passed since a stored timestamp. If not, the workload is
    /// reconciled again then.
    mutating func hasPassed(seconds: Int64, since stamp: WallTime) -> Bool {
        let due: WallTime = view.clockSteps.corrected(stamp).adding(seconds: seconds)
        if due > now { plan.requeue(at: due, now: now, countdownSeconds: seconds) }
        return due <= now
    }

    /// The UIDs of the active pods that have been ready for long enough.
    mutating func available(_ pods: [Object], minReadySeconds: Int64) -> Set<String> {
        var uids: Set<String> = []
        for pod in pods where pod.podIsActive {
            if let time = pod.podAvailableAt(minReadySeconds: minReadySeconds, view.clockSteps),
                isDue(time)
            {
                uids.insert(pod.uid)
            }
        }
        return uids
    }
}

extension Plan {
    /// A countdown that ends later than its length began in the future. The clock may be behind,
    /// and its correction wakes nobody, so the key does not sleep that long.
    mutating func requeue(at due: WallTime, now: WallTime, countdownSeconds: Int64) {
        requeue(at: min(due, now.adding(seconds: max(countdownSeconds, 60))), now: now)
    }

    /// Whether another created or deleted object gets an event. Kubernetes also stops at 25.
    var reportsProgress: Bool { events.count < 25 }
}
