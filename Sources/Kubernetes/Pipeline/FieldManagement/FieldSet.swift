import Documents
import Objects

/// A set of field paths, held as the `fieldsV1` tree that objects store.
///
/// Working on the stored form lets a write reuse every branch that it does not change. A step is
/// `f:NAME` (a field), `k:{KEYS}` (an item of a keyed list) or `v:VALUE` (an item of a set). A node
/// is itself a member when it has no children or has the child `.`.
struct FieldSet: Equatable {
    typealias Child = (step: String, set: FieldSet)

    /// nil for the empty set.
    private let node: JSONObject?

    static let empty: FieldSet = FieldSet(stored: nil)
    static let leaf: FieldSet = FieldSet(stored: [:])

    init(stored: JSON?) { node = stored?.objectValue }

    /// The steps must be distinct. Empty children are dropped.
    init(isMember: Bool, children: [Child]) {
        var members: [JSONObject.Member] = []
        if !children.isEmpty { members.reserveCapacity(children.count + 1) }
        for (step, set) in children {
            if let json = set.json { members.append(JSONObject.Member(key: step, value: json)) }
        }
        if members.isEmpty {
            node = isMember ? JSONObject() : nil
            return
        }
        if members.count > 1 { members.sort { $0.key < $1.key } }
        if isMember { members.insert(JSONObject.Member(key: ".", value: [:]), at: 0) }
        node = JSONObject(uniqueMembers: members)
    }

    /// Reads a tree that a client sent and spells its steps as we do. nil if it is malformed.
    init?(validating json: JSON) {
        guard let object = json.objectValue else { return nil }
        var children: [ExactString: FieldSet] = [:]
        for member in object where member.key != "." {
            guard let step = PathStep(member.key), let child = FieldSet(validating: member.value)
            else { return nil }
            children[ExactString(step.text)] = child
        }
        self.init(
            isMember: object.isEmpty || object.contains("."),
            children: children.map { ($0.key.text, $0.value) })
    }

    var json: JSON? { node.map(JSON.object) }
    var isEmpty: Bool { node == nil }
    var isMember: Bool { node.map { $0.isEmpty || $0.contains(".") } ?? false }

    subscript(step: String) -> FieldSet { FieldSet(stored: node?[step]) }

    var children: [Child] {
        guard let node else { return [] }
        return node.compactMap { $0.key == "." ? nil : ($0.key, FieldSet(stored: $0.value)) }
    }

    /// The children stay in their order, so nothing needs sorting.
    func mapChildren(isMember: Bool, _ transform: (String, FieldSet) -> FieldSet) -> FieldSet {
        guard let node, !node.isEmpty else { return isMember ? .leaf : .empty }
        var members: [JSONObject.Member] = []
        members.reserveCapacity(node.count + 1)
        if isMember { members.append(JSONObject.Member(key: ".", value: .object(JSONObject()))) }
        for child in node where !child.key.hasSameBytes(as: ".") {
            guard let json = transform(child.key, FieldSet(stored: child.value)).json else {
                continue
            }
            members.append(JSONObject.Member(key: child.key, value: json))
        }
        if members.count == (isMember ? 1 : 0) { return isMember ? .leaf : .empty }
        return FieldSet(stored: .object(JSONObject(uniqueMembers: members)))
    }

    func union(_ other: FieldSet) -> FieldSet {
        if other.isEmpty { return self }
        if isEmpty { return other }
        if isSubset(of: other) { return other }
        var all: [Child] = children.map { ($0, $1.union(other[$0])) }
        all += other.children.filter { self[$0.step].isEmpty }
        return FieldSet(isMember: isMember || other.isMember, children: all)
    }

    private func isSubset(of other: FieldSet) -> Bool {
        guard let node else { return true }
        if other.isEmpty || (isMember && !other.isMember) { return false }
        return node.allSatisfy {
            $0.key.hasSameBytes(as: ".") || FieldSet(stored: $0.value).isSubset(of: other[$0.key])
        }
    }

    private func overlaps(_ other: FieldSet) -> Bool {
        guard let node, !other.isEmpty else { return false }
        if isMember, other.isMember { return true }
        return node.contains { FieldSet(stored: $0.value).overlaps(other[$0.key]) }
    }

    /// Halving keeps the work near linear when an object has very many owners.
    static func union(_ sets: ArraySlice<FieldSet>) -> FieldSet {
        guard sets.count > 1 else { return sets.first ?? .empty }
        return union(sets.prefix(sets.count / 2)).union(union(sets.dropFirst(sets.count / 2)))
    }

    func subtracting(_ other: FieldSet) -> FieldSet {
        guard overlaps(other) else { return self }
        return mapChildren(isMember: isMember && !other.isMember) { $1.subtracting(other[$0]) }
    }

    func intersection(_ other: FieldSet) -> FieldSet {
        if isEmpty || other.isEmpty { return .empty }
        return mapChildren(isMember: isMember && other.isMember) { $1.intersection(other[$0]) }
    }

    /// The members as errors show them: `.spec.containers[name="web"].image`.
    func paths(prefix: String = "") -> [String] {
        var result: [String] = isMember ? [prefix] : []
        for (step, set) in children {
            let text: String = PathStep(step)?.description ?? step
            result += set.paths(prefix: InputLimits.shortened(prefix + text))
        }
        return result
    }
}
