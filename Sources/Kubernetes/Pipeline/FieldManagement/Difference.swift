import Documents
import Objects

/// The fields in which two versions of a value differ.
struct Difference {
    /// Added or modified.
    var changed: FieldSet = .empty
    var removed: FieldSet = .empty

    private typealias Part = (step: String, difference: Difference)

    init(from old: JSON?, to new: JSON?, _ shape: Shape) {
        let old: JSON? = old?.isNull == true ? nil : old
        if let new, let fields: FieldSet = AddedFields.set(from: old, to: new, shape) {
            changed = fields
            return
        }
        if old == new || (old == nil && new == .null) { return }
        let parts: [Part]
        // An applied null replaces an empty value, so it concerns that value's owners.
        switch new == .null && old == [:] ? Shape.atomic : shape.fitted(to: old).fitted(to: new) {
        case .atomic:
            if new == nil { removed = .leaf } else { changed = .leaf }
            if old != nil, new != nil, case .custom = shape, old?.objectValue != new?.objectValue {
                // An object replaces another type or is replaced by one, with all its members.
                let inner: [Part] = Self.members(old?.objectValue, new?.objectValue, shape)
                changed = FieldSet(isMember: true, children: inner.map { ($0, $1.changed) })
                removed = FieldSet(isMember: false, children: inner.map { ($0, $1.removed) })
            }
            return
        case .record, .map, .custom: parts = Self.members(old?.objectValue, new?.objectValue, shape)
        case .list(let field): parts = Self.items(old?.elements ?? [], new?.elements ?? [], field)
        }
        changed = FieldSet(isMember: old == nil, children: parts.map { ($0, $1.changed) })
        guard new == nil || parts.contains(where: { !$1.removed.isEmpty }) else { return }
        removed = FieldSet(isMember: new == nil, children: parts.map { ($0, $1.removed) })
    }

    private static func members(_ old: JSONObject?, _ new: JSONObject?, _ shape: Shape) -> [Part] {
        var parts: [Part] = []
        parts.reserveCapacity(8)
        for member in new ?? JSONObject() {
            let before: JSON? = old.flatMap { $0[member.key] ?? shape.implied(member.key) }
            if before == member.value { continue }
            let inner = Difference(from: before, to: member.value, shape[member.key])
            parts.append((PathStep.field(member.key).text, inner))
        }
        for member in old ?? JSONObject() where new?[member.key] == nil {
            let after: JSON? = new == nil ? nil : shape.implied(member.key)
            let inner = Difference(from: member.value, to: after, shape[member.key])
            parts.append((PathStep.field(member.key).text, inner))
        }
        return parts
    }

    private static func items(_ old: [JSON], _ new: [JSON], _ field: KeyedList) -> [Part] {
        let shape: Shape = field.element
        var remaining: [ExactString: [JSON]] = field.group(old)
        var parts: [Part] = []
        for (step, after) in field.group(new) {
            let before: [JSON] = remaining.removeValue(forKey: step) ?? []
            if before == after { continue }
            var inner: Difference
            if after.count > 1 {
                // Items that share a key cannot be told apart, so they are owned together.
                inner = Difference(from: before.first, to: nil, shape)
                inner.changed = .leaf
            } else {
                inner = Difference(from: before.count > 1 ? nil : before.first, to: after[0], shape)
            }
            parts.append((step.text, inner))
        }
        for (step, before) in remaining {
            parts.append((step.text, Difference(from: before.first, to: nil, shape)))
        }
        return parts
    }
}
