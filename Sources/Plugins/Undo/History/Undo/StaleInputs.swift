import Basics
import Diagnosis
import Documents
import Kinds
package import Objects
package import Rewinding
import Views

/// Finds the pods that an undo leaves running with the old values, or in a back-off after them.
package struct StaleInputs: Sendable {
    /// A ConfigMap or Secret that is written.
    private struct Source: Sendable {
        let keys: Set<String>
        /// Pods from before this time have the values that return.
        let since: WallTime?
        /// It is missing now, so a pod that needs it has started while it was there.
        var isRestored: Bool = false
    }

    private var sources: [ObjectName: Source] = [:]
    /// These get a new UID, which no earlier token names.
    private var accounts: Set<ObjectName> = []

    package init(_ writes: [Outcome.Write], _ subjects: [Subject]) {
        var times: [ObjectName: WallTime] = [:]
        for subject in subjects { times[subject.name] = subject.editTime }
        for write in writes {
            let name = ObjectName(write.object)
            switch write {
            case .create where name.kind == .serviceAccount: accounts.insert(name)
            case .create(let new):
                add(name, from: nil, to: new, since: times[name])
                sources[name]?.isRestored = true
            case .update(let new, let old), .replace(let new, let old):
                add(name, from: old, to: new, since: times[name])
            case .delete(let old):
                add(name, from: old, to: nil, since: old.creationTimestamp)
            default: break
            }
        }
    }

    private mutating func add(
        _ name: ObjectName, from old: Object?, to new: Object?, since: WallTime?
    ) {
        guard name.kind == .secret || name.kind == .configMap else { return }
        let one = CoreV1.ConfigMap(old?.json ?? .null)
        let other = CoreV1.ConfigMap(new?.json ?? .null)
        var keys: Set<String> = []
        for (before, after) in [(one.data, other.data), (one.binaryData, other.binaryData)] {
            keys.formUnion(Set(before.keys).union(after.keys).filter { before[$0] != after[$0] })
        }
        if !keys.isEmpty { sources[name] = Source(keys: keys, since: since) }
    }

    /// Where such pods may be.
    package var namespaces: Set<String> {
        Set(sources.keys.map(\.namespace) + accounts.map(\.namespace))
    }

    /// What is wrong with the pod after the undo, as the rest of a sentence about it.
    package func problem(of pod: Object) -> String? {
        let starts: [WallTime] = CoreV1.Pod(pod).status.containerStatuses.compactMap {
            $0.state.running.startedAt
        }
        let failure = Self.lastFailure(in: CoreV1.Pod(pod).status)
        guard !pod.isBeingDeleted, let start = (starts + [failure].compactMap(\.self)).max() else {
            return nil
        }
        let spec = CoreV1.Pod(pod).spec
        let account = ObjectName(
            .serviceAccount, namespace: pod.namespace,
            name: spec.serviceAccountName.isEmpty ? "default" : spec.serviceAccountName)
        let projections = spec.volumes.flatMap(\.projected.sources)
        if accounts.contains(account),
            projections.contains(where: { $0.serviceAccountToken.exists })
        {
            return "keeps a token of the deleted \(account), which stays invalid"
        }
        for input in PodInput.all(of: CoreV1.Pod(pod).spec, in: pod.namespace) {
            var keys = input.keys
            if failure == nil, let mount = input.mount {
                // Variables and the files under a `subPath` are never refreshed; other files are.
                if mount.subPath.isEmpty, mount.subPathExpr.isEmpty { continue }
                if keys.isEmpty, !mount.subPath.isEmpty { keys = [mount.subPath] }
            }
            let place = ObjectName(
                input.source.kind, namespace: pod.namespace, name: input.source.name)
            guard let source: Source = sources[place], !source.isRestored || input.isOptional,
                keys.isEmpty || !source.keys.isDisjoint(with: keys),
                // A status gives its times in whole seconds.
                source.since.map({ start.adding(seconds: 1) > $0 }) ?? true
            else { continue }
            return failure == nil
                ? "keeps the values that it read from \(place) when it started"
                : "has failed with the values of \(place), and may wait minutes for its next try"
        }
        return nil
    }

    /// The latest end of a container that is to be restarted, or is not ready since its restart.
    private static func lastFailure(in status: CoreV1.PodStatus) -> WallTime? {
        guard status.phase != "Failed", status.phase != "Succeeded" else { return nil }
        return (status.initContainerStatuses + status.containerStatuses)
            .filter { !$0.ready && $0.state.terminated.ifPresent?.exitCode != 0 }
            .compactMap { $0.state.terminated.finishedAt ?? $0.lastState.terminated.finishedAt }
            .max()
    }
}
