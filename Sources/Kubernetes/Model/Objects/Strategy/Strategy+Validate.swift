import Basics
public import Documents

extension Strategy {
    public static func validate(
        _ kind: ResourceKind, _ json: JSON, old: JSON? = nil
    ) -> [FieldError] {
        guard let old else { return allErrors(kind, json, nil) }
        return newErrors(
            kind, json, KindRules.Update(old: old, subresource: .none, now: WallTime(seconds: 0)))
    }

    /// The checks that a converted version adds to those of its storage kind. Both documents are
    /// in that version.
    public static func validateVersion(
        _ kind: ResourceKind, _ json: JSON, old: JSON?
    ) -> [FieldError] {
        kind.storageKind == kind ? [] : validate(kind, json, old: old)
    }

    static func allErrors(
        _ kind: ResourceKind, _ json: JSON, _ update: KindRules.Update?
    ) -> [FieldError] {
        ValidatedField.errors(in: json) { object in
            if kind.ownsKeys { object["metadata"].checkMetadata(of: kind) }
            guard let update else {
                kind.rules.validate(object)
                kind.rules.validateCreate(object)
                return
            }
            object["metadata"].checkNewFinalizers(old: update.old)
            if update.subresource.writesStatus {
                kind.rules.validateStatus(object, update)
            } else {
                kind.rules.validate(object)
                kind.rules.validateUpdate(object, update)
            }
        }
    }

    /// The errors that an update introduces. An object stored under laxer rules keeps its own,
    /// so it can still be labelled, scaled and finalized.
    static func newErrors(
        _ kind: ResourceKind, _ json: JSON, _ update: KindRules.Update
    ) -> [FieldError] {
        let errors: [FieldError] = allErrors(kind, json, update)
        // The schema of a custom kind skips unchanged values itself.
        if errors.isEmpty || kind.custom != nil { return errors }
        // A truncated list could hide a new error behind old ones.
        if errors.count == ValidatedField.errorsMax, json["spec"] != update.old["spec"] {
            return errors
        }
        var existing: [FieldError: Int] = [:]
        for error in allErrors(kind, update.old, update) {
            existing[withoutIndexes(error), default: 0] += 1
        }
        return errors.filter { error in
            let key: FieldError = withoutIndexes(error)
            existing[key, default: 0] -= 1
            return existing[key, default: 0] < 0
        }
    }

    /// An error stays the same when its list item moves.
    private static func withoutIndexes(_ error: FieldError) -> FieldError {
        FieldError(error.reason, error.field.filter { !$0.isNumber }, error.message)
    }
}
