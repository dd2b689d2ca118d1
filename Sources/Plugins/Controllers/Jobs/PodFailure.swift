import Objects
import Views

/// A failed pod and what its Job's `podFailurePolicy` does about it.
struct PodFailure {
    let pod: Object
    private(set) var action: String = "Count"
    private(set) var message: String = ""

    init(_ pod: Object, policy: BatchV1.PodFailurePolicy) {
        self.pod = pod
        for (position, rule) in policy.rules.enumerated() {
            guard let cause: String = Self.match(rule, pod) else { continue }
            action = rule.action
            message = "Pod \(pod.name) matches \(action) rule \(position): \(cause)"
            return
        }
    }

    var isIgnored: Bool { action == "Ignore" }

    /// Counted failures of the pod's index, including this one.
    var counted: Int64 { (pod.annotatedCount(JobKeys.failures) ?? 0) + (isIgnored ? 0 : 1) }
    var ignored: Int64 { (pod.annotatedCount(JobKeys.ignoredFailures) ?? 0) + (isIgnored ? 1 : 0) }

    private static func match(_ rule: BatchV1.PodFailurePolicyRule, _ pod: Object) -> String? {
        if let codes = rule.onExitCodes.ifPresent {
            for container in pod.podContainerStatuses
            where codes.containerName == nil || codes.containerName == container.name {
                let code: Int64 = container.state.terminated.exitCode
                if code != 0, codes.values.contains(code) == (codes.operator == "In") {
                    return "container \(container.name) exited with code \(code)"
                }
            }
        }
        let conditions: [CoreV1.PodCondition] = CoreV1.Pod(pod).status.conditions
        for pattern in rule.onPodConditions
        where conditions.contains(where: { $0.type == pattern.type && $0.status == pattern.status })
        {
            return "condition \(pattern.type) is \(pattern.status)"
        }
        return nil
    }
}
