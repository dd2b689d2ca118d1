import Basics
import Documents
import Objects
import Views

/// Counts each finished pod of a Job exactly once.
///
/// A plan may be committed in part: admission can reject one of its writes, and an external etcd
/// takes it in pieces. A pod therefore loses its finalizer only after a stored status lists it,
/// under `uncountedTerminatedPods` or `completedIndexes`.
struct JobLedger {
    /// One of the two counters.
    struct Counter {
        private static let listedMax: Int = 500

        var counted: Int64
        /// UIDs in the stored `uncountedTerminatedPods`.
        var listed: Set<String>
        var found: [String] = []

        var total: Int64 { counted.saturatingAdd(Int64(listed.count + found.count)) }

        /// The counter and the list to store, given the pods that still have the finalizer.
        func stored(tracked: Set<String>) -> (count: Int64, uids: [String]) {
            let waiting: [String] = listed.intersection(tracked).sorted()
            let count: Int64 = counted.saturatingAdd(Int64(listed.count - waiting.count))
            let room: Int = max(0, Self.listedMax - waiting.count)
            return (min(count, Int64(Int32.max)), waiting + found.prefix(room))
        }
    }

    let spec: BatchV1.JobSpec
    private var successes: Counter
    private var failures: Counter
    private(set) var completedIndexes: CompletionIndexes
    private(set) var failedIndexes: CompletionIndexes
    /// The failure that each index has yet to retry. Its pod is kept until the replacement has
    /// taken over the index's failure counts.
    private(set) var retries: [Int64: PodFailure] = [:]
    /// A failure that matches a `FailJob` rule.
    private(set) var fatal: PodFailure?
    /// Terminating pods that are newly counted as failed.
    private(set) var lost: [Object] = []
    private let tracked: Set<String>
    /// Pods that have nothing to add to the stored status.
    private var releasable: [Object] = []

    var succeeded: Int64 { spec.isIndexed ? completedIndexes.count : successes.total }
    var failed: Int64 {
        failures.total.saturatingAdd(Int64(retries.values.count { !$0.isIgnored }))
    }

    /// `isDecided` says that the Job will start no more pods.
    init(_ job: BatchV1.Job, pods: [Object], isDecided: Bool) {
        let status: BatchV1.JobStatus = job.status
        let uncounted: BatchV1.UncountedTerminatedPods = status.uncountedTerminatedPods
        let end: Int64 = job.spec.completions ?? 0
        let stored = CompletionIndexes(status.completedIndexes, below: end)
        let candidates: [Object] = pods.filter(\.podIsTracked)
        spec = job.spec
        successes = Counter(counted: status.succeeded, listed: Set(uncounted.succeeded))
        failures = Counter(counted: status.failed, listed: Set(uncounted.failed))
        completedIndexes = stored
        failedIndexes = CompletionIndexes(status.failedIndexes ?? "", below: end)
        tracked = Set(candidates.map(\.uid))
        var found: [PodFailure] = []
        for pod in candidates where !pod.podIsActive {
            let index: Int64? = spec.index(of: pod)
            if successes.listed.contains(pod.uid) || failures.listed.contains(pod.uid) {
                releasable.append(pod)
            } else if spec.isIndexed, index == nil {
                releasable.append(pod)
            } else if pod.podPhase == "Succeeded" {
                addSuccess(pod, index: index, stored: stored)
            } else if pod.podHasEnded || !spec.waitsForTermination {
                found.append(PodFailure(pod, policy: spec.podFailurePolicy))
            }
        }
        lost = found.map(\.pod).filter(\.podIsTerminating)
        fatal = found.first { $0.action == "FailJob" }
        if let limit: Int64 = spec.backoffLimitPerIndex {
            // A pod that is stopped because of the verdict does not fail its index.
            let judged: [PodFailure] = found.filter { !isDecided || !$0.pod.isBeingDeleted }
            judgeIndexes(judged, pods: candidates, limit: limit)
            if isDecided { retries = [:] }
        }
        let held: Set<String> = Set(retries.values.map(\.pod.uid))
        for failure in found where !held.contains(failure.pod.uid) {
            if failure.isIgnored {
                releasable.append(failure.pod)
            } else {
                failures.found.append(failure.pod.uid)
            }
        }
    }

    private mutating func addSuccess(_ pod: Object, index: Int64?, stored: CompletionIndexes) {
        guard let index else { return successes.found.append(pod.uid) }
        if stored.contains(index) || failedIndexes.contains(index) {
            releasable.append(pod)
        } else {
            completedIndexes.insert(index)
        }
    }

    private mutating func judgeIndexes(_ found: [PodFailure], pods: [Object], limit: Int64) {
        var inherited: [Int64: Int64] = [:]
        for pod in pods {
            guard let index: Int64 = spec.index(of: pod) else { continue }
            let counted: Int64 = pod.annotatedCount(JobKeys.failures) ?? 0
            let ignored: Int64 = pod.annotatedCount(JobKeys.ignoredFailures) ?? 0
            inherited[index] = max(inherited[index] ?? 0, counted + ignored)
        }
        for failure in found {
            guard let index: Int64 = spec.index(of: failure.pod),
                !completedIndexes.contains(index), !failedIndexes.contains(index)
            else { continue }
            if failure.action == "FailIndex" || failure.counted > limit {
                failedIndexes.insert(index)
                retries[index] = nil
            } else if failure.counted + failure.ignored > inherited[index, default: 0] {
                retries[index] = failure
            }
        }
    }

    /// Removes finalizers and updates the counts. Returns whether every pod is then counted.
    func settle(_ status: inout BatchV1.JobStatus, _ work: inout WorkloadPlan) -> Bool {
        var remaining: Set<String> = tracked
        for pod in releasable {
            guard
                ClusterMutant.isOn(.jobPodCountedAgain) || work.update(pod, to: pod.untracked.json)
            else { break }
            remaining.remove(pod.uid)
        }
        var uncounted = BatchV1.UncountedTerminatedPods()
        (status.succeeded, uncounted.succeeded) = successes.stored(tracked: remaining)
        (status.failed, uncounted.failed) = failures.stored(tracked: remaining)
        status.uncountedTerminatedPods = uncounted
        if spec.isIndexed {
            status.succeeded = completedIndexes.count
            status.completedIndexes = completedIndexes.description
        }
        if spec.backoffLimitPerIndex != nil { status.failedIndexes = failedIndexes.description }
        return remaining.isEmpty
    }
}
