import AgentCore
import Basics
import Documents
import Kinds
import Objects
import Resources
import Store
import Views

/// One run of a node's agent: a shell around the real `PodRoster`, `PodLifecycle`, `NodeFit` and
/// `AddressLedger`, whose work takes simulated time. It follows the real agent's loop.
final class SimulatedAgent {
    typealias Input = (inout PodLifecycle, MonotonicTime, WallTime) -> [PodAction]

    struct Entry {
        /// As last seen in the store.
        var object: Object
        var lifecycle: PodLifecycle
        var footprint: PodFootprint
        var timer: MonotonicTime?
        var isWriting: Bool = false
        var isLeaving: Bool = false
        var isForgetting: Bool = false
    }

    enum WriteResult {
        case written(Object)
        case conflict(Object?)
        case failed
    }

    unowned let node: SimulatedNode
    let timeline: Timeline
    var isAlive: Bool = true
    var pods: [String: Entry] = [:]
    var ledger: AddressLedger
    var allocatable: ResourceAmounts = [:]
    private var uidOfKey: [Bytes: String] = [:]
    private var roster: PodRoster = PodRoster()

    init(_ node: SimulatedNode) {
        self.node = node
        timeline = node.clock.timeline
        ledger = AddressLedger(node.disk.records, using: &timeline.random)
        allocatable = node.profile.capacity.map(amounts) ?? [:]
        node.runtime.onEvent = { [unowned self] event in later(1) { self.handle(event) } }
        later(timeline.jitter(20)) { await self.heartbeat(isFirst: true) }
        later(1) { self.publishAddresses() }
        later(PodRoster.firstListMilliseconds) { self.resume() }
    }

    /// Work that ends with this run of the agent.
    func later(_ milliseconds: UInt64, _ work: @escaping Timeline.Work) {
        timeline.after(milliseconds) { if self.isAlive { await work() } }
    }

    // MARK: Lists and changes

    func list(_ stored: [Object]) {
        roster.beginList(known: Array(pods.keys))
        // New pods must fit beside those that were admitted before.
        for isAdmitted in [true, false] {
            for pod in stored where (pod.status["startTime"] != nil) == isAdmitted { see(pod) }
        }
        let (uids, isFirst) = (Set(stored.map(\.uid)), !roster.hasListed)
        for uid in roster.endList(stored: uids, known: Array(pods.keys)) { remove(uid) }
        guard isFirst else { return }
        for uid in Set(node.runtime.pods.keys).union(node.disk.pods.keys).sorted()
        where !uids.contains(uid) && pods[uid] == nil {
            forgetOnDisk(uid)
            whenRuntimeAnswers { self.discard(uid) }
        }
    }

    func see(_ pod: Object) {
        if let before: Object = node.inherited[pod.uid] {
            guard
                pod.isBeingDeleted || pod.spec != before.spec || pod.status != before.status
                    || pod.annotation(SimulatedFault.annotation)
                        != before.annotation(SimulatedFault.annotation)
            else { return }
            node.inherited[pod.uid] = nil
            node.runtime.inherit(before)
        }
        switch roster.sight(pod, known: pods[pod.uid]?.lifecycle) {
        case .deferred: return
        case .listed: pods[pod.uid]?.object.revision = 0
        case .watched: break
        }
        take(pod)
    }

    func seeDeletion(of key: Bytes) {
        roster.deleted(key: key)
        if let uid: String = uidOfKey[key] { remove(uid) }
    }

    private func resume() {
        let saved: [Object] = node.disk.pods.values.filter { uidOfKey[$0.key] == nil }
        for pod in roster.resume(saved.sorted { $0.uid < $1.uid }) { take(pod) }
    }

    private func handle(_ event: SimulatedRuntime.Event) {
        switch event {
        case .exited(let container):
            apply(container.sandbox) { $0.containerExited(container, now: $1, wall: $2) }
        case .sandboxLost(let uid):
            apply(uid) { $0.sandboxLost(now: $1, wall: $2) }
            publishAddresses()
        }
    }

    private func take(_ object: Object) {
        let uid: String = object.uid
        guard let known: Entry = pods[uid] else {
            if let other: String = uidOfKey[object.key] { remove(other) }
            uidOfKey[object.key] = uid
            return admit(object)
        }
        if object.revision == known.object.revision {
            pods[uid]?.object = object
            pods[uid]?.object.status = known.object.status
        }
        guard object.revision > known.object.revision else { return }
        switch roster.succession(of: known.object, known.lifecycle, to: object) {
        case .removesFirst: return remove(uid)
        case .startsOver:
            forget(uid)
            return take(object)
        case .continues: break
        }
        pods[uid]?.object = object
        let description = PodDescription(object)
        guard description != known.lifecycle.pod else { return write(uid) }
        apply(uid) { lifecycle, now, _ in lifecycle.podChanged(description, now: now) }
    }

    private func fit(without uid: String) -> NodeFit {
        let others: [Entry] = pods.values.filter {
            $0.object.uid != uid && $0.lifecycle.endingSince == nil && $0.lifecycle.rejection == nil
        }
        return NodeFit(allocatable: allocatable, others: others.map(\.footprint))
    }

