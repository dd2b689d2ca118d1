public import Basics

/// What the scheduler measures, in kube-scheduler's names. No decision depends on it.
public final class SchedulerMetrics: MetricSource {
    enum Outcome: String, CaseIterable, Sendable {
        case scheduled, unschedulable, error
    }

    private static let bounds: [Double] = Histogram.doubling(from: 0.000125, count: 24)

    private let attempts: [Outcome: Histogram]
    private let algorithm: Histogram = Histogram(SchedulerMetrics.bounds)
    private let waits: Histogram = Histogram(SchedulerMetrics.bounds)
    let pending: Gauge = Gauge()

    public init() {
        var all: [Outcome: Histogram] = [:]
        for outcome in Outcome.allCases { all[outcome] = Histogram(SchedulerMetrics.bounds) }
        attempts = all
    }

    /// The scheduler has no clock of its own.
    func now() -> MonotonicTime { MonotonicTime.now() }

    func attempted(_ outcome: Outcome?, since start: MonotonicTime?) {
        guard let outcome, let start else { return }
        let end: MonotonicTime = now()
        attempts[outcome]?.observe(from: start, to: end)
        algorithm.observe(from: start, to: end)
    }

    func bound(waitingSince start: MonotonicTime?) {
        if let start { waits.observe(from: start, to: now()) }
    }

    public func write(to text: inout MetricsText) {
        for outcome in Outcome.allCases {
            guard let histogram: Histogram = attempts[outcome] else { continue }
            let labels: String = "result=\"\(outcome.rawValue)\""
            text.histogram(
                "scheduler_scheduling_attempt_duration_seconds",
                "Time to decide on one pod, by result.", labels: labels, histogram)
            text.sample(
                "scheduler_schedule_attempts_total", .counter, "Decisions on pods.",
                labels: labels, value: String(histogram.cumulative.last ?? 0))
        }
        text.histogram(
            "scheduler_scheduling_algorithm_duration_seconds", "Time to decide on one pod.",
            algorithm)
        text.histogram(
            "scheduler_pod_scheduling_sli_duration_seconds",
            "Time from queueing a pod until its binding is stored.", waits)
        text.gauge("scheduler_pending_pods", "Pods that wait for a node.", pending.value)
    }
}
