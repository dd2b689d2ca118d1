public import Basics

/// Stopping is hook, wait, signal. All hooks of a pod that ends run at once. A sidecar's signal
/// waits until the main containers and the sidecars after it have ended.
extension PodLifecycle {
    /// What a container gets between the signal and its death, once its grace period is spent.
    private static let graceSecondsMin: Int64 = 2

    mutating func end(_ now: MonotonicTime) -> [PodAction] {
        var actions: [PodAction] = []
        let since: MonotonicTime = endingSince ?? now
        endingSince = since
        for index in records.indices where !records[index].description.isInit {
            actions += stop(index, now: now)
        }
        let haveMainsEnded: Bool = records.allSatisfy { !$0.description.isMain || !$0.isActive }
        let next: Int? = records.lastIndex { $0.description.isInit && $0.isActive }
        for index in records.indices where records[index].description.isInit {
            let isNext: Bool = haveMainsEnded && index == next
            guard isNext || records[index].description.handler(of: .preStop) != nil else {
                continue
            }
            // All containers share one grace period.
            actions += beginStop(index, graceSeconds: nil, announced: true, since: since, now: now)
            if isNext { actions += signal(index, now) }
        }
        for index in records.indices { actions += probes(index, now) }
        if volumes == .idle, pod.hasAPIVolumes, keepsVolumesCurrent {
            // An earlier agent prepared them.
            (volumes, volumesDue) = (.done, now)
        }
        actions += refreshVolumes(now)
        guard records.allSatisfy({ !$0.isActive }), !isPreparingVolumes, sandbox != .underWay,
            resizing != .underWay
        else { return actions }
        switch sandboxStop {
        case .idle:
            sandboxStop = .underWay
            actions.append(.stopSandbox)
        case .done where pod.isBeingDeleted:
            hasFinished = true
            actions.append(.remove)
        case .underWay, .done, .failed: break
        }
        return actions
    }

    /// Stops a container that waits for no other. Nil stands for the pod's grace period.
    mutating func stop(
        _ index: Int, graceSeconds: Int64? = nil, announced: Bool = true, now: MonotonicTime
    ) -> [PodAction] {
        beginStop(index, graceSeconds: graceSeconds, announced: announced, since: now, now: now)
            + signal(index, now)
    }

    private mutating func beginStop(
        _ index: Int, graceSeconds: Int64?, announced: Bool, since: MonotonicTime,
        now: MonotonicTime
    ) -> [PodAction] {
        let record: ContainerRecord = records[index]
        guard let id: String = record.runningID else { return [] }
        let grace: Int64 = min(graceSeconds ?? pod.graceSeconds, graceSecondsMax)
        var stop = ContainerRecord.Stop(
            phase: .waiting, graceSeconds: grace, since: since,
            secondsMin: min(grace, Self.graceSecondsMin))
        if let earlier: ContainerRecord.Stop = record.stop {
            // A later deletion may shorten the grace period. The hook is then not waited for.
            stop.since = now
            if grace < earlier.graceSeconds { records[index].stop = stop }
            return []
        }
        var actions: [PodAction] = []
        if announced {
            let text: String = "Stopping container \(record.name)"
            actions.append(.event(PodEvent("Killing", text, container: record.name)))
        }
        if grace > 0, record.description.handler(of: .preStop) != nil {
            (stop.phase, stop.secondsMin) = (.inHook, Self.graceSecondsMin)
            actions.append(.runHook(container: record.name, id: id, hook: .preStop, seconds: grace))
        }
        records[index].stop = stop
        return actions
    }

    /// Signals a container that is being stopped, once its hook has returned.
    mutating func signal(_ index: Int, _ now: MonotonicTime) -> [PodAction] {
        guard let id: String = records[index].runningID, let stop = records[index].stop,
            stop.phase == .waiting
        else { return [] }
        records[index].stop?.phase = .signalled
        let spent = Int64(clamping: now.milliseconds(since: stop.since) / 1_000)
        let left: Int64 = max(stop.graceSeconds - spent, stop.secondsMin)
        return [.stopContainer(id: id, graceSeconds: left)]
    }

    /// The stop goes on whether or not the hook has failed.
    public mutating func preStopFinished(
        _ name: String, id: String, failure: String?, now: MonotonicTime
    ) -> [PodAction] {
        guard let index = index(name) else { return [] }
        if records[index].runningID == id, records[index].stop?.phase == .inHook {
            records[index].stop?.phase = .waiting
        }
        guard let failure else { return advance(now: now) }
        let event = PodEvent(
            "FailedPreStopHook", "PreStopHook failed: \(failure)", container: name, isWarning: true)
        return [.event(event)] + advance(now: now)
    }
}
