import AgentCore
import Basics
import Host
import Kinds
import Logging
import NIOCore
import Objects
import PodRules
import PodRuntime
import Reconciling
import Resources
import Stalls

enum AgentMessage: Sendable {
    case input(AgentInput)
    case stopPods(CheckedContinuation<Void, Never>)
    /// Stops the core, and asks for the pods as it leaves them.
    case freeze(CheckedContinuation<[PodSnapshot], Never>)
    case countVolumes(Watched<VolumeCounts?>)
    case cancelled
}

/// The loop's own state; only `NodeAgent.loop` touches it.
struct ShellState {
    var core: NodeCore
    /// As they were at the last admission. A runtime may be upgraded while the agent runs.
    var features: RuntimeFeatures
    var timers: [AgentTimer: Scheduled<Void>] = [:]
    /// What ends the waits that are under way for a pod, by its uid.
    var interruptions: [String: Watched<Bool>] = [:]
    /// What ends the lookups and pulls that are under way, by their tickets.
    var imageWork: [Int: Watched<Bool>] = [:]
}

/// The shell around `NodeCore`: it feeds the core and carries out its effects. Every decision about
/// a pod belongs in the core, where the simulator sees it.
extension NodeAgent {
    private static let stopGraceMilliseconds: UInt64 = 1_500

    func post(_ input: AgentInput) { mailbox.post(.input(input)) }

    func report(_ uid: String, _ report: PodReport) { post(.report(uid: uid, report)) }

    func loop(_ group: inout DiscardingTaskGroup) async {
        var state = ShellState(core: makeCore(), features: runtime.features)
        defer { for timer in state.timers.values { timer.cancel() } }
        let progress = ProgressCounter("the pod loop")
        while true {
            for message in await mailbox.next() {
                progress.begin()
                defer { progress.end() }
                switch message {
                case .input(let input): await feed(input, &state, &group)
                case .stopPods(let done):
                    await feed(.stopping, &state, &group)
                    group.addTask { [runtime] in
                        await runtime.stopEverything(graceMilliseconds: Self.stopGraceMilliseconds)
                        done.resume()
                    }
                case .freeze(let done):
                    await feed(.stopping, &state, &group)
                    let core = state.core
                    done.resume(returning: currentPods.compactMap { core.snapshot(of: $0.uid) })
                case .countVolumes(let answer):
                    answer.update { [counts = state.core.volumeCounts] in $0 = counts }
                case .cancelled: return
                }
            }
        }
    }

    private func makeCore() -> NodeCore {
        var settings = NodeCore.Settings(
            isolation: runtime.host.isolation,
            runtimeName: String(runtime.version.prefix { $0 != ":" }), bootID: facts.bootID,
            hostIP: facts.hostIP)
        settings.hostIPv6 = facts.hostIPv6
        (settings.node, settings.usesImages) = (configuration.settings, runtime.images != nil)
        var saved = NodeCore.SavedState()
        (saved.pods, saved.begun, saved.holdings) = (lastKnown.pods, begun, drivers.records)
        (saved.stops, saved.deviceResources) = (stops, drivers.deviceResources)
        saved.results = results
        return NodeCore(settings, node: view(of: nodeState.value), saved: saved, now: .now())
    }

    private func view(of state: NodeReporter.State) -> NodeView {
        var view = NodeView(allocatable: facts.allocatable, features: runtime.features)
        view.object = state.object
        return view
    }

    /// Tells the core of each change of the Node, until the task is cancelled.
    func followNode() async {
        while !Task.isCancelled {
            let seen: NodeReporter.State = nodeState.value
            post(.node(view(of: seen)))
            await nodeState.wait { $0.object?.revision != seen.object?.revision }
        }
    }

