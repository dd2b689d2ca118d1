import Documents
import Kinds
import Objects
import Pipeline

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
        let key: String = "observedGeneration"
        let old: JSON = request.old?.status ?? [:]
        var earlier: [JSON?: [JSON]] = Dictionary(
            grouping: (old["conditions"]?.elements ?? []).reversed()
        ) { $0["type"] }
        request.object.update("status") { status in
            status[key] = status[key] ?? old[key]
            status.updateEach("conditions") { condition in
                let before: JSON? = earlier[condition["type"]]?.popLast()
                condition[key] = condition[key] ?? before?[key]
            }
        }
    }

    /// A container that has ended for good cannot be shown as running or waiting again.
    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) throws(APIError) {
        guard let old: Object = request.old else { return }
        let containers: [JSON] = ["containers", "initContainers"].flatMap {
            old.spec[$0]?.elements ?? []
        }
        let restartsAll: Bool = containers.flatMap { $0["restartPolicyRules"]?.elements ?? [] }
            .contains { $0["action"] == "RestartAllContainers" }
        let byName: [JSON?: [JSON]] = Dictionary(grouping: containers) { $0["name"] }
        var errors: [FieldError] = []
        for list in ["containerStatuses", "initContainerStatuses", "ephemeralContainerStatuses"] {
            let statuses: [JSON] = request.object.path("status", list)?.elements ?? []
            let alive: Set<JSON?> = Set(
                statuses.filter { $0.path("state", "terminated") == nil }.map { $0["name"] })
            for (index, status) in (old.status[list]?.elements ?? []).enumerated() {
                guard let end: JSON = status.path("state", "terminated"),
                    alive.contains(status["name"])
                else { continue }
                if list != "ephemeralContainerStatuses" {
                    let container: JSON? = byName[status["name"]]?.first
                    if restartsAll || restarts(container, in: old, after: end) { continue }
                }
                let path: String = "status.\(list)[\(index)].state"
                errors.append(.forbidden(path, "may not be transitioned to non-terminated state"))
            }
        }
        guard errors.isEmpty else { throw .invalid(.pod, request.name, errors) }
    }

    private func restarts(_ container: JSON?, in pod: Object, after end: JSON) -> Bool {
        guard let container else { return false }
        let code: JSON = end["exitCode"] ?? 0
        for rule in container["restartPolicyRules"]?.elements ?? [] {
            let isListed: Bool = rule.path("exitCodes", "values")?.elements.contains(code) ?? false
            if rule.path("exitCodes", "operator") == (isListed ? "In" : "NotIn") { return true }
        }
        let policy: JSON? = container["restartPolicy"] ?? pod.spec["restartPolicy"]
        return policy == "OnFailure" ? code != 0 : policy != "Never"
    }
}
