import CustomResources
import Documents
import Kinds
import Objects
import Pipeline
import Rewinding
import Views

/// The kinds that custom resources have once some definitions are stored.
struct WrittenDefinitions {
    /// By the definition's name.
    private var versions: [String: [ResourceKind]] = [:]

    init(_ outcome: Outcome) {
        for write in outcome.writes where write.object.kind == .customResourceDefinition {
            switch write {
            case .update(let new, let old) where new.spec == old.spec: continue
            case .delete: continue
            default: versions[write.object.name] = ResourceKind.unregistered(write.object)
            }
        }
    }

    func kind(of object: Object) -> ResourceKind {
        guard object.kind.custom != nil, let kinds = versions[object.kind.qualifiedPlural] else {
            // Another version would add its own defaults to the restored object.
            guard object.kind.custom?.isStorage == false else { return object.kind }
            return Kinds.all.first { $0 == object.kind } ?? object.kind
        }
        let version: String = AnyKind(object.json).apiVersion
        return kinds.first { $0.apiVersion == version } ?? kinds.first ?? object.kind
    }
}

extension Object {
    /// A custom resource as a write in the version of `kind` would leave it. States that were
    /// stored in different versions then do not differ by that version's defaults.
    func written(as kind: ResourceKind) async throws(APIError) -> Object {
        var result: Object = try await presented(as: kind)
        if kind.custom != nil { Strategy.applyDefaults(kind, &result.json) }
        return result
    }
}
