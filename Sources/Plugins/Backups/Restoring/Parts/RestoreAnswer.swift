package import Documents
import Views

/// What the server says about a restore or its dry run.
/// See docs/internals/formats/staged-volumes.md.
package struct RestoreAnswer {
    package struct Pod {
        package let name: String
        let uid: String
    }

    /// The writes and their consequences, in the form in which every undo is printed.
    package let changes: JSON
    package let writeCount: Int
    /// Nil for a dry run.
    package let revision: Int64?
    /// By saved claim.
    package let nodes: [String: String]
    /// The deleted pods that no controller replaces.
    package let barePods: [Pod]
    /// The names of the pods that appeared between the decision and the commit.
    let latePods: [String]
    /// The same for two answers that do the same.
    let fingerprint: String?
    let leavesOutObjects: Bool

    init(_ json: JSON) {
        changes = json
        writeCount = json["items"]?.elements.count ?? 0
        revision = json["revision"]?.intValue
        nodes = (json["nodes"]?.objectValue ?? JSONObject()).reduce(into: [:]) {
            $0[$1.key] = $1.value.stringValue
        }
        barePods = (json["barePods"]?.elements ?? []).map {
            let metadata = MetaV1.ObjectMeta($0)
            return Pod(name: metadata.name, uid: metadata.uid)
        }
        latePods = (json["latePods"]?.elements ?? []).compactMap(\.stringValue)
        fingerprint = json["plan"]?.stringValue
        leavesOutObjects = json["leftOut"] != 0
    }
}
