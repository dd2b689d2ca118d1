public import Basics
import Objects
import Views

extension PodLifecycle {
    static let retryMilliseconds: UInt64 = 10_000
    /// The kubelet's sync period.
    static let volumeRefreshMilliseconds: UInt64 = 60_000
    /// Upstream lets a hook take as long as it likes; one that hangs would hold a task for ever.
    private static let postStartSecondsMax: Int64 = 3_600

    public mutating func podChanged(_ changed: PodDescription, now: MonotonicTime) -> [PodAction] {
        for container in changed.all {
            guard let index = index(container.name) else {
                records.append(ContainerRecord(container))
                continue
            }
            // A corrected image does not wait for the back-off of the wrong one.
            if records[index].description.image != container.image {
                records[index].retryAt = nil
                records[index].pullFailures = 0
                records[index].backoffStep = 0
            }
            records[index].description = container
        }
        if changed.metadata != pod.metadata, volumes == .done, pod.hasAPIVolumes {
            volumesDue = now
        }
        // A final phase that someone else wrote stands, and the containers stop.
        if changed.hasFinalPhase, !Self.isFinal(phase) { wasOver = true }
        pod = changed
        return advance(now: now)
    }

    /// The object is gone: whatever grace was left, the node has no reason to keep the pod.
    public mutating func objectRemoved(now: MonotonicTime) -> [PodAction] {
        isRemoved = true
        pod.graceSeconds = min(pod.graceSeconds, 2)
        pod.isBeingDeleted = true
        return advance(now: now)
    }

    /// A static pod's file is gone or has changed. The pod gets its full grace period.
    public mutating func manifestRemoved(now: MonotonicTime) -> [PodAction] {
        isRemoved = true
        pod.isBeingDeleted = true
        return advance(now: now)
    }

    /// Fails the whole pod: the node rejects or evicts it.
    public mutating func fail(_ error: RuntimeError, now: MonotonicTime) -> [PodAction] {
        guard !isEnding else { return advance(now: now) }
        failure = (error.reason, error.message)
        return [.event(PodEvent(error.reason, error.message, isWarning: true))] + advance(now: now)
    }

    /// An urgent eviction leaves the containers two seconds, also if they are stopping already.
    public mutating func evict(
        _ message: String, isUrgent: Bool, isForPressure: Bool, now: MonotonicTime
    ) -> [PodAction] {
        if isUrgent { graceSecondsMax = 2 }
        if !isEnding { isDisrupted = isForPressure }
        return fail(RuntimeError("Evicted", message), now: now)
    }

    /// The host is shutting down. The containers get this long at most, also if they are stopping.
    public mutating func shutDown(withinSeconds seconds: Int64, now: MonotonicTime) -> [PodAction] {
        graceSecondsMax = min(graceSecondsMax, seconds)
        if !isEnding { isDisrupted = true }
        let message: String = "Pod was terminated in response to imminent node shutdown."
        return fail(RuntimeError("Terminated", message), now: now)
    }

    /// The step includes the pod's devices. `reason` is that of the failure's event, except that
    /// `ErrImagePull` gives a `FailedMount` with the back-off of a pull.
    public mutating func volumesPrepared(
        failure: String?, reason: String = "FailedMount", now: MonotonicTime
    ) -> [PodAction] {
        let wasRefresh: Bool = exchange(&isRefreshingVolumes, with: false)
        let isPull = reason == "ErrImagePull"
        if !wasRefresh {
            let step: Step =
                failure.map { .failed(message: $0, retryAt: isPull ? retryPull(now) : retry(now)) }
                ?? .done
            if debugVolumes == .underWay {
                debugVolumes = step
                if step == .done { readyDebugVolumes = askedDebugVolumes }
            } else if volumes != .done {
                volumes = step
            }
        }
        if pod.hasAPIVolumes, volumes == .done || records.contains(where: { $0.runningID != nil }) {
            // A setup that failed may not have reached the API data.
            let isStale: Bool =
                failure != nil && (!wasRefresh || reason == RuntimeError.interrupted)
            // A change of the pod may have made it due already.
            volumesDue =
                volumesDue
                ?? now.advanced(milliseconds: isStale ? 0 : Self.volumeRefreshMilliseconds)
        }
        guard let failure, reason != RuntimeError.interrupted else { return advance(now: now) }
        let event = PodEvent(isPull ? "FailedMount" : reason, failure, isWarning: true)
        return [.event(event)] + advance(now: now)
    }

    public mutating func sandboxStarted(ip: String, ipv6: String = "", now: MonotonicTime)
        -> [PodAction]
    {
        sandbox = .done
        podIP = ip
        podIPv6 = ipv6
        stepFailures = 0
        return advance(now: now)
    }

