import Documents

/// Gives the fields that an undo puts back to the managers that had them, so that their next
/// server-side apply meets no conflict.
enum ManagerReversal {
    /// The `managedFields` of `current`, with the change from `before` to `after` taken back.
    /// The managers of the status stay as they are.
    static func entries(current: JSON, before: JSON, after: JSON) -> JSON? {
        func list(_ object: JSON) -> [JSON] {
            object.path("metadata", "managedFields")?.elements ?? []
        }
        func identity(_ entry: JSON) -> [JSON?] {
            [entry["manager"], entry["operation"], entry["subresource"]]
                + (entry["operation"] == "Apply" ? [] : [entry["apiVersion"]])
        }
        func fields(_ object: JSON) -> [[JSON?]: JSON] {
            Dictionary(list(object).map { (identity($0), $0["fieldsV1"] ?? [:]) }) { $1 }
        }
        let (now, old, new) = (fields(current), fields(before), fields(after))
        var seen: Set<[JSON?]> = []
        var result: [JSON] = []
        for var entry in list(current) + list(before) where seen.insert(identity(entry)).inserted {
            let key: [JSON?] = identity(entry)
            let kept: JSON? =
                entry["subresource"] == "status"
                ? now[key] : reverted(now[key], before: old[key], after: new[key])
            guard let kept, kept != [:] else { continue }
            entry["fieldsV1"] = kept
            result.append(entry)
        }
        return result.isEmpty ? nil : .array(result)
    }

    private static func reverted(_ current: JSON?, before: JSON?, after: JSON?) -> JSON? {
        // A manager that has lost all its fields since regains only those of this change.
        var merge = InverseMerge()
        return merge.revert(
            current ?? (before == after ? nil : [:]), before: before, after: after, shape: nil)
    }
}
