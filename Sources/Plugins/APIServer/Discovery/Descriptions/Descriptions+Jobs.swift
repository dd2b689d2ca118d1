extension Descriptions {
    /// Jobs and CronJobs.
    static let jobs: String = """
        Job Runs pods until enough of them have succeeded.
        JobSpec The work of a Job and when it gives up.
        .template The pods to run, whose restartPolicy must be OnFailure or Never.
        .completions How many pods must succeed; if you set only parallelism, no new pod starts \
        after the first success.
        .parallelism How many pods may run at once, by default 1.
        .completionMode NonIndexed (default) counts any successes, and Indexed needs one for each \
        JOB_COMPLETION_INDEX below completions.
        .activeDeadlineSeconds The Job fails, and its pods are stopped, this long after \
        status.startTime.
        .backoffLimit How many failures are retried, by default 6, or all if backoffLimitPerIndex \
        is set.
        .backoffLimitPerIndex How many failures of one index are retried before that index is \
        given up.
        .maxFailedIndexes The Job stops and fails once more indexes than this have been given up.
        .podFailurePolicy Treats failed pods by their exit codes or conditions, and needs the \
        restartPolicy Never.
        .successPolicy Lets an Indexed Job succeed before all of its indexes have.
        .podReplacementPolicy TerminatingOrFailed replaces a deleted pod at once, and Failed, \
        which a podFailurePolicy implies, waits for its end.
        .selector Finds the Job's pods, and is generated unless manualSelector is true.
        .manualSelector If true, you choose the selector and must keep it from matching other pods.
        .ttlSecondsAfterFinished Deletes the Job this long after it ends.
        .suspend While true, the Job has no running pods.
        .managedBy With any value but kubernetes.io/job-controller, Martlet leaves the Job to that \
        controller.
        PodFailurePolicy
        .rules Up to 20 rules, of which the first match decides; without one, the failure counts \
        as usual.
        PodFailurePolicyRule
        .action FailJob or FailIndex gives up at once, Count uses up a retry, and Ignore retries \
        for free.
        .onExitCodes Matches by the exit codes of the pod's containers, and excludes \
        onPodConditions.
        .onPodConditions Matches a pod that has any of these conditions.
        PodFailurePolicyOnExitCodesRequirement
        .containerName The one container to look at, by default all of them.
        .operator In matches the listed codes, and NotIn all others except 0.
        .values Up to 255 exit codes, in increasing order.
        PodFailurePolicyOnPodConditionsPattern
        .type The condition to look for, such as DisruptionTarget.
        .status The status that it must have, by default True.
        SuccessPolicy
        .rules Up to 20 alternatives, any of which makes the Job succeed and stops its other pods.
        SuccessPolicyRule
        .succeededIndexes The indexes that must succeed, such as 0,3-5, or among which \
        succeededCount counts.
        .succeededCount How many indexes must succeed.
        JobStatus
        .conditions Whether the Job is suspended, about to end, complete or failed.
        .startTime When the Job began or was last resumed.
        .completionTime When the Job succeeded; a failed one has none.
        .active How many pods have neither ended nor begun to terminate.
        .ready How many of the active pods are ready.
        .terminating How many pods are being deleted and have yet to end.
        .succeeded How many pods, or indexes of an Indexed Job, have succeeded.
        .failed How many pods have failed, apart from those that podFailurePolicy ignores.
        .completedIndexes The indexes that have succeeded, such as 0,3-5.
        .failedIndexes The indexes that have been given up under backoffLimitPerIndex, such as \
        1,6-8.
        .uncountedTerminatedPods Where the controller notes ended pods on their way into the \
        counters, so that each counts once.
        JobCondition
        .type Suspended, Complete or Failed, or SuccessCriteriaMet or FailureTarget once the \
        outcome is decided.
        .lastProbeTime When the controller last wrote the condition.
        UncountedTerminatedPods
        .succeeded The UIDs of pods that have yet to be added to status.succeeded.
        .failed The UIDs of pods that have yet to be added to status.failed.
        CronJob Creates Jobs on a schedule.
        CronJobSpec When to create which Job.
        .schedule A cron expression, such as 0 3 * * *.
        .timeZone The IANA time zone of the schedule, by default UTC whatever the host's.
        .startingDeadlineSeconds A run that is later than this is skipped.
        .concurrencyPolicy If the last Job still runs: Allow (default), Forbid or Replace.
        .suspend While true, no Jobs are created, and those that run go on.
        .jobTemplate The Job to create.
        .successfulJobsHistoryLimit How many completed Jobs to keep, by default 3.
        .failedJobsHistoryLimit How many failed Jobs to keep, by default 1.
        JobTemplateSpec
        .metadata The labels and annotations that each Job gets.
        .spec What each Job runs.
        CronJobStatus
        .active The Jobs that have not finished yet.
        .lastScheduleTime The time for which the latest Job was due.
        .lastSuccessfulTime When one of the Jobs last succeeded.
        """
}
