/// Settings of the Kubernetes components. A supervisor passes them to every process it starts.
package struct KubernetesOptions: Codable, Sendable, Equatable {
    /// A part of the cluster that `--disable` turns off.
    package enum Component: String, Codable, Sendable, CaseIterable {
        case scheduler, controllers, proxy, dns, ingress, dashboard
        case networkPolicy = "network-policy"
        case loadBalancer = "load-balancer"
        case localStorage = "local-storage"
    }

    package var disabled: Set<Component> = []
    package var access: AccessOptions = AccessOptions()
    /// Programs built with MartletPlugin.
    package var pluginPaths: [String] = []
    /// Nil for the default; 0 keeps all history.
    package var historyRetentionSeconds: UInt64?
    /// Nil for the default; 0 removes a deleted volume's data at once.
    package var volumeTrashSeconds: UInt64?
    /// Nil for the default.
    package var idleTunnels: Int?
    package var schedulerFile: String?
    package var schedulerMetricsPort: Int?
    package var proxyMetricsPort: Int?
    package var logsIngressRequests: Bool = false
    package var log: LogOptions = LogOptions()
    /// The node settings, each `NAME=VALUE`.
    package var kubeletArguments: [String] = []
    package var network: NetworkOptions = NetworkOptions()

    package init() {}

    /// The same, but also without the components that this agent's servers have turned off.
    package func inheriting(from host: HostSettings?) -> KubernetesOptions {
        var options: KubernetesOptions = self
        options.disabled.formUnion((host?.disabled ?? []).compactMap(Component.init(rawValue:)))
        return options
    }

    package func isEnabled(_ component: Component) -> Bool { !disabled.contains(component) }
}
