import Basics
import Kinds
import NetworkFaults
import Objects
import Views

extension Examination {
    /// The policies and the state of the kernel that hosts say they cannot keep.
    func checkNetworkFaults() {
        let next: String =
            "remove the cause; the host's network.log or the agent's log has the details"
        var policies: [ObjectID: [(node: String, cause: String)]] = [:]
        for node in living(.node) {
            for area: NetworkFault.Area in [.policies, .host] {
                let list = FaultList(area, on: CoreV1.Node(node))
                var causes: [String] = []
                for fault in list.faults {
                    if area == .policies, let subject = fault.subjects.first {
                        let id = ObjectID(.networkPolicy, subject.namespace, subject.name)
                        policies[id, default: []].append((node.name, fault.message))
                    } else {
                        causes.append(fault.message)
                    }
                }
                if list.omitted > 0 { causes.append("\(list.omitted) more than it can list") }
                let predicate: String =
                    area == .host ? "has a failing network" : "does not enforce NetworkPolicies"
                for cause in causes {
                    report(
                        Finding(
                            area.rawValue, ObjectID(node), predicate, detail: cause,
                            evidence: [cause], next: next, fault: .cluster))
                }
            }
        }
        for (id, reports) in policies.sorted(by: { $0.key.place < $1.key.place })
        where !view.lacks(id) {
            report(
                Finding(
                    NetworkFault.Area.policies.rawValue, id,
                    "is not enforced on \(Set(reports.map(\.node)).sorted().listed)",
                    evidence: Array(Set(reports.map(\.cause)).sorted().prefix(3)), next: next,
                    fault: .cluster))
        }
    }
}
