import Basics
import ObjectCache
import Objects
import Pipeline
import Store

/// Passes the writes of one plan through the write pipeline.
///
/// A rejected write is left out and its neighbours go ahead. The write to the plan's own object
/// is special, because it records what the others did: it is left out if any other is, and if it
/// is rejected itself, nothing is written.
struct PlanAdmission {
    /// What one plan may commit at once. The rest waits for the next reconcile.
    private static let writesMax = 2000
    private static let eventsMax = 1000
    private static let bytesMax = 8 << 20
    private static let webhookMilliseconds: UInt64 = 1000

    struct Outcome {
        var plan: Plan
        /// Of creates, and of deletions if the plan reports them.
        var rejections: [ObjectReference: APIError] = [:]
        /// Reports the first rejection.
        var warning: EventRecord?
        /// A write was left out because its webhook was not called.
        var needsWebhook: Bool = false
    }

    let pipeline: WritePipeline
    /// For each kind that the plan writes.
    let options: [ResourceKind: WriteOptions]
    /// The object of the reconciled key, if it has one.
    let owner: Object?
    /// Of the view on which the plan was made.
    let revision: Int64
    let now: WallTime

    /// Without `callsWebhooks`, a write that needs one is left out and noted in the outcome.
    func admit(_ plan: Plan, callsWebhooks: Bool) async -> Outcome {
        var deadline: MonotonicTime?
        var outcome = Outcome(plan: plan)
        let session = AdmissionSession(cache: pipeline.cache, freshness: .cached)
        let ownKey: Bytes? = owner?.key
        var admitted: [AdmittedWrite] = []
        var omitted: Set<Bytes> = []
        var bytes = 0
        for write in plan.writes {
            let key: Bytes = write.subject.key
            guard let options: WriteOptions = options[write.subject.kind] else {
                preconditionFailure("no identity for \(write.subject.kind.plural)")
            }
            guard admitted.count < Self.writesMax, bytes < Self.bytesMax else {
                omitted.insert(key)
                outcome.plan.requeue(afterMilliseconds: 0)
                continue
            }
            // After a slow call, what is admitted so far is committed before more are made.
            let started: MonotonicTime = .now()
            let end: MonotonicTime =
                deadline ?? started.advanced(milliseconds: Self.webhookMilliseconds)
            if key != ownKey { deadline = end }
            session.callsWebhooks = callsWebhooks && (started < end || key == ownKey)
            do {
                let (accepted, readBytes) = try await admit(write, options, session)
                if case .put(_, let value, _) = accepted.mutation {
                    bytes += value.count
                } else {
                    bytes += readBytes
                }
                admitted.append(accepted)
            } catch {
                omitted.insert(key)
                if error == AdmissionSession.needsWebhook {
                    outcome.needsWebhook = true
                    if !callsWebhooks, owner != nil { return outcome }
                    if outcome.warning == nil { outcome.plan.requeue(afterMilliseconds: 0) }
                    continue
                }
                let warning: EventRecord = reject(write, error, &outcome)
                guard key == ownKey else { continue }
                outcome.plan.keep(CommitRequest(mutations: []), events: [warning])
                return outcome
            }
        }
        var events: [EventRecord] = plan.events
        if !omitted.isEmpty {
            admitted.removeAll { $0.key == ownKey }
            events.removeAll { event in
                let about: ObjectReference = event.regarding
                let key: Bytes = about.kind.key(namespace: about.namespace, name: about.name)
                return event.kind == .normal && (key == ownKey || omitted.contains(key))
            }
        }
        if let warning = outcome.warning { events.insert(warning, at: 0) }
        var commit: CommitRequest = session.commit(admitted)
        // Admission usually repeats the plan's guards in their order.
        var repeated: Int = 0
        for one in commit.guards where repeated < plan.guards.count {
            if one == plan.guards[repeated] { repeated += 1 }
        }
        let rest: ArraySlice<CommitRequest.Guard> = plan.guards[repeated...]
        var present: Set<CommitRequest.Guard> = rest.isEmpty ? [] : Set(commit.guards)
        for condition in rest where present.insert(condition).inserted {
            if case .modRevision(let key, _) = condition, key != ownKey, omitted.contains(key) {
                continue
            }
            commit.guards.append(condition)
        }
        outcome.plan.keep(commit, events: Array(events.prefix(Self.eventsMax)))
        return outcome
    }

    private func reject(
        _ write: ObjectWrite, _ error: APIError, _ outcome: inout Outcome
    ) -> EventRecord {
        let (reason, action): (String, String) =
            switch write {
            case .create: ("FailedCreate", "creating")
            case .replace: ("FailedUpdate", "updating")
            case .delete: ("FailedDelete", "deleting")
            }
        switch write {
        case .create,
            .delete where outcome.plan.reportsRejectedDeletions:
            outcome.rejections[ObjectReference(write.subject)] = error
        default: break
        }
        let message = "Error \(action): \(error.message.prefix(1000))"
        let warning = EventRecord(.warning, reason, message, about: owner ?? write.subject)
        outcome.plan.fail(message)
        outcome.warning = outcome.warning ?? warning
        return warning
    }
}
