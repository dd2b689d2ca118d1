package import Documents
package import Objects

/// One field that differs between two versions of an object.
package struct FieldChange: Sendable, Equatable {
    package var path: String
    package var before: JSON?
    package var after: JSON?

    private static let bookkeeping: [String] = [
        "name", "namespace", "uid", "creationTimestamp", "generation", "resourceVersion",
        "managedFields",
    ]
    /// For the paths of one comparison. Every path repeats the keys above it.
    private static let pathBytesMax: Int = 4 << 20
    private static let overheadBytes: Int = 64
    package static let lastAppliedKey: String = "kubectl.kubernetes.io/last-applied-configuration"

    package var isStatus: Bool { path == "status" || path.hasPrefix("status.") }

    /// Leaves out bookkeeping and kubectl's copy of the object, which would also expose Secrets.
    /// If there are too many changes to list, each top-level field that differs counts as one.
    package static func between(_ before: JSON?, _ after: JSON?) -> [FieldChange] {
        let (old, new): (JSON?, JSON?) = (before.map(visible), after.map(visible))
        var changes: [FieldChange] = []
        var room: Int = pathBytesMax
        collect(old, new, "", &changes, &room)
        guard room < 0 else { return changes }
        return (keys(old, new) ?? []).filter { old?[$0] != new?[$0] }.map {
            FieldChange(path: $0, before: old?[$0], after: new?[$0])
        }
    }

    /// The fields that differ, without the status.
    package static func edits(from before: Object, to after: Object) -> [FieldChange] {
        let fields: [FieldChange] = between(before.json, after.json)
        return after.kind.hasSubresource(.status) ? fields.filter { !$0.isStatus } : fields
    }

    private static func visible(_ object: JSON) -> JSON {
        var json: JSON = object
        json["apiVersion"] = nil
        json["kind"] = nil
        json.set(nil, at: "metadata", "annotations", lastAppliedKey)
        if json.path("metadata", "annotations")?.objectValue?.isEmpty == true {
            json.set(nil, at: "metadata", "annotations")
        }
        for key in bookkeeping { json.set(nil, at: "metadata", key) }
        for key in ["metadata", "status"] where json[key]?.objectValue?.isEmpty == true {
            json[key] = nil
        }
        return json
    }

    /// The members of both sides; nil unless each side is an object or absent.
    private static func keys(_ before: JSON?, _ after: JSON?) -> [String]? {
        guard let old: JSONObject = (before ?? [:]).objectValue,
            let new: JSONObject = (after ?? [:]).objectValue
        else { return nil }
        return new.keys + old.keys.filter { !new.contains($0) }
    }

    private static func collect(
        _ before: JSON?, _ after: JSON?, _ place: @autoclosure () -> String,
        _ changes: inout [FieldChange], _ room: inout Int
    ) {
        guard room >= 0, before != after else { return }
        let path: String = place()
        room -= path.utf8.count + overheadBytes
        if let keys: [String] = keys(before, after), !keys.isEmpty || path.isEmpty {
            let prefix: String = path.isEmpty ? "" : path + "."
            for key in keys { collect(before?[key], after?[key], prefix + key, &changes, &room) }
        } else if let old = before?.arrayValue, let new = after?.arrayValue, old.count == new.count
        {
            for index in old.indices {
                collect(old[index], new[index], "\(path)[\(index)]", &changes, &room)
            }
        } else {
            changes.append(FieldChange(path: path, before: before, after: after))
        }
    }
}
