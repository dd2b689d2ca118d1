import Documents
import Objects
import Pipeline

/// A live object on its way back: edits are taken back from it, newest first.
struct Reversal {
    /// What describes the object's present life. Past owners, for example, may be gone, in which
    /// case the object would be collected.
    private static let keptMetadata: [String] = [
        "uid", "deletionTimestamp", "deletionGracePeriodSeconds", "ownerReferences", "finalizers",
    ]

    let current: Object
    private var json: JSON

    init(_ current: Object) { (self.current, json) = (current, current.json) }

    var target: Object {
        var target: Object = current
        target.json = json
        for key in Self.keptMetadata { target.metadata[key] = current.metadata[key] }
        if current.kind.hasSubresource(.status) { target.json["status"] = current.json["status"] }
        return target
    }

    /// Other fields keep their values. The fields of the edit return to their earlier managers.
    mutating func takeBack(from before: Object, to after: Object) async throws(APIError) {
        let old: JSON = try await before.presented(as: current.kind).json
        let new: JSON = try await after.presented(as: current.kind).json
        let managers: JSON? = ManagerReversal.entries(current: json, before: old, after: new)
        json = FieldChange.revert(json, before: old, after: new) ?? json
        json.set(managers, at: "metadata", "managedFields")
    }
}