    private func admit(_ object: Object) {
        let found: SimulatedRuntime.Pod? = node.runtime.pods[object.uid]
        var lifecycle = PodLifecycle(
            PodDescription(object), sandbox: found?.sandbox, containers: found?.containers ?? [],
            status: object.status, now: timeline.now, wall: node.clock.wall)
        lifecycle.runtimeName = "simulated"
        if found == nil, object.status["startTime"] == nil,
            let misfit: NodeFit.Misfit = fit(without: object.uid).misfit(object)
        {
            let due: MonotonicTime = timeline.now.advanced(milliseconds: 1_000)
            lifecycle.rejection = (RuntimeError(misfit.reason, misfit.message), due)
        }
        pods[object.uid] = Entry(
            object: object, lifecycle: lifecycle, footprint: PodFootprint(object))
        if lifecycle.rejection == nil, node.disk.reads[object.uid] == nil {
            node.disk.reads[object.uid] = [:]
        }
        apply(object.uid) { lifecycle, now, _ in lifecycle.advance(now: now) }
    }

    private func remove(_ uid: String) {
        forgetOnDisk(uid)
        apply(uid) { lifecycle, now, _ in lifecycle.objectRemoved(now: now) }
    }

    private func forgetOnDisk(_ uid: String) {
        node.disk.pods[uid] = nil
        node.disk.reads[uid] = nil
    }

    private func forget(_ uid: String) {
        guard let key: Bytes = pods.removeValue(forKey: uid)?.object.key else { return }
        if uidOfKey[key] == uid { uidOfKey[key] = nil }
    }

    private func discard(_ uid: String) {
        node.runtime.stopSandbox(uid)
        node.runtime.removeSandbox(uid)
        publishAddresses()
    }

    // MARK: The lifecycle's inputs and what follows from them

    func apply(_ uid: String, _ input: Input) {
        guard var entry: Entry = pods[uid] else { return }
        var actions: [PodAction] = input(&entry.lifecycle, timeline.now, node.clock.wall)
        if entry.lifecycle.wantsResize, roster.hasListed {
            let misfit = fit(without: uid).resizeMisfit(entry.object, from: entry.footprint)
            if misfit == nil { entry.footprint = PodFootprint(entry.object) }
            actions += entry.lifecycle.resizeDecided(misfit: misfit, now: timeline.now)
        }
        if let wake: MonotonicTime = entry.lifecycle.wake(), entry.timer.map({ wake < $0 }) ?? true
        {
            entry.timer = wake
            later(wake.milliseconds(since: timeline.now) + 1) {
                guard self.pods[uid]?.timer == wake else { return }
                self.pods[uid]?.timer = nil
                self.apply(uid) { lifecycle, now, _ in lifecycle.advance(now: now) }
            }
        }
        if actions.contains(.remove) { entry.isLeaving = true }
        let isForgotten = entry.isLeaving && entry.lifecycle.isObjectGone && !entry.isForgetting
        if isForgotten { entry.isForgetting = true }
        pods[uid] = entry
        for action in actions { perform(action, entry) }
        write(uid)
        guard isForgotten else { return }
        whenRuntimeAnswers {
            self.discard(uid)
            self.forget(uid)
            if let pod: Object = self.roster.takeRevived(uid) { self.take(pod) }
        }
    }

    /// Changes that follow each other closely share one write.
    private func write(_ uid: String, after delay: UInt64 = 40) {
        guard pods[uid]?.isWriting == false else { return }
        pods[uid]?.isWriting = true
        later(delay + timeline.jitter(20)) { await self.flush(uid) }
    }

    private func flush(_ uid: String) async {
        pods[uid]?.isWriting = false
        guard let entry: Entry = pods[uid], !entry.lifecycle.isObjectGone else { return }
        var object: Object = entry.object
        object.status = entry.lifecycle.status(
            stored: object.status, hostIP: node.profile.address.description, wall: node.clock.wall)
        if node.disk.reads[uid] != nil { node.disk.pods[uid] = object }
        let isChanged: Bool = object.status != entry.object.status
        let isDone: Bool = entry.isLeaving && object.finalizers.isEmpty
        guard isChanged || isDone else { return }
        switch await send(object, deletes: !isChanged) {
        case .written(let written) where isChanged:
            roster.confirm(uid)
            if written.revision >= entry.object.revision { pods[uid]?.object = written }
            if isDone { write(uid, after: 0) }
        case .conflict(let other?) where other.uid == uid:
            if other.revision > entry.object.revision {
                roster.confirm(uid)
                take(other)
            }
            write(uid, after: other.revision > entry.object.revision ? 0 : 2_000)
        case .written, .conflict: remove(uid)
        case .failed: write(uid, after: 2_000)
        }
    }

    /// Writes or deletes the object if it still is the one that was read.
    func send(_ object: Object, deletes: Bool = false) async -> WriteResult {
        let key: Bytes = object.key
        let request = CommitRequest(
            guards: [.modRevision(key: key, equals: object.revision)],
            mutations: [
                deletes ? .delete(key: key) : .put(key: key, value: object.encodeStored(), lease: 0)
            ])
        do throws(StoreError) {
            guard case .committed(let first, _) = try await node.link.commit(request) else {
                return .conflict(try await node.link.get(key))
            }
            return .written(Object(kind: object.kind, json: object.json, revision: first))
        } catch {
            return .failed
        }
    }
}
