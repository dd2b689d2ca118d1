import Basics
import Documents
import Kinds
package import Objects

/// Finds the running pods that an undo leaves with what they read when they started.
package struct StaleInputs: Sendable {
    /// A ConfigMap or Secret that is written over.
    private struct Source: Sendable {
        let keys: Set<String>
        /// Pods from before this time have the values that return.
        let since: WallTime?
    }

    private var sources: [ObjectName: Source] = [:]
    /// These get a new UID, which no earlier token names.
    private var accounts: Set<ObjectName> = []

    package init(_ outcome: Outcome, _ subjects: [Subject]) {
        var times: [ObjectName: WallTime] = [:]
        for subject in subjects { times[subject.name] = subject.editTime }
        for write in outcome.writes {
            let name = ObjectName(write.object)
            switch write {
            case .create where name.kind == .serviceAccount: accounts.insert(name)
            case .update(let new, let old), .replace(let new, let old):
                guard name.kind == .secret || name.kind == .configMap else { continue }
                var keys: Set<String> = []
                for field in ["data", "binaryData"] {
                    let (one, other): (JSON?, JSON?) = (old.json[field], new.json[field])
                    let all: [String] = [one, other].flatMap { $0?.objectValue?.keys ?? [] }
                    keys.formUnion(all.filter { one?[$0] != other?[$0] })
                }
                if !keys.isEmpty { sources[name] = Source(keys: keys, since: times[name]) }
            default: break
            }
        }
    }

    /// Where such pods may be.
    package var namespaces: Set<String> {
        Set(sources.keys.map(\.namespace) + accounts.map(\.namespace))
    }

    /// What is wrong with the pod after the undo, as the rest of a sentence about it.
    package func problem(of pod: Object) -> String? {
        let starts: [WallTime] = (pod.status["containerStatuses"]?.elements ?? []).compactMap {
            $0.path("state", "running", "startedAt")?.stringValue.flatMap { WallTime(rfc3339: $0) }
        }
        guard !pod.isBeingDeleted, let start: WallTime = starts.max() else { return nil }
        let volumes: [JSON] = pod.spec["volumes"]?.elements ?? []
        let account = ObjectName(
            .serviceAccount, namespace: pod.namespace,
            name: pod.spec["serviceAccountName"]?.stringValue ?? "default")
        let projections: [JSON] = volumes.flatMap {
            $0.path("projected", "sources")?.elements ?? []
        }
        if accounts.contains(account),
            projections.contains(where: { $0["serviceAccountToken"] != nil })
        {
            return "keeps a token of the deleted \(account), which stays invalid"
        }
        for (kind, name, key) in Self.inputs(of: pod) {
            let place = ObjectName(kind, namespace: pod.namespace, name: name?.stringValue ?? "")
            guard let source: Source = sources[place],
                key?.stringValue.map(source.keys.contains) ?? true,
                // A status gives its times in whole seconds.
                source.since.map({ start.adding(seconds: 1) > $0 }) ?? true
            else { continue }
            return "keeps the values that it read from \(place) when it started"
        }
        return nil
    }

    /// The variables and the files under a `subPath`, neither of which is ever refreshed.
    private static func inputs(of pod: Object) -> [(kind: ResourceKind, name: JSON?, key: JSON?)] {
        var result: [(kind: ResourceKind, name: JSON?, key: JSON?)] = []
        let containers: [JSON] = ["initContainers", "containers"].flatMap {
            pod.spec[$0]?.elements ?? []
        }
        let kinds: [(ResourceKind, String)] = [(.configMap, "configMap"), (.secret, "secret")]
        for container in containers {
            for (kind, word) in kinds {
                for variable in container["env"]?.elements ?? [] {
                    let source: JSON? = variable.path("valueFrom", word + "KeyRef")
                    if let source { result.append((kind, source["name"], source["key"])) }
                }
                for source in container["envFrom"]?.elements ?? [] {
                    result.append((kind, source.path(word + "Ref", "name"), nil))
                }
                for mount in container["volumeMounts"]?.elements ?? [] where mount["subPath"] != nil
                {
                    let volume: JSON? = pod.spec["volumes"]?.elements.first {
                        $0["name"] == mount["name"]
                    }
                    guard let source: JSON = volume?[word] else { continue }
                    let key: JSON? = source["items"] == nil ? mount["subPath"] : nil
                    result.append((kind, source["name"] ?? source["secretName"], key))
                }
            }
        }
        return result
    }
}
