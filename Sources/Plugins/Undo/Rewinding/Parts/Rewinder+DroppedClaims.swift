import Basics
import Kinds
import Objects
import Views

/// A restore can take a workload off a claim that it got after the backup. A rolling update would
/// keep the pods with that newer data until the restored ones are ready, so they are stopped first.
extension Rewinder {
    /// Deletes the pods that mount a claim which their workload loses, and returns them.
    func stopUsersOfDroppedClaims(in namespace: String) -> [Object] {
        guard rewind.newVolumes.keys.contains(where: { $0.namespace == namespace }) else {
            return []
        }
        var stopped: [Object] = []
        for case .update(let new, let old) in outcome.writes
        where old.namespace == namespace
            && [.deployment, .statefulSet, .daemonSet].contains(old.kind)
        {
            let dropped = Set(old.templateClaimNames).subtracting(new.templateClaimNames)
            guard !dropped.isEmpty else { continue }
            let owners: Set<String> =
                old.kind == .deployment ? scaleDownReplicaSets(of: old, using: dropped) : [old.uid]
            stopped += list(.pod, in: namespace).filter { pod in
                !pod.hasFinished && !dropped.isDisjoint(with: pod.claimNames)
                    && pod.controllerOwner.map { owners.contains($0.uid) } == true
            }
        }
        for pod in stopped where !pod.isBeingDeleted {
            outcome.add(.delete(pod), identity: Bytes(pod.uid.utf8))
        }
        return stopped
    }

    /// Keeps them from replacing their pods, and returns their UIDs.
    private func scaleDownReplicaSets(of deployment: Object, using claims: Set<String>)
        -> Set<String>
    {
        let sets: [Object] = list(.replicaSet, in: deployment.namespace).filter {
            $0.controllerOwner?.uid == deployment.uid
                && !claims.isDisjoint(with: $0.templateClaimNames)
        }
        for set in sets where AppsV1.ReplicaSet(set).spec.replicas != 0 {
            var empty: Object = set
            empty.asStatefulSet.spec.replicas = 0
            outcome.add(.update(empty, over: set), identity: Bytes(set.uid.utf8))
        }
        return Set(sets.map(\.uid))
    }
}

extension Object {
    /// The claims that a workload's pod template names.
    fileprivate var templateClaimNames: [String] {
        asStatefulSet.spec.template.spec.volumes.compactMap {
            $0.persistentVolumeClaim.ifPresent?.claimName
        }
    }
}
