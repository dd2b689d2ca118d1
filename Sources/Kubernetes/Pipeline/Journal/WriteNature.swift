import Basics
import Documents
package import Objects

/// Whether a write asks for something, or records what a running program has done. All cases but
/// the first are state. See docs/reference/undo.md.
package enum WriteNature: String, Sendable {
    case intent
    /// A program's own action, such as a renewed key or the sync of an in-cluster deployer.
    case state
    /// State that is no action: a status, a lock, a finalizer, or an object that has a controller.
    case upkeep
    /// It only says that its writer is alive, and gets no journal entry.
    case heartbeat

    /// What is known of an API client.
    package struct Writer: Sendable {
        let isAccount: Bool
        /// kubectl, Helm or Martlet's own commands.
        let isTool: Bool
        let isProgram: Bool
        let applies: Bool

        /// - Parameters:
        ///   - isInPod: whether its token is bound to a pod, or may have been.
        ///   - applies: whether it uses server-side apply, or may have.
        package init(_ author: JournalEntry.Author, isInPod: Bool, applies: Bool) {
            isAccount = author.user.hasPrefix("system:serviceaccount:")
            isTool = author.session != nil || Self.isTool(manager: author.manager)
            isProgram = isAccount && isInPod && !isTool
            self.applies = applies
        }

        /// Whether this field manager is kubectl, Helm or one of Martlet's commands.
        package static func isTool(manager: String) -> Bool {
            manager.hasPrefix("kubectl") || manager.hasPrefix("martlet") || manager == "helm"
                || manager == "Helm"
        }
    }

    private static let lastAppliedKey: String = "kubectl.kubernetes.io/last-applied-configuration"

    /// Judges a write. `old` is nil for a creation, and `new` for a removal.
    package init(from old: Object?, to new: Object?, by writer: Writer) {
        if let old, let new, let found = Self.routine(from: old, to: new, by: writer) {
            self = found
        } else if writer.isAccount,
            (new ?? old)?.controllerOwner != nil || old?.isBeingDeleted == true
        {
            self = .upkeep
        } else if writer.isProgram {
            self = (new ?? old).map(LeaderLock.isIn) == true && !writer.applies ? .upkeep : .state
        } else {
            let takesLock: Bool = old == nil && new.flatMap(LeaderLock.holder) != nil
            self = takesLock && !writer.isTool ? .upkeep : .intent
        }
    }

    /// Whether an update that has no journal entry was left out as a heartbeat.
    package static func isHeartbeat(from old: Object, to new: Object) -> Bool {
        changesOnlyLock(old, new)
            ? LeaderLock.isRenewed(from: old, to: new) : changesOnlyTimes(old, new)
    }

    private static func routine(from old: Object, to new: Object, by writer: Writer) -> Self? {
        if changesOnlyLock(old, new) {
            if LeaderLock.isRenewed(from: old, to: new) { return .heartbeat }
            return writer.isTool ? nil : .upkeep
        }
        let hasStatus: Bool = writer.isProgram || new.kind.hasSubresource(.status)
        if hasStatus, old.json["status"] != new.json["status"], agree(old, new, but: ["status"]) {
            return .upkeep
        }
        guard writer.isAccount else { return nil }
        if old.finalizers != new.finalizers, agree(old, new, but: ["finalizers"]) { return .upkeep }
        if !writer.isTool, changesOnlyTimes(old, new) { return .heartbeat }
        // Operators keep their progress in annotations. A deployer applies its manifests.
        let isNote: Bool =
            writer.isProgram && !writer.applies
            && old.annotation(lastAppliedKey) == new.annotation(lastAppliedKey)
            && agree(old, new, but: ["annotations", "finalizers", "status"])
        return isNote ? .upkeep : nil
    }

    private static func changesOnlyLock(_ old: Object, _ new: Object) -> Bool {
        (LeaderLock.isIn(old) || LeaderLock.isIn(new)) && !agree(old, new, but: [])
            && agree(old, LeaderLock.copy(from: old, to: new), but: [])
    }

    private static func changesOnlyTimes(_ old: Object, _ new: Object) -> Bool {
        guard let before: JSONObject = old.metadata["annotations"]?.objectValue,
            let after: JSONObject = new.metadata["annotations"]?.objectValue,
            before.count == after.count, before != after
        else { return false }
        return after.allSatisfy {
            before[$0.key] == $0.value || isTime($0.value) && isTime(before[$0.key])
        } && agree(old, new, but: ["annotations"])
    }

    private static func isTime(_ value: JSON?) -> Bool {
        value?.stringValue.flatMap { WallTime(rfc3339: $0) } != nil
    }

    /// Whether the two are equal apart from these members of the object or of its metadata.
    private static func agree(_ one: Object, _ other: Object, but ignored: [String]) -> Bool {
        func rest(_ object: Object) -> JSON {
            var (json, metadata): (JSON, JSON) = (object.json, object.metadata)
            for key in ignored + ["managedFields", "generation", "resourceVersion"] {
                if key == "status" { json[key] = nil } else { metadata[key] = nil }
            }
            json["metadata"] = metadata
            return json
        }
        return rest(one) == rest(other)
    }
}
