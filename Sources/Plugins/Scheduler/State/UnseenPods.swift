package import Objects

/// Equal pods that the view lacks. They take room on their nodes, and attract or repel other pods,
/// but they never leave and cannot be preempted.
package struct UnseenPods: Sendable {
    private let pod: Object
    private let namespaceLabels: [String: String]
    private let nodes: [String]

    /// `pod` needs only the fields that `Footprint` reads. `nodes` has an entry for each pod.
    package init(like pod: Object, namespaceLabels: [String: String], on nodes: [String]) {
        self.pod = pod
        self.namespaceLabels = namespaceLabels
        self.nodes = nodes
    }

    func count(in cluster: inout ClusterState) {
        _ = cluster.updateNamespace(pod.namespace, labels: namespaceLabels)
        let footprint = Footprint(pod)
        for node in nodes { cluster.add(footprint, to: node) }
    }
}
