import Basics
import Documents
import Kinds
import NetworkFaults
import Objects
package import Views

/// The Node conditions in which hosts report their probes. Each is true for a fault, and is also
/// the reason of its finding.
package enum MeasuredCondition: String, Sendable, CaseIterable {
    case podNetwork = "PodNetworkBlocked"
    case dns = "ClusterDNSUnreachable"
    case api = "APIServiceUnreachable"
    case clock = "ClockSkewed"

    /// The condition without its times. A problem has the form `WHAT; LIKELY CAUSE`.
    package func condition(problem: String?) -> CoreV1.NodeCondition {
        problem.map { condition("True", "ProbesFail", $0) }
            ?? condition("False", "NoLastingFailure", "the probes have found no lasting failure")
    }

    /// The condition of a host that cannot measure it.
    package func unknown(_ cause: String) -> CoreV1.NodeCondition {
        condition("Unknown", "NotMeasured", cause)
    }

    /// Nil unless the Node is Ready and its last report included this condition.
    package func current(in node: CoreV1.Node) -> CoreV1.NodeCondition? {
        node.currentCondition(rawValue)
    }

    private func condition(_ status: String, _ reason: String, _ message: String)
        -> CoreV1.NodeCondition
    {
        var condition = CoreV1.NodeCondition()
        condition.type = rawValue
        condition.status = status
        condition.reason = reason
        condition.message = message
        return condition
    }
}

extension Examination {
    /// What the hosts' network processes and probes have found.
    func checkMeasurements() {
        checkNetworkFaults()
        checkStalls()
        for node in living(.node) {
            for kind in MeasuredCondition.allCases {
                guard let condition = kind.current(in: CoreV1.Node(node)),
                    condition.status == "True"
                else { continue }
                let what = condition.message.prefix { $0 != ";" }
                let next =
                    kind == .clock
                    ? "synchronize the hosts' clocks, as with `timedatectl set-ntp true`"
                    : "run `martlet status` on the hosts named, to check their own firewalls"
                report(
                    Finding(
                        kind.rawValue, ObjectID(node), "reports that \(what)",
                        evidence: [String(condition.message.dropFirst(what.count + 2))], next: next,
                        fault: .cluster))
            }
        }
    }
}
