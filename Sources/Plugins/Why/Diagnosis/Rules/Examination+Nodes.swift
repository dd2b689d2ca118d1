import Kinds
import Objects
import Views

extension Examination {
    /// Nodes that are not ready, or short of something.
    func checkNodes() {
        for node in living(.node) {
            let id = ObjectID(node)
            guard node.condition("Ready", is: "True") != nil else {
                // Its other conditions are as old as its last report.
                report(
                    Finding(
                        "NodeNotReady", id, "is not Ready",
                        evidence: node.conditions.filter { $0.type == "Ready" }.map(\.message),
                        next: "check that its host is up, and run `martlet status` there",
                        fault: .cluster))
                continue
            }
            for condition in node.conditions where condition.status == "True" {
                let isPressure = condition.type.hasSuffix("Pressure")
                guard isPressure || condition.type == "NetworkUnavailable" else { continue }
                let advice = isPressure ? "free some on its host" : "check its network plugin"
                let next: String =
                    condition.type == "VolumeTrashPressure"
                    ? "free space on its host, or run `martlet volume purge` if nobody needs the"
                        + " deleted volumes back"
                    : "see what it lacks with \(id.kubectl("describe")), and \(advice)"
                report(
                    Finding(
                        isPressure ? "NodePressure" : condition.type, id, "has \(condition.type)",
                        detail: condition.type, evidence: [condition.message],
                        next: next,
                        fault: .cluster))
            }
        }
    }

    /// The finding that the node is not ready, if there is one.
    func outage(ofNode name: String) -> Handle? {
        firstFinding(about: ObjectID(.node, "", name)).flatMap {
            found[$0].reason == "NodeNotReady" ? $0 : nil
        }
    }
}
