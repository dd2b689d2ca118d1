import Kinds
import Objects
import Views

/// Lets a pod stay for five minutes on a node that is not ready or unreachable.
struct DefaultTolerations: MutatingAdmission {
    func handles(_ request: AdmissionRequest) -> Bool { request.writes(.pod) }

    func mutate(_ request: inout AdmissionRequest, _ session: AdmissionSession) {
        var pod = CoreV1.Pod(request.object)
        var tolerations: [CoreV1.Toleration] = pod.spec.tolerations
        for key in ["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"] {
            if tolerations.contains(where: { covers($0, key) }) { continue }
            var toleration = CoreV1.Toleration()
            toleration.key = key
            toleration.operator = "Exists"
            toleration.effect = "NoExecute"
            toleration.tolerationSeconds = 300
            tolerations.append(toleration)
        }
        pod.spec.tolerations = tolerations
        request.object = pod.json
    }

    private func covers(_ toleration: CoreV1.Toleration, _ key: String) -> Bool {
        guard toleration.key.isEmpty || toleration.key == key else { return false }
        return toleration.effect.isEmpty || toleration.effect == "NoExecute"
    }
}
