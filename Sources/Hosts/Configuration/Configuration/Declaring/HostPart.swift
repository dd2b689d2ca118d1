/// Something that a host may run or lack. A setting has an effect only on a host that has all the
/// parts that it needs.
package enum HostPart: Sendable {
    /// A replica of Martlet's own store, an external etcd in its place, and TLS towards that.
    case replica, etcd, etcdTLS
    /// A server that answers clients, and the schedule of its snapshots.
    case server, snapshots
    /// The compaction of old revisions, or the trash that follows it.
    case retention
    /// Any process of Kubernetes.
    case kubernetes
    /// The supervisor of a Kubernetes host, which writes the settings that the directory keeps.
    case supervisor
    /// The API server and its plugins, a node agent, and the network process.
    case controlPlane, node, network
    /// The programs of `--plugin`, which any server runs.
    case plugins
    case auditLog, dashboard, scheduler, proxy, ingress

    /// What a store without Kubernetes lacks.
    static let ofKubernetes: Set<HostPart> = [
        .kubernetes, .supervisor, .controlPlane, .node, .network,
    ]
}
