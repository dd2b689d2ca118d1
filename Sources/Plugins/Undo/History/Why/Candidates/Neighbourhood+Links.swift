import Basics
package import Diagnosis
import Documents
import Kinds
package import Objects
import Views

extension Neighbourhood {
    /// Whether something known leads from a write to this object to the finding. Sharing a
    /// namespace is not enough: a policy must select the pods, a role must be granted to their
    /// account, and any other object must be used, or have owned something that is now missing.
    /// `revisions` are the last before the write and the first after it.
    package func isLinked(_ id: ObjectID, around revisions: [Int64], _ past: any RecordedPast)
        async throws(APIError) -> Bool
    {
        let relation = relation(of: id)
        if relation <= .backend { return true }
        for revision in revisions {
            if try await applies(id, relation, at: revision, past) { return true }
        }
        return false
    }

    private func applies(
        _ id: ObjectID, _ relation: Relation, at revision: Int64, _ past: any RecordedPast
    ) async throws(APIError) -> Bool {
        guard relation != .elsewhere else { return false }
        switch id.kind {
        case .resourceQuota, .limitRange: return relation == .policy
        case .networkPolicy:
            return try await past.objects(id, at: revision).contains(where: selectsWorkload)
        case .roleBinding, .clusterRoleBinding:
            return try await past.objects(id, at: revision).contains(where: grantsToAccount)
        case .role, .clusterRole:
            let lists =
                id.kind == .role
                ? [ObjectID(.roleBinding, id.namespace)]
                : [ObjectID(.clusterRoleBinding)] + namespaces.map { ObjectID(.roleBinding, $0) }
            let bindings = lists.flatMap {
                view.all($0.kind, in: $0.namespace.isEmpty ? nil : $0.namespace)
            }
            return bindings.contains {
                let role = RBACV1.RoleBinding($0).roleRef
                return role.kind == id.kind.kind && role.name == id.name && grantsToAccount($0)
            }
        case .namespace: return relation == .policy
        default:
            if relation == .cluster, lists.contains(ObjectID(id.kind, id.namespace)) { return true }
            return try await ownedMissingObject(id, at: revision, past)
        }
    }

    private func selectsWorkload(_ policy: Object) -> Bool {
        let selector = LabelSelector(
            stored: NetworkingV1.NetworkPolicy(policy).spec.podSelector.json)
        return workloads.compactMap { view[$0] }.contains { workload in
            let labels = workload.podTemplate.metadata.labels
            return workload.namespace == policy.namespace && selector.matches { labels[$0] }
        }
    }

    private func grantsToAccount(_ binding: Object) -> Bool {
        RBACV1.RoleBinding(binding).subjects.contains { subject in
            guard subject.kind == "ServiceAccount" else {
                return subject.name == "system:authenticated"
                    || subject.name.hasPrefix("system:serviceaccount")
            }
            let home = subject.namespace.isEmpty ? binding.namespace : subject.namespace
            return relation(of: ObjectID(.serviceAccount, home, subject.name)) <= .backend
        }
    }

    /// The garbage collector's deletions are no candidates, so that of the owner stands for them.
    private func ownedMissingObject(_ id: ObjectID, at revision: Int64, _ past: any RecordedPast)
        async throws(APIError) -> Bool
    {
        for lost in missing {
            let owners = try await past.objects(lost, at: revision).flatMap(\.ownerReferences)
            if owners.contains(where: { $0.kind == id.kind.kind && $0.name == id.name }) {
                return true
            }
        }
        return false
    }
}
