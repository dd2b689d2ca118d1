import Basics
import Documents
import Objects
import Views

/// Writing a pod's status, and at the end deleting its object. A pod has one write under way.
extension NodeCore {
    mutating func statusChanged(_ uid: String) {
        guard settings.statusDelay > .zero else { return write(uid) }
        guard case .idle = pods[uid]?.write else { return }
        schedule(uid, milliseconds: UInt64(clamping: settings.statusDelay.wholeMilliseconds))
    }

    mutating func statusDue(_ uid: String) {
        if let pod: Object = doomed[uid] { return effects.append(.deletePod(pod)) }
        guard case .scheduled = pods[uid]?.write else { return }
        pods[uid]?.write = .idle
        write(uid)
    }

    private mutating func schedule(_ uid: String, milliseconds: UInt64) {
        pods[uid]?.write = .scheduled
        effects.append(.setTimer(.status(uid: uid), now.advanced(milliseconds: milliseconds)))
    }

    private mutating func write(_ uid: String) {
        guard let entry: Entry = pods[uid], !entry.lifecycle.isObjectGone else { return }
        var object: Object = entry.object
        object.status = entry.lifecycle.status(
            stored: entry.object.status, hostIP: settings.hostIP, hostIPv6: settings.hostIPv6,
            wall: wall)
        for list in ["containerStatuses", "initContainerStatuses"]
        where !entry.health.isEmpty && !entry.lifecycle.wasOver {
            object.status.updateEach(list) {
                $0["allocatedResourcesStatus"] = entry.health[CoreV1.ContainerStatus($0).name]
            }
        }
        effects.append(.show(object))
        guard case .idle = entry.write else { return }
        let isChanged: Bool = object.status != entry.object.status
        guard isChanged || (entry.isLeaving && object.finalizers.isEmpty) else { return }
        if entry.isStatic {
            pods[uid]?.object = object
            // It starts again with the host, and a mirror's final phase could not be taken back.
            if shutdown == nil { effects.append(.mirror(object)) }
            return
        }
        pods[uid]?.write = .underWay(isDeletion: !isChanged)
        effects.append(isChanged ? .writeStatus(object) : .deletePod(object))
    }

    mutating func written(_ uid: String, _ outcome: WriteOutcome) {
        if doomed[uid] != nil {
            guard case .failed = outcome else { return doomed[uid] = nil }
            return effects.append(.setTimer(.status(uid: uid), now.advanced(milliseconds: 1_000)))
        }
        guard let entry: Entry = pods[uid], case .underWay(let isDeletion) = entry.write else {
            return
        }
        pods[uid]?.write = .idle
        switch outcome {
        case .written where isDeletion: remove(uid)
        case .written(let pod): stored(pod, over: entry)
        case .conflict(let other?) where other.uid == uid:
            // A restore has turned the revisions back, and only the next list can settle that.
            guard other.revision >= entry.object.revision else { return retryWrite(uid) }
            stored(other, over: entry)
        case .conflict: remove(uid)
        case .failed where !isDeletion && entry.isLeaving && entry.object.finalizers.isEmpty:
            // A status that is rejected must not keep the pod from being deleted.
            pods[uid]?.write = .underWay(isDeletion: true)
            effects.append(.deletePod(entry.object))
        case .failed: retryWrite(uid)
        }
    }

    private mutating func stored(_ pod: Object, over entry: Entry) {
        pods[pod.uid]?.writeFailures = 0
        if entry.object.revision < pod.revision {
            if !entry.lifecycle.isObjectGone { roster.confirm(pod.uid) }
            take(pod)
        } else if entry.object.revision == pod.revision {
            // The stored form of this status may differ; that is no reason to write it again.
            pods[pod.uid]?.object.status = pod.status
        }
        write(pod.uid)
    }

    private mutating func retryWrite(_ uid: String) {
        let failures: Int = min(pods[uid]?.writeFailures ?? 0, 2)
        pods[uid]?.writeFailures = failures + 1
        schedule(uid, milliseconds: 500 << UInt64(failures))
    }
}
