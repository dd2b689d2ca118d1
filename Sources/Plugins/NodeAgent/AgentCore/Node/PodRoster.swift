public import Basics
public import Objects
public import Store
import Views

/// Decides which pods a node runs while no server answers, and what a list means after the store
/// has been restored. Pure.
public struct PodRoster: Sendable {
    /// What to do with a pod from the list or the watch.
    public enum Handling: Sendable {
        /// It counts if its revision is newer than the known one.
        case watched
        /// It counts whatever its revision is, because a restore turns revisions back.
        case listed
        /// Its previous life is still being removed. `takeRevived` returns it afterwards.
        case deferred
    }

    /// What a newer object means for a pod's lifecycle, which never goes back.
    public enum Succession: Sendable {
        case continues
        /// A restore has undone the deletion: the pod is removed, and then revived.
        case removesFirst
        /// A restore has undone the pod's end: it gets a new lifecycle now.
        case startsOver
    }

    /// A server that answers within this time keeps deleted pods from starting once more.
    public static let firstListMilliseconds: UInt64 = 5_000

    public private(set) var hasListed: Bool = false
    /// The known pods that the latest list has not shown. The watch may still bring one back: a
    /// restore can undo a pod's binding, and the scheduler can choose this node again.
    private var unconfirmed: Set<String> = []
    /// Pods that a restore has brought back while they are being removed, by uid.
    private var revived: [String: Object] = [:]

    public init() {}

    /// Whether a failed read for a pod's start may be answered with its last result. A refusal is
    /// never hidden.
    public static func mayRecall(after error: StoreError) -> Bool {
        error.code != .permissionDenied && !ClusterMutant.isOn(.restartNeedsServer)
    }

    /// A list is about to be requested.
    public mutating func beginList(known: some Sequence<String>) { unconfirmed = Set(known) }

    /// The list is complete. Returns those of the known pods that are to be removed, in order.
    public mutating func endList(stored: Set<String>, known: some Sequence<String>) -> [String] {
        hasListed = true
        unconfirmed = Set(known).subtracting(stored)
        revived = revived.filter { stored.contains($0.key) }
        if ClusterMutant.isOn(.listKeepsDeletedPods) { return [] }
        return unconfirmed.sorted()
    }

    /// Which of the pods that an earlier agent saved are to run now that the first list is overdue.
    public mutating func resume(_ saved: [Object]) -> [Object] {
        guard !hasListed, !ClusterMutant.isOn(.rebootForgetsPods) else { return [] }
        unconfirmed.formUnion(saved.map(\.uid))
        return saved
    }

    /// `known` is the pod's lifecycle, if it has one.
    public mutating func observe(_ pod: Object, known: PodLifecycle?) -> Handling {
        let isListed: Bool = unconfirmed.remove(pod.uid) != nil
        if revived[pod.uid] != nil || isListed && known?.isObjectGone == true {
            revived[pod.uid] = pod
            return .deferred
        }
        return isListed && !ClusterMutant.isOn(.restoreFreezesStatus) ? .listed : .watched
    }

    /// The answer to a write has shown a newer object than the list under way may hold.
    public mutating func confirm(_ uid: String) { unconfirmed.remove(uid) }

    public mutating func succession(of known: Object, _ lifecycle: PodLifecycle, to pod: Object)
        -> Succession
    {
        guard !lifecycle.isObjectGone else { return .continues }
        if known.isBeingDeleted, !pod.isBeingDeleted {
            revived[pod.uid] = pod
            return .removesFirst
        }
        let isFinal: Bool = PodLifecycle.isFinal(CoreV1.Pod(pod).status.phase)
        return lifecycle.wasOver && !isFinal ? .startsOver : .continues
    }

    /// The store has deleted the pod with this key.
    public mutating func deleted(key: Bytes) { revived = revived.filter { $0.value.key != key } }

    /// The pod to take up again, now that nothing is left of its previous life.
    public mutating func takeRevived(_ uid: String) -> Object? { revived.removeValue(forKey: uid) }
}
