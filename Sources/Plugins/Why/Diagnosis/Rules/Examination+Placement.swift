import Documents
import Kinds
import Objects
import PodRules
import Views

/// Why the nodes do not suit a pod, in the terms of its spec.
extension Examination {
    private static let placementLinesMax: Int = 3

    /// It replaces the scheduler's message if it accounts for every node.
    func explainPlacement(of pod: Pod, in handle: Handle) {
        let volumes: [String] = unboundClaims(of: pod).compactMap { view[$0] }.flatMap(
            nearestVolume)
        let message: String = pod.object.condition("PodScheduled", is: "False")?.message ?? ""
        let requests: ResourceList = PodResources(pod.spec).total(.requests)
        var groups: [String: [Object]] = [:]
        var (rest, smallCount): ([Object], Int) = ([], 0)
        for node in view.all(.node) {
            if let predicate = misfit(of: node, for: pod.spec) {
                groups[predicate, default: []].append(node)
            } else if let predicate = shortage(of: node, for: requests) {
                groups[predicate, default: []].append(node)
                smallCount += 1
            } else {
                rest.append(node)
            }
        }
        if !rest.isEmpty,
            let predicate = crowding(of: rest.count + smallCount, in: message, pod.spec, requests)
        {
            (groups[predicate], rest) = (rest, [])
        }
        let lines: [String] = groups.map { predicate, nodes -> String in
            let subject: String =
                nodes.count > 1 ? "each of \(nodes.count) nodes" : ObjectID(nodes[0]).description
            return "\(subject) \(predicate)"
        }.sorted()
        let isComplete: Bool = rest.isEmpty && (1...Self.placementLinesMax).contains(lines.count)
        explain(
            handle, by: volumes + lines.prefix(Self.placementLinesMax),
            insteadOf: isComplete ? message : nil)
    }

    /// At most one line, about the node whose labels come nearest.
    func nearestNode(to spec: CoreV1.PodSpec) -> [String] {
        let all = lookups.nodeLabels.compactMap { node in
            labelMisfit(of: node.labels, for: spec).map { (name: node.name, misfit: $0) }
        }
        let best = all.max { $0.misfit.closeness < $1.misfit.closeness }
        return best.map { ["node/\($0.name) \($0.misfit.predicate)"] } ?? []
    }

    /// What rules the node out, whatever else runs on it.
    private func misfit(of object: Object, for spec: CoreV1.PodSpec) -> String? {
        let node = CoreV1.Node(object)
        let tolerations: [JSON] = spec.tolerations.map(\.json)
        if !NodeAffinity(podSpec: spec.json).matches(name: object.name, labels: object.labels) {
            return labelMisfit(of: object.labels, for: spec)?.predicate
                ?? "does not match the pod's node affinity"
        }
        let cordon: JSON = ["key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"]
        if node.spec.unschedulable, !Toleration.isTolerated(cordon, by: tolerations) {
            return "is cordoned"
        }
        for taint in node.spec.taints
        where taint.effect != "PreferNoSchedule"
            && !Toleration.isTolerated(taint.json, by: tolerations)
        {
            func text(_ key: String, _ value: String, _ effect: String) -> String {
                key + (value.isEmpty ? "" : "=\(value)") + (effect.isEmpty ? "" : ":\(effect)")
            }
            let near = spec.tolerations.first { NearMiss.isSimilar($0.key, taint.key) }
            return "has the taint \(text(taint.key, taint.value, taint.effect)), "
                + (near.map { "but the pod tolerates \(text($0.key, $0.value, $0.effect))" }
                    ?? "which the pod does not tolerate")
        }
        let spread = spec.topologySpreadConstraints.first {
            $0.whenUnsatisfiable == "DoNotSchedule" && object.label($0.topologyKey) == nil
        }
        return spread.map { "lacks the label \($0.topologyKey), over which the pods must spread" }
    }

    private func shortage(of node: Object, for requests: ResourceList) -> String? {
        let room: ResourceList = quantities(CoreV1.Node(node).status.allocatable)
        for (name, wanted) in requests.sorted(by: { $0.key < $1.key })
        where !room.isEmpty && wanted > room[name] ?? Quantity.zero {
            return "has \(room[name]?.description ?? "no") \(name), but the pod requests \(wanted)"
        }
        return nil
    }

    /// The other pods of a node may be outside the view, so this relies on the scheduler having
    /// given one reason for exactly so many nodes.
    private func crowding(
        of count: Int, in message: String, _ spec: CoreV1.PodSpec, _ requests: ResourceList
    ) -> String? {
        func says(_ reason: String) -> Bool { message.contains(" \(count) \(reason)") }
        for (name, wanted) in requests.sorted(by: { $0.key < $1.key })
        where says("Insufficient \(name)") {
            return "has less \(name) left than the \(wanted) that the pod requests"
        }
        if says("node(s) didn't have free ports") {
            let ports = spec.allContainers.flatMap(\.ports).map(\.hostPort).filter { $0 != 0 }
            return "already has a pod with the hostPort \(ports.map { "\($0)" }.listed)"
        }
        let terms = spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution
        guard terms.count == 1, says("node(s) didn't match pod anti-affinity") else { return nil }
        return "shares its \(terms[0].topologyKey) with a pod that has "
            + "\(LabelSelector(stored: terms[0].labelSelector.json)), which podAntiAffinity forbids"
    }

    private func labelMisfit(of labels: [String: String], for spec: CoreV1.PodSpec)
        -> NearMiss.LabelMisfit?
    {
        if let misfit = NearMiss.misfit(of: labels, LabelSelector(equalTo: spec.nodeSelector)) {
            return misfit
        }
        let required = spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution
        let all = CoreV1.NodeSelector(required.json).nodeSelectorTerms.compactMap { term in
            let selector: JSON = ["matchExpressions": .array(term.matchExpressions.map(\.json))]
            return NearMiss.misfit(of: labels, LabelSelector(stored: selector))
        }
        return all.max { $0.closeness < $1.closeness }
    }
}
