import Basics
import Documents
import Identity
import Journal
import Kinds
import Objects
import Pipeline
import Store

extension HistoryRequest {
    static let undoManager: String = "martlet-undo"

    func undo() async throws(APIError) -> JSON {
        let subject: ObjectName = try subject()
        try await requireRead("get", subject)
        for _ in 0..<StagedCommit.attemptsMax {
            let whole = try await Past(store)
            let past: Past = try await visible(whole, for: subject.access("get"))
            let plan: UndoPlan = try await plan(subject, past, try Rewind(self, whole))
            if let result: JSON = try await perform(plan) { return result }
        }
        throw StagedCommit.contended
    }

    private func plan(
        _ subject: ObjectName, _ past: Past, _ rewind: Rewind
    ) async throws(APIError) -> UndoPlan {
        guard let current: Object = try await past.object(subject, at: past.newest) else {
            return try await planRestoration(subject, past, rewind)
        }
        if current.isBeingDeleted {
            guard [.persistentVolumeClaim, .persistentVolume].contains(subject.kind) else {
                throw Self.stillDeleting(subject)
            }
            try await requireHome(of: subject, past)
            try await rewind.rescue(current, over: current, at: past.newest)
        } else if subject.kind == .namespace,
            let (_, revision) = try await requestedVersion(subject, past)
        {
            try await rewind.consider(namespace: subject.name, at: revision)
        } else {
            let target: Object = try await revertedObject(current, past)
            let change = ObjectChange(subject: subject, before: current, after: target)
            if !change.fields.isEmpty {
                rewind.plan.add(
                    .update(target, over: current),
                    identity: change.json(showsSecrets: true).bytes())
            }
        }
        let plan: UndoPlan = try await rewind.finish()
        guard plan.isEmpty, !plan.leavesOut else { return plan }
        throw Self.refusal("nothing to undo: \(subject) already has these values")
    }

    private func planRestoration(
        _ subject: ObjectName, _ past: Past, _ rewind: Rewind
    ) async throws(APIError) -> UndoPlan {
        let (object, revision) = try await deletedObject(subject, past)
        guard try await authorizer.allows(user, subject.access("create")) else {
            touched?.add("create", subject) { $0.isAllowed = false }
            throw subject.access("create").refusal(user)
        }
        guard [.namespace, .customResourceDefinition].contains(subject.kind) else {
            try await requireHome(of: subject, past)
            var restoration = Restoration(self, past, rewind.plan)
            try await restoration.add([Restoration.Item(object: object, revision: revision)])
            return rewind.plan
        }
        var action: Action?
        do {
            if query("toRevision") == nil { action = try await past.action(at: revision + 1) }
        } catch {
            guard error.code == 413 else { throw error }
            rewind.plan.notes.append("what the same command had deleted before is left out")
        }
        try await rewind.consider(deleted: object, at: revision, by: action)
        return try await rewind.finish()
    }

    private func requireHome(of subject: ObjectName, _ past: Past) async throws(APIError) {
        guard subject.kind.isNamespaced else { return }
        let home = ObjectName(.namespace, namespace: "", name: subject.namespace)
        guard let found: Object = try await past.object(home, at: past.newest) else {
            throw Self.refusal("\(home) was deleted too; undo that first")
        }
        if found.isBeingDeleted { throw Self.stillDeleting(home) }
    }

    static func stillDeleting(_ name: ObjectName) -> APIError {
        let advice: String = name.kind == .namespace ? "\(Restoration.retainAdvice), and " : ""
        return refusal("\(name) is still being deleted; \(advice)undo it once it is gone")
    }

    static func refusal(_ message: String) -> APIError {
        APIError(code: 409, reason: "Conflict", message: message)
    }

    func retained(_ parameter: String, _ past: Past) async throws(APIError) -> Int64? {
        guard let revision: Int64 = try number(parameter) else { return nil }
        guard revision <= past.newest else {
            throw .badRequest("revision \(revision) is after the newest, \(past.newest)")
        }
        if revision >= past.oldest { return revision }
        let limit: String = try await retentionText(past)
        throw .expired("revision \(revision) is no longer retained; \(limit)")
    }

    /// The version that `toRevision` names, if it is given.
    private func requestedVersion(
        _ subject: ObjectName, _ past: Past
    ) async throws(APIError) -> (Object, Int64)? {
        guard let asked: Int64 = try number("toRevision") else { return nil }
        // The oldest retained version may have been written long before the oldest revision.
        if asked < past.oldest, let object = try await past.object(subject, at: past.oldest),
            object.revision <= asked
        {
            return (object, past.oldest)
        }
        _ = try await retained("toRevision", past)
        guard let object: Object = try await past.object(subject, at: asked) else {
            throw Self.refusal("\(subject) did not exist at revision \(asked)")
        }
        return (object, asked)
    }

    private func revertedObject(_ current: Object, _ past: Past) async throws(APIError) -> Object {
        var target: Object = current
        let managers: JSON?
        if let (version, _) = try await requestedVersion(ObjectName(current), past) {
            target.json = try await current.kind.presented(version.json)
            managers = ManagerReversal.entries(
                current: current.json, before: version.json, after: current.json)
            // Past owners may be gone, in which case the object would be collected.
            for key in ["ownerReferences", "finalizers"] {
                target.metadata[key] = current.metadata[key]
            }
        } else {
            let change: ObjectChange = try await changeToRevert(ObjectName(current), past)
            let before: Object? = try await change.before?.presented(as: current.kind)
            let after: Object? = try await change.after?.presented(as: current.kind)
            let reverted: JSON? = FieldChange.revert(
                current.json, before: before?.json, after: after?.json)
            target.json = reverted ?? current.json
            managers = ManagerReversal.entries(
                current: current.json, before: before?.json ?? [:], after: after?.json ?? [:])
        }
        target.metadata["managedFields"] = managers
        for key in ["uid", "deletionTimestamp", "deletionGracePeriodSeconds"] {
            target.metadata[key] = current.metadata[key]
        }
        if current.kind.hasSubresource(.status) { target.json["status"] = current.json["status"] }
        return target
    }

    /// The change that `revision` names, or else the last one that an API client made.
    private func changeToRevert(
        _ subject: ObjectName, _ past: Past
    ) async throws(APIError) -> ObjectChange {
        let asked: Int64? = try await retained("revision", past)
        var timeline = Timeline(past, subject, from: asked)
        let hasStatus: Bool = subject.kind.hasSubresource(.status)
        while let change: ObjectChange = try await timeline.next(), !change.isOldest {
            if let asked, asked != change.revision || change.after == nil {
                throw Self.refusal("\(subject) was not updated at revision \(asked)")
            }
            guard change.before != nil else {
                throw Self.refusal(
                    "nothing to undo: \(subject) has not been edited since it was created")
            }
            if asked != nil { return change }
            if change.author?.isController == true { continue }
            if change.fields.contains(where: { !hasStatus || !$0.isStatus }) { return change }
        }
        let limit: String = try await retentionText(past)
        throw .expired("nothing to undo: no earlier version of \(subject) is retained; \(limit)")
    }

    /// The object as it was just before its deletion began, and that revision.
    private func deletedObject(
        _ subject: ObjectName, _ past: Past
    ) async throws(APIError) -> (Object, Int64) {
        if let version = try await requestedVersion(subject, past) { return version }
        var timeline = Timeline(past, subject, from: try await retained("revision", past))
        while let change: ObjectChange = try await timeline.next() {
            if let object: Object = change.before, !object.isBeingDeleted {
                return (object, timeline.position)
            }
        }
        throw try await missing(subject, past)
    }
}
