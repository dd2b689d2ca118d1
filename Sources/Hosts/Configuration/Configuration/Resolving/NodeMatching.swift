import HostFiles

/// Decides which of a cluster's nodes each entry of a kind file stands for. The entries have no
/// names, but a node's volumes go with its name.
package enum NodeMatching {
    package typealias Labels = [String: String]

    /// The name for each entry. With as many entries as nodes, they match by position, so that
    /// labels can be edited. Otherwise an entry keeps the node whose labels are most like its own,
    /// and among equal ones the last nodes go.
    package static func names(for entries: [Labels], among nodes: [(name: String, labels: Labels)])
        -> [String]
    {
        guard entries.count != nodes.count else { return nodes.map(\.name) }
        var pairs: [(distance: Int, shared: Int, entry: Int, node: Int)] = []
        for (entry, labels) in entries.enumerated() {
            for (index, node) in nodes.enumerated() {
                let shared: Int = labels.count { node.labels[$0.key] == $0.value }
                pairs.append((labels.count + node.labels.count - 2 * shared, shared, entry, index))
            }
        }
        // Equal labels come first, and then those with the most in common.
        pairs.sort {
            (min($0.distance, 1), -$0.shared, $0.distance, $0.entry, $0.node)
                < (min($1.distance, 1), -$1.shared, $1.distance, $1.entry, $1.node)
        }
        var matched: [String?] = entries.map { _ in nil }
        var taken: Set<Int> = []
        for pair in pairs where matched[pair.entry] == nil && !taken.contains(pair.node) {
            matched[pair.entry] = nodes[pair.node].name
            taken.insert(pair.node)
        }
        var unused = ClusterLayout.nodeNames(count: entries.count, keeping: nodes.map(\.name))
            .dropFirst(nodes.count)
        return matched.compactMap { $0 ?? unused.popFirst() }
    }
}

extension HostSpecification {
    /// Gives the entries of a kind file the names of the nodes that they stand for. Until then
    /// they are numbered by their position. It does nothing without a kind file.
    ///
    /// - Parameter labels: those that a kind file has last given the nodes.
    package mutating func matchKindNodes(
        among nodes: [String], labels: [String: NodeMatching.Labels]
    ) {
        guard var local, let entries: [String] = local.nodeNames else { return }
        let names: [String] = NodeMatching.names(
            for: entries.map { local.labels[$0] ?? [:] },
            among: nodes.map { ($0, labels[$0] ?? [:]) })
        let renamed = Dictionary(zip(entries, names)) { first, _ in first }
        local.nodeNames = names
        local.labels = Dictionary(local.labels.map { (renamed[$0] ?? $0, $1) }) { first, _ in first
        }
        func moved(_ mount: NodeMount) -> NodeMount {
            var mount: NodeMount = mount
            mount.node = renamed[mount.node] ?? mount.node
            return mount
        }
        local.mounts = local.mounts?.map(moved)
        self.local = local
        remembered.flags = remembered.flags.map { flag in
            if flag.name == "kind-mount", let mount = NodeMount(flag.value ?? "") {
                return GivenFlag(name: flag.name, value: moved(mount).description)
            }
            guard flag.name == "kind-label", var label = NodeLabel(flag.value ?? "") else {
                return flag
            }
            label.node = renamed[label.node] ?? label.node
            return GivenFlag(name: flag.name, value: label.description)
        }
    }
}
