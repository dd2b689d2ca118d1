import AgentCore
import Basics
import Devices
import Documents
import Host
import NIOCore
import Objects
import PodRules
import PodRuntime
import Reconciling
import Resources
import Views

/// The loop's own state; only `NodeAgent.loop` touches it.
struct AgentState {
    var pods: [String: PodEntry] = [:]
    var uidOfKey: [String: String] = [:]
    var roster: PodRoster = PodRoster()
    var hasListed: Bool { roster.hasListed }
    /// Pods rejected in a row, by their controller's uid.
    var rejections: [String: UInt64] = [:]
    /// Pods are being stopped for the end of the whole cluster: nothing is started or written.
    var isStopping = false
    /// A pod has ended or changed its size since the deferred resizes were last tried.
    var mayHaveRoom: Bool = false
    /// Whether every manifest of a static pod could be read at the last attempt.
    var knowsStaticPods: Bool = false
    /// Static pods of an earlier agent, whose manifests may be among those not read.
    var sparedOrphans: Set<String> = []
}

extension NodeAgent {
    static let stopGraceMilliseconds: UInt64 = 1_500

    func loop(_ group: inout DiscardingTaskGroup) async {
        var state = AgentState()
        defer { for entry in state.pods.values { entry.timer?.task.cancel() } }
        while true {
            for message in await mailbox.next() {
                if case .cancelled = message { return }
                await handle(message, &state, &group)
                while exchange(&state.mayHaveRoom, with: false) { retryResizes(&state, &group) }
            }
        }
    }

    private func handle(
        _ message: AgentMessage, _ state: inout AgentState, _ group: inout DiscardingTaskGroup
    ) async {
        switch message {
        case .pod(let object) where StaticPod.mirrored(by: object) != nil:
            mirrors.storeChanged(object.key, isMirror: true)
        case .housekeeping(let staticPods, let isComplete):
            await takeStatic(staticPods, &state, &group)
            state.knowsStaticPods = isComplete
            if isComplete {
                for uid in exchange(&state.sparedOrphans, with: [])
                where !staticPods.contains(where: { $0.uid == uid }) && state.pods[uid] == nil {
                    group.addTask { await self.discard(uid) }
                }
            }
            retryResizes(&state, &group)
        case .pod(let object): await takeWatched(object, &state, &group)
        case .listing: state.roster.beginList(known: Array(state.pods.keys))
        case .firstListDue: await takeLastKnown(&state, &group)
        case .podGone(let key):
            mirrors.storeChanged(key, isMirror: false)
            state.roster.deleted(key: key)
            guard let uid = state.uidOfKey[key.readable] else { return }
            if state.pods[uid] == nil {
                state.uidOfKey[key.readable] = nil
                group.addTask { await self.discard(uid) }
            }
            remove(uid, &state, &group)
        case .listed(let stored):
            mirrors.checkAll()
            let uids: Set<String> = stored.union(state.pods.filter(\.value.isStatic).keys)
            let isFirst: Bool = !state.hasListed
            for uid in state.roster.endList(stored: uids, known: Array(state.pods.keys)) {
                remove(uid, &state, &group)
            }
            if isFirst { await removeOrphans(uids.union(state.pods.keys), &state, &group) }
            retryResizes(&state, &group)
        case .runtime(let event): handle(event, &state, &group)
        case .input(let uid, let input): apply(uid, &state, &group, input)
        case .wake(let uid):
            state.pods[uid]?.timer?.task.cancel()
            state.pods[uid]?.timer = nil
            apply(uid, &state, &group) { lifecycle, now, _ in lifecycle.advance(now: now) }
        case .written(let uid, let object):
            state.pods[uid]?.isWriting = false
            if let known = state.pods[uid]?.object, known.revision < object.revision {
                state.roster.confirm(uid)
                await take(object, &state, &group)
            } else if state.pods[uid]?.object.revision == object.revision {
                // The stored form of this status may differ; that is no reason to write it again.
                state.pods[uid]?.object.status = object.status
            }
            write(uid, &state, &group)
        case .writeFailed(let uid):
            state.pods[uid]?.isWriting = false
            write(uid, &state, &group)
        case .removed(let uid):
            state.pods[uid]?.isWriting = false
            remove(uid, &state, &group)
        case .forgotten(let uid):
            forget(uid, &state)
            if let pod = state.roster.takeRevived(uid) { await take(pod, &state, &group) }
            retryResizes(&state, &group)
        case .stopPods(let done): stopAll(done, &state, &group)
        case .cancelled: break
        }
    }

