import Journal
import Kinds
package import Objects

extension PartRestore {
    /// The saved leader locks that go back in a restore of claims alone.
    ///
    /// A lock records how far its holder's data had come, so members with earlier data would never
    /// elect a leader under the present one. It goes back only if no pod that could hold it keeps
    /// its data. Patroni spreads its state over several objects with the same labels, and those go
    /// back together.
    ///
    /// - Parameters:
    ///   - saved: the backup's pods and locks.
    ///   - pods: the namespace's present pods.
    package static func locks(following claims: Set<String>, saved: [Object], pods: [Object])
        -> [Object]
    {
        func isRestored(_ pod: Object) -> Bool { !claims.isDisjoint(with: pod.claimNames) }
        let locks: [Object] = saved.filter(LeaderLock.isIn)
        let held: [Object] = locks.filter { lock in
            // client-go appends a random part to the name of the pod.
            let name = LeaderLock.holder(of: lock).map { String($0.prefix { $0 != "_" }) }
            guard let holder = saved.first(where: { $0.kind == .pod && $0.name == name }),
                isRestored(holder)
            else { return false }
            // Some operators make one StatefulSet for each member, and label them like the lock.
            let shared: [String: String] = lock.labels.filter { holder.label($0.key) == $0.value }
            return pods.allSatisfy { pod in
                let isMember: Bool =
                    pod.controllerOwner?.name == holder.controllerOwner?.name
                    || !shared.isEmpty && shared.allSatisfy { pod.label($0.key) == $0.value }
                return !isMember || pod.claimNames.isEmpty || pod.hasFinished || isRestored(pod)
            }
        }
        return locks.filter { lock in
            let isCompanion: Bool = LeaderLock.holder(of: lock) == nil && !lock.labels.isEmpty
            return held.contains { $0.key == lock.key || isCompanion && $0.labels == lock.labels }
        }
    }
}
