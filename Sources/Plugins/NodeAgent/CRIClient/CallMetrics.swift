public import Basics

/// The calls to a runtime, under the names of the kubelet's metrics.
public final class CallMetrics: MetricSource {
    private struct Operation {
        let times = Histogram(Histogram.doubling(from: 0.005, count: 14))
        let failures = Counter()
    }

    /// By method.
    private let operations: Locked<[String: Operation]> = Locked([:])

    func record(_ method: String, since start: MonotonicTime, hasFailed: Bool) {
        let operation: Operation = operations.withLock { all in
            if let known = all[method] { return known }
            let fresh = Operation()
            all[method] = fresh
            return fresh
        }
        operation.times.observe(from: start, to: .now())
        if hasFailed { operation.failures.add() }
    }

    public func write(to text: inout MetricsText) {
        let prefix: String = "kubelet_runtime_operations_"
        for (method, operation) in operations.withLock({ $0 }).sorted(by: { $0.key < $1.key }) {
            let labels: String = "operation_type=\"\(Self.operationType(method))\""
            text.sample(
                prefix + "total", .counter, "Calls to the container runtime.", labels: labels,
                value: "\(operation.times.cumulative.last ?? 0)")
            text.sample(
                prefix + "errors_total", .counter, "Calls that failed.", labels: labels,
                value: "\(operation.failures.value)")
            text.histogram(
                prefix + "duration_seconds", "How long the calls took.", labels: labels,
                operation.times)
        }
    }

    /// `RunPodSandbox` is `run_podsandbox`.
    private static func operationType(_ method: String) -> String {
        let words: String = method.map { $0.isUppercase ? "_" + $0.lowercased() : "\($0)" }.joined()
        return String(words.dropFirst()).replacing("pod_sandbox", with: "podsandbox")
    }
}
