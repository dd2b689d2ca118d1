import Basics
import Documents
import Identity
import Journal
import Kinds
import Objects
import Pipeline
import Rewinding
import Store

extension HistoryRequest {
    static let undoManager: String = "martlet-undo"

    func undo() async throws(APIError) -> JSON {
        let subject: ObjectName = try query.subject()
        try await caller.requireRead("get", subject)
        for _ in 0..<StagedCommit.attemptsMax {
            let whole = try await openPast()
            let past: Past = try await caller.visible(whole, for: subject.access("get"))
            let reader = try StateReader(self, whole)
            if let current: Object = try await past.object(subject, at: past.newest) {
                try await read(live: current, past, into: reader)
            } else {
                try await read(deleted: subject, past, into: reader)
            }
            let outcome: Outcome = try await reader.decide()
            if outcome.writes.isEmpty, outcome.remainders.isEmpty, reader.omissions.isEmpty {
                throw .refusal("nothing to undo: \(subject) already has these values")
            }
            if let result: JSON = try await perform(outcome, reader, advice: nil) { return result }
        }
        throw StagedCommit.contended
    }

    private func read(live now: Object, _ past: Past, into reader: StateReader)
        async throws(APIError)
    {
        let name = ObjectName(now)
        if now.isBeingDeleted {
            guard [.persistentVolumeClaim, .persistentVolume].contains(name.kind) else {
                throw .stillDeleting(name)
            }
            try await requireHome(of: name, past)
            return try await reader.add(
                Subject(name, .version, then: now, at: past.newest, now: now))
        }
        var subject: Subject
        if let (version, revision) = try await requestedVersion(name, past) {
            if name.kind == .namespace {
                return try await reader.add(namespace: name.name, at: revision)
            }
            subject = Subject(name, .version, then: version, at: revision, now: now)
            subject.edits = [Subject.Edit(before: version, after: now)]
            subject.editTime = try await past.time(at: revision)
            subject.movesLock = true
        } else {
            subject = try await editToRevert(now, past)
            if case .version = subject.role {
                reader.notes.append(
                    "\(name) was deleted after revision \(subject.revision), and created again")
            }
        }
        try await reader.add(subject)
        try await reader.noteHelmRun(of: subject)
        try await reader.addDependents(at: subject.revision)
    }

    private func read(deleted name: ObjectName, _ past: Past, into reader: StateReader)
        async throws(APIError)
    {
        let (object, revision) = try await deletedObject(name, past)
        try await caller.require("create", name)
        var subject = Subject(name, .edit, then: object, at: revision, now: nil)
        subject.movesLock = query("toRevision") != nil
        guard [.namespace, .customResourceDefinition].contains(name.kind) else {
            try await requireHome(of: name, past)
            try await reader.add(subject)
            try await reader.noteHelmRun(of: subject)
            return try await reader.addDependents(at: revision)
        }
        var action: Action?
        do {
            if query("toRevision") == nil { action = try await past.action(at: revision + 1) }
        } catch {
            guard error.code == 413 else { throw error }
            reader.omissions.append("what the same command had deleted before is left out")
        }
        try await reader.add(container: subject, deletedBy: action)
        if let action { try await reader.noteUnlinkedWrites(beside: action) }
    }

    private func requireHome(of subject: ObjectName, _ past: Past) async throws(APIError) {
        guard subject.kind.isNamespaced else { return }
        let home = ObjectName(.namespace, namespace: "", name: subject.namespace)
        guard let found: Object = try await past.object(home, at: past.newest) else {
            throw .refusal("\(home) was deleted too; undo that first")
        }
        if found.isBeingDeleted { throw .stillDeleting(home) }
    }

    /// The version that `toRevision` names, if it is given.
    private func requestedVersion(
        _ subject: ObjectName, _ past: Past
    ) async throws(APIError) -> (Object, Int64)? {
        guard let asked: Int64 = try query.number("toRevision") else { return nil }
        // The oldest retained version may have been written long before the oldest revision.
        if asked < past.oldest, let object = try await past.object(subject, at: past.oldest),
            object.revision <= asked
        {
            return (object, past.oldest)
        }
        _ = try await query.retained("toRevision", past)
        guard let object: Object = try await past.object(subject, at: asked) else {
            throw .refusal("\(subject) did not exist at revision \(asked)")
        }
        return (object, asked)
    }

    /// The change that `revision` names, or else the last one that an API client made. What a
    /// program noted in the metadata or did to a lock counts only if there is no other edit.
    private func editToRevert(_ now: Object, _ past: Past) async throws(APIError) -> Subject {
        let subject = ObjectName(now)
        let asked: Int64? = try await query.retained("revision", past)
        var timeline = Timeline(past, subject, from: asked)
        var fallback: Subject?
        while let change: ObjectChange = try await timeline.next(), !change.isOldest {
            if let asked, asked != change.revision || change.after == nil {
                throw .refusal("\(subject) was not updated at revision \(asked)")
            }
            guard let before: Object = change.before, let after: Object = change.after else {
                if let fallback { return fallback }
                return try await predecessor(
                    of: now, created: asked == nil ? now : change.after, &timeline)
            }
            if asked == nil,
                change.author?.isController == true || change.nature == .heartbeat
                    || change.edits.isEmpty
            {
                continue
            }
            var result = Subject(subject, .edit, then: before, at: timeline.position, now: now)
            result.edits = [Subject.Edit(before: before, after: after)]
            result.editTime = change.time
            result.movesLock =
                asked != nil || change.nature == .upkeep || change.revision == now.revision
            let rest = FieldChange.edits(from: before, to: LeaderLock.copy(from: before, to: after))
            guard asked == nil, change.nature == .upkeep,
                rest.allSatisfy({ $0.isStatus || $0.path.hasPrefix("metadata.") })
            else { return result }
            fallback = fallback ?? result
        }
        if let fallback { return fallback }
        let limit: String = try await past.retentionText()
        throw .expired("nothing to undo: no earlier version of \(subject) is retained; \(limit)")
    }

    /// Takes back a deletion and the creation that followed it, which the timeline has just passed.
    private func predecessor(of now: Object, created: Object?, _ timeline: inout Timeline)
        async throws(APIError) -> Subject
    {
        let name = ObjectName(now)
        guard let created, let (then, revision) = try await timeline.nextIntactVersion() else {
            throw .refusal("nothing to undo: \(name) has not been edited since it was created")
        }
        if name.kind == .namespace || name.kind == .customResourceDefinition {
            let scope = name.kind == .namespace ? "-n \(name.name)" : "-A"
            throw .refusal(
                "\(name) was deleted and created again; `martlet undo \(scope) --to \(revision)` "
                    + "rewinds to before that, with its contents")
        }
        guard ![.pod, .job, .node, .persistentVolume].contains(name.kind), !now.isAccountToken
        else {
            throw .refusal(
                "\(name) was deleted and created again, and cannot be edited back; once you have "
                    + "deleted it, --to-revision \(revision) restores the earlier one")
        }
        var subject = Subject(name, .version, then: then, at: revision, now: now)
        subject.edits = [Subject.Edit(before: then, after: created)]
        return subject
    }

    /// The object as it was just before its deletion began, and that revision.
    private func deletedObject(
        _ subject: ObjectName, _ past: Past
    ) async throws(APIError) -> (Object, Int64) {
        if let version = try await requestedVersion(subject, past) { return version }
        var timeline = Timeline(past, subject, from: try await query.retained("revision", past))
        if let found = try await timeline.nextIntactVersion() { return found }
        throw try await past.missing(subject)
    }
}
