import Documents
import HostState
import Identity
import Kinds
import Objects
import Pipeline
import Views

/// Marks a `ConfinedPod`, from which its node withholds what the Pod Security Standards leave open.
struct PodConfinement: MutatingAdmission {
    var defaults: PodSecurityDefaults = PodSecurityDefaults()

    var addsCompleteValues: Bool { true }

    func handles(_ request: AdmissionRequest) -> Bool {
        request.creates(.pod)
            || request.writes(.pod) && request.old?.annotation(ConfinedPod.annotation) != nil
    }

    func mutate(
        _ request: inout AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        if request.creates(.pod) {
            let namespace: Object? = try await session.settings(.namespace, name: request.namespace)
                .first
            var level: String? = namespace?.label(BaselineLevel.label)
            if level == nil, !defaults.isEmpty {
                let labels: [String: String] = defaults.completing(
                    [:], of: request.namespace, user: request.user.name,
                    runtimeClass: CoreV1.Pod(request.object).spec.runtimeClassName)
                level = labels[BaselineLevel.label]
            }
            guard level ?? "privileged" != "privileged" else { return }
        }
        request.object.set("true", at: "metadata", "annotations", ConfinedPod.annotation)
    }
}
