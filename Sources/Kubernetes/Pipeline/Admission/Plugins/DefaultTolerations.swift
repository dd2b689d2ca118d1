import Documents
import Kinds
import Objects
import Pipeline
import Views

/// Lets a pod stay for five minutes on a node that is not ready or unreachable.
struct DefaultTolerations: MutatingAdmission {
    var addsCompleteValues: Bool { true }

    func handles(_ request: AdmissionRequest) -> Bool { request.writes(.pod) }

    func mutate(_ request: inout AdmissionRequest, _ session: AdmissionSession) {
        let given: [CoreV1.Toleration] = request.podSpec.tolerations
        var all: [JSON] = PodAdditions.tolerations
        if !given.isEmpty {
            all.removeAll { added in given.contains { covers($0, CoreV1.Toleration(added).key) } }
            if all.isEmpty { return }
            all = given.map(\.json) + all
        }
        request.updatePodSpec { $0.json["tolerations"] = .array(all) }
    }

    private func covers(_ toleration: CoreV1.Toleration, _ key: String) -> Bool {
        guard toleration.key.isEmpty || toleration.key == key else { return false }
        return toleration.effect.isEmpty || toleration.effect == "NoExecute"
    }
}
