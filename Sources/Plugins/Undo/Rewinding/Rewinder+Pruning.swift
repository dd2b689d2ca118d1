import Kinds
import Objects

/// An undo does not advise `--prune` if that would delete a claim that has been in use. The flag
/// holds for the whole undo, so the advice is then left out for the other objects too.
extension Rewinder {
    /// Leaves out an object that only `--prune` removes.
    func keepUnpruned(_ name: ObjectName, _ reason: String) {
        // Of an object that is only named, the subject has just the metadata.
        let mayTakeData =
            [.persistentVolumeClaim, .persistentVolume, .namespace, .statefulSet].contains(
                name.kind)
        if mayTakeData, let whole = object(name), isUsed(whole) {
            sparesUsedData = true
            return outcome.leaveOut(name, reason + ", and it has been in use")
        }
        if name.kind.custom != nil, ownsUsedClaim(name) { sparesUsedData = true }
        outcome.leaveOut(name, reason + "; --prune removes it")
    }

    /// Call it for each object that `--prune` would delete by way of another write.
    func noteSpared(_ holder: Object) {
        if !rewind.prunes, !isExcluded(holder), isUsed(holder) { sparesUsedData = true }
    }

    /// Whether its deletion would delete a volume that a claim is or was bound to.
    private func isUsed(_ holder: Object) -> Bool {
        switch holder.kind {
        case .namespace: !boundClaims(in: holder.name).isEmpty
        case .statefulSet: ownsUsedClaim(ObjectName(holder))
        default: holder.namedVolume != nil || holder.namedClaim?.uid != nil
        }
    }

    private func boundClaims(in namespace: String) -> [Object] {
        list(.persistentVolumeClaim, in: namespace).filter { $0.namedVolume != nil }
    }

    /// Directly, or through a StatefulSet.
    private func ownsUsedClaim(_ name: ObjectName) -> Bool {
        func owners(_ object: Object) -> [ObjectName] {
            object.ownerReferences.compactMap { ObjectName($0, of: object) }
        }
        return boundClaims(in: name.namespace).flatMap(owners).contains {
            $0 == name || $0.kind == .statefulSet && object($0).map(owners)?.contains(name) == true
        }
    }
}

extension Rewind {
    /// Says how to give up the data of a claim that is in use, and what that costs.
    package static let pageOnNewerClaims: String =
        "docs/reference/volumes.md#a-pvc-that-was-created-again"
}
