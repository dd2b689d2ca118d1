import Documents
import FieldManagement
import Objects

/// A live object with some edits taken back.
struct Reversal {
    /// These describe the object's present life, and no edit of them is taken back.
    private static let ownMetadata: [String] = [
        "uid", "creationTimestamp", "generation", "deletionTimestamp",
        "deletionGracePeriodSeconds", "managedFields",
    ]

    private(set) var target: Object
    private(set) var conflicts: [InverseMerge.Conflict] = []

    /// `edits` are newest first. Their fields return to their earlier managers. Owners and
    /// finalizers stay, unless `revertsLinks`: a past owner may be gone, in which case the object
    /// would be collected. With `isOfRelease`, a field that Helm gave up gets its earlier value,
    /// as in a rollback, whoever has taken it over.
    init(
        _ current: Object, without edits: [Subject.Edit], revertsLinks: Bool = false,
        wholeRecord: String? = nil, keepsLater: Bool = false, isOfRelease: Bool = false
    ) {
        let kept: [String] =
            Self.ownMetadata + (revertsLinks ? [] : ["ownerReferences", "finalizers"])
        func content(_ object: Object) -> JSON {
            var json: JSON = object.json
            for key in kept { json.set(current.metadata[key], at: "metadata", key) }
            if current.kind.hasSubresource(.status) { json["status"] = current.json["status"] }
            return json
        }
        var result: Object = current
        var merge = InverseMerge()
        (merge.wholeRecord, merge.keepsLater) = (wholeRecord, keepsLater)
        var reclaimed: [FieldChange] = []
        for edit in edits {
            var reverted =
                merge.revert(
                    result.json, before: content(edit.before), after: content(edit.after),
                    shape: ValueShape(current.kind)) ?? result.json
            if isOfRelease {
                let merged: JSON = reverted
                reverted = Ownership.reclaimed(merged, before: edit.before, after: edit.after) {
                    $0.lowercased().contains("helm")
                }
                reclaimed += FieldChange.between(merged, reverted)
            }
            Ownership.revert(&reverted, from: result, before: edit.before, after: edit.after)
            result.json = reverted
        }
        target = result
        conflicts = merge.conflicts.filter { !$0.path.hasSuffix(FieldChange.lastAppliedKey) }
        conflicts += reclaimed.map { InverseMerge.Conflict(path: $0.path, result: .overwritten) }
    }
}
