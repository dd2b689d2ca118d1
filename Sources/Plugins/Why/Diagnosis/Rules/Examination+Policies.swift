import Documents
import Kinds
import Objects
import Views

/// The objects that govern workloads and their rights.
extension Examination {
    /// From autoscalers to their targets, and to the requests that a utilization is a share of.
    func checkAutoscalers() {
        for object in living(.horizontalPodAutoscaler) {
            let (id, spec) = (ObjectID(object), AutoscalingV2.HorizontalPodAutoscaler(object).spec)
            let named = spec.scaleTargetRef
            let target = Workload.kinds
                .first { $0.kind == named.kind && $0.apiVersion == named.apiVersion }
                .map { ObjectID($0, id.namespace, named.name) }
            if let target { require(target, by: id, "scales") }
            if let workload = target.flatMap({ workloads.byID[$0] }) {
                for metric in spec.metrics where metric.resource.target.type == "Utilization" {
                    checkRequests(for: metric.resource.name, of: workload, scaler: id)
                }
            }
            guard
                let condition = object.condition("AbleToScale", is: "False")
                    ?? object.condition("ScalingActive", is: "False"),
                condition.reason != "ScalingDisabled"
            else { continue }
            guard hasPassed(300, since: condition.lastTransitionTime) else {
                wait(id, "waits until it can scale: \(condition.message)")
                continue
            }
            report(
                Finding(
                    "CannotScale", id, "cannot scale its target", evidence: [condition.message],
                    next: "see \(id.kubectl("describe"))"),
                under: firstFinding(about: id) ?? target.flatMap(firstFinding))
        }
    }

    private func checkRequests(for resource: String, of workload: Workload, scaler: ObjectID) {
        func lacking(_ spec: CoreV1.PodSpec) -> CoreV1.Container? {
            guard spec.resources.requests[resource] == nil else { return nil }
            return spec.containers.first {
                $0.resources.requests[resource] == nil && $0.resources.limits[resource] == nil
            }
        }
        // Admission may give the pods what their template lacks.
        let pods = workload.pods.filter(\.isActive)
        guard let container = lacking(workload.template.spec), !pods.isEmpty,
            pods.allSatisfy({ lacking($0.spec) != nil })
        else { return }
        report(
            Finding(
                "MissingRequest", scaler,
                "scales by the use of requested \(resource), but a container of \(workload.id) "
                    + "requests none",
                detail: resource, evidence: ["container \(container.name) has no such request"],
                next: "add the request with \(workload.id.kubectl("edit"))", sources: [workload.id])
        )
    }

    /// The API refuses to evict a pod that has two budgets.
    func checkBudgets() {
        var holders: [ObjectIdentifier: ObjectID] = [:]
        for object in living(.podDisruptionBudget).sorted(by: Object.isOlder) {
            let id = ObjectID(object)
            let selector = LabelSelector(
                stored: PolicyV1.PodDisruptionBudget(object).spec.selector.json)
            for pod in workloads.pods.select(selector, in: id.namespace) {
                guard let other = holders[ObjectIdentifier(pod)] else {
                    holders[ObjectIdentifier(pod)] = id
                    continue
                }
                report(
                    Finding(
                        "BudgetsOverlap", id,
                        "shares pods with \(other), so no drain can evict them",
                        evidence: ["both select \(pod.id)"],
                        next: "delete one of the budgets, or narrow its selector",
                        sources: [other, pod.id]))
                break
            }
        }
    }

    /// From bindings to their roles.
    func checkBindings() {
        for object in living(.roleBinding) + living(.clusterRoleBinding) {
            let role = RBACV1.RoleBinding(object).roleRef
            let target = ObjectID(
                role.kind == "Role" ? .role : .clusterRole, object.namespace, role.name)
            require(target, by: ObjectID(object), "grants")
        }
    }
}
