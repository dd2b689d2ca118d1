import Basics
import PluginCore
import Store

/// One term of leadership of a `KeyReconciler`. One task follows the watched keys, and another one
/// reconciles what is due and commits the decisions that do not touch each other at the same time.
final class PluginTerm<Reconciler: KeyReconciler>: Sendable {
    private typealias Subject = Reconciler.Subject

    private struct Plan: Sendable {
        let subject: Subject
        let request: TransactionRequest
        /// The view is at this revision when the plan is made.
        let revision: Int64
        let writesWatchedKey: Bool
    }

    private struct State {
        var view: StoreState = StoreState(sorted: [], revision: 0)
        var queue: PluginCore.WorkQueue<Subject> = PluginCore.WorkQueue()
        /// Nothing is decided until the view has reached it.
        var awaited: Int64 = 1
    }

    private static var plansMax: Int { 64 }

    private let reconciler: Reconciler
    private let watched: [KeyRange]
    private let store: StoreHandle
    private let log: @Sendable (String) -> Void
    private let state: Locked<State> = Locked(State())
    private let signal: Signal = Signal()

    init(_ reconciler: Reconciler, _ lock: HeldLock, log: @escaping @Sendable (String) -> Void) {
        (self.reconciler, store, self.log) = (reconciler, lock.store, log)
        watched = reconciler.watched.map(\.range).filter { !$0.isEmpty }
    }

    /// Returns when the task is cancelled.
    func run() async throws {
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            tasks.addTask { try await self.follow() }
            tasks.addTask { try await self.work() }
            defer { tasks.cancelAll() }
            try await tasks.next()
        }
    }

    private func follow() async throws {
        for try await update in ListAndWatch(store: store, ranges: watched) {
            state.withLock { state in
                switch update {
                case .list(let entries, let revision):
                    let new = StoreState(sorted: entries.map(\.stored), revision: revision)
                    queue(Self.changes(from: state.view, to: new), in: &state)
                    state.view = new
                case .changes(let revision):
                    for change in revision.changes { state.view.apply(change) }
                    state.view.revision = revision.number
                    queue(revision.changes, in: &state)
                }
            }
            signal.raise()
        }
    }

    private static func changes(from old: StoreState, to new: StoreState) -> [Revision.Change] {
        let deleted: [Entry] = old.range(.prefix("")).filter { new.get($0.keyBytes) == nil }
        return deleted.map { Revision.Change(keyBytes: $0.keyBytes, previous: $0, current: nil) }
            + new.range(.prefix("")).map {
                Revision.Change(keyBytes: $0.keyBytes, previous: old.get($0.keyBytes), current: $0)
            }
            .filter { $0.previous != $0.current }
    }

    private func queue(_ changes: [Revision.Change], in state: inout State) {
        for change in changes {
            do {
                for subject in try reconciler.subjects(of: change) { state.queue.add(subject) }
            } catch {
                log("the change of \(change.key.debugDescription) is skipped: \(error)")
            }
        }
    }

    private func work() async throws {
        while !Task.isCancelled {
            let (plans, due): ([Plan], MonotonicTime?) = state.withLock { state in
                guard state.view.revision >= state.awaited else { return ([], nil) }
                return (decide(&state), state.queue.nextTime())
            }
            guard !plans.isEmpty else {
                await signal.wait(until: due.map(StoreClock.Instant.init), by: store.clock)
                continue
            }
            try await withThrowingTaskGroup(of: Void.self) { tasks in
                for plan in plans { tasks.addTask { try await self.commit(plan) } }
                try await tasks.waitForAll()
            }
        }
    }

    private func decide(_ state: inout State) -> [Plan] {
        let now: StoreClock.Instant = store.clock.now
        state.queue.advance(to: now.monotonic)
        var (plans, footprint): ([Plan], Footprint) = ([], Footprint())
        while plans.count < Self.plansMax, let subject: Subject = state.queue.take() {
            var decision = Decision(state.view, watched: watched)
            do { try reconciler.reconcile(subject, &decision) } catch {
                retry(subject, after: error, in: &state)
                continue
            }
            if let delay: Duration = decision.delay {
                // A subject that always asks for another turn at once must not starve the task.
                let bounded: Duration = min(max(delay, .milliseconds(1)), .seconds(1 << 31))
                state.queue.add(subject, at: now.advanced(by: bounded).monotonic)
            }
            let (reads, mutations) = decision.plan()
            guard !mutations.isEmpty else {
                state.queue.succeeded(subject)
                continue
            }
            guard footprint.accepts(reads.guards, mutations) else {
                state.queue.putBack(subject)
                break
            }
            footprint.add(reads.guards, mutations)
            let request = TransactionRequest(
                compares: reads.compares, success: mutations.map(Operation.init))
            let isWatched: Bool = mutations.contains { one in
                watched.contains { $0.contains(one.key) }
            }
            plans.append(
                Plan(
                    subject: subject, request: request, revision: state.view.revision,
                    writesWatchedKey: isWatched))
        }
        return plans
    }

    private func commit(_ plan: Plan) async throws(EmbeddedStoreError) {
        do {
            let response: TransactionResponse = try await store.write(plan.request)
            state.withLock { state in
                if response.succeeded {
                    state.queue.succeeded(plan.subject)
                    if plan.writesWatchedKey {
                        state.awaited = max(state.awaited, response.revision)
                    }
                } else {
                    // Only watched keys are guards, so the watch will bring a newer revision.
                    state.queue.add(plan.subject)
                    state.awaited = max(state.awaited, plan.revision + 1)
                }
            }
        } catch {
            // A write with an unknown outcome may still arrive, and overwrite a later decision.
            // The end of the term stops it at its fence.
            guard [.invalidArgument, .noSpace, .permissionDenied].contains(error.code) else {
                throw error
            }
            state.withLock { retry(plan.subject, after: error, in: &$0) }
        }
    }

    private func retry(_ subject: Subject, after error: any Error, in state: inout State) {
        log("\(subject): \(error)")
        state.queue.addAfterFailure(subject, now: store.clock.now.monotonic)
    }
}