    private func handle(
        _ event: RuntimeEvent, _ state: inout AgentState, _ group: inout DiscardingTaskGroup
    ) {
        switch event {
        case .containerExited(let container):
            let known: PodLifecycle? = state.pods[container.sandbox]?.lifecycle
            if let record = known?.records.first(where: { $0.runningID == container.id }) {
                metrics.ended(container, record.description)
            }
            apply(container.sandbox, &state, &group) { lifecycle, now, wall in
                lifecycle.containerExited(container, now: now, wall: wall)
            }
        case .warning(let reason, let message): events.warnAboutNode(reason, message)
        case .sandboxLost(let id):
            apply(id, &state, &group) { lifecycle, now, wall in
                lifecycle.sandboxLost(now: now, wall: wall)
            }
        }
    }

    // MARK: Pods that come, change and go

    func take(
        _ object: Object, _ state: inout AgentState, _ group: inout DiscardingTaskGroup
    ) async {
        let uid = object.uid
        if let known = state.pods[uid] {
            if object.revision == known.object.revision {
                // The agent's own write, to which the server may have added defaults.
                state.pods[uid]?.object = object
                state.pods[uid]?.object.status = known.object.status
            }
            guard object.revision > known.object.revision else { return }
            if await startOver(known, as: object, &state, &group) { return }
            let before = known.lifecycle.pod
            guard let description = crashGuard.run(object, { PodDescription(object) }) else {
                return
            }
            state.pods[uid]?.object = object
            if object.spec != known.object.spec {
                warnOfUnsupportedFields(object, since: known)
            }
            if !description.all.map(\.image).starts(with: before.all.map(\.image)) {
                known.arePullsObsolete.update { $0 = true }
                state.pods[uid]?.arePullsObsolete = Watched(false)
            }
            if description != before {
                apply(uid, &state, &group) { lifecycle, now, _ in
                    lifecycle.podChanged(description, now: now)
                }
            } else {
                write(uid, &state, &group)
            }
            return
        }
        let key = object.key.readable
        if let other = state.uidOfKey[key] { remove(other, &state, &group) }
        state.uidOfKey[key] = uid
        await admit(object, &state, &group)
    }

    private func admit(
        _ object: Object, _ state: inout AgentState, _ group: inout DiscardingTaskGroup
    ) async {
        let uid: String = object.uid
        let sandbox = await runtime.listPodSandboxes().first { $0.id == uid }
        let containers = await runtime.listContainers(sandbox: uid)
        // A pod that was admitted before keeps its place.
        let isNew: Bool = sandbox == nil && CoreV1.Pod(object).status.startTime == nil
        var rejection: RuntimeError?
        if isNew, !StaticPod.isStatic(object) { rejection = await misfit(object, state) }
        let made: PodEntry? = crashGuard.run(object) {
            var lifecycle = PodLifecycle(
                PodDescription(object), sandbox: sandbox, containers: containers,
                status: object.status, now: .now(), wall: .now())
            lifecycle.runtimeName = String(runtime.version.prefix { $0 != ":" })
            lifecycle.features = runtime.features
            if sandbox == nil, rejection == nil {
                rejection = PodAdmission.rejection(
                    object, isolation: runtime.host.isolation, features: runtime.features,
                    unsafeSysctls: configuration.settings.unsafeSysctls)
            }
            if isNew, rejection == nil { warnOfUnsupportedFields(object, since: nil) }
            return PodEntry(
                object: object, lifecycle: lifecycle,
                footprint: PodFootprint(lifecycle.allocated.applied(to: object)))
        }
        guard var entry = made else { return skip(object, &group) }
        let delay: UInt64 = rejectionDelay(for: object, isRejected: rejection != nil, &state)
        if let rejection {
            entry.lifecycle.rejection = (
                rejection, MonotonicTime.now().advanced(milliseconds: delay)
            )
        }
        state.pods[uid] = entry
        metrics.admitted(uid, isNew: isNew)
        if rejection == nil, !entry.isStatic { lastKnown.track(uid) }
        sandboxOfPod.withLock { $0["\(object.namespace)/\(object.name)"] = uid }
        apply(uid, &state, &group) { lifecycle, now, _ in lifecycle.advance(now: now) }
    }

    /// A changed manifest has a new uid. Its pod starts once the old one is gone.
    private func takeStatic(
        _ pods: [Object], _ state: inout AgentState, _ group: inout DiscardingTaskGroup
    ) async {
        let present: [Object] = state.pods.values.filter(\.isStatic).map(\.object)
        for old in present where !pods.contains(where: { $0.uid == old.uid }) {
            apply(old.uid, &state, &group) { lifecycle, now, _ in
                lifecycle.manifestRemoved(now: now)
            }
        }
        for pod in pods where !present.contains(where: { $0.key == pod.key }) {
            await admit(pod, &state, &group)
        }
    }

