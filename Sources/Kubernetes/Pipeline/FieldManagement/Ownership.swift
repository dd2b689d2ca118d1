import Basics
package import Documents
package import Objects

/// Compares and takes back who owns the fields of an object, apart from its status.
package enum Ownership {
    /// Whether some field has other managers. The times of the entries do not count.
    package static func differs(_ one: Object, _ other: Object) -> Bool {
        let (left, right) = (managers(of: one), managers(of: other))
        return (left.entries + right.entries).contains {
            $0.owner.subresource != "status" && left[$0.owner]?.fields != right[$0.owner]?.fields
        }
    }

    /// Sets the managers of `reverted`, which is `current` without the edit from `before` to
    /// `after`. A value that goes back belongs to its earlier managers alone, whoever has set it
    /// since, so that their next server-side apply meets no conflict.
    package static func revert(
        _ reverted: inout JSON, from current: Object, before: Object, after: Object
    ) {
        let difference = FieldManager(kind: current.kind, name: "", now: WallTime(seconds: 0))
            .difference(from: current.json, to: reverted)
        let (now, old, new) = (managers(of: current), managers(of: before), managers(of: after))
        var result = now
        for var entry in now.entries + old.entries.filter({ now[$0.owner] == nil })
        where entry.owner.subresource != "status" {
            let had = old[entry.owner]?.fields ?? .empty
            let got = new[entry.owner]?.fields ?? .empty
            // An applier that the edit moved to another version returns, unless it has gone on.
            if entry.fields == got, entry.apiVersion == new[entry.owner]?.apiVersion {
                entry.apiVersion = old[entry.owner]?.apiVersion ?? entry.apiVersion
            }
            entry.fields = (now[entry.owner]?.fields ?? .empty)
                .subtracting(got.subtracting(had)).union(had.subtracting(got))
                .subtracting(difference.changed).union(had.intersection(difference.changed))
                .subtracting(difference.removed)
            result[entry.owner] = entry
        }
        result.write(to: &reverted)
    }

    /// `json` with the earlier values of the fields that these managers gave up in an edit.
    package static func reclaimed(
        _ json: JSON, before: Object, after: Object, by isWanted: (String) -> Bool
    ) -> JSON {
        let lost = fields(of: before, isWanted).subtracting(fields(of: after, isWanted))
        return lost.copy(from: before.json, to: json, adds: false) ?? json
    }

    /// `target` with the fields that these managers own in `source`, and with that ownership.
    package static func adopting(
        _ target: Object, from source: Object, by isWanted: (String) -> Bool
    ) -> JSON {
        let taken: FieldSet = fields(of: source, isWanted)
        var json: JSON = taken.copy(from: source.json, to: target.json, adds: true) ?? target.json
        var result: ManagedFields = managers(of: target)
        for entry in managers(of: source).entries where isWanted(entry.owner.manager) {
            result[entry.owner] = entry
        }
        result.write(to: &json)
        return json
    }

    private static func fields(of object: Object, _ isWanted: (String) -> Bool) -> FieldSet {
        let entries = managers(of: object).entries.filter {
            $0.owner.subresource != "status" && isWanted($0.owner.manager)
        }
        return FieldSet.union(entries.map(\.fields)[...])
    }

    private static func managers(of object: Object) -> ManagedFields {
        ManagedFields(stored: ManagedFields.list(in: object.json))
    }
}

extension FieldSet {
    /// `target` with the values that `source` has at the set's leaves. What `target` lacks is
    /// copied only with `adds`.
    fileprivate func copy(from source: JSON?, to target: JSON?, adds: Bool) -> JSON? {
        guard !isEmpty, let source, source != target, adds || target != nil else { return target }
        // An empty record is a leaf too, and others may own what it holds by now.
        guard !children.isEmpty else {
            return source.objectValue == nil ? source : target ?? source
        }
        var result: JSON = target ?? (source.arrayValue == nil ? [:] : [])
        for (step, set) in children {
            switch PathStep(step) {
            case .field(let name)? where result.objectValue != nil:
                let value: JSON? = set.copy(from: source[name], to: result[name], adds: adds)
                result[name] = value
            case .keys(let keys)? where result.arrayValue != nil:
                func matches(_ item: JSON) -> Bool { keys.allSatisfy { item[$0.key] == $0.value } }
                guard let item: JSON = source.elements.first(where: matches) else { continue }
                var items: [JSON] = result.elements
                if let index: Int = items.firstIndex(where: matches) {
                    items[index] = set.copy(from: item, to: items[index], adds: adds) ?? item
                } else if adds, set.isMember {
                    items.append(item)
                }
                result = .array(items)
            default: continue
            }
        }
        return result == [:] || result == [] ? target : result
    }
}
