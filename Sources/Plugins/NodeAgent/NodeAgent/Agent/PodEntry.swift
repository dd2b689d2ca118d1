import AgentCore
import Basics
import NIOCore
import Objects
import PodRules
import PodRuntime
import Resources

/// A pod of this node in the agent's loop.
struct PodEntry {
    /// As last seen in the store.
    var object: Object
    var lifecycle: PodLifecycle
    var isWriting = false
    /// Nothing runs any more: after the last status the object goes.
    var isLeaving = false
    var isForgetting = false
    var footprint: PodFootprint
    var timer: (due: MonotonicTime, task: Scheduled<Void>)?
    /// Set to abandon the image pulls that are under way.
    var arePullsObsolete: Watched<Bool> = Watched(false)

    var isStatic: Bool { StaticPod.isStatic(object) }
    /// The pod with the size that is in effect, which a pending resize has not changed.
    var sized: Object { lifecycle.actuated.applied(to: object) }
}
