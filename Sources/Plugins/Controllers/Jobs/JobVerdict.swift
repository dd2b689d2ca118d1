import Basics
import Objects
import Views

/// Decides whether a Job has failed or succeeded. Failure takes precedence.
enum JobVerdict {
    static let failure: String = "FailureTarget"
    static let success: String = "SuccessCriteriaMet"

    static func decide(_ ledger: JobLedger, active: [Object], isOverdue: Bool) -> Condition? {
        let spec: BatchV1.JobSpec = ledger.spec
        if let fatal: PodFailure = ledger.fatal { return failed("PodFailurePolicy", fatal.message) }
        let limit: Int64 = spec.backoffLimit ?? 6
        var restarts: Int64 = 0
        if spec.template.spec.restartPolicy == "OnFailure" {
            for container in active.flatMap(\.podContainerStatuses) {
                restarts = restarts.saturatingAdd(container.restartCount)
            }
        }
        if ledger.failed > limit || restarts >= max(1, limit) {
            return failed("BackoffLimitExceeded", "Pods failed more often than backoffLimit allows")
        }
        if isOverdue {
            return failed("DeadlineExceeded", "The job ran longer than activeDeadlineSeconds")
        }
        let lost: Int64 = ledger.failedIndexes.count
        let completions: Int64 = spec.completions ?? 1
        if let most: Int64 = spec.maxFailedIndexes, lost > most {
            return failed("MaxFailedIndexesExceeded", "More than \(most) indexes failed")
        }
        if lost > 0, lost.saturatingAdd(ledger.succeeded) >= completions {
            return failed("FailedIndexes", "\(lost) of \(completions) indexes failed")
        }
        if let rule: Int = spec.successPolicy.rules.firstIndex(where: { isMet($0, ledger) }) {
            return succeeded("SuccessPolicy", "Rule \(rule) of the success policy is met")
        }
        guard ledger.succeeded >= completions, active.isEmpty else { return nil }
        return succeeded("CompletionsReached", "The required number of pods succeeded")
    }

    private static func isMet(_ rule: BatchV1.SuccessPolicyRule, _ ledger: JobLedger) -> Bool {
        let done: CompletionIndexes = ledger.completedIndexes
        guard done.count > 0 else { return false }
        guard let text: String = rule.succeededIndexes else {
            return done.count >= rule.succeededCount ?? Int64.max
        }
        let required = CompletionIndexes(text, below: ledger.spec.completions ?? 0)
        let missing: Int64 = done.union(required).count - done.count
        let needed: Int64 = rule.succeededCount ?? required.count
        return required.count > 0 && required.count - missing >= needed
    }

    private static func failed(_ reason: String, _ message: String) -> Condition {
        Condition(type: failure, status: "True", reason: reason, message: message)
    }

    private static func succeeded(_ reason: String, _ message: String) -> Condition {
        Condition(type: success, status: "True", reason: reason, message: message)
    }
}
