import Basics
import Documents
import Kinds
import Objects
import Views

/// What a preview says before it lists the writes.
extension Rewinder {
    /// Call it when all writes are known.
    func nameConsequences() {
        var deleted: [Object] = []
        var (pods, access): ([String], [String]) = ([], [])
        var reissues: [String] = []
        var watched: [String: [String]] = [:]
        for write in outcome.writes {
            var (old, new): (Object?, Object?) = (nil, write.object)
            switch write {
            case .create: break
            case .update(_, let stored), .revive(_, let stored), .replace(_, let stored):
                old = stored
            case .delete(let stored): (old, new) = (stored, nil)
            }
            if let old, new == nil, !old.isDerived { deleted.append(old) }
            if let old { pods += effectOnPods(from: old, to: new) }
            if let new { access += grants(from: old, to: new) }
            if let old, let new, old.kind == .secret, !old.otherManagers.isEmpty,
                CoreV1.Secret(old).data != CoreV1.Secret(new).data
            {
                reissues.append(
                    "\(Self.listed(old.otherManagers.sorted())) also writes \(ObjectName(old)), "
                        + "and may replace the earlier values with new ones")
            }
            for name in Self.operators(of: write.object) {
                watched[name, default: []].append(ObjectName(write.object).description)
            }
        }
        if !deleted.isEmpty {
            let ordered: [Object] = deleted.filter(\.holdsData) + deleted.filter { !$0.holdsData }
            let names: [String] = ordered.map {
                "\(ObjectName($0))" + ($0.holdsData ? " with all that it holds" : "")
            }
            let count: String = names.count == 1 ? "1 object" : "\(names.count) objects"
            outcome.consequences.insert("\(count) will be deleted: \(Self.listed(names))", at: 0)
        }
        let reactions: [String] = watched.sorted { $0.key < $1.key }.map {
            "\($0.key) will react to \(Self.listed($0.value))"
        }
        outcome.consequences += pods + access + reissues + reactions
    }

    private func effectOnPods(from old: Object, to new: Object?) -> [String] {
        let name = ObjectName(old)
        if old.kind == .pod { return new == nil && old.isDerived ? ["\(name) will restart"] : [] }
        if old.kind == .persistentVolumeClaim, let new, new.uid != old.uid {
            return ["\(name) will get another volume in place of its present data"]
        }
        // Workloads have these fields where a StatefulSet has them.
        let before: AppsV1.StatefulSetSpec = old.asStatefulSet.spec
        guard old.kind.custom == nil, old.hasPodTemplate, !old.hasFinished, before.replicas != 0
        else { return [] }
        guard let new, new.asStatefulSet.spec.replicas != 0 else {
            return ["the pods of \(name) will stop"]
        }
        let after: AppsV1.StatefulSetSpec = new.asStatefulSet.spec
        var effects: [String] = []
        if let had: Int64 = before.replicas, let gets: Int64 = after.replicas, gets < had {
            effects.append("\(name) will go from \(had) pods to \(gets)")
        }
        let rolls: Bool =
            [ResourceKind.deployment, .statefulSet, .daemonSet].contains(old.kind)
            && after.updateStrategy.type != "OnDelete" && !AppsV1.Deployment(new).spec.paused
        if new.uid != old.uid || rolls && before.template.json != after.template.json {
            effects.append("the pods of \(name) will restart")
        }
        return effects
    }

    /// Cluster-wide roles and bindings have their fields where those of a namespace have them.
    private func grants(from old: Object?, to new: Object) -> [String] {
        func people(_ binding: Object) -> [String] {
            RBACV1.RoleBinding(binding).subjects.map {
                "\($0.kind) " + ($0.namespace.isEmpty ? "" : $0.namespace + "/") + $0.name
            }
        }
        let name = ObjectName(new)
        if new.kind == .roleBinding || new.kind == .clusterRoleBinding {
            let role: RBACV1.RoleRef = RBACV1.RoleBinding(new).roleRef
            let same: Object? = old?.uid == new.uid ? old : nil
            let present: Set<String> = Set(same.map(people) ?? [])
            let added: [String] = people(new).filter { !present.contains($0) }
            let place: String = new.namespace.isEmpty ? "the whole cluster" : new.namespace
            let text: String = "will regain the role \(role.name) in \(place), by \(name)"
            return added.isEmpty ? [] : ["\(Self.listed(added)) \(text)"]
        }
        if new.kind == .networkPolicy, let old, old.spec != new.spec {
            return ["\(name) will let its earlier peers connect"]
        }
        guard new.kind == .role || new.kind == .clusterRole else { return [] }
        let present: Set<JSON> = Set(old.map { RBACV1.Role($0).rules.map(\.json) } ?? [])
        guard !present.isSuperset(of: RBACV1.Role(new).rules.map(\.json)) else { return [] }
        var holders: Set<String> = []
        for kind in [ResourceKind.roleBinding] + (new.kind == .role ? [] : [.clusterRoleBinding]) {
            guard may("list", ObjectName(kind, namespace: new.namespace, name: "")) else {
                return ["whoever is bound to \(name) will regain its earlier rules"]
            }
            for binding in list(kind, in: new.namespace) {
                let role: RBACV1.RoleRef = RBACV1.RoleBinding(binding).roleRef
                if role.kind == new.kind.kind, role.name == new.name {
                    holders.formUnion(people(binding))
                }
            }
        }
        return holders.isEmpty
            ? [] : ["\(Self.listed(holders.sorted())) will regain the earlier rules of \(name)"]
    }

    /// Who keeps a custom resource's status, or the operator of the resource that owns the object.
    private static func operators(of object: Object) -> [String] {
        guard object.kind.custom != nil else {
            let owner: ObjectName? = object.controllerOwner.flatMap { ObjectName($0, of: object) }
            guard let owner, owner.kind.custom != nil else { return [] }
            return ["the operator of \(owner)"]
        }
        let managers = object.meta.managedFields.filter { $0.subresource == "status" }
        let names: Set<String> = object.otherManagers.intersection(managers.map(\.manager))
        return names.isEmpty
            ? ["any operator of \(object.kind.qualifiedPlural)"]
            : names.sorted().map { "the operator \($0)" }
    }

    /// A removed autoscaler leaves its last count behind, unless the undo has an earlier one.
    func nameAbandonedReplicas() {
        for subject in removals where subject.name.kind == .horizontalPodAutoscaler {
            guard let scaler: Object = subject.now, !subject.isState else { continue }
            let target = AutoscalingV2.HorizontalPodAutoscaler(scaler).spec.scaleTargetRef
            guard let kind = Kinds.find(apiVersion: target.apiVersion, kind: target.kind) else {
                continue
            }
            let name = ObjectName(kind, namespace: scaler.namespace, name: target.name)
            guard let then: Object = object(name, at: subject.revision), may("get", name),
                let result: Object = outcome.write(to: name)?.object ?? object(name),
                result.asStatefulSet.spec.replicas != then.asStatefulSet.spec.replicas
            else { continue }
            outcome.addRemainder(name, "keeps the replicas that it has under \(subject.name)")
        }
    }
}