    private func feed(
        _ first: AgentInput, _ state: inout ShellState, _ group: inout DiscardingTaskGroup
    ) async {
        var inputs: ArraySlice<AgentInput> = [first]
        while let input: AgentInput = inputs.popFirst() {
            observe(input, &state)
            for effect in step(input, &state.core) {
                switch effect {
                case .inspect(let pod):
                    let features: RuntimeFeatures = runtime.features
                    if exchange(&state.features, with: features) != features {
                        inputs.append(.node(view(of: nodeState.value)))
                    }
                    inputs.append(await inspect(pod))
                case .findLeftovers: inputs.append(await findLeftovers())
                default: perform(effect, &state, &group)
                }
            }
        }
    }

    /// A crash in a step counts against the pod that the step is about.
    private func step(_ input: AgentInput, _ core: inout NodeCore) -> [AgentEffect] {
        guard let pod: Object = core.subject(of: input) else {
            return core.step(input, now: .now(), wall: .now())
        }
        return crashGuard.run(pod) { core.step(input, now: .now(), wall: .now()) } ?? []
    }

    /// The shell's own books.
    private func observe(_ input: AgentInput, _ state: inout ShellState) {
        switch input {
        // The entry may be that of a later time, which must still fire.
        case .timer(let timer): state.timers[timer] = nil
        case .nodeReport(.imageFound(let ticket, _)), .nodeReport(.pulled(let ticket, _)):
            state.imageWork[ticket] = nil
        case .report(let uid, let report):
            addresses.noteChange()
            guard case .containerExited(let container) = report,
                let records: [ContainerRecord] = state.core.snapshot(of: uid)?.lifecycle.records,
                let record = records.first(where: { $0.runningID == container.id })
            else { return }
            metrics.ended(container, record.description)
        default: break
        }
    }

    private func inspect(_ pod: Object) async -> AgentInput {
        guard !crashGuard.skips(pod) else {
            if let message: String = crashGuard.takeWarning(for: pod) {
                configuration.log.warning("pod \(pod.namespace)/\(pod.name): \(message)")
                events.record(PodEvent(CrashGuard.eventReason, message, isWarning: true), pod: pod)
            }
            return .skipped(pod)
        }
        return .inspected(
            pod, await runtime.listPodSandboxes().first { $0.id == pod.uid },
            await runtime.listContainers(sandbox: pod.uid), health: drivers.health(of: pod))
    }

    private func findLeftovers() async -> AgentInput {
        var found: Set<String> = Set(await runtime.listPodSandboxes().map(\.id))
        do {
            found.formUnion(try Files.directories(in: runtime.host.directory + "/pods"))
        } catch {
            configuration.log.warning("cannot look for the directories of deleted pods: \(error)")
        }
        return .leftovers(found)
    }

    // MARK: Effects

