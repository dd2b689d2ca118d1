import Basics
import Journal
import Kinds
import ObjectCache
import Objects
import Pipeline
import PluginCore
import Store

extension PluginHost {
    /// A store that commits in parts compares the guards of all plans with each part.
    private static let plansInPartsMax = 8

    /// Reconciles what is ready and commits the plans together; answers the revision that the
    /// view must reach before anything else is reconciled.
    func commitReady(_ term: Leadership.Term) async throws -> Int64 {
        try await renewEventLease()
        lateEvents = [:]
        var batch = await assemble()
        var target: Int64 = 0
        while !batch.isEmpty {
            let response: CommitResponse
            do throws(StoreError) {
                response = try await store.commit(journaled(batch, term))
            } catch {
                try refused(batch, error)
                return target
            }
            switch response {
            case .committed(_, let last):
                for member in batch.members where !member.hasFailed { queue.succeeded(member.key) }
                for member in batch.members { writeLateEvents(of: member.key) }
                return max(target, last)
            case .guardFailed(let index, let revision):
                guard let member = batch.removeMember(ofGuard: index) else {
                    throw LeadershipLost()
                }
                queue.add(member.key)
                target = max(target, revision)
            }
        }
        return target
    }

    private func journaled(_ batch: CommitBatch, _ term: Leadership.Term) -> CommitRequest {
        var entry = JournalEntry(time: cache.wallTime)
        for member in batch.members {
            var rest: ArraySlice<CommitRequest.Mutation> = member.mutations[...]
            while let first: CommitRequest.Mutation = rest.first {
                let kind = ResourceKind.parse(key: first.key)?.kind ?? member.key.reference.kind
                let range: KeyRange = kind.prefix()
                let count: Int = 1 + rest.dropFirst().prefix { range.contains($0.key) }.count
                let author = JournalEntry.Author(writeOptions(member.key, kind), isController: true)
                entry.add(Array(rest.prefix(count)), by: author)
                rest = rest.dropFirst(count)
            }
        }
        return entry.leading(batch.request(fence: leadership.fence(term)))
    }

    /// A commit that the store will not take as it is: smaller ones may pass.
    private func refused(_ batch: CommitBatch, _ error: StoreError) throws {
        switch error.code {
        case .notFound:
            // The lease of the events is gone.
            eventLease = nil
            for member in batch.members { queue.add(member.key) }
        case .invalid, .tooLarge, .noSpace, .overloaded, .failedPrecondition, .permissionDenied:
            if batch.members.count > 1 {
                soloPlans = batch.members.count
                for member in batch.members { queue.add(member.key) }
            } else {
                let now: MonotonicTime = cache.monotonicTime
                for member in batch.members {
                    log("\(member.key.reference.name): \(error)")
                    queue.addAfterFailure(member.key, now: now)
                }
            }
        default: throw error
        }
    }

    /// Takes ready keys and plans for them, all on the same view.
    private func assemble() async -> CommitBatch {
        var batch = CommitBatch()
        let now: WallTime = cache.wallTime
        let monotonic: MonotonicTime = cache.monotonicTime
        view.clockSteps.note(wall: now, monotonic: monotonic)
        var context = ReconcileContext(view: view, now: now, random: random)
        defer { random = context.random }
        let plansMax = store.commitsWhole ? configuration.batchPlansMax : Self.plansInPartsMax
        while batch.members.count < plansMax,
            batch.byteCount < configuration.batchBytesMax,
            batch.mutationCount < Limits.commitMutationsMax / 2, let key = queue.take()
        {
            guard let plan: Plan = await guardedPlan(key, &context) else { continue }
            for job in plan.jobs { jobs?.start(job, for: key) }
            if let delay = plan.requeueAfterMilliseconds {
                queue.add(key, at: monotonic.advanced(milliseconds: delay))
            }
            if let failure = plan.failure {
                log("\(key.reference.kind.plural) \(key.reference.name): \(failure)")
                if !ClusterMutant.isOn(.rejectionNotRetried) {
                    queue.addAfterFailure(key, now: monotonic)
                }
            }
            if plan.isEmpty {
                if plan.failure == nil { queue.succeeded(key) }
                continue
            }
            guard batch.accepts(plan) else {
                queue.putBack(key)
                break
            }
            batch.add(key, plan, events: await events(of: plan, key, &context))
            if soloPlans > 0 {
                soloPlans -= 1
                break
            }
        }
        return batch
    }

    /// The identity and route with which the key's reconciler writes objects of a kind.
    func writeOptions(_ key: WorkKey, _ kind: ResourceKind) -> WriteOptions {
        let attribution: Attribution = reconcilers[key.reconciler].attribution(for: kind)
        var options = WriteOptions(
            trusted: attribution.user, fieldManager: configuration.fieldManager)
        options.route = attribution.route
        return options
    }

    /// Events are written without guards, so that none can fail its plan.
    private func events(
        of plan: Plan, _ key: WorkKey, _ context: inout ReconcileContext
    ) async -> [CommitRequest.Mutation] {
        guard let lease = eventLease?.id, !plan.events.isEmpty else { return [] }
        let source = EventSource(component: reconcilers[key.reconciler].component)
        let options: WriteOptions = writeOptions(key, .event)
        let session = AdmissionSession(cache: cache, freshness: .cached)
        session.callsWebhooks = false
        let events: [Object] = recorder.events(
            for: plan.events, from: source, now: context.now, clock: cache.monotonicTime,
            using: &context.random)
        var mutations: [CommitRequest.Mutation] = []
        for event in events {
            do {
                var write = try await pipeline.admit(
                    .create(event), options, session, now: context.now)
                write.lease = lease
                if let mutation = write.mutation { mutations.append(mutation) }
            } catch {
                if error == AdmissionSession.needsWebhook {
                    lateEvents[key, default: []].append(event)
                    continue
                }
                // A namespace that is terminating or gone takes no events.
                if error.code != 403, error.code != 404 { log("event dropped: \(error.message)") }
            }
        }
        return mutations
    }

    /// One lease serves the events of five minutes, and lives that much longer than they must.
    private func renewEventLease() async throws {
        let now: MonotonicTime = cache.monotonicTime
        if let lease = eventLease, now < lease.until { return }
        let sharedSeconds: Int64 = 300
        let lease = try await store.leaseGrant(
            id: 0, ttlSeconds: configuration.eventTTLSeconds + sharedSeconds)
        eventLease = (
            lease.id, now.advanced(milliseconds: UInt64(sharedSeconds) * 1000)
        )
    }
}
