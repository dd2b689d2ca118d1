import Documents
import Kinds
package import Objects
import PodRules
import Views

/// Chooses the nodes for the new volumes of one namespace's claims.
package struct VolumePlacement: Sendable {
    private let nodes: [Object]
    private let pods: [Object]
    /// By the name of a claim: the node of its local volume.
    private var homes: [String: String] = [:]

    /// - Parameters:
    ///   - volumes: those that the namespace's claims are bound to now.
    ///   - pods: those that use the claims, or once did. Of a claim's pods, the first counts.
    package init(nodes: [Object], volumes: [Object], pods: [Object]) {
        (self.nodes, self.pods) = (nodes, pods)
        for volume in volumes {
            homes[CoreV1.PersistentVolume(volume).spec.claimRef.name] = NewVolume.node(of: volume)
        }
    }

    /// A claim stays on its node while that Node exists, or joins the other claims of its pod.
    /// Otherwise it goes where its pod may run: to `earlier`, or else to the node with the fewest
    /// of the namespace's volumes, since the members of a database often keep apart. Nil if no
    /// node suits.
    package mutating func place(_ claim: String, earlier: String?) -> Object? {
        let pod: Object? = pods.first { $0.claimNames.contains(claim) }
        let bound: [Object] = ([claim] + (pod?.claimNames ?? [])).compactMap { name in
            nodes.first { $0.name == homes[name] }
        }
        func rank(_ node: Object) -> (Int, String) {
            (node.name == earlier ? -1 : homes.values.count { $0 == node.name }, node.name)
        }
        let chosen: Object? =
            bound.first
            ?? nodes.filter { Self.suits($0, pod, isEarlier: $0.name == earlier) }
            .min { rank($0) < rank($1) }
        homes[claim] = chosen?.name
        return chosen
    }

    private static func suits(_ node: Object, _ pod: Object?, isEarlier: Bool) -> Bool {
        let spec: CoreV1.NodeSpec = CoreV1.Node(node).spec
        guard node.hasCondition("Ready"), !spec.unschedulable,
            node.annotation(NewVolume.folderKey) != nil
        else { return false }
        if pod == nil, isEarlier { return true }
        let tolerations: [JSON] = pod.map { CoreV1.Pod($0).spec.tolerations.map(\.json) } ?? []
        return NodeAffinity(podSpec: pod?.spec ?? [:]).matches(name: node.name, labels: node.labels)
            && spec.taints.allSatisfy {
                $0.effect == "PreferNoSchedule" || Toleration.isTolerated($0.json, by: tolerations)
            }
    }
}
