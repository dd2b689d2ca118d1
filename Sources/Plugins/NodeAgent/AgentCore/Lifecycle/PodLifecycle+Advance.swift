public import Basics
import Objects
import Views

extension PodLifecycle {
    /// Whether the pod is to end, or has ended and is to be cleaned up.
    var isEnding: Bool { pod.isBeingDeleted || wasOver || failure != nil || isOver }

    /// Whether every container has ended for good.
    public var isOver: Bool {
        if isRestartingAll { return false }
        if failedInit { return true }
        let main = records.filter(\.description.isMain)
        return !main.isEmpty
            && main.allSatisfy { record in
                record.termination.map { !restarts(record, after: $0) } ?? false
            }
    }

    /// Whether an init container has failed for good.
    var failedInit: Bool {
        !isRestartingAll
            && records.contains { record in
                guard record.description.isInit, let end = record.termination else { return false }
                return end.code != 0 && !restarts(record, after: end)
            }
    }

    /// Does what is due now. Called after every input and at `wake()`.
    public mutating func advance(now: MonotonicTime) -> [PodAction] {
        advancedAt = now
        replaced = replaced.filter { index, _ in
            !isEnding && (records[index].state == .starting || records[index].isAwaitingHook)
        }
        guard !hasFinished else { return [] }
        if let rejection, !isEnding {
            return rejection.due <= now ? fail(rejection.error, now: now) : []
        }
        var actions: [PodAction] = []
        if isSandboxLossNews, !isEnding {
            let text: String = "Pod sandbox changed, it will be killed and re-created."
            actions.append(.event(PodEvent("SandboxChanged", text)))
        }
        isSandboxLossNews = false
        if let deadline, deadline <= now, failure == nil, !isEnding {
            failure = (
                "DeadlineExceeded", "Pod was active on the node longer than the specified deadline"
            )
            let message = failure?.message ?? ""
            actions.append(.event(PodEvent("DeadlineExceeded", message)))
        }
        guard !isEnding else { return actions + end(now) }
        for index in records.indices { actions += signal(index, now) }
        return actions + run(now)
    }

    // MARK: Running

    private mutating func run(_ now: MonotonicTime) -> [PodAction] {
        guard volumes == .done else {
            // What runs already, such as an adopted container, still has its API data updated and
            // its readiness checked.
            var actions: [PodAction] = refreshVolumes(now)
            if !isRefreshingVolumes, begin(&volumes, now) { actions.append(.prepareVolumes) }
            return actions + records.indices.flatMap { probes($0, now) }
        }
        // A start that was meant for the lost sandbox must not reach the next one.
        guard sandbox == .done || !records.contains(where: { $0.state == .starting }) else {
            return []
        }
        guard begin(&sandbox, now) == false else { return [.runSandbox] }
        guard sandbox == .done else { return [] }
        var actions = refreshVolumes(now) + prepareDebugVolumes(now)
        if isRestartingAll { actions += restartAll(now) }
        guard !isRestartingAll else { return actions }
        actions += resize(now)
        var isInitialized = true
        for index in records.indices {
            let record = records[index]
            guard isInitialized || record.runningID != nil || record.description.isEphemeral else {
                continue
            }
            if record.description.isInit, !record.description.isSidecar {
                if record.termination?.code != 0 {
                    if isInitialized { actions += start(index, now) }
                    isInitialized = false
                }
            } else {
                actions += start(index, now)
                if record.description.isInit {
                    isInitialized = isInitialized && (records[index].isStarted || hasInitialized)
                }
            }
            // The next container starts after this one's postStart hook.
            let hasHook: Bool = record.description.handler(of: .postStart) != nil
            if record.isAwaitingHook || (hasHook && records[index].state == .starting) {
                isInitialized = false
            }
            actions += probes(index, now)
        }
        return actions
    }

    /// Once a main container runs, a sidecar that restarts holds nothing up.
    var hasInitialized: Bool { records.contains { $0.description.isMain && $0.isActive } }

    /// Kills all containers, then starts over with the init containers in the same sandbox.
    private mutating func restartAll(_ now: MonotonicTime) -> [PodAction] {
        let indices: [Int] = records.indices.filter { !records[$0].description.isEphemeral }
        guard !indices.contains(where: { records[$0].isActive }) else {
            return indices.flatMap { stop($0, graceSeconds: 0, now: now) }
        }
        for index in indices {
            guard let termination = records[index].termination else { continue }
            records[index].lastTermination = termination
            records[index].state = .waiting(reason: "RestartingAllContainers", message: "")
        }
        isRestartingAll = false
        return []
    }

    /// A pod in its grace period still runs, and needs its tokens renewed.
    var keepsVolumesCurrent: Bool {
        !isEnding || (!isRemoved && records.contains { $0.runningID != nil })
    }

    /// A pod has one piece of work under way for its volumes.
    var isPreparingVolumes: Bool {
        volumes == .underWay || debugVolumes == .underWay || isRefreshingVolumes
    }

    private mutating func prepareDebugVolumes(_ now: MonotonicTime) -> [PodAction] {
        guard pod.debugVolumes != readyDebugVolumes, !isPreparingVolumes else { return [] }
        if pod.debugVolumes != askedDebugVolumes { debugVolumes = .idle }
        askedDebugVolumes = pod.debugVolumes
        return begin(&debugVolumes, now) ? [.prepareVolumes] : []
    }