    private func retryResizes(_ state: inout AgentState, _ group: inout DiscardingTaskGroup) {
        let waiting: [Object] = state.pods.values.filter(\.lifecycle.wantsResize).map(\.object)
        guard !waiting.isEmpty else { return }
        let times: [String: MonotonicTime] = state.pods.compactMapValues(\.lifecycle.deferredAt)
        for pod in PodAdmission.resizeOrder(waiting, deferredAt: times) {
            // Room that an earlier pod has freed goes to the first in line.
            if state.mayHaveRoom { return }
            apply(pod.uid, &state, &group, retriesResize: true) { _, _, _ in [] }
        }
    }

    private func warnOfUnsupportedFields(_ pod: Object, since known: PodEntry?) {
        func fields(_ object: Object) -> [String] {
            UnsupportedFields.of(
                object, isolation: runtime.host.isolation, features: runtime.features)
        }
        let told: [String] = known.map { fields($0.object) } ?? []
        let place: String = runtime.images == nil ? "the process runtime" : "this node"
        for field in fields(pod) where !told.contains(field) {
            let message: String = "\(field) is not supported by \(place) and is not enforced"
            events.record(PodEvent("UnsupportedField", message, isWarning: true), pod: pod)
        }
    }

    /// A pod that crashed the agent twice is left alone, but it can still be deleted.
    private func skip(_ pod: Object, _ group: inout DiscardingTaskGroup) {
        if let message = crashGuard.takeWarning(for: pod) {
            configuration.log.warning("pod \(pod.namespace)/\(pod.name): \(message)")
            events.record(PodEvent(CrashGuard.eventReason, message, isWarning: true), pod: pod)
        }
        guard pod.isBeingDeleted else { return }
        group.addTask {
            await self.discard(pod.uid)
            while pod.finalizers.isEmpty, !Task.isCancelled,
                case .failed = await self.access.delete(pod)
            {
                try? await Task.sleep(for: .seconds(1))
            }
        }
    }

    private func discard(_ uid: String) async {
        lastKnown.forget(uid)
        await runtime.stopPodSandbox(uid)
        addresses.noteChange()
        await drivers.release(uid)
        await runtime.removePodSandbox(uid)
        addresses.noteChange()
    }

    func remove(
        _ uid: String, _ state: inout AgentState, _ group: inout DiscardingTaskGroup
    ) {
        lastKnown.forget(uid)
        apply(uid, &state, &group) { lifecycle, now, _ in lifecycle.objectRemoved(now: now) }
        leave(uid, &state, &group)
    }

    func forget(_ uid: String, _ state: inout AgentState) {
        guard let entry = state.pods.removeValue(forKey: uid) else { return }
        entry.timer?.task.cancel()
        tokens.forget(pod: uid)
        metrics.forget(uid)
        releasedPods.update { _ = $0.remove(uid) }
        if entry.isStatic { mirrors.show(nil, at: entry.object.key) }
        knownPods.withLock { $0[uid] = nil }
        addresses.noteChange()
        let key = entry.object.key.readable
        if state.uidOfKey[key] == uid { state.uidOfKey[key] = nil }
        let name = "\(entry.object.namespace)/\(entry.object.name)"
        sandboxOfPod.withLock { if $0[name] == uid { $0[name] = nil } }
    }

    private func removeOrphans(
        _ uids: Set<String>, _ state: inout AgentState, _ group: inout DiscardingTaskGroup
    ) async {
        var found: Set<String> = Set(await runtime.listPodSandboxes().map(\.id))
        do {
            found.formUnion(try Files.directories(in: runtime.host.directory + "/pods"))
        } catch {
            configuration.log.warning("cannot look for the directories of deleted pods: \(error)")
        }
        found.formUnion(lastKnown.pods.map(\.uid))
        found.formUnion(drivers.pods)
        for uid in found.subtracting(uids) {
            if !state.knowsStaticPods, ManifestDirectory.isStatic(uid: uid) {
                state.sparedOrphans.insert(uid)
            } else {
                group.addTask { await self.discard(uid) }
            }
        }
    }

    // MARK: The lifecycle's inputs and what follows from them

