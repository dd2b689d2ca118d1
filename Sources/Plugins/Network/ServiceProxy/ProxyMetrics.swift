public import Basics

/// What the Service proxy measures, in kube-proxy's names.
public final class ProxyMetrics: MetricSource {
    private let syncs: Histogram = Histogram(Histogram.doubling(from: 0.001, count: 15))
    private let delays: Histogram = Histogram(Histogram.doubling(from: 0.001, count: 19))
    private let lastSync: Gauge = Gauge()

    public init() {}

    func synced(started: MonotonicTime, changed: MonotonicTime?) {
        let end: MonotonicTime = MonotonicTime.now()
        syncs.observe(from: started, to: end)
        if let changed { delays.observe(from: changed, to: end) }
        lastSync.set(Int(clamping: WallTime.now().seconds))
    }

    public func write(to text: inout MetricsText) {
        text.histogram(
            "kubeproxy_sync_proxy_rules_duration_seconds", "Time to update or check the rules.",
            syncs)
        text.histogram(
            "kubeproxy_network_programming_duration_seconds",
            "Time from receiving a change until the kernel has it.", delays)
        text.gauge(
            "kubeproxy_sync_proxy_rules_last_timestamp_seconds",
            "When the rules were last updated or checked, since 1970.", lastSync.value)
    }
}
