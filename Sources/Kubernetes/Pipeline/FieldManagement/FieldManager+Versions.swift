import Basics
public import Documents
public import Objects

/// An entry of a custom resource has the paths of its manager's version. Paths cannot be converted,
/// so objects are, and each entry is compared with those of its own version. An entry of a version
/// that the definition no longer has counts as one of the writer's version.
extension FieldManager {
    /// Like `track`, but also takes a field from managers that know it by another name. If the
    /// conversion fails, they lose only the fields of the same name, and the write goes on.
    public func trackAcrossVersions(_ json: inout JSON, old: JSON?) async {
        var managed: ManagedFields = managers(given: json, old: old)
        guard let custom: any CustomVersion = kind.custom, !otherVersions(in: managed).isEmpty,
            let change = try? await differences(from: old, to: json, managed, custom)
        else { return track(&json, old: old) }
        record(change, by: name, in: &managed)
        managed.write(to: &json)
    }

    /// Like `apply`, but finds conflicts and dropped fields under the names that each manager's
    /// version has for them. Throws if a conversion fails.
    public func applyAcrossVersions(
        _ configuration: JSON, to live: JSON?, force: Bool
    ) async throws(APIError) -> JSON {
        guard let custom: any CustomVersion = kind.custom,
            !otherVersions(in: ManagedFields(stored: ManagedFields.list(in: live))).isEmpty
        else { return try apply(configuration, to: live, force: force) }
        var draft: Draft = try begin(configuration, to: live)
        draft.result = try await withoutDroppedFields(draft, custom)
        let change: VersionedDifference = try await differences(
            from: live, to: draft.result, draft.others, custom)
        return try finish(draft, change, force: force)
    }

    private func version(of entry: ManagedFields.Entry) -> String {
        kind.custom?.schema(of: entry.apiVersion) == nil ? kind.apiVersion : entry.apiVersion
    }

    private func otherVersions(in managed: ManagedFields) -> [String] {
        Set(managed.entries.map { version(of: $0) }.filter { $0 != kind.apiVersion }).sorted()
    }

    private func differences(
        from old: JSON?, to new: JSON, _ managed: ManagedFields, _ custom: any CustomVersion
    ) async throws(APIError) -> VersionedDifference {
        var result = VersionedDifference(own: difference(from: old, to: new))
        if result.own.changed.isEmpty, result.own.removed.isEmpty { return result }
        let objects: [JSON] = old.map { [new, $0] } ?? [new]
        for other in otherVersions(in: managed) {
            let converted: [JSON] = try await custom.translate(objects, to: other)
            result.others[other] = difference(
                from: converted.dropFirst().first, to: converted[0],
                .custom(custom.schema(of: other)))
        }
        return result
    }

    /// The merged object without what the applier claimed before, and nobody claims now.
    private func withoutDroppedFields(
        _ draft: Draft, _ custom: any CustomVersion
    ) async throws(APIError) -> JSON {
        guard let previous: ManagedFields.Entry = draft.previous else { return draft.result }
        let earlier: String = version(of: previous)
        let whole: JSON = try await custom.translate([draft.result], to: earlier)[0]
        let earlierShape: Shape = .custom(custom.schema(of: earlier))
        let claimed: FieldSet = writable(previous.fields)
        var kept: FieldSet = draft.owned { version(of: $0) == earlier }
        var rest: JSON = earlierShape.prune(whole, before: claimed, owned: kept)
        // Each further version can only save more fields, so one that cannot express a field does
        // not cost it the protection of another. A saved list item may hold fields that were passed
        // over without it, so the rounds go on until one saves nothing.
        var lastRound: JSON = whole
        while rest != lastRound {
            lastRound = rest
            for other in [kind.apiVersion] + otherVersions(in: draft.others)
            where other != earlier && rest != whole {
                let pair: [JSON] = try await custom.translate([draft.result, rest], to: other)
                let otherShape: Shape = .custom(custom.schema(of: other))
                let owned: FieldSet = draft.owned { version(of: $0) == other }
                let saved: JSON = otherShape.prune(
                    pair[0], before: otherShape.fields(in: pair[0]),
                    owned: owned.union(otherShape.fields(in: pair[1])))
                let returned: JSON = try await custom.translate([saved], to: earlier)[0]
                kept = kept.union(earlierShape.fields(in: returned))
                rest = earlierShape.prune(whole, before: claimed, owned: kept)
            }
        }
        if rest == whole { return draft.result }
        return try await custom.translate([rest], to: kind.apiVersion)[0]
    }
}

extension Shape {
    /// Every path that the value has. A difference lacks its nulls, and claims its empty lists.
    fileprivate func fields(in value: JSON) -> FieldSet {
        Difference(from: nil, to: value, self).changed.union((try? claims(value)) ?? .empty)
    }
}
