import Basics
package import Documents
import Kinds
package import NetworkFaults
package import Objects
import Views

/// What running programs have seen, beyond what the objects of a view say.
package struct Observations: Sendable {
    /// By UID. Nothing is known of a pod that is not here.
    package var pods: [String: PodObservation] = [:]
    /// What the proxies fail or have closed. Nil where no request can be seen, as in a plan.
    package var routes: [NetworkFault]?
    /// The names that DNS servers keep being asked for in vain.
    package var lookups: [NetworkFault] = []
    /// By workload, the Services in its settings without which its pods have started and worked.
    package var dispensable: [ObjectID: Set<ObjectID>] = [:]
    /// By the UID of a pod, what has changed since its containers started.
    package var changedInputs: [String: [ChangedInput]] = [:]
    /// Those whose last run has not ended well.
    package var releases: [HelmRelease] = []

    package init() {}
}

/// Keys of a ConfigMap or Secret whose values differ from those with which a container started.
package struct ChangedInput: Sendable, Equatable {
    let source: ObjectID
    let keys: [String]
    /// Whether the node has put the new values into the container's files.
    let isRefreshed: Bool

    package init(_ source: ObjectID, keys: [String], isRefreshed: Bool) {
        (self.source, self.keys, self.isRefreshed) = (source, keys, isRefreshed)
    }
}

/// What Helm's newest record of a release says.
package struct HelmRelease: Sendable {
    let record: ObjectID
    let name: String
    let version: Int32
    let status: String
    let description: String
    /// The names of the Jobs among its hooks that have failed.
    let failedJobs: [String]

    /// - Parameter contents: the decoded record, or null if it cannot be read.
    package init(record: ObjectID, name: String, version: Int32, status: String, contents: JSON) {
        (self.record, self.name, self.version, self.status) = (record, name, version, status)
        description = contents.path("info", "description")?.stringValue ?? ""
        failedJobs = (contents["hooks"]?.elements ?? [])
            .filter { $0["kind"] == "Job" && $0.path("last_run", "phase") == "Failed" }
            .compactMap { $0["name"]?.stringValue }
    }
}

/// What a node's agent sees of one pod when it is asked.
package struct PodObservation: Sendable {
    struct Listener: Hashable, CustomStringConvertible {
        let address: IPAddress
        let port: Int64
        let transport: String

        var description: String {
            (address.isIPv6 ? "[\(address)]" : "\(address)") + ":\(port)"
                + (transport == "TCP" ? "" : "/\(transport)")
        }
    }

    /// The outgoing TCP connections since they began to fail.
    struct FailingConnections {
        let seconds: Int64
        let attempts: Int64
        let failures: Int64
        /// The pod's present connections in both directions.
        let established: Int64
        let unanswered: [(address: IPAddress, port: Int64)]

        init(_ json: JSON) {
            func count(_ key: String) -> Int64 { min(max(json[key]?.intValue ?? 0, 0), 1 << 30) }
            (seconds, attempts) = (count("seconds"), count("attempts"))
            (failures, established) = (count("failures"), count("established"))
            unanswered = (json["unanswered"]?.elements ?? []).prefix(8).compactMap { entry in
                guard let address = entry["address"]?.stringValue.flatMap({ IPAddress($0) }),
                    let port = entry["port"]?.intValue
                else { return nil }
                return (address, port)
            }
        }
    }

    /// Nil unless they keep failing.
    let connections: FailingConnections?
    /// Nil if the agent cannot see the pod's sockets.
    let listeners: [Listener]?
    /// Those that the pod waits for although the node has them.
    let presentImages: [String]
    /// The running containers whose image's name now stands for other contents on the node.
    let outdatedContainers: [String]

    /// Reads an agent's answer. See docs/internals/agent.md.
    package init(_ json: JSON) {
        listeners = json["listeners"]?.arrayValue?.compactMap { entry in
            guard let address = entry["address"]?.stringValue.flatMap({ IPAddress($0) }),
                let port = entry["port"]?.intValue, let transport = entry["protocol"]?.stringValue
            else { return nil }
            return Listener(address: address, port: port, transport: transport)
        }
        connections = json["connections"].map { FailingConnections($0) }
        presentImages = (json["presentImages"]?.elements ?? []).compactMap(\.stringValue)
        outdatedContainers = (json["outdatedContainers"]?.elements ?? []).compactMap(\.stringValue)
    }
}

extension DiagnosisView {
    private static let replicasObservedMax: Int = 3

    /// The namespaces of the Services that do not answer some pod, and whose pods are not loaded.
    package var unloadedCallees: [String] {
        let silent = observations.pods.values.flatMap { $0.connections?.unanswered ?? [] }
        guard !silent.isEmpty else { return [] }
        let owners = Lookups(self).addressOwners
        return Set(silent.compactMap { owners[$0.address]?.namespace })
            .filter { !isLoaded(.pod, in: $0) }.sorted()
    }

    /// The pods on these nodes whose sockets a rule would read: those that are not ready, and
    /// those behind a Service. A few stand for all replicas with the same labels and readiness.
    package func podsToObserve(on nodes: Set<String>) -> [Object] {
        var counts: [[JSON?]: Int] = [:]
        var ready = LabelIndex<Object>()
        var result: [Object] = []
        for object in all(.pod) where !object.isBeingDeleted {
            let pod = CoreV1.Pod(object)
            guard nodes.contains(pod.spec.nodeName),
                pod.status.phase == "Running" || pod.status.phase == "Pending"
            else { continue }
            let isReady = object.condition("Ready", is: "True") != nil
            let owner = object.controllerOwner?.uid ?? object.uid
            let traits: [JSON?] = [.string(owner), object.metadata["labels"], .bool(isReady)]
            counts[traits, default: 0] += 1
            guard counts[traits, default: 0] <= Self.replicasObservedMax else { continue }
            if isReady {
                ready.add(object, object.json, in: object.namespace)
            } else {
                result.append(object)
            }
        }
        var seen: Set<String> = []
        for service in atHand(.service) {
            let labels = CoreV1.Service(service).spec.selector
            guard !labels.isEmpty else { continue }
            for pod in ready.select(LabelSelector(equalTo: labels), in: service.namespace)
            where seen.insert(pod.uid).inserted {
                result.append(pod)
            }
        }
        return result
    }
}
