package import HostFiles

/// The settings that only a whole cluster on one machine has.
package struct LocalOptions: Codable, Sendable, Equatable {
    package var replicas: Int?
    package var nodes: Int?
    /// The nodes that the entries of a kind file stand for, in its order.
    package var nodeNames: [String]?
    /// One address for each replica, or none for loopback.
    package var hosts: [String] = []
    package var storePort: Int = ClusterShape().storePort
    package var apiPort: Int = ClusterShape().apiPort
    package var isStoreOnly: Bool = false
    /// Whether `--no-store-only` was given.
    package var endsStoreOnly: Bool = false
    package var isPlaintext: Bool = false
    /// Whether isolation is asked for. A directory that is isolated stays so.
    package var isIsolated: Bool = false
    package var published: [PublishedPort] = []
    /// By the node's name. It may name nodes that the cluster no longer has.
    package var labels: [String: [String: String]] = [:]
    /// Those of the last start. A start removes the ones that `labels` lacks.
    package var formerLabels: [String: [String: String]]?
    /// It may name nodes that the cluster no longer has.
    package var mounts: [NodeMount]?
    /// For a restore: a setting that was given and needs Kubernetes, which the source may lack.
    package var settingForKubernetes: String?
    /// Whether this start makes a Kubernetes cluster of a store that has never been one.
    package var gainsKubernetes: Bool?

    package init() {}
}
