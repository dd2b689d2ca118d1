import AgentCore
import Basics
import Documents
import Kinds
import Objects
import Resources
import Store
import Views

/// One run of a node's agent: the real `NodeCore` in a shell whose work takes simulated time.
final class SimulatedAgent {
    unowned let node: SimulatedNode
    let timeline: Timeline
    var isAlive: Bool = true
    var ledger: AddressLedger
    private(set) var core: NodeCore
    /// How often each pod's waits have been interrupted, by its uid.
    private(set) var interruptions: [String: Int] = [:]
    /// When the tokens that the agent holds are renewed, by their pod's uid.
    var tokensDue: [String: MonotonicTime] = [:]
    private var timers: [AgentTimer: MonotonicTime] = [:]

    var view: NodeView { didSet { feed(.node(view)) } }

    init(_ node: SimulatedNode) {
        self.node = node
        timeline = node.clock.timeline
        ledger = AddressLedger(node.disk.records, using: &timeline.random)
        view = NodeView(allocatable: node.profile.capacity.map(amounts) ?? [:])
        var settings = NodeCore.Settings(
            isolation: nil, runtimeName: "simulated", bootID: node.bootID,
            hostIP: node.profile.address.description)
        settings.givesDevices = node.drivers != nil
        settings.statusDelay = node.profile.statusDelay
        if let own: NodeSettings = node.profile.settings {
            (settings.node, settings.usesImages) = (own, true)
        }
        var saved = NodeCore.SavedState()
        saved.pods = node.disk.pods.values.sorted { $0.uid < $1.uid }
        (saved.begun, saved.holdings) = (node.disk.begun, node.disk.holdings)
        (saved.stops, saved.results) = (node.disk.stops, node.disk.results)
        core = NodeCore(settings, node: view, saved: saved, now: timeline.now)
        node.runtime.onEvent = { [unowned self] event in later(1) { self.handle(event) } }
        later(timeline.jitter(20)) { await self.heartbeat(isFirst: true) }
        later(1) { self.publishAddresses() }
        showDevices()
        if node.machine != nil { later(0) { self.keepHouse() } }
    }

    /// Work that ends with this run of the agent.
    func later(_ milliseconds: UInt64, _ work: @escaping Timeline.Work) {
        timeline.after(milliseconds) { if self.isAlive { await work() } }
    }

    // MARK: Inputs

    func list(_ stored: [Object]) {
        if !exchange(&node.hasListed, with: true) {
            for pod in stored where node.inherited[pod.uid] == nil {
                node.runtime.resume(pod) { node.profile.behavior(pod, $0) }
            }
        }
        feed(.listing)
        // New pods must fit beside those that were admitted before.
        for isAdmitted in [true, false] {
            for pod in stored where (pod.status["startTime"] != nil) == isAdmitted { see(pod) }
        }
        feed(.listed(uids: Set(stored.map(\.uid))))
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
        feed(.pod(pod))
    }

    func seeDeletion(of key: Bytes) { feed(.podGone(key: key)) }

    func showDevices() {
        let known: Set<String> = node.drivers == nil ? [] : [SimulatedDrivers.resource]
        feed(.devices(known: known, offers: node.drivers?.offers ?? [:]))
    }

    private func handle(_ event: SimulatedRuntime.Event) {
        switch event {
        case .exited(let container): report(container.sandbox, .containerExited(container))
        case .sandboxLost(let uid):
            report(uid, .sandboxLost)
            publishAddresses()
        }
    }

    func report(_ uid: String, _ report: PodReport) { feed(.report(uid: uid, report)) }

    func feed(_ first: AgentInput) {
        var inputs: ArraySlice<AgentInput> = [first]
        while isAlive, let input: AgentInput = inputs.popFirst() {
            let effects: [AgentEffect] = core.step(input, now: timeline.now, wall: node.clock.wall)
            if let report = node.onBrokenInvariant, let text = core.brokenInvariant() {
                report(text)
            }
            for effect in effects {
                node.onEffect?(effect)
                switch effect {
                case .inspect(let pod):
                    let found: SimulatedRuntime.Pod? = node.runtime.pods[pod.uid]
                    inputs.append(
                        .inspected(pod, found?.sandbox, found?.containers ?? [], health: [:]))
                case .findLeftovers:
                    inputs.append(
                        .leftovers(Set(node.runtime.pods.keys).union(node.disk.begun.keys)))
                default: perform(effect)
                }
            }
        }
    }

    // MARK: Effects

    private func perform(_ effect: AgentEffect) {
        switch effect {
        case .inspect, .findLeftovers: preconditionFailure("`feed` answers these")
        case .readNode:
            later(1) {
                _ = try? await self.reportNode()
                self.feed(.nodeRead(self.view.object))
            }
        case .writeStatus(let pod): write(pod, deletes: false)
        case .deletePod(let pod): write(pod, deletes: true)
        case .setTimer(let timer, let due):
            timers[timer] = due
            later(due.milliseconds(since: timeline.now) + 1) {
                guard self.timers[timer] == due else { return }
                self.timers[timer] = nil
                self.feed(.timer(timer))
            }
        case .work(let work, let pod): perform(work, for: pod)
        case .call(let request): perform(request)
        case .chore(let chore): perform(chore)
        case .cancelImageWork(let ticket): node.machine?.downloads[ticket] = nil
        case .expireTokens: tokensDue = [:]
        case .interrupt(let uid): interruptions[uid, default: 0] += 1
        case .stopSandbox(let uid):
            node.unstarted[uid] = nil
            whenRuntimeAnswers {
                self.node.runtime.stopSandbox(uid)
                self.publishAddresses()
                self.report(uid, .sandboxStopped)
            }
        case .removeSandbox(let uid):
            whenRuntimeAnswers {
                self.node.runtime.removeSandbox(uid)
                self.node.disk.begun[uid] = nil
                self.node.disk.stops[uid] = nil
                self.node.disk.results[uid] = nil
                self.report(uid, .sandboxRemoved)
                self.publishAddresses()
            }
        case .event(let event, let pod): if let pod { node.link.report(event, about: pod) }
        case .admitted(let pod, let isNew, let isSaved):
            if isSaved, node.disk.reads[pod.uid] == nil { node.disk.reads[pod.uid] = [:] }
            if isSaved, isNew { node.unstarted[pod.uid] = timeline.now }
        case .show(let pod): if node.disk.reads[pod.uid] != nil { node.disk.pods[pod.uid] = pod }
        case .saveResults(let ended, let uid): node.disk.results[uid, default: []] += ended
        case .dropSaved(let uid):
            node.disk.pods[uid] = nil
            node.disk.reads[uid] = nil
        case .forget(let pod): (interruptions[pod.uid], node.unstarted[pod.uid]) = (nil, nil)
        case .mirror, .showPressures, .volumesTimed, .startTimed, .evicted, .log,
            .shutdownDone:
            break
        }
    }

    private func write(_ pod: Object, deletes: Bool) {
        later(timeline.jitter(20)) {
            self.feed(.written(uid: pod.uid, await self.send(pod, deletes: deletes)))
        }
    }

    /// Writes or deletes the object if it still is the one that was read.
    func send(_ object: Object, deletes: Bool = false) async -> WriteOutcome {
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
