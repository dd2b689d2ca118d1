import Basics
import Objects
import PodRules
import Resources

/// The inputs of a pod's lifecycle, and what follows from them.
extension NodeCore {
    mutating func apply(
        _ uid: String, retriesResize: Bool = false,
        _ input: (inout PodLifecycle, MonotonicTime, WallTime) -> [PodAction]
    ) {
        guard var entry: Entry = pods[uid] else { return }
        let wasEnding: Bool = entry.lifecycle.endingSince != nil
        var actions: [PodAction] = input(&entry.lifecycle, now, wall)
        // What fits is known only after the first list.
        if entry.lifecycle.wantsResize, roster.hasListed,
            retriesResize || entry.lifecycle.deferredAt == nil
        {
            let misfit = fit(without: uid).resizeMisfit(entry.object, from: entry.footprint)
            if misfit == nil { (entry.footprint, mayHaveRoom) = (PodFootprint(entry.object), true) }
            actions += entry.lifecycle.resizeDecided(misfit: misfit, now: now)
        }
        if let wake: MonotonicTime = entry.lifecycle.wake(), entry.timer.map({ wake < $0 }) ?? true
        {
            entry.timer = wake
            effects.append(.setTimer(.pod(uid: uid), wake))
        }
        pods[uid] = entry
        saveResults(of: entry.lifecycle, uid: uid)
        if entry.lifecycle.endingSince != nil, !wasEnding {
            mayHaveRoom = true
            interrupt(uid)
            if entry.setup != nil { holdings.cancel(uid) }
            dueSetups.append(uid)
        } else if entry.lifecycle.isRefreshingVolumes, !entry.lifecycle.keepsVolumesCurrent {
            interrupt(uid)
        }
        for action in actions { perform(action, for: entry) }
        statusChanged(uid)
        guard let left: Entry = pods[uid], left.isLeaving, left.lifecycle.isObjectGone,
            !left.isForgetting
        else { return }
        // Nothing of the pod is left, neither here nor in the store.
        pods[uid]?.isForgetting = true
        effects.append(.removeSandbox(uid: uid))
    }

    mutating func begin(_ work: PodWork, for uid: String) {
        if let pod: PodSnapshot = snapshot(of: uid) { effects.append(.work(work, pod)) }
    }

    private mutating func perform(_ action: PodAction, for entry: Entry) {
        let (uid, lifecycle) = (entry.object.uid, entry.lifecycle)
        func container(_ name: String) -> ContainerDescription? {
            lifecycle.index(name).map { lifecycle.records[$0].description }
        }
        var work: PodWork?
        switch action {
        case .event(let event): effects.append(.event(event, about: entry.object))
        case .remove: pods[uid]?.isLeaving = true
        case .prepareVolumes where lifecycle.isRefreshingVolumes: work = .layOutVolumes(claims: nil)
        case .prepareVolumes:
            pods[uid]?.setup = VolumeSetup(since: now)
            dueSetups.append(uid)
        case .runSandbox: work = .runSandbox
        case .resize(let size): work = .resize(size)
        case .startContainer(let name, let attempt):
            if let found = container(name) { beginStart(of: found, attempt: attempt, in: entry) }
        case .runHook(let name, let id, let hook, let seconds):
            work = container(name).map { .runHook($0, id: id, hook: hook, seconds: seconds) }
        case .stopContainer(let id, let graceSeconds):
            work = lifecycle.records.first { $0.runningID == id }.map {
                .stopContainer($0.description, id: id, graceSeconds: graceSeconds)
            }
        case .probe(let name, let id, let kind, let probe):
            work = container(name).map { .probe($0, id: id, kind: kind, probe) }
        case .stopSandbox:
            pods[uid]?.teardown = .stopping
            effects.append(.stopSandbox(uid: uid))
            if let heir: String = uidOfKey[entry.object.key], heir != uid { reconsider(heir) }
        }
        if let work { begin(work, for: uid) }
    }

    mutating func handle(_ report: PodReport, of uid: String) {
        switch report {
        case .volumesResolved(let result): volumesResolved(result, of: uid)
        case .volumesLaidOut(let failure): volumesLaidOut(failure, of: uid)
        case .imageMissing(let volume): fetchImage(ofVolume: volume, of: uid)
        case .startAdvanced(let name, let result): continueStart(of: name, in: uid, result)
        case .claimsRead(let result): claimsRead(result, of: uid)
        case .sandboxStopped:
            guard discards[uid] != nil || pods[uid]?.teardown == .stopping else { return }
            pods[uid]?.teardown = .releasing
            holdings.release(uid)
        case .cleanedUp:
            guard pods[uid]?.teardown == .cleaning else { return }
            pods[uid]?.teardown = nil
            apply(uid) { lifecycle, now, _ in lifecycle.sandboxStopped(now: now) }
            startOver(uid)
        case .sandboxRemoved: sandboxRemoved(uid)
        case .sandboxLost:
            if pods[uid]?.starts.isEmpty == false { interrupt(uid) }
            apply(uid) { $0.take(report, now: $1, wall: $2) }
        case .health(let health):
            guard pods[uid]?.health != health else { return }
            pods[uid]?.health = health
            statusChanged(uid)
        default: apply(uid) { $0.take(report, now: $1, wall: $2) }
        }
    }

    /// The pod has given back its volumes, claims and devices.
    mutating func released(_ uid: String) {
        guard discards[uid] == nil else { return effects.append(.removeSandbox(uid: uid)) }
        guard let entry: Entry = pods[uid], entry.teardown == .releasing else { return }
        pods[uid]?.teardown = .cleaning
        pods[uid]?.health = [:]
        begin(.cleanUp(isEvicted: entry.lifecycle.failure?.reason == "Evicted"), for: uid)
    }
}

extension PodLifecycle {
    fileprivate mutating func take(_ report: PodReport, now: MonotonicTime, wall: WallTime)
        -> [PodAction]
    {
        switch report {
        case .sandboxStarted(.success(let sandbox)):
            sandboxStarted(ip: sandbox.ip, ipv6: sandbox.ipv6, now: now)
        case .sandboxStarted(.failure(let error)): sandboxFailed(error.message, now: now)
        case .hookFinished(let name, let id, .postStart, let failure):
            postStartFinished(name, id: id, failure: failure, now: now)
        case .hookFinished(let name, let id, .preStop, let failure):
            preStopFinished(name, id: id, failure: failure, now: now)
        case .probed(let name, let id, let kind, let outcome) where outcome.isError:
            probeErrored(name, id: id, kind: kind, message: outcome.output, now: now)
        case .probed(let name, let id, let kind, let outcome):
            probeFinished(
                name, id: id, kind: kind, succeeded: outcome.succeeded, output: outcome.output,
                warning: outcome.warning, now: now)
        case .resized(let size, let failure): resized(to: size, failure: failure, now: now)
        case .containerExited(let container): containerExited(container, now: now, wall: wall)
        case .sandboxLost: sandboxLost(now: now, wall: wall)
        case .failed(let error): fail(error, now: now)
        case .volumesResolved, .volumesLaidOut, .claimsRead, .sandboxStopped, .cleanedUp,
            .sandboxRemoved, .health, .imageMissing, .startAdvanced:
            []
        }
    }
}
