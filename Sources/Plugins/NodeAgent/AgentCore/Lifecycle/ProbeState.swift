public import Basics

/// The running count of one probe of one container: input are times and results, output is when
/// to run next and what it means. Pure.
public struct ProbeState: Sendable, Hashable {
    public let probe: Probe
    /// When the probe runs next; meaningless while one is in flight.
    public private(set) var due: MonotonicTime
    public private(set) var isInFlight = false
    private var successes: Int64 = 0
    private var failures: Int64 = 0
    /// Nil until one of the thresholds was reached.
    public private(set) var verdict: Bool?

    public init(_ probe: Probe, startedAt: MonotonicTime) {
        self.probe = probe
        due = startedAt.advanced(milliseconds: probe.initialDelaySeconds.secondsAsMilliseconds)
    }

    /// Whether the probe is to be run now; if so it counts as begun.
    public mutating func begin(now: MonotonicTime) -> Bool {
        guard !isInFlight, now >= due else { return false }
        isInFlight = true
        due = now.advanced(milliseconds: probe.periodSeconds.secondsAsMilliseconds)
        return true
    }

    /// Counts a result; answers whether the verdict is new or, for a failure, renewed.
    public mutating func finish(succeeded: Bool, now: MonotonicTime) -> Bool {
        isInFlight = false
        if due < now { due = now }
        if succeeded {
            failures = 0
            successes += 1
            guard successes >= probe.successThreshold, verdict != true else { return false }
            verdict = true
            return true
        }
        successes = 0
        failures += 1
        guard failures >= probe.failureThreshold else { return false }
        // A liveness failure counts from zero after it made a restart.
        let isNew = verdict != false
        verdict = false
        return isNew
    }

    /// Ends a run that has no result.
    mutating func discard(now: MonotonicTime) {
        isInFlight = false
        if due <= now {
            due = now.advanced(milliseconds: probe.periodSeconds.secondsAsMilliseconds)
        }
    }

    /// Takes up a readiness that an earlier agent found.
    public mutating func assume() {
        verdict = true
    }
}
