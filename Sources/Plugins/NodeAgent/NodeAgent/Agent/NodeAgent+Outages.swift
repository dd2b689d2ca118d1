import AgentCore
import Basics
import Host
import Logging
import Objects
import PodRuntime
import Views

/// Running pods while no server answers, and after the store has been restored.
extension NodeAgent {
    /// The reads for a pod's start, which do not depend on a server once they have succeeded.
    func access(for pod: Object) -> ObjectAccess {
        access.remembering(in: lastKnown, for: pod.uid)
    }

    /// Runs until the task is cancelled.
    func keepLastKnown() async {
        await withDiscardingTaskGroup { group in
            group.addTask {
                let pause: Duration = .milliseconds(PodRoster.firstListMilliseconds)
                if (try? await Task.sleep(for: pause)) != nil { self.mailbox.post(.firstListDue) }
            }
            await lastKnown.run(on: runtime.host, log: configuration.log)
        }
    }

    /// Takes up the pods that an earlier agent saved, unless a server has listed the pods.
    func takeLastKnown(_ state: inout AgentState, _ group: inout DiscardingTaskGroup) async {
        let saved: [Object] = lastKnown.pods.filter { state.uidOfKey[$0.key.readable] == nil }
        let pods: [Object] = state.roster.resume(saved)
        guard !pods.isEmpty else { return }
        configuration.log.warning("no server answers; continuing with the last known pods")
        for pod in pods { await take(pod, &state, &group) }
    }

    /// Takes a pod from the list or the watch.
    func takeWatched(
        _ pod: Object, _ state: inout AgentState, _ group: inout DiscardingTaskGroup
    ) async {
        switch state.roster.sight(pod, known: state.pods[pod.uid]?.lifecycle) {
        case .deferred: return
        case .listed: state.pods[pod.uid]?.object.revision = 0
        case .watched: break
        }
        await take(pod, &state, &group)
    }

    /// Whether a restore has undone the pod's end or its deletion, so that it gets a new lifecycle.
    func startOver(
        _ known: PodEntry, as pod: Object, _ state: inout AgentState,
        _ group: inout DiscardingTaskGroup
    ) async -> Bool {
        switch state.roster.succession(of: known.object, known.lifecycle, to: pod) {
        case .continues: return false
        case .removesFirst: remove(pod.uid, &state, &group)
        case .startsOver:
            forget(pod.uid, &state)
            await take(pod, &state, &group)
        }
        return true
    }
}
