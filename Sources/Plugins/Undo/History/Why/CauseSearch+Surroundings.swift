import Diagnosis
import Documents
import Kinds
import Objects
import PodRules
import Views

/// What a program may need although its pod does not refer to it. A running program often notices
/// a loss there only at its next start, which would make a harmless rollout look guilty.
struct PodSurroundings {
    var objects: [ObjectID] = []
    /// The labels of its pods, and of those behind the Services that its settings name.
    var podLabels: [[String: String]] = []
    /// The Services that set a variable which the program probably reads.
    var linkedServices: [ObjectID] = []
}

extension CauseSearch {
    static let grantingKinds: [ResourceKind] = [
        .role, .clusterRole, .roleBinding, .clusterRoleBinding,
    ]
    private static let settingsMax: Int = 8
    private static let backendsMax: Int = 8

    /// The rights of its account, the NetworkPolicies beside it, and the Services that its settings
    /// name, with the workloads behind those that are scaled to zero.
    func surroundings(of failure: PodFailure) async throws(APIError) -> PodSurroundings {
        let (id, home) = (failure.finding.object, failure.finding.object.namespace)
        guard failure.isOfProgram, let workload = view[id] else { return PodSurroundings() }
        var podLabels: [[String: String]] = [workload.podTemplate.metadata.labels]
        var result: [ObjectID] = [.roleBinding, .clusterRoleBinding, .networkPolicy].map {
            ObjectID($0, home)
        }
        for binding in view.all(.roleBinding, in: home) + view.all(.clusterRoleBinding)
        where binding.grants(to: workload) {
            let role = RBACV1.RoleBinding(binding).roleRef
            result.append(ObjectID(role.kind == "Role" ? .role : .clusterRole, home, role.name))
        }
        var texts: [String] = SettingsText.texts(of: workload.podTemplate.spec)
        for input in failure.finding.related.filter({ $0.kind == .configMap }).prefix(
            Self.settingsMax)
        {
            // The view has only the keys.
            for whole in try await read(input, at: try await past.revision(at: view.now)) {
                texts += CoreV1.ConfigMap(whole).data.values.sorted()
            }
        }
        let services: [ObjectID] = ObjectID.services(namedIn: texts, from: home)
        for service in services.compactMap({ view[$0] }).prefix(Self.backendsMax) {
            let selector: [String: String] = CoreV1.Service(service).spec.selector
            let backends = LabelSelector(equalTo: selector)
            if !selector.isEmpty, service.namespace == home {
                podLabels += view.all(.pod, in: home).filter { backends.matches($0) }
                    .prefix(Self.backendsMax).map(\.labels)
            }
            let all =
                view.all(.deployment, in: service.namespace)
                + view.all(.statefulSet, in: service.namespace)
            for object in all where object.isScaledToZero && !selector.isEmpty {
                let labels: [String: String] = object.podTemplate.metadata.labels
                if selector.allSatisfy({ labels[$0] == $1 }) { result.append(ObjectID(object)) }
            }
        }
        let linked: [ObjectID] = linkedServices(of: workload)
        return PodSurroundings(
            objects: result + services.filter(view.lacks) + linked, podLabels: podLabels,
            linkedServices: linked)
    }

    /// A program that is given `REDIS_HOST` also reads `REDIS_PORT`. If the template leaves that
    /// one out, the Service `redis` sets it to a URL.
    private func linkedServices(of workload: Object) -> [ObjectID] {
        let spec: CoreV1.PodSpec = workload.podTemplate.spec
        guard spec.enableServiceLinks != false else { return [] }
        let own: Set<String> = Set(spec.allContainers.flatMap { $0.env.map(\.name) })
        return view.all(.service, in: workload.namespace)
            .filter { !["", "None"].contains(CoreV1.Service($0).spec.clusterIP) }
            .map { ObjectID($0) }
            .filter {
                own.contains($0.variablePrefix + "HOST")
                    && !own.contains($0.variablePrefix + "PORT")
            }
    }

    /// Whether the change of one of the `surroundings` may have taken something from the workload.
    func mayDeprive(
        _ id: ObjectID, _ around: PodSurroundings, from before: Object?, to after: Object?
    )
        -> Bool
    {
        if (after ?? before)?.kind == .networkPolicy {
            return before?.spec != after?.spec
                && [before, after].contains { policy in
                    around.podLabels.contains { policy?.governs($0) == true }
                }
        }
        if before == nil, let after { return around.linkedServices.contains(ObjectID(after)) }
        guard let before, let workload = view[id] else { return false }
        switch before.kind {
        case .service: return after == nil
        case .role, .clusterRole:
            let rules: [JSON] = after.map { RBACV1.Role($0).rules.map(\.json) } ?? []
            return !RBACV1.Role(before).rules.allSatisfy { rules.contains($0.json) }
        case .roleBinding, .clusterRoleBinding:
            // A binding is replaced in order to change its role.
            let present: Object? = view[ObjectID(before)]
            let isBack: Bool =
                present?.grants(to: workload) == true
                && present.map { RBACV1.RoleBinding($0).roleRef.json }
                    == RBACV1.RoleBinding(before).roleRef.json
            return before.grants(to: workload) && after?.grants(to: workload) != true && !isBack
        default: return !before.isScaledToZero && after?.isScaledToZero == true
        }
    }
}

extension Object {
    /// Whether this role binding names the account of the workload's pods.
    fileprivate func grants(to workload: Object) -> Bool {
        let account: String = workload.podTemplate.spec.serviceAccountName
        return RBACV1.RoleBinding(self).subjects.contains {
            $0.kind == "ServiceAccount" && $0.name == (account.isEmpty ? "default" : account)
                && ($0.namespace.isEmpty ? namespace : $0.namespace) == workload.namespace
        }
    }

    /// Whether this NetworkPolicy applies to a pod of its namespace with these labels.
    fileprivate func governs(_ labels: [String: String]) -> Bool {
        NetworkingV1.NetworkPolicy(self).spec.podSelector.ifPresent
            .map { LabelSelector(stored: $0.json).matches { labels[$0] } } ?? true
    }

    fileprivate var isScaledToZero: Bool { AppsV1.Deployment(self).spec.replicas == 0 }
}
