package import Diagnosis
import Kinds
import Objects
import Views

/// What a caller asks about.
package enum FindingScope: Sendable {
    case cluster
    case namespace(String)
    case object(ObjectID)

    /// Its namespace; empty if the answer may involve any.
    var home: String {
        switch self {
        case .cluster: ""
        case .namespace(let name): name
        case .object(let id): id.namespace
        }
    }

    /// The object that has to exist.
    var subject: ObjectID? {
        switch self {
        case .cluster: nil
        case .namespace(let name): ObjectID(.namespace, "", name)
        case .object(let id): id
        }
    }

    /// The findings that concern it, and the causes of those that are symptoms.
    package func select(_ all: [Finding], in view: DiagnosisView) -> [Finding] {
        guard let subject else { return all }
        let owners = Self.owners(of: subject, in: view)
        func concerns(_ finding: Finding) -> Bool {
            if finding.sources.contains(subject) || owners.contains(finding.object) { return true }
            guard case .namespace(let name) = self else { return false }
            // A webhook belongs to the namespace of its backend.
            return finding.sources.first { !$0.namespace.isEmpty }?.namespace == name
        }
        return all.compactMap { finding in
            if concerns(finding) { return finding }
            var cause = finding
            cause.symptoms = finding.symptoms.filter(concerns)
            return cause.symptoms.isEmpty ? nil : cause
        }
    }

    /// Findings name the topmost controller. They concern those of its parts that do not work.
    private static func owners(of id: ObjectID, in view: DiagnosisView) -> [ObjectID] {
        guard var object = view[id], isStruggling(object) else { return [] }
        var result: [ObjectID] = []
        while result.count < 2, let owner = object.controllerOwner,
            let kind = Kinds.find(apiVersion: owner.apiVersion, kind: owner.kind),
            let found = view[ObjectID(kind, id.namespace, owner.name)]
        {
            result.append(ObjectID(found))
            object = found
        }
        return result
    }

    private static func isStruggling(_ object: Object) -> Bool {
        switch object.kind {
        case .pod:
            let status = CoreV1.Pod(object).status
            return status.phase != "Succeeded"
                && !status.conditions.contains { $0.type == "Ready" && $0.status == "True" }
        case .replicaSet:
            let set = AppsV1.ReplicaSet(object)
            return set.status.readyReplicas < set.spec.replicas ?? 1
        case .job: return BatchV1.Job(object).status.completionTime == nil
        default: return false
        }
    }
}
