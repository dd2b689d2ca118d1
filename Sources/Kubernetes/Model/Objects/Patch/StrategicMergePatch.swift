public import Documents

/// Kubernetes' strategic merge: a merge patch in which the schema says that some lists merge by
/// key, with `$patch`, `$retainKeys`, `$setElementOrder/…` and `$deleteFromPrimitiveList/…`.
public struct StrategicMergePatch {
    private static let directive = "$patch"
    private static let retainKeys = "$retainKeys"
    private static let orderPrefix = "$setElementOrder/"
    private static let deletePrefix = "$deleteFromPrimitiveList/"

    private var budget: PatchBudget = PatchBudget()

    public static func apply(
        _ patch: JSON, to document: JSON, message: SchemaMessage?
    ) throws(PatchError) -> JSON {
        guard case .object(let changes) = patch else {
            throw PatchError(.malformed, "cannot restore slice from map")
        }
        var merger = StrategicMergePatch()
        return .object(try merger.merge(changes, into: document, message))
    }

    private mutating func merge(
        _ patch: JSONObject, into original: JSON?, _ message: SchemaMessage?
    ) throws(PatchError) -> JSONObject {
        var patch = patch
        var result: JSONObject = original?.objectValue ?? JSONObject()
        try budget.spend(result.count)
        if let kind = patch[Self.directive] {
            patch[Self.directive] = nil
            switch kind.stringValue {
            case "replace"?: return patch
            case "delete"?: return JSONObject()
            case "merge"?: break
            default: throw Self.unknownDirective(kind)
            }
        }
        if let kept = patch[Self.retainKeys] {
            patch[Self.retainKeys] = nil
            try Self.retain(kept, of: &result, patch)
        }
        for member in patch {
            let key: String = member.key
            if key.hasPrefix(Self.deletePrefix) {
                let name = String(key.dropFirst(Self.deletePrefix.count))
                try deletePrimitives(name, member.value, &result)
            } else if key.hasPrefix(Self.orderPrefix) {
                // An order without a list of changes still orders what is there.
                let name = String(key.dropFirst(Self.orderPrefix.count))
                guard patch[name] == nil, let list = result[name]?.arrayValue,
                    let field = message?.property(name), field.patchStrategies.contains("merge")
                else { continue }
                result[name] = .array(try mergeList([], into: list, field, order: member.value))
            } else {
                result[key] = try mergeValue(
                    member.value, into: result[key], message?.property(key),
                    order: patch[Self.orderPrefix + key])
            }
        }
        return result
    }

    private mutating func mergeValue(
        _ change: JSON, into original: JSON?, _ field: SchemaField?, order: JSON?
    ) throws(PatchError) -> JSON? {
        switch change {
        case .null: return nil
        case .object(let changes):
            if original == nil, changes[Self.directive] == "delete" { return nil }
            let base: JSON? = field?.patchStrategies.contains("replace") == true ? nil : original
            let message: SchemaMessage? = field?.cardinality == .map ? nil : field?.message
            return .object(try merge(changes, into: base, message))
        case .array(let changes):
            guard let field, field.patchStrategies.contains("merge") else { return change }
            if let list = original?.arrayValue {
                return .array(try mergeList(changes, into: list, field, order: order))
            }
            // A new list keeps all of its items, even those that share a merge key.
            var items: [JSON] = []
            for item in changes where item[Self.directive] == nil {
                if let object = item.objectValue {
                    items.append(.object(try merge(object, into: nil, field.message)))
                } else {
                    items.append(item)
                }
            }
            return .array(items)
        default: return change
        }
    }

    private static func retain(
        _ kept: JSON, of result: inout JSONObject, _ patch: JSONObject
    ) throws(PatchError) {
        let failure = PatchError(.malformed, "invalid patch format of retainKeys")
        guard case .array(let names) = kept else { throw failure }
        let retained = Set(names.compactMap(\.stringValue))
        for member in patch where !member.value.isNull && !retained.contains(member.key) {
            guard member.key.hasPrefix(orderPrefix) || member.key.hasPrefix(deletePrefix) else {
                throw failure
            }
        }
        result.removeAll { !retained.contains($0.key) }
    }

