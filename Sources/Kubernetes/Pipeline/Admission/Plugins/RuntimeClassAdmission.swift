import Documents
import Kinds
import Objects
import Pipeline
import PodRules
import Views

/// Gives a new pod the overhead and the scheduling constraints of its RuntimeClass.
struct RuntimeClassAdmission: MutatingAdmission {
    func handles(_ request: AdmissionRequest) -> Bool { request.creates(.pod) }

    func mutate(
        _ request: inout AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        var pod = CoreV1.Pod(request.object)
        guard let name = pod.spec.runtimeClassName, !name.isEmpty else {
            if pod.spec.overhead.isEmpty { return }
            throw request.forbidden("pod rejected: spec.overhead needs a RuntimeClass")
        }
        guard let found = try await session.object(.runtimeClass, name: name) else {
            throw request.forbidden("pod rejected: RuntimeClass \"\(name)\" not found")
        }
        let runtime = NodeV1.RuntimeClass(found)
        let overhead: JSONObject = runtime.overhead.podFixed
        if !pod.spec.overhead.isEmpty, quantities(pod.spec.overhead) != quantities(overhead) {
            throw request.forbidden(
                "pod rejected: spec.overhead differs from that of RuntimeClass \"\(name)\"")
        }
        pod.spec.overhead = overhead
        var selector: [String: String] = pod.spec.nodeSelector
        for (key, value) in runtime.scheduling.nodeSelector {
            guard let own = selector.updateValue(value, forKey: key), own != value else { continue }
            throw request.forbidden(
                "spec.nodeSelector has \(key)=\(own), but RuntimeClass \"\(name)\" needs \(value)")
        }
        pod.spec.nodeSelector = selector
        let present: Set<JSON> = Set(pod.spec.tolerations.map(\.json))
        pod.spec.tolerations += runtime.scheduling.tolerations.filter { !present.contains($0.json) }
        request.object = pod.json
    }
}
