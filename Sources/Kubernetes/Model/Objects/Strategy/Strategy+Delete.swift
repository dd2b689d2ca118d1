public import Basics
public import Documents

extension Strategy {
    private static let orphanFinalizer = "orphan"
    private static let foregroundFinalizer = "foregroundDeletion"

    /// What deleting the stored object means now: it goes at once, or is marked and waits for
    /// the node (pods with a grace period) or for its finalizers.
    public static func prepareDelete(
        _ kind: ResourceKind, old: Object, options: DeleteOptions, now: WallTime
    ) throws(APIError) -> DeleteDecision {
        try checkPreconditions(kind, old: old, options: options)
        var object = old
        object.finalizers = finalizers(of: old, options: options)
        let grace = kind.rules.gracePeriod(old, options.gracePeriodSeconds)
        if object.finalizers.isEmpty, grace == 0, !kind.rules.delaysRemoval(old.json) {
            return .remove
        }
        mark(&object, grace: grace, now: now)
        kind.rules.prepareDelete(&object.json)
        return object.json == old.json ? .unchanged : .update(object.json)
    }

    /// Whether an object that was updated has nothing left to wait for and goes now.
    public static func isDeletionComplete(_ kind: ResourceKind, _ json: JSON) -> Bool {
        guard json.path("metadata", "deletionTimestamp") != nil,
            json.path("metadata", "finalizers")?.elements.isEmpty ?? true
        else { return false }
        if kind.rules.delaysRemoval(json) { return false }
        return (json.path("metadata", "deletionGracePeriodSeconds")?.intValue ?? 0) == 0
    }

    private static func checkPreconditions(
        _ kind: ResourceKind, old: Object, options: DeleteOptions
    ) throws(APIError) {
        if let uid = options.preconditionUID, uid != old.uid {
            throw preconditionFailed(
                kind, old.name,
                "the UID in the precondition (\(uid)) does not match the UID in record "
                    + "(\(old.uid)). The object might have been deleted and then recreated")
        }
        if let version = options.preconditionResourceVersion, version != String(old.revision) {
            throw preconditionFailed(
                kind, old.name,
                "the ResourceVersion in the precondition (\(version)) does not match the "
                    + "ResourceVersion in record (\(old.revision)). The object might have been "
                    + "modified")
        }
    }

    /// Upstream names the kind here, not the resource.
    private static func preconditionFailed(
        _ kind: ResourceKind, _ name: String, _ cause: String
    ) -> APIError {
        var details = APIError.details(kind, name: name, usesPlural: true)
        details["kind"] = .string(kind.kind)
        return APIError(
            code: 409, reason: "Conflict",
            message: "Operation cannot be fulfilled on \(kind.qualifiedKind) \"\(name)\": \(cause)",
            details: details)
    }

    /// Propagation is written into the finalizers; the garbage collector acts on them.
    private static func finalizers(of old: Object, options: DeleteOptions) -> [String] {
        if old.kind.rules.ignoresPropagation { return old.finalizers }
        guard let propagation = options.propagation else {
            let isDecided =
                old.isBeingDeleted
                || old.finalizers.contains { $0 == orphanFinalizer || $0 == foregroundFinalizer }
            let orphans = old.kind.rules.orphansByDefault && !isDecided
            return orphans ? old.finalizers + [orphanFinalizer] : old.finalizers
        }
        var finalizers = old.finalizers.filter {
            $0 != orphanFinalizer && $0 != foregroundFinalizer
        }
        switch propagation {
        case .orphan: finalizers.append(orphanFinalizer)
        case .foreground: finalizers.append(foregroundFinalizer)
        case .background: break
        }
        return Set(finalizers) == Set(old.finalizers) ? old.finalizers : finalizers
    }

    /// A second delete can only shorten the grace period of the first.
    private static func mark(_ object: inout Object, grace: Int64, now: WallTime) {
        if object.isBeingDeleted {
            let current = object.deletionGracePeriodSeconds ?? 0
            guard grace < current else { return }
            // The period counts from the first request. A saturated or unreadable deletion time
            // does not tell when that was, so it counts from now.
            var start = now
            if let until = object.deletionTimestamp, until.seconds < WallTime(seconds: .max).seconds
            {
                start = until.adding(seconds: -current)
            }
            let moved = start.adding(seconds: grace)
            object.json.set(.string(moved.rfc3339), at: "metadata", "deletionTimestamp")
            object.json.set(.integer(grace), at: "metadata", "deletionGracePeriodSeconds")
            return
        }
        object.json.set(
            .string(now.adding(seconds: grace).rfc3339), at: "metadata", "deletionTimestamp")
        object.json.set(.integer(grace), at: "metadata", "deletionGracePeriodSeconds")
        if object.generation > 0 {
            object.json.set(
                .integer(object.generation.saturatingAdd(1)), at: "metadata", "generation")
        }
    }
}
