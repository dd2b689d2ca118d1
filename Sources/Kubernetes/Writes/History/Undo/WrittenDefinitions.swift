import CustomResources
import Documents
import Kinds
import Objects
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
            return object.kind
        }
        let version: String = AnyKind(object.json).apiVersion
        return kinds.first { $0.apiVersion == version } ?? kinds.first ?? object.kind
    }
}
