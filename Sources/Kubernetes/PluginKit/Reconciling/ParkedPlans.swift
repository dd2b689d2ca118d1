import Basics
import ObjectCache
import Objects

/// Plans that wait for admission webhooks in tasks of their own, while the host goes on working.
struct ParkedPlans {
    struct Entry {
        let attempt: PlanAttempt
        let byteCount: Int
        let task: Task<Void, Never>
        /// From then on, the key is reconciled beside this plan. Nil for never.
        let exclusiveUntil: MonotonicTime?
        var outcome: PlanAdmission.Outcome?
        /// The key needs another reconcile.
        var isDirty: Bool = false
        /// A later plan of the key was committed, so this one must not be.
        var isOvertaken: Bool = false
    }

    private static let countMax: Int = 256
    /// Beyond this, only plans within an equal share of it are parked.
    private static let bytesMax: Int = 32 << 20
    /// A key that stands for many objects, such as the scheduler's, waits only this long.
    private static let patienceMilliseconds: UInt64 = 500
    /// After so many overtaken plans in a row the key waits to the end, so that nothing starves.
    private static let lossesMax: Int = 3

    var entries: [WorkKey: Entry] = [:]
    private var losses: [WorkKey: Int] = [:]
    private let wakeup: Wakeup
    private let finished: Locked<[WorkKey: PlanAdmission.Outcome]> = Locked([:])

    init(wakeup: Wakeup = Wakeup()) { self.wakeup = wakeup }

    /// Returns when to look at the key again, if that is before the plan is admitted.
    mutating func park(
        _ plan: Plan, _ key: WorkKey, _ attempt: PlanAttempt, _ admission: PlanAdmission
    ) -> MonotonicTime? {
        guard entries[key] == nil else { return nil }
        let soon: MonotonicTime = .now().advanced(milliseconds: Self.patienceMilliseconds)
        guard entries.count < Self.countMax,
            plan.byteCount <= Self.bytesMax / Self.countMax
                || entries.values.reduce(0, { $0 + $1.byteCount }) < Self.bytesMax
        else { return soon }
        let task: Task<Void, Never> = Task { [finished, wakeup] in
            let outcome: PlanAdmission.Outcome = await admission.admit(plan, callsWebhooks: true)
            finished.withLock { $0[key] = outcome }
            wakeup.signal()
        }
        let isExclusive: Bool = admission.owner != nil || losses[key] == Self.lossesMax
        entries[key] = Entry(
            attempt: attempt, byteCount: plan.byteCount, task: task,
            exclusiveUntil: isExclusive ? nil : soon)
        return isExclusive ? nil : soon
    }

    /// The keys whose plans got an outcome since the previous call.
    mutating func collect() -> [WorkKey] {
        if entries.isEmpty { return [] }
        let outcomes: [WorkKey: PlanAdmission.Outcome] = finished.withLock { finished in
            defer { finished = [:] }
            return finished
        }
        for (key, outcome) in outcomes { entries[key]?.outcome = outcome }
        return outcomes.keys.sorted()
    }

    /// Removes a finished plan, and returns it if it may still be committed.
    mutating func resume(_ key: WorkKey) -> (PlanAttempt, PlanAdmission.Outcome)? {
        guard let entry: Entry = entries[key], var outcome = entry.outcome else { return nil }
        entries[key] = nil
        let isLoss: Bool = entry.isOvertaken && !outcome.plan.mutations.isEmpty
        losses[key] = isLoss ? losses[key, default: 0] + 1 : nil
        if entry.isDirty { outcome.plan.requeue(afterMilliseconds: 0) }
        return isLoss ? nil : (entry.attempt, outcome)
    }

    func cancel() {
        for entry in entries.values { entry.task.cancel() }
    }
}