    private mutating func deletePrimitives(
        _ name: String, _ values: JSON, _ result: inout JSONObject
    ) throws(PatchError) {
        guard case .array(let list) = values else {
            throw PatchError(.malformed, "invalid patch format of primitive list")
        }
        guard case .array(let elements)? = result[name] else { return }
        try budget.spend(Extent(.array(elements)).bytes / 2)
        let deleted: Set<JSON> = Set(list)
        result[name] = .array(elements.filter { !deleted.contains($0) })
    }

    private static func unknownDirective(_ kind: JSON) -> PatchError {
        PatchError(.malformed, "unknown patch type found: \(kind.stringValue ?? kind.description)")
    }
}

// MARK: - Lists

extension StrategicMergePatch {
    /// Merge keys need not be unique: ports 53/TCP and 53/UDP share one. A change goes to the first
    /// item with its key, and a deletion removes them all.
    private mutating func mergeList(
        _ changes: [JSON], into original: [JSON], _ field: SchemaField, order: JSON?
    ) throws(PatchError) -> [JSON] {
        let key: String? = field.mergeKey
        if changes.contains(where: { $0[Self.directive] == "replace" }) {
            return changes.filter { $0[Self.directive] == nil }
        }
        try budget.spend(Extent(.array(original.map { Self.identity($0, key) })).bytes / 2)
        var deleted: Set<JSON> = []
        var edits: [JSON] = []
        for change in changes {
            if let key, change[key] == nil {
                throw PatchError(
                    .malformed, "map: \(change) does not contain declared merge key: \(key)")
            }
            if change[Self.directive] == "delete" {
                deleted.insert(Self.identity(change, key))
            } else {
                edits.append(change)
            }
        }
        let kept: [JSON] = original.filter { !deleted.contains(Self.identity($0, key)) }
        let before: [JSON: Int] = Self.positions(kept, key)
        var merged: [JSON] = kept
        var places: [JSON: Int] = before
        for edit in edits {
            let identity: JSON = Self.identity(edit, key)
            let index: Int = places[identity] ?? merged.count
            if index == merged.count { merged.append(.null) }
            places[identity] = index
            if let changes = edit.objectValue {
                merged[index] = .object(try merge(changes, into: merged[index], field.message))
            } else {
                merged[index] = edit
            }
        }
        return Self.ordered(merged, before: before, wanted: order?.arrayValue ?? edits, key)
    }

    private static func identity(_ element: JSON, _ key: String?) -> JSON {
        key.flatMap { element[$0] } ?? element
    }

    /// Where each identity first occurs.
    private static func positions(_ elements: [JSON], _ key: String?) -> [JSON: Int] {
        Dictionary(zip(elements.map { identity($0, key) }, elements.indices)) { first, _ in first }
    }

    /// The elements that `wanted` names in its order, the others woven in where they stood.
    private static func ordered(
        _ elements: [JSON], before: [JSON: Int], wanted: [JSON], _ key: String?
    ) -> [JSON] {
        let ranks: [JSON: Int] = positions(wanted, key)
        var named: [[JSON]] = Array(repeating: [], count: wanted.count)
        var others: ArraySlice<(element: JSON, position: Int)> = []
        for element in elements {
            if let rank = ranks[identity(element, key)] {
                named[rank].append(element)
            } else {
                others.append((element, before[identity(element, key)] ?? Int.max))
            }
        }
        var result: [JSON] = []
        for element in named.joined() {
            let position: Int = before[identity(element, key)] ?? 0
            while let other = others.first, other.position < position {
                result.append(others.removeFirst().element)
            }
            result.append(element)
        }
        return result + others.map(\.element)
    }
}