    private func perform(
        _ effect: AgentEffect, _ state: inout ShellState, _ group: inout DiscardingTaskGroup
    ) {
        switch effect {
        case .inspect, .findLeftovers: preconditionFailure("`feed` answers these")
        case .readNode: group.addTask { self.post(.nodeRead(await self.readNode())) }
        case .writeStatus(let pod):
            group.addTask { self.written(pod, await self.access.putStatus(pod)) }
        case .deletePod(let pod): group.addTask { self.written(pod, await self.access.delete(pod)) }
        case .setTimer(let timer, let due):
            let delay = TimeAmount.milliseconds(Int64(due.milliseconds(since: .now())) + 1)
            let task = runtime.host.group.any().scheduleTask(in: delay) { self.post(.timer(timer)) }
            state.timers.updateValue(task, forKey: timer)?.cancel()
        case .work(let work, let pod):
            let isObsolete: Watched<Bool> = state.interruptions[pod.uid] ?? Watched(false)
            group.addTask { await self.perform(work, for: pod, isObsolete: isObsolete) }
        case .call(let request):
            let isObsolete: Watched<Bool> = state.interruptions[request.pod] ?? Watched(false)
            group.addTask {
                let result = await self.drivers.perform(
                    request, access: self.access(forPod: request.pod), isObsolete: isObsolete)
                self.post(.answered(subject: request.subject, result))
            }
        case .chore(let chore):
            let isCancelled = Watched(false)
            switch chore {
            case .findImage(let ticket, _, _), .pullImage(let ticket, _, _):
                state.imageWork[ticket] = isCancelled
            default: break
            }
            group.addTask {
                let answer: NodeReport? = await self.perform(chore, isCancelled: isCancelled)
                if let answer { self.post(.nodeReport(answer)) }
            }
        case .cancelImageWork(let ticket):
            state.imageWork.removeValue(forKey: ticket)?.update { $0 = true }
        case .expireTokens: tokens.renewAll()
        case .showPressures(let conditions): nodeState.update { $0.pressures = conditions }
        case .interrupt(let uid):
            state.interruptions.updateValue(Watched(false), forKey: uid)?.update { $0 = true }
        case .stopSandbox(let uid): group.addTask { await self.stopSandbox(uid) }
        case .removeSandbox(let uid):
            group.addTask {
                await self.finishFileWork(of: uid)
                await self.runtime.removePodSandbox(uid)
                self.report(uid, .sandboxRemoved)
            }
        case .event(let event, let pod?): events.record(event, pod: pod)
        case .event(let event, nil): events.recordAboutNode(event)
        case .admitted(let pod, let isNew, let isSaved):
            state.interruptions[pod.uid] = Watched(false)
            metrics.admitted(pod.uid, isNew: isNew)
            let mayWait: Bool = configuration.settings.offlineStart.excusesSaving(pod)
            if isSaved { lastKnown.track(pod.uid, mayWait: mayWait) }
            sandboxOfPod.withLock { $0["\(pod.namespace)/\(pod.name)"] = pod.uid }
        case .show(let pod):
            knownPods.withLock { $0[pod.uid] = pod }
            addresses.noteChange()
            lastKnown.save(pod)
        case .saveResults(let containers, let uid):
            group.addTask { await self.saveResults(containers, of: uid) }
        case .mirror(let pod): mirrors.show(pod, at: pod.key)
        case .dropSaved(let uid): lastKnown.forget(uid)
        case .forget(let pod): forget(pod, &state)
        case .volumesTimed(let since, let succeeded):
            (succeeded ? metrics.volumeSetup : metrics.failedVolumeSetup)
                .observe(from: since, to: .now())
        case .startTimed(let since): metrics.containerStart.observe(from: since, to: .now())
        case .evicted(let signal): metrics.evicted(for: signal)
        case .shutdownDone: isShutDown.update { $0 = true }
        case .log(let warning): configuration.log.warning(warning)
        }
    }

    func readNode() async -> Object? {
        let key: Bytes = ResourceKind.node.key(namespace: "", name: configuration.nodeName)
        return try? await abandonable(after: PodWork.readDeadline) {
            try await self.access.get(key)
        }
    }

    private func written(_ pod: Object, _ result: ObjectAccess.WriteResult) {
        let outcome: WriteOutcome =
            switch result {
            case .written(let written): .written(written)
            case .conflict(let other): .conflict(other)
            case .failed: .failed
            }
        post(.written(uid: pod.uid, outcome))
    }

    private func forget(_ pod: Object, _ state: inout ShellState) {
        let (uid, name) = (pod.uid, "\(pod.namespace)/\(pod.name)")
        for timer: AgentTimer in [.pod(uid: uid), .status(uid: uid)] {
            state.timers.removeValue(forKey: timer)?.cancel()
        }
        state.interruptions[uid] = nil
        tokens.forget(pod: uid)
        metrics.forget(uid)
        events.forget(pod)
        releasedPods.update { _ = $0.remove(uid) }
        if StaticPod.isStatic(pod) { mirrors.show(nil, at: pod.key) }
        knownPods.withLock { $0[uid] = nil }
        addresses.noteChange()
        sandboxOfPod.withLock { if $0[name] == uid { $0[name] = nil } }
    }
}