    public mutating func sandboxFailed(_ message: String, now: MonotonicTime) -> [PodAction] {
        sandbox = .failed(message: message, retryAt: retry(now))
        let text = "Failed to create pod sandbox: \(message)"
        return [.event(PodEvent("FailedCreatePodSandBox", text, isWarning: true))]
            + advance(now: now)
    }

    public mutating func sandboxStopped(now: MonotonicTime) -> [PodAction] {
        sandboxStop = .done
        return advance(now: now)
    }

    /// The sandbox died by itself, and every container with it.
    public mutating func sandboxLost(now: MonotonicTime, wall: WallTime) -> [PodAction] {
        guard sandbox == .done, sandboxStop == .idle else { return [] }
        (sandbox, isSandboxLossNews) = (.idle, true)
        // A start that is under way is left to its answer.
        for index in records.indices { endWithSandbox(index, at: wall.rfc3339, now) }
        prepareForNewSandbox()
        return advance(now: now)
    }

    private mutating func endWithSandbox(_ index: Int, at time: String, _ now: MonotonicTime) {
        guard case .running(let id, let begun) = records[index].state else { return }
        let lost = Termination(
            code: 137, reason: "Error", message: "The pod's sandbox died.",
            startedAt: Self.seconds(begun), finishedAt: time, containerID: id)
        end(index, lost, now)
    }

    public mutating func containerStarted(
        _ name: String, id: String, startedAt: String, imageID: String = "", now: MonotonicTime
    ) -> [PodAction] {
        guard let index = index(name), records[index].state == .starting else { return [] }
        records[index].run(id: id, startedAt: Self.seconds(startedAt), now: now)
        records[index].imageID = imageID
        var actions: [PodAction] = [
            .event(PodEvent("Created", "Container created", container: name)),
            .event(PodEvent("Started", "Container started", container: name)),
        ]
        guard sandbox == .done else {
            endWithSandbox(index, at: Self.seconds(startedAt), now)
            return actions + advance(now: now)
        }
        records[index].isAwaitingHook = records[index].description.handler(of: .postStart) != nil
        if records[index].isAwaitingHook {
            let seconds: Int64 = Self.postStartSecondsMax
            actions.append(.runHook(container: name, id: id, hook: .postStart, seconds: seconds))
        }
        return actions + advance(now: now)
    }

    /// A container whose hook fails is stopped, and never counts as started. Its exit code and the
    /// restart policy say what follows.
    public mutating func postStartFinished(
        _ name: String, id: String, failure: String?, now: MonotonicTime
    ) -> [PodAction] {
        guard let index = index(name), records[index].runningID == id else { return [] }
        records[index].isAwaitingHook = failure != nil
        records[index].hasFailedHook = failure != nil
        guard let failure else { return advance(now: now) }
        let event = PodEvent(
            "FailedPostStartHook", "PostStartHook failed: \(failure)", container: name,
            isWarning: true)
        return [.event(event)] + stop(index, now: now) + advance(now: now)
    }

    /// By the container's waiting reason: an event that comes before `Failed`.
    private static let startEventReasons: [String: String] = [
        "ErrImageNeverPull": "ErrImageNeverPull", "InvalidImageName": "InspectFailed",
    ]

    public mutating func containerFailed(
        _ name: String, _ error: RuntimeError, now: MonotonicTime, wall: WallTime
    ) -> [PodAction] {
        guard let index = index(name), records[index].state == .starting else { return [] }
        if error.reason == RuntimeError.interrupted {
            records[index].state = .waiting(reason: "ContainerCreating", message: "")
            return advance(now: now)
        }
        let isPull: Bool = error.reason == "ErrImagePull"
        let text = isPull ? error.message : "Error: \(error.message)"
        var events: [PodAction] = [Self.startEventReasons[error.reason], "Failed"].compactMap {
            $0.map { .event(PodEvent($0, text, container: name, isWarning: true)) }
        }
        if let created: RuntimeContainer = error.container {
            (records[index].containerID, records[index].imageID) = (created.id, created.imageID)
            events.insert(.event(PodEvent("Created", "Container created", container: name)), at: 0)
        }
        let unknown = Termination(
            code: 137, reason: Self.unknownReason, message: error.message, finishedAt: wall.rfc3339)
        if error.reason == "RunContainerError", !restarts(records[index], after: unknown) {
            // The runtime was asked to start it, so its command may have run.
            records[index].hasRun = true
            end(index, unknown, now)
        } else if error.reason == "StartError" {
            // The container was made and its command could not be run: that is an end of it.
            records[index].hasRun = true
            let termination = Termination(
                code: 128, reason: "StartError", message: error.message,
                startedAt: "1970-01-01T00:00:00Z", finishedAt: wall.rfc3339,
                containerID: records[index].containerID)
            end(index, termination, now)
        } else if isPull {
            records[index].state = .waiting(reason: error.reason, message: error.message)
            records[index].pullFailures += 1
            let delay: UInt64 = ContainerRecord.backoffMilliseconds(
                step: records[index].pullFailures)
            records[index].retryAt = now.advanced(milliseconds: delay)
            records[index].pullBackOffAt = now.advanced(milliseconds: 2_000)
        } else {
            records[index].state = .waiting(reason: error.reason, message: error.message)
            records[index].retryAt = retry(now)
        }
        return events + advance(now: now)
    }

