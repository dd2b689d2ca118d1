import Documents
import Objects

/// An applied configuration whose list items cannot be identified.
struct ConfigurationError: Error {
    var path: String = ""
    let reason: String
}

extension Shape {
    /// The fields that applying `value` claims.
    func claims(_ value: JSON) throws(ConfigurationError) -> FieldSet {
        var parts: [(step: PathStep, shape: Shape, value: JSON)] = []
        switch self {
        case .atomic: return .leaf
        case .record, .map, .custom:
            guard let object = value.objectValue, !object.isEmpty else { return .leaf }
            parts.reserveCapacity(object.count)
            for one in object { parts.append((.field(one.key), self[one.key], one.value)) }
        case .list(let field):
            guard let items = value.arrayValue else { return .leaf }
            for item in items {
                parts.append((field.step(of: item), field.element, item))
            }
        }
        var children: [FieldSet.Child] = []
        children.reserveCapacity(parts.count)
        var seen: Set<ExactString> = []
        for (step, shape, part) in parts {
            if case .keys(let keys) = step, keys.isEmpty {
                throw ConfigurationError(reason: "an element omits all key fields of the list")
            }
            let text: String = step.text
            let isRecord: Bool = declares(step)
            if case .list = self, !seen.insert(ExactString(text)).inserted {
                throw ConfigurationError(reason: "duplicate entries for key \(step.description)")
            }
            do {
                let inner: FieldSet = try shape.claims(part)
                children.append((text, isRecord ? inner : inner.mapChildren(isMember: true) { $1 }))
            } catch {
                throw ConfigurationError(path: step.description + error.path, reason: error.reason)
            }
        }
        return FieldSet(isMember: false, children: children)
    }

    /// `live` with the applied values laid over it.
    func merge(_ applied: JSON, into live: JSON?) -> JSON {
        guard let live else { return applied }
        switch applied.isNull ? self : fitted(to: applied) {
        case .atomic: return applied
        case .list(let field): return .array(Self.merge(applied.elements, live.elements, field))
        case .record, .map, .custom:
            guard var result = live.objectValue, !result.isEmpty else { return applied }
            for member in applied.objectValue ?? JSONObject() {
                result[member.key] = self[member.key].merge(member.value, into: result[member.key])
            }
            return .object(result)
        }
    }

    /// The applied items keep their order. The other items stay in front of the applied item that
    /// they preceded, and in front of new ones.
    private static func merge(_ applied: [JSON], _ live: [JSON], _ field: KeyedList) -> [JSON] {
        let shape: Shape = field.element
        if applied.elementsEqual(live, by: field.haveSameKeys) {
            return zip(applied, live).map { shape.merge($0, into: $1) }
        }
        let steps: [ExactString] = applied.map { ExactString(field.step(of: $0).text) }
        let claimed: Set<ExactString> = Set(steps)
        let existing: [ExactString: [JSON]] = field.group(live)
        var unvisited: ArraySlice<JSON> = live[...]
        var result: [JSON] = []
        var additions: [JSON] = []
        func copyOthers(upTo target: ExactString?) {
            while let item = unvisited.popFirst() {
                let step = ExactString(field.step(of: item).text)
                if step == target { break }
                if !claimed.contains(step) { result.append(item) }
            }
            result += additions
            additions = []
        }
        for (step, item) in zip(steps, applied) {
            guard let matches = existing[step] else {
                additions.append(item)
                continue
            }
            copyOthers(upTo: step)
            result.append(shape.merge(item, into: matches.count == 1 ? matches[0] : nil))
        }
        copyOthers(upTo: nil)
        return result
    }

    /// `value` without the parts that the applier claimed `before` and that are no longer `owned`
    /// by anyone. A field lives as long as something in it is owned. A list item or map entry
    /// lives only as long as it is owned itself.
    func prune(_ value: JSON, before: FieldSet, owned: FieldSet) -> JSON {
        if before.isEmpty { return value }
        func survivor(_ part: JSON, _ step: PathStep, _ shape: Shape) -> JSON? {
            let text: String = step.text
            let was: FieldSet = before[text]
            let now: FieldSet = owned[text]
            let isDropped: Bool =
                declares(step) ? !was.isEmpty && now.isEmpty : was.isMember && !now.isMember
            return isDropped ? nil : shape.prune(part, before: was, owned: now)
        }
        switch (self, value) {
        case (.record, .object(var object)), (.map, .object(var object)),
            (.custom, .object(var object)):
            for member in object.members {
                object[member.key] = survivor(member.value, .field(member.key), self[member.key])
            }
            return .object(object)
        case (.list(let field), .array(let items)):
            let shape: Shape = field.element
            return .array(items.compactMap { survivor($0, field.step(of: $0), shape) })
        default: return value
        }
    }
}
