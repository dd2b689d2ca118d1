import Basics
public import Documents
public import Objects

extension FieldManager {
    private static let lastAppliedKey: String = "kubectl.kubernetes.io/last-applied-configuration"
    private static let annotationBytesMax: Int = 256 * 1024

    /// An apply between its merge and its check for conflicts.
    struct Draft {
        let configuration: JSON
        let live: JSON?
        /// The applier's entry after this apply, and before it.
        let entry: ManagedFields.Entry
        let previous: ManagedFields.Entry?
        let others: ManagedFields
        var result: JSON

        /// The fields that these entries keep in the object.
        func owned(by isCounted: (ManagedFields.Entry) -> Bool) -> FieldSet {
            let sets: [FieldSet] = ([entry] + others.entries).filter(isCounted).map(\.fields)
            // The metadata stays even when nothing in it has an owner.
            return FieldSet.union(sets[...]).union(FieldSet(stored: ["f:metadata": [:]]))
        }
    }

    /// Server-side apply: merges a configuration (see `RequestBody.configuration`) into the live
    /// object and removes what this manager applied before and nobody claims any longer.
    ///
    /// Changing a field of another owner is a conflict; `force` takes the field over instead.
    /// All entries are read as if they were of this version; `applyAcrossVersions` converts.
    public func apply(
        _ configuration: JSON, to live: JSON?, force: Bool
    ) throws(APIError) -> JSON {
        var draft: Draft = try begin(configuration, to: live)
        if let previous = draft.previous, previous.fields != draft.entry.fields {
            draft.result = shape.prune(
                draft.result, before: writable(previous.fields), owned: draft.owned { _ in true })
        }
        let change = VersionedDifference(own: difference(from: live, to: draft.result))
        return try finish(draft, change, force: force)
    }

    func begin(_ configuration: JSON, to live: JSON?) throws(APIError) -> Draft {
        guard ManagedFields.list(in: configuration)?.elements.isEmpty ?? true else {
            throw .badRequest("metadata.managedFields must be nil")
        }
        let claimed: FieldSet
        do {
            claimed = writable(try shape.claims(configuration))
        } catch {
            throw .invalidApply("\(error.path): \(error.reason)")
        }
        var managed = ManagedFields(stored: ManagedFields.list(in: live))
        if let live, managed.entries.isEmpty {
            let everything = VersionedDifference(own: difference(from: nil, to: live))
            record(everything, by: "before-first-apply", in: &managed)
        }
        let owner = ManagedFields.Owner(
            manager: name, isApply: true, subresource: subresource.rawValue,
            apiVersion: kind.apiVersion)
        let previous: ManagedFields.Entry? = managed[owner]
        managed[owner] = nil
        let entry = ManagedFields.Entry(
            owner: owner, apiVersion: kind.apiVersion, time: now.rfc3339, fields: claimed)
        return Draft(
            configuration: configuration, live: live, entry: entry, previous: previous,
            others: managed, result: shape.merge(configuration, into: live))
    }

    func finish(
        _ draft: Draft, _ change: VersionedDifference, force: Bool
    ) throws(APIError) -> JSON {
        var (result, managed): (JSON, ManagedFields) = (draft.result, draft.others)
        if !force, let live: JSON = draft.live {
            try Self.rejectConflicts(change, except: clientSideFields(live), managed)
        }
        managed.release(change)
        managed[draft.entry.owner] = draft.entry
        managed.write(to: &result)
        refreshLastApplied(&result, draft.configuration)
        return result
    }

    // MARK: - Moving from client-side apply

    private func lastApplied(_ object: JSON) -> String? {
        guard name == "kubectl", subresource == .none else { return nil }
        return object.path("metadata", "annotations", Self.lastAppliedKey)?.stringValue
    }

    /// The fields that still hold what `kubectl apply` last set. kubectl may take them over.
    private func clientSideFields(_ live: JSON) -> FieldSet {
        guard let text = lastApplied(live), let json = try? JSON.parse(text),
            let applied = try? RequestBody.configuration(
                json, apiVersion: kind.apiVersion, kind: kind.kind, custom: kind.custom),
            let fields = try? shape.claims(applied)
        else { return .empty }
        let drift = Difference(from: applied, to: live, shape)
        return fields.subtracting(drift.changed)
    }

    /// Keeps an existing annotation current, so that client-side apply still works afterwards.
    private func refreshLastApplied(_ object: inout JSON, _ configuration: JSON) {
        guard lastApplied(object)?.isEmpty == false else { return }
        var recorded: JSON = configuration
        recorded.set(nil, at: "metadata", "annotations", Self.lastAppliedKey)
        object.set(.string("\(recorded)\n"), at: "metadata", "annotations", Self.lastAppliedKey)
        var size: Int = 0
        for member in object.path("metadata", "annotations")?.objectValue ?? JSONObject() {
            size += member.key.utf8.count + (member.value.stringValue ?? "").utf8.count
        }
        if size > Self.annotationBytesMax {
            object.set(nil, at: "metadata", "annotations", Self.lastAppliedKey)
        }
    }

    // MARK: - Conflicts

    private static func rejectConflicts(
        _ change: VersionedDifference, except free: FieldSet, _ managed: ManagedFields
    ) throws(APIError) {
        var causes: [JSON] = []
        var lines: [String] = []
        var single: String = ""
        for entry in managed.entries.sorted(by: { $0.owner.manager < $1.owner.manager }) {
            let changed: FieldSet = change[entry.apiVersion].changed
            let paths: [String] = entry.fields.intersection(changed).subtracting(free).paths()
            if paths.isEmpty { continue }
            var who: String = JSON.string(entry.owner.manager).description
            if !entry.owner.subresource.isEmpty {
                who += " with subresource \"\(entry.owner.subresource)\""
            }
            if !entry.owner.isApply { who += " using \(entry.apiVersion)" }
            who = InputLimits.shortened(who)
            lines.append("conflicts with \(who):")
            for path in paths {
                lines.append("- " + path)
                single = "1 conflict: conflict with \(who): \(path)"
                causes.append([
                    "reason": "FieldManagerConflict", "message": .string("conflict with \(who)"),
                    "field": .string(path),
                ])
            }
        }
        if causes.isEmpty { return }
        let several: String = "\(causes.count) conflicts: \(lines.joined(separator: "\n"))"
        throw APIError(
            code: 409, reason: "Conflict",
            message: "Apply failed with \(causes.count == 1 ? single : several)",
            details: ["causes": .array(causes)])
    }
}
