import Basics
import Documents
import Objects
import Views

enum JobKeys {
    /// Keeps a pod until its Job has counted it.
    static let finalizer: String = "batch.kubernetes.io/job-tracking"
    static let index: String = "batch.kubernetes.io/job-completion-index"
    static let failures: String = "batch.kubernetes.io/job-index-failure-count"
    static let ignoredFailures: String = "batch.kubernetes.io/job-index-ignored-failure-count"
    static let scheduledTime: String = "batch.kubernetes.io/cronjob-scheduled-timestamp"
}

extension Object {
    /// The `Complete` or `Failed` condition of a finished Job.
    var jobResult: BatchV1.JobCondition? { jobCondition(["Complete", "Failed"]) }

    func jobCondition(_ types: [String]) -> BatchV1.JobCondition? {
        BatchV1.Job(self).status.conditions.first { types.contains($0.type) && $0.status == "True" }
    }

    var jobIsManagedElsewhere: Bool {
        BatchV1.Job(self).spec.managedBy.map { $0 != "kubernetes.io/job-controller" } ?? false
    }

    var podIsTracked: Bool { finalizers.contains(JobKeys.finalizer) }

    var untracked: Object {
        var pod: Object = self
        pod.finalizers.removeAll { $0 == JobKeys.finalizer }
        return pod
    }

    var podContainerStatuses: [CoreV1.ContainerStatus] {
        let status: CoreV1.PodStatus = CoreV1.Pod(self).status
        return status.containerStatuses + status.initContainerStatuses
    }

    /// When the last container exited, or the closest known time before that.
    var podFinishTime: WallTime {
        let exits: [WallTime] = podContainerStatuses.compactMap { $0.state.terminated.finishedAt }
        let ready = CoreV1.Pod(self).status.conditions.first { $0.type == "Ready" }
        let unready: WallTime? = podIsReady ? nil : ready?.lastTransitionTime
        let grace: Int64 = max(0, deletionGracePeriodSeconds ?? 0)
        return exits.max() ?? unready ?? deletionTimestamp?.adding(seconds: -grace)
            ?? creationTimestamp ?? WallTime(seconds: 0)
    }

    /// A count in an annotation, which users can edit.
    func annotatedCount(_ key: String) -> Int64? {
        annotation(key).flatMap { UInt32($0) }.map { Int64($0) }
    }
}

extension BatchV1.JobSpec {
    var isIndexed: Bool { completionMode == "Indexed" }

    /// Whether a terminating pod keeps its place until it has ended.
    var waitsForTermination: Bool { podReplacementPolicy == "Failed" }

    func index(of pod: Object) -> Int64? {
        guard isIndexed, let index = pod.annotatedCount(JobKeys.index), index < completions ?? 0
        else { return nil }
        return index
    }
}
