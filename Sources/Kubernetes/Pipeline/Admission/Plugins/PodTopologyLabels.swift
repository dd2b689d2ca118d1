import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Pipeline
import Views

/// Copies a node's zone and region labels to a pod that is bound to it, or is created on it.
struct PodTopologyLabels: MutatingAdmission {
    private static let keys: [String] = [
        "topology.kubernetes.io/region", "topology.kubernetes.io/zone",
    ]

    var addsCompleteValues: Bool { true }

    func handles(_ request: AdmissionRequest) -> Bool {
        request.subresource == .binding
            || request.creates(.pod) && !request.podSpec.nodeName.isEmpty
    }

    func mutate(
        _ request: inout AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        try checkBindingLabels(request)
        guard let node = try await session.object(.node, name: request.podSpec.nodeName) else {
            return
        }
        var copied: [String: String] = [:]
        for key in Self.keys { copied[key] = node.label(key) }
        guard !copied.isEmpty else { return }
        var pod = CoreV1.Pod(request.object)
        pod.metadata.labels.merge(copied) { _, new in new }
        request.object = pod.json
    }

    private func checkBindingLabels(_ request: AdmissionRequest) throws(APIError) {
        let labels = CoreV1.Pod(request.object).metadata.labels
        guard let old: Object = request.old, old.labels != labels else { return }
        // No validation of the pod follows a binding.
        let errors: [FieldError] = ValidatedField.errors(in: request.object) { root in
            // Untyped: validation goes by the paths that its errors name.
            root["metadata"]["labels"].checkLabels()
        }
        guard errors.isEmpty else { throw .invalid(.binding, old.name, errors) }
    }
}
