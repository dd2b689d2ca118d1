import Documents
import Identity
import Kinds
import Objects
import Pipeline
import PodRules
import Views

/// Enforces the Pod Security Standards that a namespace's labels select, or else the defaults.
struct PodSecurity: ValidatingAdmission {
    static let workloads: Set<ResourceKind> = [
        .deployment, .replicaSet, .statefulSet, .daemonSet, .job, .cronJob, .replicationController,
        .podTemplate,
    ]
    /// Bounds for the check of existing pods when a namespace's level changes.
    private static let podsCheckedMax = 3000
    private static let podsNamedMax = 10

    var defaults: PodSecurityDefaults = PodSecurityDefaults()

    func handles(_ request: AdmissionRequest) -> Bool {
        if request.subresource == .ephemeralContainers { return true }
        let kind: ResourceKind = request.kind
        guard request.writes(kind) else { return false }
        return kind == .pod || kind == .namespace || Self.workloads.contains(kind)
    }

    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) async throws(APIError) {
        if request.kind == .namespace { return try await validateNamespace(request, session) }
        let pod: CoreV1.Pod = Self.pod(in: request.object, of: request.kind)
        // An existing pod can still be relabelled or lose its finalizers.
        if request.kind == .pod, let old = request.old, images(CoreV1.Pod(old)) == images(pod) {
            return
        }
        guard let namespace = try await session.settings(.namespace, name: request.namespace).first
        else { return }
        let given: JSONObject? = CoreV1.Namespace(namespace).metadata.storedLabels?.objectValue
        let isLabelled: Bool? = given?.contains {
            $0.key.utf8.starts(with: SecurityStandard.labelPrefix.utf8)
        }
        guard isLabelled == true || !defaults.isEmpty else { return }
        let labels: [String: String] = defaults.completing(
            namespace.labels, of: request.namespace, user: request.user.name,
            runtimeClass: pod.spec.runtimeClassName)
        if request.kind == .pod, let faults = SecurityStandard(.enforce, labels).report(pod) {
            throw request.forbidden("violates " + faults)
        }
        if let faults = SecurityStandard(.warn, labels).report(pod) {
            session.warnings.append("would violate " + faults)
        }
        if let faults = SecurityStandard(.audit, labels).report(pod) {
            AuditAnnotations.add(
                SecurityStandard.labelPrefix + "audit-violations", "would violate " + faults)
        }
    }

    private func images(_ pod: CoreV1.Pod) -> [String] {
        pod.spec.containersOfAllTypes.map(\.image)
    }

    static func pod(in object: JSON, of kind: ResourceKind) -> CoreV1.Pod {
        var json: JSON = object
        if kind == .pod { return CoreV1.Pod(json) }
        if kind == .cronJob { json = BatchV1.CronJob(json).spec.jobTemplate.json }
        // Every workload has its template where a Job has.
        let template =
            CoreV1.PodTemplate(json).template.ifPresent ?? BatchV1.Job(json).spec.template
        return CoreV1.Pod(template.json)
    }

    private func validateNamespace(
        _ request: AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        let labels: [String: String] = request.metadata.labels
        let before: [String: String] = request.old?.labels ?? [:]
        let errors = SecurityStandard.labelErrors(labels.filter { before[$0.key] != $0.value })
        guard errors.isEmpty else { throw .invalid(.namespace, request.name, errors) }
        let standard = SecurityStandard(.enforce, defaults.completing(labels, of: request.name))
        let former = SecurityStandard(.enforce, defaults.completing(before, of: request.name))
        guard request.old != nil, standard != former else { return }
        var count = 0
        var pods = try await session.listing(.pod, namespace: request.name)
        for _ in 0..<Self.podsCheckedMax {
            guard let pod: Object = pods.next() else { break }
            guard let faults = standard.report(CoreV1.Pod(pod)) else { continue }
            count += 1
            if count > Self.podsNamedMax { continue }
            session.warnings.append("existing pod \(pod.name) violates \(faults)")
        }
        if count > Self.podsNamedMax {
            session.warnings.append("\(count - Self.podsNamedMax) more pods violate the new level")
        }
        if pods.next() != nil {
            session.warnings.append("only the first \(Self.podsCheckedMax) pods were checked")
        }
    }
}
