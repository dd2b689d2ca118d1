import Kinds
import NetworkFaults
import Objects
package import Views

/// The condition with which a Node names the stalled parts of its host, one in each line.
package enum StallCondition {
    package static let type: String = "ComponentStalled"

    /// Returns nil without a stall, because a healthy Node does not have the condition.
    package static func make(_ stalls: [String]) -> CoreV1.NodeCondition? {
        guard !stalls.isEmpty else { return nil }
        var condition = CoreV1.NodeCondition()
        (condition.type, condition.status, condition.reason) = (type, "True", "NoProgress")
        condition.message = stalls.joined(separator: "\n")
        return condition
    }
}

extension Examination {
    func checkStalls() {
        for node in living(.node) {
            guard let condition = CoreV1.Node(node).currentCondition(StallCondition.type),
                condition.status == "True"
            else { continue }
            for stall in condition.message.split(separator: "\n").prefix(10).map(String.init) {
                report(
                    Finding(
                        StallCondition.type, ObjectID(node), "has a stalled component",
                        detail: stall, evidence: [stall],
                        next: "if this lasts over a minute, check the host's disk, and run"
                            + " `martlet status` there",
                        fault: .cluster))
            }
        }
    }
}
