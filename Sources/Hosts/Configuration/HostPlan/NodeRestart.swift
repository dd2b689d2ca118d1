package import Basics
package import HostFiles
import PluginParameters

/// Decides when a joined host's agent and network process start again, because the cluster has
/// changed what they run with.
package struct NodeRestart: Sendable {
    /// While servers disagree about `--disable`, each new registration could ask for a restart.
    private static let pauseMilliseconds: UInt64 = 300_000

    private var podNetwork: PodNetworkMode
    private var disabled: [String]
    private var notBefore: MonotonicTime?

    package init(running host: HostSettings) {
        (podNetwork, disabled) = (host.podNetwork, host.disabled)
    }

    /// The reason for a restart, once for each change.
    package mutating func reason(given host: HostSettings, now: MonotonicTime) -> String? {
        if host.podNetwork != podNetwork {
            defer { (podNetwork, disabled) = (host.podNetwork, host.disabled) }
            return "the pod network changes from \(podNetwork) to \(host.podNetwork)"
        }
        guard host.disabled != disabled, notBefore ?? now <= now else { return nil }
        (disabled, notBefore) = (host.disabled, now.advanced(milliseconds: Self.pauseMilliseconds))
        return disabled.isEmpty
            ? "the servers no longer have --disable"
            : "the servers now have --disable \(disabled.joined(separator: ","))"
    }
}