    public mutating func containerExited(
        _ container: RuntimeContainer, now: MonotonicTime, wall: WallTime
    ) -> [PodAction] {
        guard let index = index(container.name), records[index].runningID == container.id,
            let termination = Self.termination(of: container, wall: wall)
        else { return [] }
        if !isEnding, Self.ruleAction(records[index], after: termination) == "RestartAllContainers"
        {
            isRestartingAll = true
        }
        let old: ContainerRecord = records[index]
        end(index, termination, now)
        let actions: [PodAction] = advance(now: now)
        // A readiness probe would notice the gap.
        if old.isOutdated, old.probes[.readiness] == nil, records[index].state == .starting {
            replaced[index] = old
        }
        return actions
    }

    private mutating func end(_ index: Int, _ termination: Termination, _ now: MonotonicTime) {
        records[index].state = .terminated(termination)
        records[index].isStarted = false
        records[index].stop = nil
        records[index].isAwaitingHook = false
        records[index].probes = [:]
        let delay = records[index].nextBackoffMilliseconds(now: now)
        records[index].retryAt = now.advanced(milliseconds: delay)
    }

    /// `warning` says what was odd about a success.
    public mutating func probeFinished(
        _ name: String, id: String, kind: Probe.Kind, succeeded: Bool, output: String,
        warning: String? = nil, now: MonotonicTime
    ) -> [PodAction] {
        guard let index = index(name), records[index].runningID == id,
            var probe = records[index].probes[kind]
        else { return [] }
        let isNew = probe.finish(succeeded: succeeded, now: now)
        records[index].probes[kind] = probe
        var actions: [PodAction] = []
        if !succeeded, !records[index].isStopping {
            let text = "\(kind.rawValue) probe failed: \(output)"
            actions.append(
                .event(PodEvent("Unhealthy", text, container: name, isWarning: true)))
        } else if let warning {
            let text = "\(kind.rawValue) probe warning: \(warning)"
            actions.append(
                .event(PodEvent("ProbeWarning", text, container: name, isWarning: true)))
        }
        if isNew, !records[index].isStopping {
            actions += decide(index, kind, succeeded, now)
        }
        return actions + advance(now: now)
    }

    /// A probe that could not be run counts neither as a success nor as a failure.
    public mutating func probeErrored(
        _ name: String, id: String, kind: Probe.Kind, message: String, now: MonotonicTime
    ) -> [PodAction] {
        guard let index = index(name), records[index].runningID == id else { return [] }
        records[index].probes[kind]?.discard(now: now)
        let event = PodEvent(
            "Unhealthy", "\(kind.rawValue) probe errored: \(message)", container: name,
            isWarning: true)
        return (records[index].isStopping ? [] : [.event(event)]) + advance(now: now)
    }

    private mutating func decide(
        _ index: Int, _ kind: Probe.Kind, _ succeeded: Bool, _ now: MonotonicTime
    ) -> [PodAction] {
        switch kind {
        case .readiness: return []
        case .startup where succeeded:
            records[index].isStarted = true
            records[index].beginProbes(now)
            return []
        case .liveness where succeeded: return []
        case .startup, .liveness:
            let name = records[index].name
            records[index].isUnhealthy = true
            let grace: Int64? = records[index].probes[kind]?.probe.graceSeconds
            let word = kind == .startup ? "startup" : "liveness"
            let text = "Container \(name) failed \(word) probe, will be restarted"
            return [.event(PodEvent("Killing", text, container: name))]
                + stop(index, graceSeconds: grace, announced: false, now: now)
        }
    }

    private mutating func retryPull(_ now: MonotonicTime) -> MonotonicTime {
        volumePullFailures += 1
        return now.advanced(
            milliseconds: ContainerRecord.backoffMilliseconds(step: volumePullFailures))
    }

    /// The first retries are quick: what a new pod lacks is often being created beside it.
    mutating func retry(_ now: MonotonicTime) -> MonotonicTime {
        let delay: UInt64 = 500 << UInt64(min(stepFailures, 5))
        stepFailures += 1
        return now.advanced(milliseconds: min(delay, Self.retryMilliseconds))
    }
}
