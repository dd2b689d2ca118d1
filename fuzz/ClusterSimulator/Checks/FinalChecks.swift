import AgentCore
import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Sandbox
import ServiceProxy

/// What must hold once the faults have ended and the cluster is quiet.
extension ClusterSimulation {
    /// Nil if all is as it should be.
    func firstProblem() -> String? {
        for host in sandbox.hosts {
            if let problem: String = problem(on: host) { return "\(host.name): \(problem)" }
        }
        // Pods come first, because their trouble explains that of their owners.
        for kind in [.pod] + view.kinds.filter({ $0 != .pod }) {
            for object in view.all(kind) {
                if let problem: String = leftover(object) ?? problem(of: object) {
                    return "\(object.title): \(problem)"
                }
            }
        }
        return nil
    }

    private func problem(on host: SandboxHost) -> String? {
        guard let node: Object = view.object(.node, "", host.name), node.isReady else {
            return "not ready"
        }
        if let taints: JSON = node.spec["taints"], !taints.elements.isEmpty {
            return "has \(taints)"
        }
        let kept: [String] = Array(host.node.runtime.pods.keys) + host.node.disk.pods.keys
        for uid in kept.sorted() where view.object(uid: uid)?.nodeName != host.name {
            return "keeps the pod \(uid), which is not bound to it"
        }
        if let problem: String = leftoverHolding(on: host) { return problem }
        for service in view.all(.service) {
            let routes = host.network?.routes(namespace: service.namespace, name: service.name)?
                .routes
            let backends: Set<String> = Set(
                (routes ?? []).flatMap(\.backends).map(\.address.description))
            let serving: [String] = view.all(.pod, in: service.namespace).filter(Self.isProtected)
                .compactMap { $0.status["podIP"]?.stringValue }
            if backends != Set(serving) {
                return "\(service.title) leads to \(backends.sorted()), not \(serving.sorted())"
            }
        }
        return nil
    }

    private func leftover(_ object: Object) -> String? {
        if object.isBeingDeleted {
            // A volume waits for its claim, which is judged in its turn.
            if object.kind == .persistentVolume,
                let uid = object.spec.path("claimRef", "uid")?.stringValue,
                view.object(uid: uid)?.isBeingDeleted == true
            {
                return nil
            }
            let isInUse: Bool = view.all(.pod, in: object.namespace).contains {
                $0.names(claim: object.name)
            }
            return isInUse ? nil : "is still being deleted, with \(object.finalizers)"
        }
        if let owner = object.ownerReferences.first(where: { view.object(uid: $0.uid) == nil }) {
            return "its owner \(owner.kind) \(owner.name) is gone"
        }
        if object.kind.isNamespaced, view.object(.namespace, "", object.namespace) == nil {
            return "its namespace is gone"
        }
        return nil
    }

    private func problem(of object: Object) -> String? {
        let pods: [Object] = view.controlled(.pod, byUID: object.uid).filter(\.isActive)
        let wanted = Int(object.spec["replicas"]?.intValue ?? 0)
        var expected: KeyValuePairs<String, Int> = [:]
        switch object.kind {
        case .pod: return problem(ofPod: object)
        case .replicaSet, .replicationController, .statefulSet:
            guard pods.count == wanted else { return "has \(pods.count) of \(wanted) pods" }
            let ready: Int = pods.count(where: \.isReady)
            expected = ["replicas": wanted, "readyReplicas": ready, "availableReplicas": ready]
            if object.kind == .statefulSet, object.reported("updatedReplicas") != wanted {
                return "is not rolled out: \(object.status)"
            }
        case .deployment:
            let sets: [Object] = view.controlled(.replicaSet, byUID: object.uid)
            let all: Int = sets.reduce(0) { $0 + $1.reported("replicas") }
            guard all == wanted else { return "has \(all) of \(wanted) pods" }
            expected = ["replicas": wanted, "updatedReplicas": wanted, "availableReplicas": wanted]
        case .daemonSet:
            guard pods.map(\.nodeName).sorted() == sandbox.hosts.map(\.name).sorted() else {
                return "has pods on \(pods.map(\.nodeName))"
            }
            expected = ["numberAvailable": pods.count, "updatedNumberScheduled": pods.count]
        case .job:
            let isOver: Bool =
                object.condition("Complete") != nil || object.condition("Failed") != nil
            guard isOver, pods.isEmpty else { return "has not ended: \(object.status)" }
            expected = ["active": 0]
        case .cronJob: return object.status["active"]?[0].map { "still lists \($0)" }
        case .podDisruptionBudget:
            expected = [
                "currentHealthy": view.all(.pod, in: object.namespace).count(
                    where: Self.isProtected)
            ]
        case .resourceQuota:
            let used: Int = view.all(.pod, in: object.namespace).count { !$0.hasEnded }
            let shown: JSON? = object.status.path("used", "pods")
            return shown == .string("\(used)") ? nil : "shows \(shown ?? .null) of \(used) pods"
        case .persistentVolume:
            return object.phase == "Bound" || isSpare(object) ? nil : "is \(object.phase)"
        default: break
        }
        for (field, value) in expected where object.reported(field) != value {
            return "\(field) is \(object.reported(field)), not \(value)"
        }
        return nil
    }

    /// A rewind has restored the volume, but its claim is gone or has another one.
    private func isSpare(_ volume: Object) -> Bool {
        guard volume.phase == "Available", let holder: JSON = volume.spec["claimRef"],
            holder["uid"] == nil
        else { return false }
        let claim: Object? = view.object(
            .persistentVolumeClaim, holder["namespace"]?.stringValue ?? "",
            holder["name"]?.stringValue ?? "")
        return claim.map { $0.phase == "Bound" && $0.spec["volumeName"] != .string(volume.name) }
            ?? true
    }

    private func problem(ofPod pod: Object) -> String? {
        let host: SandboxHost? = sandbox.hosts.first { $0.name == pod.nodeName }
        let real: SimulatedRuntime.Pod? = host?.node.runtime.pods[pod.uid]
        if pod.hasEnded {
            if !pod.finalizers.isEmpty { return "has ended and keeps \(pod.finalizers)" }
            return real?.runs == true ? "is \(pod.phase) and runs" : nil
        }
        // Only a pod with a node protects its claim, and only a controller would make a new one.
        if let claim: String = memory.takenClaims[pod.uid], pod.controllerOwner == nil,
            view.object(.persistentVolumeClaim, pod.namespace, claim) == nil
        {
            let reason: String? = pod.condition("PodScheduled")?["message"]?.stringValue
            let waits: Bool = host == nil && reason?.contains("\"\(claim)\" not found") == true
            return waits ? nil : "does not wait for its deleted claim: \(pod.status)"
        }
        guard let real, let container = real.containers.last(where: { $0.state == .running }) else {
            let reason: JSON? = pod.status["containerStatuses"]?[0]?["state"]
            return "does not run: \(reason ?? pod.condition("PodScheduled") ?? .null)"
        }
        let shown: JSON? = pod.status["containerStatuses"]?[0]
        guard pod.phase == "Running", pod.status["podIP"]?.stringValue == real.sandbox.ip,
            shown?["containerID"]?.stringValue == "simulated://" + container.id,
            container.image == pod.spec["containers"]?[0]?["image"]?.stringValue,
            pod.isReady == (container.image != "unready:1")
        else { return "runs as \(container.id) at \(real.sandbox.ip), but shows \(pod.status)" }
        return nil
    }
}