    mutating func refreshVolumes(_ now: MonotonicTime) -> [PodAction] {
        guard let due = volumesDue, due <= now, !isPreparingVolumes, keepsVolumesCurrent,
            volumes == .done || records.contains(where: { $0.runningID != nil })
        else { return [] }
        isRefreshingVolumes = true
        volumesDue = nil
        return [.prepareVolumes]
    }

    /// Whether the step is to be begun now; it then counts as under way.
    private func begin(_ step: inout Step, _ now: MonotonicTime) -> Bool {
        switch step {
        case .idle: step = .underWay
        case .failed(_, let retryAt) where retryAt <= now: step = .underWay
        case .failed, .underWay, .done: return false
        }
        return true
    }

    private mutating func start(_ index: Int, _ now: MonotonicTime) -> [PodAction] {
        let record = records[index]
        var actions: [PodAction] = []
        if !record.isActive, isResizing || restartsForResize(record) { return [] }
        if record.description.isEphemeral,
            !pod.debugVolumes.subtracting(readyDebugVolumes).isDisjoint(
                with: record.description.volumes)
        {
            return []
        }
        if let termination = record.termination {
            guard restarts(record, after: termination) else { return [] }
            records[index].lastTermination = termination
            if let retryAt = record.retryAt, retryAt > now {
                let seconds = (retryAt.milliseconds(since: now) + 999) / 1000
                let place = "container=\(record.name) pod=\(pod.name)_\(pod.namespace)(\(pod.uid))"
                records[index].state = .waiting(
                    reason: "CrashLoopBackOff",
                    message: "back-off \(Self.duration(seconds)) restarting failed \(place)")
                let text =
                    "Back-off restarting failed container \(record.name) in pod "
                    + "\(pod.name)_\(pod.namespace)(\(pod.uid))"
                return [
                    .event(PodEvent("BackOff", text, container: record.name, isWarning: true))
                ]
            }
        } else if record.isActive {
            return replaceIfOutdated(index, now)
        } else if let retryAt = record.retryAt, retryAt > now {
            return showPullBackOff(index, now)
        }
        if record.hasRun, record.retryAt != nil, records[index].lastTermination != nil {
            replaced[index] = record
        }
        if record.hasRun, record.restartCount < Int32.max { records[index].restartCount += 1 }
        if exchange(&records[index].countsAnew, with: false) {
            records[index].uncountedRestarts = records[index].restartCount
        }
        records[index].image = record.description.image
        records[index].isOutdated = false
        records[index].pullBackOffAt = nil
        records[index].hasRun = false
        records[index].state = .starting
        records[index].retryAt = nil
        actions.append(
            .startContainer(name: record.name, attempt: records[index].restartCount))
        return actions
    }

    private mutating func replaceIfOutdated(_ index: Int, _ now: MonotonicTime) -> [PodAction] {
        let record: ContainerRecord = records[index]
        guard record.runningID != nil, !record.isStopping else { return [] }
        if record.stopCause != nil {
            // An earlier agent began this stop, and its deadline has gone with it.
            let probe: Probe? =
                record.isStarted
                ? record.description.livenessProbe : record.description.startupProbe
            let grace: Int64? = record.isUnhealthy ? probe?.graceSeconds : nil
            return stop(index, graceSeconds: grace, announced: false, now: now)
        }
        guard record.image != record.description.image else { return [] }
        return replace(index, because: "has a new image", now)
    }

    mutating func replace(_ index: Int, because cause: String, _ now: MonotonicTime) -> [PodAction]
    {
        let record: ContainerRecord = records[index]
        records[index].isOutdated = true
        records[index].backoffStep = 0
        let text: String = "Container \(record.name) \(cause) and will be restarted"
        let event: PodAction = .event(PodEvent("Killing", text, container: record.name))
        return [event] + stop(index, announced: false, now: now)
    }

    private mutating func showPullBackOff(_ index: Int, _ now: MonotonicTime) -> [PodAction] {
        let record: ContainerRecord = records[index]
        guard let due = record.pullBackOffAt, due <= now, case .waiting(_, let cause) = record.state
        else { return [] }
        let text: String = "Back-off pulling image \"\(record.image)\""
        records[index].pullBackOffAt = nil
        records[index].state = .waiting(reason: "ImagePullBackOff", message: "\(text): \(cause)")
        return [.event(PodEvent("BackOff", text, container: record.name))]
    }

    /// Go's way to write whole seconds: 10s, 2m40s.
    static func duration(_ seconds: UInt64) -> String {
        seconds < 60 ? "\(seconds)s" : "\(seconds / 60)m\(seconds % 60)s"
    }

    mutating func probes(_ index: Int, _ now: MonotonicTime) -> [PodAction] {
        guard let id = records[index].runningID, !records[index].isAwaitingHook else { return [] }
        var actions: [PodAction] = []
        let mayRestart: Bool = !records[index].isStopping && endingSince == nil && volumes == .done
        for kind in Probe.Kind.allCases where kind == .readiness || mayRestart {
            guard let state = records[index].probes[kind],
                records[index].probes[kind]?.begin(now: now) == true
            else { continue }
            actions.append(
                .probe(container: records[index].name, id: id, kind: kind, probe: state.probe))
        }
        return actions
    }
}
