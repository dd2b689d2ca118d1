import Basics
import NIOCore
import Objects

/// A pod of this node in the agent's loop.
struct PodEntry {
    /// As last seen in the store.
    var object: Object
    var lifecycle: PodLifecycle
    var isWriting = false
    /// Nothing runs any more: after the last status the object goes.
    var isLeaving = false
    var isForgetting = false
    /// The pod as this agent first saw it.
    let original: Object
    let requests: [String: Int64]
    var timer: (due: MonotonicTime, task: Scheduled<Void>)?
    /// Set to abandon the image pulls that are under way.
    var arePullsObsolete: Watched<Bool> = Watched(false)
}
