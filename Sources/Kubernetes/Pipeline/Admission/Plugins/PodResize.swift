import Documents
import Kinds
import Objects
import Pipeline
import PodRules
import Views

/// Refuses a resize that the pod's node could never grant.
struct PodResize: ValidatingAdmission {
    func handles(_ request: AdmissionRequest) -> Bool {
        request.subresource == .resize && !request.podSpec.nodeName.isEmpty
            && request.old?.spec != request.podSpec.json
    }

    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) async throws(APIError) {
        let name: String = request.podSpec.nodeName
        guard let node: Object = try await session.object(.node, name: name) else {
            throw request.forbidden("node \"\(name)\" not found")
        }
        if let system: String = node.label("kubernetes.io/os"), system != "linux" {
            throw refusal(request, "UnsupportedPlatform", "only Linux nodes can resize pods")
        }
        let offered: ResourceList = quantities(CoreV1.Node(node).status.allocatable)
        let wanted: ResourceList = PodResources(request.podSpec).total(.requests)
        var shortages: [String] = []
        for resource in ["cpu", "memory"] {
            let (amount, limit) = (wanted[resource] ?? .zero, offered[resource] ?? .zero)
            guard amount > limit else { continue }
            let figures: [Int64] = [amount, limit].map {
                resource == "cpu" ? $0.milliValue : $0.value
            }
            shortages.append("\(resource), requested: \(figures[0]), allocatable: \(figures[1])")
        }
        guard !shortages.isEmpty else { return }
        throw refusal(
            request, "NodeCapacity",
            "node didn't have enough allocatable resources: " + shortages.joined(separator: "; "))
    }

    /// Autoscalers read the cause to decide whether to evict the pod instead.
    private func refusal(_ request: AdmissionRequest, _ cause: JSON, _ text: String) -> APIError {
        var error: APIError = request.forbidden(text)
        error.details?["causes"] = [["reason": cause]]
        return error
    }
}
