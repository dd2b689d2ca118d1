import Basics
import Documents
import Kinds
import Objects
import Views

/// Gives a restored claim its own volume, and never one that another claim has had since.
extension Rewinder {
    /// Refuses the undo if this is a claim with data. That of a pod was meant to end with it.
    func lose(_ claim: Object?, _ reason: String) {
        guard let claim, claim.namedVolume != nil, claim.asClaim.status.phase == "Bound",
            claim.controllerOwner?.kind != "Pod", !rewind.allowsMissingData,
            !RewindMutant.isOn(.lostDataIgnored)
        else { return }
        outcome.losses.append(
            Outcome.Remainder(name: ObjectName(claim), text: "cannot get its data back: \(reason)"))
    }

    /// Writes the claim's volume, or else returns why the claim does not get it back.
    func reattachVolume(_ claim: inout Object, at revision: Int64) -> String? {
        for key in Self.bindingKeys { claim.setAnnotation(key, nil) }
        guard let name: ObjectName = claim.namedVolume else { return "it had no volume" }
        let (then, now): (Object?, Object?) = (object(name, at: revision), object(name))
        let isOwn: Bool = (then ?? now)?.namedClaim?.uid == claim.uid
        // Anyone can write the name of a volume into a claim. Only the volume shows a binding.
        guard isOwn || claim.asClaim.status.phase != "Pending" else { return "it was not bound" }
        var reason: String? = "\(name) is gone, or was not bound to it"
        if isOwn, let latest: Object = now ?? removed(name) ?? then {
            // The binder gives a free volume to the claim that names it.
            if now != nil, latest.uid == then?.uid, latest.namedClaim == nil, !latest.isBeingDeleted
            {
                outcome.notes.append("\(ObjectName(claim)) is bound again to the free \(name)")
                return nil
            }
            reason = obstacle(toReturning: latest, exists: now != nil, to: claim)
            // The last version may carry the hold of a move that came later.
            let isSame: Bool = now == nil && then.map(Self.policy) == Self.policy(latest)
            if reason == nil { reserve(isSame ? then ?? latest : latest, over: now, for: claim) }
        }
        if reason != nil { claim.asClaim.spec.volumeName = "" }
        return reason
    }

    private func obstacle(toReturning volume: Object, exists: Bool, to claim: Object) -> String? {
        let name = ObjectName(volume)
        guard
            volume.namedClaim?.name == ObjectName(claim)
                || RewindMutant.isOn(.anothersVolumeReturns)
        else { return "\(name) has been given to another claim since" }
        let isAllowed: Bool = mayWrite(name, over: exists ? volume : nil)
        if !isAllowed, RewindMutant.isOn(.editorGetsNoVolume) { return "you may not write \(name)" }
        guard Self.goesToTrash(volume) else {
            if Self.policy(volume) != "Retain", volume.asVolume.status.phase != "Failed" {
                return "\(name) has the reclaim policy \(Self.policy(volume)), and no trash"
            }
            // Whoever deleted a retained volume may have put its disk to another use.
            return isAllowed || exists && !volume.isBeingDeleted
                ? nil : "the retained \(name) was deleted, which only an administrator can undo"
        }
        let path: String = volume.asVolume.spec.local.path
        if !isAllowed, !path.isEmpty,
            list(.persistentVolume, in: "").contains(where: {
                $0.name != volume.name
                    && [$0.asVolume.spec.local.path, $0.asVolume.spec.hostPath.path].contains(path)
            })
        {
            return "the directory of \(name) belongs to another volume"
        }
        guard !rewind.allowsMissingData, let host: String = NewVolume.node(of: volume) else {
            return nil
        }
        guard let node: Object = object(ObjectName(.node, namespace: "", name: host)) else {
            return "its node \(host) has been removed"
        }
        let isLost: Bool =
            !exists && volume.annotation("martlet.io/volume-use") != "unused"
            && Self.hasDirectory(node, of: volume) == false
        return isLost ? "the files are no longer in the trash of \(host)" : nil
    }

    /// Nil if the node does not tell. See docs/internals/formats/volume-trash.md.
    private static func hasDirectory(_ node: Object, of volume: Object) -> Bool? {
        guard let list: String = node.annotation("martlet.io/volume-directories") else {
            return nil
        }
        let known: [UInt32] = list.split(separator: ",").compactMap { UInt32($0, radix: 16) }
        let names = volume.asVolume.spec.local.path.split(separator: "/").suffix(1)
        return (names + [volume.name[...]]).contains {
            known.contains(CRC32C.checksum(Bytes($0.utf8)))
        }
    }

    /// The node of a local volume then takes the directory out of its trash.
    private func reserve(_ latest: Object, over now: Object?, for claim: Object) {
        var volume: Object = latest
        let name = ObjectName(volume)
        // Reserved by name, it is not released again before the claim exists.
        volume.asVolume.spec.claimRef.uid = ""
        volume.asVolume.spec.claimRef.namespace = claim.namespace
        volume.asVolume.spec.claimRef.name = claim.name
        if let now {
            outcome.add(
                now.isBeingDeleted ? .revive(volume, over: now) : .update(volume, over: now),
                identity: [])
        } else {
            volume.meta.uid = Names.uid(using: &random)
            volume.meta.managedFields = []
            outcome.add(.create(volume), identity: [])
        }
        if !mayWrite(name, over: now) { outcome.entailed.insert(name) }
        var origin: String = "the retained \(name)"
        if Self.goesToTrash(volume) {
            let node: Object? = NewVolume.node(of: volume).flatMap {
                object(ObjectName(.node, namespace: "", name: $0))
            }
            let isThere: Bool = node.flatMap { Self.hasDirectory($0, of: volume) } == true
            origin =
                "\(name); " + (isThere ? "its data returns from the node's trash" : Self.trashNote)
        }
        outcome.notes.append("\(ObjectName(claim)) is bound again to \(origin)")
    }
}
