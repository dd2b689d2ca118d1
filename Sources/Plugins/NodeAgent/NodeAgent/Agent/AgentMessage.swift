import AgentCore
import Basics
import Objects
import PodRuntime

/// What the agent's loop reacts to.
enum AgentMessage: Sendable {
    typealias Input = @Sendable (inout PodLifecycle, MonotonicTime, WallTime) -> [PodAction]

    /// A pod of this node as the store has it.
    case pod(Object)
    case podGone(key: Bytes)
    /// A list is about to be requested. Nothing that was read before can be newer than it.
    case listing
    /// The time to wait for the first list is over.
    case firstListDue
    /// The first complete list of pods, by uid; also sent after the watch had to start anew.
    case listed(uids: Set<String>)
    /// All static pods. Sent before the first list and in each housekeeping interval.
    /// It is not complete while a manifest is unreadable or empty.
    case housekeeping(staticPods: [Object], isComplete: Bool)
    case runtime(RuntimeEvent)
    /// The answer to an action.
    case input(uid: String, Input)
    case wake(uid: String)
    /// A status was written, or, with a fresher object, could not be.
    case written(uid: String, Object)
    case writeFailed(uid: String)
    /// The object is no longer in the store.
    case removed(uid: String)
    /// The pod's directory is gone.
    case forgotten(uid: String)
    case stopPods(CheckedContinuation<Void, Never>)
    case cancelled
}
