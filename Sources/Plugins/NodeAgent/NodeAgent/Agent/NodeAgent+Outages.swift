import AgentCore
import Basics
import Host
import Logging
import Objects
import PodRuntime
import Views

/// Running pods while no server answers, and after the store has been restored.
extension NodeAgent {
    /// A server that answers within this time keeps deleted pods from starting once more.
    private static let firstListMilliseconds: UInt64 = 5_000

    /// The reads for a pod's start, which do not depend on a server once they have succeeded.
    func access(for pod: Object) -> ObjectAccess {
        access.remembering(in: lastKnown, for: pod.uid)
    }

    /// Runs until the task is cancelled.
    func keepLastKnown() async {
        await withDiscardingTaskGroup { group in
            group.addTask {
                let pause: Duration = .milliseconds(Self.firstListMilliseconds)
                if (try? await Task.sleep(for: pause)) != nil { self.mailbox.post(.firstListDue) }
            }
            await lastKnown.run(on: runtime.host, log: configuration.log)
        }
    }

    /// Takes up the pods that an earlier agent saved, unless a server has listed the pods.
    func takeLastKnown(_ state: inout AgentState, _ group: inout DiscardingTaskGroup) async {
        guard !state.hasListed else { return }
        let pods: [Object] = lastKnown.pods.filter { state.uidOfKey[$0.key.readable] == nil }
        guard !pods.isEmpty else { return }
        configuration.log.warning("no server answers; continuing with the last known pods")
        for pod in pods {
            await take(pod, &state, &group)
            state.unconfirmed.insert(pod.uid)
        }
    }

    /// Takes a pod from the list or the watch. A listed pod counts whatever its revision is,
    /// because a restore turns revisions back.
    func takeWatched(
        _ pod: Object, _ state: inout AgentState, _ group: inout DiscardingTaskGroup
    ) async {
        let uid: String = pod.uid
        let isListed: Bool = state.unconfirmed.remove(uid) != nil
        if state.revived[uid] != nil || isListed && state.pods[uid]?.lifecycle.isObjectGone == true
        {
            state.revived[uid] = pod
            return
        }
        if isListed { state.pods[uid]?.object.revision = 0 }
        await take(pod, &state, &group)
    }

    /// Whether a restore has undone the pod's end or its deletion. A lifecycle never goes back, so
    /// the pod then gets a new one.
    func startOver(
        _ known: PodEntry, as pod: Object, _ state: inout AgentState,
        _ group: inout DiscardingTaskGroup
    ) async -> Bool {
        guard !known.lifecycle.isObjectGone else { return false }
        if known.object.isBeingDeleted, !pod.isBeingDeleted {
            state.revived[pod.uid] = pod
            remove(pod.uid, &state, &group)
            return true
        }
        guard known.lifecycle.wasOver, !PodLifecycle.isFinal(CoreV1.Pod(pod).status.phase) else {
            return false
        }
        forget(pod.uid, &state)
        await take(pod, &state, &group)
        return true
    }
}
