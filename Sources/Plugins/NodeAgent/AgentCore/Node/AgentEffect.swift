package import Basics
import Documents
package import Objects
package import PodRules
import Views

/// What a shell is to do for `NodeCore`. It begins the effects in their order, and waits for none.
package enum AgentEffect: Sendable {
    /// These two only read what the shell has at hand. Their answers come before any other input,
    /// so that no event of the runtime is missed.
    case inspect(Object)
    case findLeftovers

    case readNode
    /// These two apply only if the stored pod still has this revision. `written` answers them.
    case writeStatus(Object)
    case deletePod(Object)
    /// Replaces an earlier time for the same timer.
    case setTimer(AgentTimer, MonotonicTime)
    case work(PodWork, PodSnapshot)
    case call(DriverRequest)
    case chore(Chore)
    /// Ends the pod's waits that are under way. Each is still answered.
    case interrupt(uid: String)
    /// Kills what runs in the sandbox, and ends the pod's use of its local claims.
    case stopSandbox(uid: String)
    /// Removes the sandbox and the pod's directory.
    case removeSandbox(uid: String)

    // These have no answer.

    /// Ends a lookup or a pull, if it is under way.
    case cancelImageWork(ticket: Int)
    /// Each token that the shell holds is to be renewed when it is next needed.
    case expireTokens
    /// The Node's pressure conditions that are true.
    case showPressures(Set<String>)
    /// Without a pod, it is about the node.
    case event(PodEvent, about: Object?)
    /// `isSaved` is whether the pod and its reads are to be kept for a start without a server.
    case admitted(Object, isNew: Bool, isSaved: Bool)
    /// The pod with its present status, which the store may not have yet.
    case show(Object)
    /// Syncs the records of these containers of a pod, for `SavedState.results`.
    case saveResults([RuntimeContainer], uid: String)
    /// A static pod's status has changed.
    case mirror(Object)
    /// The pod must not start again from the node's disk.
    case dropSaved(uid: String)
    case forget(Object)
    case volumesTimed(since: MonotonicTime, succeeded: Bool)
    case startTimed(since: MonotonicTime)
    /// An eviction has begun, for one of `Eviction.signals`.
    case evicted(signal: String)
    case log(warning: String)
    /// After `hostShuttingDown`: every pod has ended, and the store knows it.
    case shutdownDone
}

package enum AgentTimer: Sendable, Hashable {
    case firstList
    case shutdown
    case pulls
    case tokens
    case pod(uid: String)
    case status(uid: String)
    case holding(subject: String)
}

/// Work for one pod. A pod has one piece under way for its volumes and its sandbox, and for each
/// container one start or stop, one hook, and one probe of each kind.
package enum PodWork: Sendable {
    /// Follows the pod's claims to their volumes.
    case resolveVolumes
    /// Makes the pod's volume directory. Without `claims`, it only updates the API data in it.
    /// `images` has the ids for the image volumes that `imageMissing` has named.
    case layOutVolumes(claims: [String: ClaimedVolume]?, images: [String: String] = [:])
    /// Reads the pod's ResourceClaims.
    case readClaims
    case runSandbox
    case start(ContainerStart.Step, ContainerStart)
    /// This and `stopContainer` first save the snapshot's `stopCause`, for `SavedState.stops`.
    case runHook(ContainerDescription, id: String, hook: Hook, seconds: Int64)
    /// The container's exit answers it.
    case stopContainer(ContainerDescription, id: String, graceSeconds: Int64)
    case probe(ContainerDescription, id: String, kind: Probe.Kind, Probe)
    case resize(PodSize)
    /// Frees the pod's own volumes, and those of an evicted pod also its containers.
    case cleanUp(isEvicted: Bool)

    /// How long a shell waits for the reads of `resolveVolumes`, `readClaims` and `readNode`.
    package static let readDeadline: Duration = .seconds(30)
}

/// A pod at the moment at which work for it was asked for.
package struct PodSnapshot: Sendable {
    /// As last seen in the store.
    package let object: Object
    package let lifecycle: PodLifecycle
    /// Without root, containers reach all volumes without a mount.
    let usesAllVolumes: Bool

    package var uid: String { object.uid }

    /// The pod with the size that is in effect, which a pending resize has not changed.
    package var sized: Object { lifecycle.actuated.applied(to: object) }

    /// The sized pod with only the volumes that are set up: those that a container uses.
    package var withUsedVolumes: Object {
        var pod: Object = sized
        guard !usesAllVolumes else { return pod }
        let wanted: Set<String> = lifecycle.wantedVolumes
        var used = CoreV1.Pod(pod)
        used.spec.volumes.removeAll { !wanted.contains($0.name) }
        pod.json = used.json
        return pod
    }

    /// Nil unless the container with this id is being stopped for a restart.
    package func stopCause(of id: String) -> StopCause? {
        lifecycle.records.first { $0.runningID == id }?.stopCause
    }
}
