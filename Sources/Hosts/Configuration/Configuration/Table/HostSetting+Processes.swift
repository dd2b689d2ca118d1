import ClusterSettings
import HostFiles

extension HostSetting {
    /// The settings of the Kubernetes components, and of what they log and measure.
    static let ofProcesses: [HostSetting] =
        components + section(.configuration, configuration)
        + section(.history, retention.map { $0.needs(.retention) })
        + section(.monitoring, monitoring)

    private static let components: [HostSetting] = [
        HostSetting(
            "manifests", \.options.manifestFolder, .path.named("dir"),
            "Apply the manifests in this directory, and delete the objects that leave it."
        ).of(.servers).needs(.controlPlane),
        HostSetting(
            "disable", \.kubernetes.disabled, .list(disabled).named("names"),
            "Components to turn off, comma-separated: \(componentNames)."
        ).forgotten { if $0.member?.identity.role == .server { $0.member?.disabled = [] } },
        HostSetting(
            "idle-tunnels", \.kubernetes.idleTunnels,
            .integer(0...Int(UInt32.max)) { " is 0 to \(UInt32.max), not \($0)" }.named("count"),
            "Agents' tunnels that a server keeps open while they are idle; it asks for the others"
                + " when it needs them. (default: 128)"
        ).of(.sharedForServers).needs(.controlPlane),
    ]

    private static let configuration: [HostSetting] = [
        HostSetting(
            "config", .file,
            "YAML file whose keys are flags. Later starts read it again."),
        HostSetting(
            "log-level", \.kubernetes.log.level,
            .one(LogOptions.level(named:)) { " is info, warning or error, not \($0)" },
            "Least severe messages to log: info, warning or error."
        ).byDefault("info"),
        HostSetting(
            "log-format", \.kubernetes.log.isJSON,
            .one({ ["text": false, "console": false, "json": true][$0] }) {
                " is text or json, not \($0)"
            }, "Form of the logs: text or json."
        ).byDefault("text"),
        HostSetting(
            "plugin", \.kubernetes.pluginPaths, .paths,
            "Program built with MartletPlugin or MartletStore; repeatable."
        ).of(.sharedForServers).needs(.plugins),
        HostSetting(
            "kubelet-arg", \.kubernetes.kubeletArguments, .texts.named("name=value"),
            "A node setting, named as the kubelet's flag, such as max-pods=200. Repeatable."
        ).of(.sharedForNodes).needs(.node),
        HostSetting(
            "offline-start",
            FlagSyntax<String>.one({ ["safe", "all", "none"].contains($0) ? $0 : nil }) {
                " is safe, all or none, not \($0)"
            }.named("safe|all|none"),
            "Which pods start after a reboot while no server answers. By default safe: those whose"
                + " twin on another node could do no harm."
        ) { $0.kubernetes.kubeletArguments.append("offline-start=" + $1) }.of(.sharedForNodes)
            .needs(.node),
        HostSetting(
            "scheduler-config", \.kubernetes.schedulerFile, .file,
            "A KubeSchedulerConfiguration with profiles and extenders."
        ).of(.sharedForServers).needs(.controlPlane, .scheduler),
    ]

    private static let retention: [HostSetting] = [
        HostSetting(
            "history-retention", \.kubernetes.historyRetentionSeconds, retentionTime,
            "How long overwritten and deleted objects are kept, such as 90m or 7d; 0 keeps all."
                + " (default: 24h, or 0 with --store-only)"
        ).of(.sharedForServers),
        HostSetting(
            "volume-trash-retention", \.kubernetes.volumeTrashSeconds, retentionTime,
            "How long a node keeps the data of a deleted local volume for undo;"
                + " 0 removes it at once. (default: as --history-retention)"
        ).of(.sharedForNodes).needs(.kubernetes),
    ]

    private static let monitoring: [HostSetting] = [
        HostSetting(
            "scheduler-metrics-port", \.kubernetes.schedulerMetricsPort, metricsPort,
            "Serve the scheduler's metrics on 127.0.0.1."
        ).of(.sharedForServers).needs(.controlPlane, .scheduler),
        HostSetting(
            "proxy-metrics-port", \.kubernetes.proxyMetricsPort, metricsPort,
            "Serve the proxy's metrics on 127.0.0.1; 0 turns that off. By default 10249 on a joined"
                + " host."
        ).needs(.network),
        HostSetting(
            "ingress-access-log", \.kubernetes.logsIngressRequests, .toggle,
            "Log each request of the ingress in the network process's log."
        ).needs(.network, .ingress),
    ]

    private static var retentionTime: FlagSyntax<UInt64> {
        .one(Setting.seconds) { ": \"\($0)\" is not 0 or a duration such as 90m, 24h or 7d" }
            .named("duration")
    }

    private static var metricsPort: FlagSyntax<Int> {
        .integer(0...65_535) { ": \($0) is not a port from 1 to 65535, or 0 for none" }
            .named("port")
    }

    private static var componentNames: String {
        KubernetesOptions.Component.allCases.map(\.rawValue).joined(separator: ", ")
    }

    private static func disabled(_ texts: [String]) throws(FlagError)
        -> Set<KubernetesOptions.Component>
    {
        var components: Set<KubernetesOptions.Component> = []
        for name in texts.commaSeparated {
            guard let component = KubernetesOptions.Component(rawValue: name) else {
                throw FlagError(
                    "--disable: unknown component \"\(name)\"; choose from \(componentNames)")
            }
            components.insert(component)
        }
        return components
    }
}
