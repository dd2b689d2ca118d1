import AgentCore
import Basics
import Objects
import Resources
import Views

/// What the agent counts about its own work, under the names of the kubelet's metrics.
final class AgentMetrics: MetricSource {
    private struct PodCounts {
        /// Nil once the pod has started, and for a pod that an earlier agent started.
        var firstSeen: MonotonicTime?
        var started: Set<String> = []
        /// By the series' labels.
        var probes: [String: UInt64] = [:]
    }

    private static let slow: [Double] = [
        0.05, 0.1, 0.25, 0.5, 1, 2, 3, 5, 10, 20, 30, 60, 120, 300, 600, 1_800, 3_600,
    ]

    let volumeSetup = Histogram(AgentMetrics.slow)
    let failedVolumeSetup = Histogram(AgentMetrics.slow)
    let sandboxStart = Histogram(AgentMetrics.slow)
    let containerStart = Histogram(AgentMetrics.slow)
    private let podStart = Histogram(AgentMetrics.slow)
    /// By uid.
    private let pods: Locked<[String: PodCounts]> = Locked([:])
    /// By the series' labels.
    private let terminations: Locked<[String: UInt64]> = Locked([:])
    /// By signal.
    private let evictions: Locked<[String: UInt64]> = Locked([:])

    func evicted(for signal: String) { evictions.withLock { $0[signal, default: 0] += 1 } }

    func ended(_ container: RuntimeContainer, _ spec: ContainerDescription) {
        guard case .exited(let code, _) = container.state else { return }
        let type: String = spec.isInit ? "init_" : spec.isEphemeral ? "ephemeral_" : ""
        let plain: String = code == 0 ? "Completed" : "Error"
        let reason: String = container.reason == "OOMKilled" ? container.reason : plain
        let labels: String =
            "container_type=\"\(type)container\",exit_code=\"\(code)\",reason=\"\(reason)\""
        terminations.withLock { $0[labels, default: 0] += 1 }
    }

    func admitted(_ uid: String, isNew: Bool) {
        pods.withLock { $0[uid] = PodCounts(firstSeen: isNew ? .now() : nil) }
    }

    func forget(_ uid: String) { pods.withLock { $0[uid] = nil } }

    /// A pod has started when each of its main containers has.
    func started(_ container: String, of pod: Object) {
        let names: [String] = CoreV1.Pod(pod).spec.containers.map(\.name)
        pods.withLock { pods in
            guard let since = pods[pod.uid]?.firstSeen else { return }
            pods[pod.uid]?.started.insert(container)
            guard pods[pod.uid]?.started.isSuperset(of: names) == true else { return }
            pods[pod.uid]?.firstSeen = nil
            podStart.observe(from: since, to: .now())
        }
    }

    /// The names in the labels are DNS names, which need no escaping.
    func probed(_ container: String, of pod: Object, _ kind: Probe.Kind, result: String) {
        let labels: String =
            "container=\"\(container)\",namespace=\"\(pod.namespace)\",pod=\"\(pod.name)\","
            + "pod_uid=\"\(pod.uid)\",probe_type=\"\(kind.rawValue)\",result=\"\(result)\""
        pods.withLock { $0[pod.uid]?.probes[labels, default: 0] += 1 }
    }

    /// The text of `/metrics/probes`.
    var probeText: String {
        var text = MetricsText()
        let series: [(key: String, value: UInt64)] = pods.withLock { $0.values.flatMap(\.probes) }
        for (labels, count) in series.sorted(by: { $0.key < $1.key }) {
            text.sample(
                "prober_probe_total", .counter, "Probes by their result.", labels: labels,
                value: "\(count)")
        }
        return text.text
    }

    func write(to text: inout MetricsText) {
        text.sample(
            "kubernetes_build_info", .gauge, "Always 1.",
            labels: "git_version=\"\(MartletVersion.gitVersion)\"", value: "1")
        for (labels, count) in terminations.withLock({ $0 }).sorted(by: { $0.key < $1.key }) {
            text.sample(
                "kubelet_terminated_containers_total", .counter, "Containers that have ended.",
                labels: labels, value: "\(count)")
        }
        // Each series begins at 0, or `rate` would miss the first eviction.
        let evicted: [String: UInt64] = evictions.withLock { $0 }
        for signal in Eviction.signals {
            text.sample(
                "kubelet_evictions", .counter, "Pods that the node has evicted.",
                labels: "eviction_signal=\"\(signal)\"", value: "\(evicted[signal] ?? 0)")
        }
        text.histogram(
            "kubelet_pod_start_duration_seconds",
            "From the first sight of a pod until its containers have started.", podStart)
        for (operation, times) in [("create", sandboxStart), ("sync", containerStart)] {
            text.histogram(
                "kubelet_pod_worker_duration_seconds",
                "Starts of sandboxes (create) and of containers (sync).",
                labels: "operation_type=\"\(operation)\"", times)
        }
        for (status, times) in [("success", volumeSetup), ("fail-unknown", failedVolumeSetup)] {
            text.histogram(
                "storage_operation_duration_seconds", "Setting up all volumes of a pod.",
                labels: "operation_name=\"volume_mount\",status=\"\(status)\"", times)
        }
    }
}
