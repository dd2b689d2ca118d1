import Documents
import Objects

/// The `fieldsV1` tree of a whole value of a built-in type, as `Difference` from nothing gives it.
/// The schema has the keys and their order ready. The result is nil for unusual values, such as
/// ones with unknown fields or repeated list keys, which are left to the general comparison.
enum AddedFields {
    private typealias Member = JSONObject.Member

    private static var leaf: JSON { .object(JSONObject()) }

    /// Nil unless `old` is absent or empty.
    static func set(from old: JSON?, to new: JSON, _ shape: Shape) -> FieldSet? {
        switch shape {
        case .record(let message) where old == nil || old?.objectValue?.isEmpty == true:
            return record(new, message, isImplied: old != nil)
        case .map(let field) where old == nil:
            return parts(new, field).map { FieldSet(stored: $0) }
        case .list(.field(let field)) where old == nil || old?.arrayValue?.isEmpty == true:
            guard let tree: JSON = parts(new, field) else { return nil }
            let all = FieldSet(stored: tree)
            return old == nil ? all : all.mapChildren(isMember: false) { $1 }
        default: return nil
        }
    }

    private static func node(capacity: Int) -> [Member] {
        var members: [Member] = []
        members.reserveCapacity(capacity + 1)
        members.append(Member(key: ".", value: leaf))
        return members
    }

    /// An implied record existed before, and so did the fields that it cannot omit.
    private static func record(_ value: JSON, _ message: SchemaMessage, isImplied: Bool)
        -> FieldSet?
    {
        guard let given: [Member] = value.objectValue?.members else { return nil }
        var ranks: UInt64 = 0
        var positions: InlineArray<64, UInt8> = InlineArray(repeating: 0)
        for index in given.indices {
            guard let rank: Int = message.rank(of: given[index].key), rank < 64,
                !given[index].value.isNull
            else { return nil }
            ranks |= 1 << UInt64(rank)
            positions[rank] = UInt8(truncatingIfNeeded: index)
        }
        if ranks == 0 { return isImplied ? FieldSet.empty : FieldSet.leaf }
        var members: [Member] = node(capacity: given.count)
        if isImplied { members.removeLast() }
        while ranks != 0 {
            let rank: Int = ranks.trailingZeroBitCount
            ranks &= ranks - 1
            let field: SchemaField = message.sortedProperties[rank]
            let position = Int(positions[rank])
            var inner: JSON = leaf
            if isImplied, let before: JSON = field.valueWhenAbsent {
                let change = Difference(from: before, to: given[position].value, Shape(field))
                guard let tree: JSON = change.changed.json else { continue }
                inner = tree
            } else if field.isGranular {
                guard let tree: JSON = parts(given[position].value, field) else { return nil }
                inner = tree
            }
            members.append(Member(key: field.managedKey, value: inner))
        }
        if members.isEmpty { return FieldSet.empty }
        return FieldSet(stored: .object(JSONObject(uniqueMembers: members)))
    }

    private static func element(_ value: JSON, _ field: SchemaField) -> JSON? {
        if value.isNull { return nil }
        guard field.hasGranularElements, let message = field.message, !message.isStringList else {
            return leaf
        }
        return record(value, message, isImplied: false)?.json
    }

    private static func parts(_ value: JSON, _ field: SchemaField) -> JSON? {
        var members: [Member]
        switch (field.cardinality, value) {
        case (.single, _): return element(value, field)
        case (.map, .object(let object)):
            members = node(capacity: object.count)
            for entry in object {
                guard let inner: JSON = element(entry.value, field) else { return nil }
                members.append(Member(key: "f:" + entry.key, value: inner))
            }
        case (.repeated, .array(let items)):
            members = node(capacity: items.count)
            for item in items {
                guard let inner: JSON = element(item, field) else { return nil }
                members.append(
                    Member(key: KeyedList.field(field).step(of: item).text, value: inner))
            }
        default: return nil
        }
        if members.count == 1 { return leaf }
        if !isAscending(members) {
            members.sort { $0.key < $1.key }
            guard isAscending(members) else { return nil }
        }
        return .object(JSONObject(uniqueMembers: members))
    }

    private static func isAscending(_ members: [Member]) -> Bool {
        for index in 2..<members.count where !(members[index - 1].key < members[index].key) {
            return false
        }
        return true
    }
}
