import Basics
import Objects
import PodRules

/// Pods that come, change and go.
extension NodeCore {
    /// Takes a pod from the list or the watch.
    mutating func observe(_ pod: Object) {
        guard StaticPod.mirrored(by: pod) == nil else { return }
        resumed.remove(pod.uid)
        switch roster.observe(pod, known: pods[pod.uid]?.lifecycle) {
        case .deferred: return
        case .listed: pods[pod.uid]?.object.revision = 0
        case .watched: break
        }
        take(pod)
        guard pods[pod.uid]?.isUnconfirmed == true else { return }
        pods[pod.uid]?.isUnconfirmed = false
        reconsider(pod.uid)
    }

    mutating func take(_ object: Object) {
        let uid: String = object.uid
        guard let known: Entry = pods[uid] else { return arrive(object) }
        if object.revision == known.object.revision {
            // The agent's own write, to which the server may have added defaults.
            pods[uid]?.object = object
            pods[uid]?.object.status = known.object.status
        }
        guard object.revision > known.object.revision else { return }
        switch roster.succession(of: known.object, known.lifecycle, to: object) {
        case .removesFirst: return remove(uid)
        case .startsOver:
            pods[uid]?.successor = object
            return startOver(uid)
        case .continues: break
        }
        let (before, description) = (known.lifecycle.pod, PodDescription(object))
        pods[uid]?.object = object
        pods[uid]?.successor = nil
        if object.spec != known.object.spec { warnOfUnsupportedFields(object, since: known.object) }
        if !description.all.map(\.image).starts(with: before.all.map(\.image)) {
            interrupt(uid)
        }
        guard description != before else { return statusChanged(uid) }
        apply(uid) { lifecycle, now, _ in lifecycle.podChanged(description, now: now) }
    }

    private mutating func arrive(_ pod: Object) {
        if let other: String = uidOfKey[pod.key], other != pod.uid { remove(other) }
        uidOfKey[pod.key] = pod.uid
        if discards[pod.uid] != nil {
            discards[pod.uid]?.successor = pod
        } else if !admissions.update(pod) {
            effects.append(.inspect(pod))
        }
    }

    /// Gives a pod whose end a restore has undone a new lifecycle, unless work is still under way.
    mutating func startOver(_ uid: String) {
        guard let entry: Entry = pods[uid], let pod: Object = entry.successor, entry.setup == nil,
            entry.teardown == nil, entry.starts.isEmpty, !entry.lifecycle.isObjectGone
        else { return }
        forget(uid)
        take(pod)
    }

    mutating func podGone(_ key: Bytes) {
        roster.deleted(key: key)
        guard let uid: String = uidOfKey[key] else { return }
        if pods[uid] == nil {
            uidOfKey[key] = nil
            discard(uid)
        }
        remove(uid)
    }

    mutating func listed(_ stored: Set<String>) {
        let uids: Set<String> = stored.union(pods.filter(\.value.isStatic).keys)
        let isFirst: Bool = !roster.hasListed
        let waiting: [String] = admissions.uids + discards.filter { $1.successor != nil }.keys
        for uid in roster.endList(stored: uids, known: waiting + pods.keys) { remove(uid) }
        if isFirst {
            firstList = uids
            effects.append(.findLeftovers)
        }
        mayHaveRoom = true
    }

    /// Takes up the pods that an earlier agent saved, unless a server has listed the pods.
    mutating func resumeSaved() {
        let due: [Object] = roster.resume(savedPods.filter { uidOfKey[$0.key] == nil })
        guard !due.isEmpty else { return }
        effects.append(.log(warning: "no server answers; continuing with the last known pods"))
        resumed = Set(due.map(\.uid))
        for pod in due where uidOfKey[pod.key] == nil { take(pod) }
    }

    /// A changed manifest has a new uid. Its pod starts once the old one is gone.
    mutating func takeStatic(_ all: [Object], isComplete: Bool) {
        let present: [Object] = pods.values.filter(\.isStatic).map(\.object)
        for uid in present.map(\.uid).sorted() where !all.contains(where: { $0.uid == uid }) {
            apply(uid) { lifecycle, now, _ in lifecycle.manifestRemoved(now: now) }
        }
        for pod in all where !present.contains(where: { $0.key == pod.key }) {
            if discards[pod.uid] == nil { effects.append(.inspect(pod)) }
        }
        knowsStaticPods = isComplete
        mayHaveRoom = true
        guard isComplete else { return }
        for uid in exchange(&sparedOrphans, with: []).sorted()
        where !all.contains(where: { $0.uid == uid }) && pods[uid] == nil {
            discard(uid)
        }
    }

    mutating func removeOrphans(_ found: Set<String>) {
        let all: Set<String> = found.union(savedPods.map(\.uid)).union(holdings.records.pods)
        for uid in all.subtracting(firstList).sorted() where pods[uid] == nil {
            // A static pod's uid is a hash. That of any other is a UUID, with dashes.
            if !knowsStaticPods, uid.utf8.count == 32, uid.allSatisfy(\.isHexDigit) {
                sparedOrphans.insert(uid)
            } else {
                discard(uid)
            }
        }
        (savedPods, firstList) = ([], [])
    }

    // MARK: Leaving

    /// The object has left the store.
    mutating func remove(_ uid: String) {
        effects.append(.dropSaved(uid: uid))
        admissions.remove(uid)
        discards[uid]?.successor = nil
        apply(uid) { lifecycle, now, _ in lifecycle.objectRemoved(now: now) }
    }

    /// Removes what the node has of a pod that it has not taken up.
    mutating func discard(_ uid: String, deleting doomed: Object? = nil) {
        let isNew: Bool = discards[uid] == nil
        discards[uid, default: Discard()].doomed = doomed
        if isNew { effects += [.dropSaved(uid: uid), .stopSandbox(uid: uid)] }
    }

    /// Nothing is left of the pod on this node.
    mutating func sandboxRemoved(_ uid: String) {
        (begun[uid], stops[uid], results[uid]) = (nil, nil, nil)
        guard let discard: Discard = discards.removeValue(forKey: uid) else {
            forget(uid)
            if let pod: Object = roster.takeRevived(uid) { take(pod) }
            mayHaveRoom = true
            return
        }
        if let pod: Object = discard.successor { return take(pod) }
        guard let pod: Object = discard.doomed, pod.finalizers.isEmpty else { return }
        doomed[uid] = pod
        effects.append(.deletePod(pod))
    }

    private mutating func forget(_ uid: String) {
        guard let pod: Object = pods.removeValue(forKey: uid)?.object else { return }
        if uidOfKey[pod.key] == uid { uidOfKey[pod.key] = nil }
        pulls.forget(uid)
        shutdown?.told.remove(uid)
        effects.append(.forget(pod))
    }
}
