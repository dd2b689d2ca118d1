import Documents
import Identity
import Kinds
import Objects
import Pipeline
import Views

/// Keeps a node from attracting workloads, and their Secrets, by editing Node objects.
struct NodeRestriction: ValidatingAdmission {
    private static let selfAssignedLabels: Set<String> = [
        "kubernetes.io/hostname", "kubernetes.io/os", "kubernetes.io/arch",
        "beta.kubernetes.io/os", "beta.kubernetes.io/arch", "beta.kubernetes.io/instance-type",
        "topology.kubernetes.io/region", "topology.kubernetes.io/zone",
        "failure-domain.beta.kubernetes.io/region", "failure-domain.beta.kubernetes.io/zone",
    ]

    func handles(_ request: AdmissionRequest) -> Bool {
        request.kind == .node && request.user.nodeName != nil
    }

    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) throws(APIError) {
        guard request.user.nodeName == request.name, request.operation != .delete else {
            throw request.forbidden("a node may only create and update its own Node")
        }
        let new = CoreV1.Node(request.object)
        let old = CoreV1.Node(request.old?.json ?? .null)
        if new.metadata.json["labels"] != old.metadata.json["labels"] {
            let after: [String: String] = new.metadata.labels
            let before: [String: String] = old.metadata.labels
            for key in Set(after.keys).union(before.keys).sorted()
            where after[key] != before[key] && isReserved(key) {
                throw request.forbidden("a node may not change its label \(key)")
            }
        }
        // With an owner that is gone, a Node would be collected and could register afresh.
        if new.metadata.ownerReferences.map(\.json) != old.metadata.ownerReferences.map(\.json) {
            throw request.forbidden("a node may not change its owner references")
        }
        guard old.exists else { return }
        if new.spec.taints.map(\.json) != old.spec.taints.map(\.json) {
            throw request.forbidden("a node may not change its taints")
        }
        if old.spec.unschedulable, !new.spec.unschedulable {
            throw request.forbidden("a node may not uncordon itself")
        }
    }

    private func isReserved(_ label: String) -> Bool {
        guard let slash = label.firstIndex(of: "/"), !Self.selfAssignedLabels.contains(label) else {
            return false
        }
        let domain = ".\(label[..<slash])"
        if domain.hasSuffix(".node.kubernetes.io") || domain.hasSuffix(".kubelet.kubernetes.io") {
            return false
        }
        return domain.hasSuffix(".kubernetes.io") || domain.hasSuffix(".k8s.io")
    }
}
