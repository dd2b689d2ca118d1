import Basics
import Objects
import Reconciling

/// A Job's failures since its last success. It remembers pods that are deleted; a new leader
/// starts from those that still exist.
struct JobBackoff {
    /// Further failures do not lengthen the delay.
    private static let failuresMax: Int = 7

    /// When each pod finished, by its UID.
    private var failures: [String: WallTime] = [:]
    private var success = WallTime(seconds: 0)

    static func seconds(failures: Int64) -> Int64 {
        min(600, Int64(5) << min(failures, Int64(failuresMax)))
    }

    var isEmpty: Bool { failures.isEmpty }

    /// When the next pod may start.
    func end(_ steps: ClockSteps) -> WallTime {
        failures.values.map(steps.corrected).max()?.adding(
            seconds: Self.seconds(failures: Int64(failures.count)))
            ?? WallTime(seconds: 0)
    }

    /// `lost` are the pods that count as failed though they have not ended yet.
    mutating func note(_ pods: [Object], lost: [Object]) {
        // The pods that the Job stops itself have no finalizer and are no failures.
        let failed: [Object] = pods.filter {
            $0.podPhase == "Failed" && ($0.podIsTracked || !$0.isBeingDeleted)
        }
        for pod in failed + lost where failures[pod.uid] == nil {
            failures[pod.uid] = pod.podFinishTime
        }
        guard !failures.isEmpty else { return }
        for pod in pods where pod.podPhase == "Succeeded" {
            success = max(success, pod.podFinishTime)
        }
        let success: WallTime = success
        let latest: [(key: String, value: WallTime)] = failures.filter { $0.value > success }
            .sorted { ($0.value, $0.key) < ($1.value, $1.key) }.suffix(Self.failuresMax)
        failures = Dictionary(uniqueKeysWithValues: latest.map { ($0.key, $0.value) })
    }
}
