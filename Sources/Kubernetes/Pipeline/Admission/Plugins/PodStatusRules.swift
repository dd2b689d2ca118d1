import Documents
import Kinds
import Objects
import Pipeline
import Views

/// The rules for an API client that writes a pod's status.
///
/// Agents are exempt: they report what happened, and a refused status would never be corrected.
struct PodStatusRules: MutatingAdmission, ValidatingAdmission {
    var addsCompleteValues: Bool { true }

    func handles(_ request: AdmissionRequest) -> Bool {
        request.kind == .pod && request.subresource == .status && request.options.authorized != nil
    }

    /// A client that does not know `observedGeneration` must not erase it.
    func mutate(_ request: inout AdmissionRequest, _ session: AdmissionSession) {
        let old = CoreV1.Pod(request.old?.json ?? .null).status
        var earlier = Dictionary(grouping: old.conditions.reversed(), by: \.type)
        var pod = CoreV1.Pod(request.object)
        if pod.status.observedGeneration == 0 {
            pod.status.observedGeneration = old.observedGeneration
        }
        pod.status.conditions = pod.status.conditions.map {
            var condition = $0
            if let before = earlier[condition.type]?.popLast(), condition.observedGeneration == 0 {
                condition.observedGeneration = before.observedGeneration
            }
            return condition
        }
        request.object = pod.json
    }

    /// A container that has ended for good cannot be shown as running or waiting again.
    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) throws(APIError) {
        guard let stored: Object = request.old else { return }
        let (old, new) = (CoreV1.Pod(stored), CoreV1.Pod(request.object))
        let containers = old.spec.containers + old.spec.initContainers
        let restartsAll: Bool = containers.flatMap(\.restartPolicyRules)
            .contains { $0.action == "RestartAllContainers" }
        let byName = Dictionary(grouping: containers, by: \.name)
        let lists: KeyValuePairs<String, KeyPath<CoreV1.PodStatus, [CoreV1.ContainerStatus]>> = [
            "containerStatuses": \.containerStatuses,
            "initContainerStatuses": \.initContainerStatuses,
            "ephemeralContainerStatuses": \.ephemeralContainerStatuses,
        ]
        var errors: [FieldError] = []
        for (list, field) in lists {
            let alive = Set(
                new.status[keyPath: field].filter { !$0.state.terminated.exists }.map(\.name))
            for (index, status) in old.status[keyPath: field].enumerated() {
                guard let code = status.state.terminated.ifPresent?.exitCode,
                    alive.contains(status.name)
                else { continue }
                if field != \.ephemeralContainerStatuses {
                    let container = byName[status.name]?.first
                    if restartsAll || restarts(container, in: old, after: code) { continue }
                }
                let path: String = "status.\(list)[\(index)].state"
                errors.append(.forbidden(path, "may not be transitioned to non-terminated state"))
            }
        }
        guard errors.isEmpty else { throw .invalid(.pod, request.name, errors) }
    }

    private func restarts(_ container: CoreV1.Container?, in pod: CoreV1.Pod, after code: Int64)
        -> Bool
    {
        guard let container else { return false }
        for rule in container.restartPolicyRules {
            let isListed: Bool = rule.exitCodes.values.contains(code)
            if rule.exitCodes.operator == (isListed ? "In" : "NotIn") { return true }
        }
        let policy: String = container.restartPolicy ?? pod.spec.restartPolicy
        return policy == "OnFailure" ? code != 0 : policy != "Never"
    }
}