    private func apply(
        _ uid: String, _ state: inout AgentState, _ group: inout DiscardingTaskGroup,
        retriesResize: Bool = false, _ input: AgentMessage.Input
    ) {
        guard var entry = state.pods[uid], !state.isStopping else { return }
        let now = MonotonicTime.now()
        var wake: MonotonicTime?
        let wasEnding: Bool = entry.lifecycle.endingSince != nil
        let actions: [PodAction]? = crashGuard.run(entry.object) {
            defer { wake = entry.lifecycle.wake() }
            let actions: [PodAction] = input(&entry.lifecycle, now, .now())
            // What fits is known only after the first list.
            guard entry.lifecycle.wantsResize, state.hasListed,
                retriesResize || entry.lifecycle.deferredAt == nil
            else { return actions }
            let misfit: NodeFit.Misfit? = reserveSize(of: entry, &state)
            if misfit == nil { state.mayHaveRoom = true }
            return actions + entry.lifecycle.resizeDecided(misfit: misfit, now: now)
        }
        if entry.lifecycle.endingSince != nil { entry.arePullsObsolete.update { $0 = true } }
        if entry.lifecycle.endingSince != nil, !wasEnding { state.mayHaveRoom = true }
        addresses.noteChange()
        state.pods[uid]?.lifecycle = entry.lifecycle
        for action in actions ?? [] {
            if case .remove = action {
                state.pods[uid]?.isLeaving = true
                continue
            }
            perform(action, entry, &group)
        }
        if let wake, entry.timer.map({ wake < $0.due }) ?? true {
            entry.timer?.task.cancel()
            let delay: TimeAmount = .milliseconds(Int64(wake.milliseconds(since: now)) + 1)
            let task: Scheduled<Void> = runtime.host.group.any().scheduleTask(in: delay) {
                [mailbox] in
                mailbox.post(.wake(uid: uid))
            }
            state.pods[uid]?.timer = (wake, task)
        }
        write(uid, &state, &group)
        leave(uid, &state, &group)
    }

    /// Writes the status if it differs from the stored one, or removes the object at the end.
    private func write(
        _ uid: String, _ state: inout AgentState, _ group: inout DiscardingTaskGroup
    ) {
        guard let entry = state.pods[uid], !state.isStopping, !entry.lifecycle.isObjectGone else {
            return
        }
        var object = entry.object
        crashGuard.run(entry.object) {
            object.status = entry.lifecycle.status(
                stored: entry.object.status, hostIP: facts.hostIP, hostIPv6: facts.hostIPv6,
                wall: .now())
        }
        if !entry.lifecycle.wasOver { drivers.showHealth(in: &object) }
        knownPods.withLock { [object] in $0[uid] = object }
        addresses.noteChange()
        lastKnown.save(object)
        guard !entry.isWriting else { return }
        let isChanged = object.status != entry.object.status
        guard isChanged || (entry.isLeaving && object.finalizers.isEmpty) else { return }
        if entry.isStatic {
            state.pods[uid]?.object = object
            return mirrors.show(object, at: object.key)
        }
        state.pods[uid]?.isWriting = true
        group.addTask { [access, mailbox] in
            let result = isChanged ? await access.putStatus(object) : await access.delete(object)
            switch result {
            case .written(let written):
                mailbox.post(isChanged ? .written(uid: uid, written) : .removed(uid: uid))
            case .conflict(let other?) where other.uid == uid:
                mailbox.post(.written(uid: uid, other))
            case .conflict: mailbox.post(.removed(uid: uid))
            case .failed:
                // A status that is rejected must not keep the pod from being deleted.
                if isChanged, entry.isLeaving, object.finalizers.isEmpty,
                    case .written = await access.delete(object)
                {
                    return mailbox.post(.removed(uid: uid))
                }
                try? await Task.sleep(for: .milliseconds(500))
                mailbox.post(.writeFailed(uid: uid))
            }
        }
    }

    /// Removes the directory of a pod of which nothing is left, neither here nor in the store.
    private func leave(
        _ uid: String, _ state: inout AgentState, _ group: inout DiscardingTaskGroup
    ) {
        guard let entry = state.pods[uid], entry.isLeaving, entry.lifecycle.isObjectGone,
            !entry.isForgetting
        else { return }
        state.pods[uid]?.isForgetting = true
        group.addTask { [runtime, mailbox] in
            await runtime.removePodSandbox(uid)
            mailbox.post(.forgotten(uid: uid))
        }
    }

    private func stopAll(
        _ done: CheckedContinuation<Void, Never>, _ state: inout AgentState,
        _ group: inout DiscardingTaskGroup
    ) {
        state.isStopping = true
        group.addTask { [runtime] in
            await runtime.stopEverything(graceMilliseconds: Self.stopGraceMilliseconds)
            done.resume()
        }
    }
}
