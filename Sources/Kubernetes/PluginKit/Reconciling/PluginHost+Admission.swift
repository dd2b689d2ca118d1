import Basics
import Kinds
import ObjectCache
import Objects
import Pipeline
import PluginCore
import Store

/// If a create is rejected, the key is reconciled a second time with the same random names, and
/// `context.make` throws the rejection. The status then describes what is really committed.
struct PlanAttempt: Sendable {
    let seed: UInt64
    /// Set in the second attempt.
    var first: PlanAdmission.Outcome?
}

extension PluginHost {
    private static let eventTasksMax: Int = 256

    /// Reconciles a key and passes its writes through the pipeline; nil while a webhook has them.
    func admittedPlan(_ key: WorkKey, _ context: inout ReconcileContext) async -> Plan? {
        if let (attempt, outcome) = parked.resume(key) {
            return await conclude(attempt, outcome, key, context)
        }
        if let entry: ParkedPlans.Entry = parked.entries[key] {
            parked.entries[key]?.isDirty = true
            guard let until: MonotonicTime = entry.exclusiveUntil else { return nil }
            guard until <= .now() else {
                queue.add(key, at: until)
                return nil
            }
        }
        let attempt = PlanAttempt(seed: context.random.next())
        let plan: Plan? = await make(attempt, key, context)
        if plan?.mutations.isEmpty == false { parked.entries[key]?.isOvertaken = true }
        return plan
    }

    private func make(_ attempt: PlanAttempt, _ key: WorkKey, _ shared: ReconcileContext) async
        -> Plan?
    {
        var context: ReconcileContext = shared
        context.random = SeededRandom(seed: attempt.seed)
        context.rejections = attempt.first?.rejections ?? [:]
        let plan: Plan = reconcile(key, &context)
        if plan.isEmpty, attempt.first == nil { return plan }
        var options: [ResourceKind: WriteOptions] = [:]
        for write in plan.writes where options[write.subject.kind] == nil {
            options[write.subject.kind] = writeOptions(key, write.subject.kind)
            options[write.subject.kind]?.keepsStoredVersion = true
        }
        let admission = PlanAdmission(
            pipeline: pipeline, options: options, owner: context.view[key.reference],
            revision: context.view.revision, now: context.now)
        let outcome: PlanAdmission.Outcome = await admission.admit(plan, callsWebhooks: false)
        // The plan of one object stays whole. Of any other, what needs no webhook goes first.
        guard outcome.needsWebhook, admission.owner != nil || outcome.plan.mutations.isEmpty else {
            return await conclude(attempt, outcome, key, shared)
        }
        if let time = parked.park(plan, key, attempt, admission) { queue.add(key, at: time) }
        return nil
    }

    /// The plan to commit; after a rejection that it reports, that of a second attempt.
    private func conclude(
        _ attempt: PlanAttempt, _ outcome: PlanAdmission.Outcome, _ key: WorkKey,
        _ context: ReconcileContext
    ) async -> Plan? {
        guard let first: PlanAdmission.Outcome = attempt.first else {
            if outcome.rejections.isEmpty { return outcome.plan }
            return await make(PlanAttempt(seed: attempt.seed, first: outcome), key, context)
        }
        var plan: Plan = outcome.plan
        if let failure = first.plan.failure { plan.fail(failure) }
        if let warning = first.warning, !plan.events.contains(where: { $0.kind == .warning }) {
            plan.record(warning)
        }
        return plan
    }

    /// Writes the events of a committed plan that need a webhook. Under overload they are dropped.
    func writeLateEvents(of key: WorkKey) {
        guard let events: [Object] = lateEvents.removeValue(forKey: key),
            let lease = eventLease?.id,
            eventTasks.withLock({ $0 }) < Self.eventTasksMax
        else { return }
        eventTasks.withLock { $0 += 1 }
        let options: WriteOptions = writeOptions(key, .event)
        Task { [pipeline, eventTasks] in
            defer { eventTasks.withLock { $0 -= 1 } }
            let session = AdmissionSession(cache: pipeline.cache, freshness: .cached)
            for event in events {
                var write = try? await pipeline.admit(.create(event), options, session, now: .now())
                write?.lease = lease
                guard let mutation = write?.mutation else { continue }
                _ = try? await pipeline.cache.store.commit(CommitRequest(mutations: [mutation]))
            }
        }
    }
}
