import Documents
import FieldManagement

/// A three-way merge that takes one edit out of a value and keeps the later ones.
struct InverseMerge {
    /// A place that both the edit and a later one changed.
    struct Conflict: Equatable {
        enum Result {
            case overwritten
            /// What the edit changed was removed later, and stays so.
            case removed
            /// It stays as it is, because a merge could mean what nobody asked for.
            case kept
        }

        let path: String
        let result: Result
    }

    private typealias Placed = (old: Int?, value: JSON)

    private static let conflictsMax: Int = 100

    /// Without items, these lists select or allow nothing. Most others then stand for everything.
    private static let additiveLists: Set<String> = [
        ".rules", ".ingress", ".egress", ".tolerations", ".subjects", ".args",
    ]

    /// The name of the records that are not merged, but taken back whole.
    var wholeRecord: String?
    /// Whether a value that was changed again later stays.
    var keepsLater: Bool = false
    private(set) var conflicts: [Conflict] = []
    private var path: [String] = []

    /// `current` with the change from `before` to `after` taken back. Without a shape, every
    /// object counts as a map.
    mutating func revert(_ current: JSON?, before: JSON?, after: JSON?, shape: ValueShape?) -> JSON?
    {
        if before == after || current == before { return current }
        if current == after { return before }
        let values: [JSON] = [current, before, after].compactMap { $0 }
        let mayVanish: Bool = before == nil || current == nil
        if values.allSatisfy({ $0.objectValue != nil }) {
            // A few fields of a record that is gone would not make a valid one.
            if current == nil, shape?.isMap == false {
                addConflict(.removed)
                return nil
            }
            if let wholeRecord, path.last(where: { $0.hasPrefix(".") }) == "." + wholeRecord {
                addConflict(.overwritten)
                return before
            }
            let members: JSONObject = revertMembers(current, before, after, shape)
            if members.isEmpty, widensIfEmptied(current, before, after) { return keep(current) }
            return members.isEmpty && mayVanish ? nil : .object(members)
        }
        if values.allSatisfy({ $0.arrayValue != nil }) {
            if RewindMutant.isOn(.listsRevertedWhole) { return before }
            let items: [JSON] = revertItems(
                current?.elements ?? [], before?.elements ?? [], after?.elements ?? [], shape)
            if items.isEmpty, widensIfEmptied(current, before, after) { return keep(current) }
            return items.isEmpty && mayVanish ? nil : .array(items)
        }
        if keepsLater { return keep(current) }
        addConflict(.overwritten)
        return before
    }

    /// An empty selector, rule or list of peers matches everything, which no version did.
    private func widensIfEmptied(_ versions: JSON?...) -> Bool {
        guard let place: String = path.last,
            versions.allSatisfy({ $0 != nil && $0 != [] && $0 != [:] })
        else { return false }
        guard let item: JSON = versions[0]?[0] else {
            return place.hasPrefix("[") || place == ".matchLabels" || place.hasSuffix("elector")
        }
        return place == ".matchConditions"
            || (item["name"] == nil && !Self.additiveLists.contains(place))
    }

    private mutating func keep(_ current: JSON?) -> JSON? {
        addConflict(.kept)
        return current
    }

    /// For records that only their likeness has matched: whether all that the edit left alone is
    /// still the same. Otherwise a right on one resource could end up in the rule for another.
    private static func keepsContext(_ item: JSON, before: JSON, after: JSON) -> Bool {
        let keys: [String] = [item, after].flatMap { $0.objectValue?.keys ?? [] }
        return keys.allSatisfy { before[$0] != after[$0] || item[$0] == after[$0] }
    }

    private mutating func addConflict(_ result: Conflict.Result) {
        guard conflicts.count < Self.conflictsMax else { return }
        let text = String(path.joined().dropFirst().prefix(300))
        conflicts.append(Conflict(path: text, result: result))
    }

    private mutating func revertMembers(
        _ current: JSON?, _ before: JSON?, _ after: JSON?, _ shape: ValueShape?
    ) -> JSONObject {
        var members: JSONObject = current?.objectValue ?? JSONObject()
        let old: JSONObject = before?.objectValue ?? JSONObject()
        let new: JSONObject = after?.objectValue ?? JSONObject()
        for key in new.keys + old.keys.filter({ !new.contains($0) }) where old[key] != new[key] {
            path.append("." + key)
            let value: JSON? = revert(
                members[key], before: old[key], after: new[key], shape: shape?[key])
            members[key] = value
            path.removeLast()
        }
        return members
    }

    private mutating func revertItems(
        _ now: [JSON], _ old: [JSON], _ new: [JSON], _ shape: ValueShape?
    ) -> [JSON] {
        let matcher = ItemMatcher(key: shape?.keyOfItem, lists: [now, old, new])
        let (fromNow, fromOld) = (matcher.match(now, to: new), matcher.match(old, to: new))
        var origins: [Int: Int] = [:]
        for (index, place) in fromOld.enumerated() { if let place { origins[place] = index } }
        // An item that the edit removed may have been added again since.
        let removed: [Int] = old.indices.filter { fromOld[$0] == nil }
        let later: [Int] = now.indices.filter { fromNow[$0] == nil }
        var returned: [Int: Int] = [:]
        let same: [Int?] = matcher.matchSame(later.map { now[$0] }, to: removed.map { old[$0] })
        for (index, place) in zip(later, same) { returned[index] = place.map { removed[$0] } }

        var result: [Placed] = []
        for (index, item) in now.enumerated() {
            path.append(Self.step(to: item, at: index))
            defer { path.removeLast() }
            let after: JSON? = fromNow[index].map { new[$0] }
            let isGuess: Bool = after.map { !matcher.isSame(item, $0) } ?? false
            if let origin: Int = fromNow[index].flatMap({ origins[$0] }) ?? returned[index] {
                if isGuess, let after, after != old[origin], item != old[origin],
                    !Self.keepsContext(item, before: old[origin], after: after)
                {
                    addConflict(.kept)
                    result.append((origin, item))
                    continue
                }
                let value: JSON? = revert(
                    item, before: old[origin], after: after, shape: shape?.element)
                result.append((origin, value ?? item))
            } else if after == nil {
                result.append((nil, item))
            } else if isGuess {
                addConflict(.kept)
                result.append((nil, item))
            } else if item != after {
                addConflict(.overwritten)
            }
        }
        let remaining: Set<Int> = Set(fromNow.compactMap { $0 })
        for (index, place) in fromOld.enumerated() {
            guard let place, !remaining.contains(place), old[index] != new[place] else { continue }
            path.append(Self.step(to: new[place], at: place))
            addConflict(.removed)
            path.removeLast()
        }
        let order: [Int] = fromOld.compactMap { $0 }
        if order != order.sorted() { Self.restoreOrder(&result) }
        return Self.inserting(Set(removed).subtracting(returned.values), of: old, into: result)
    }

    private static func step(to item: JSON, at index: Int) -> String {
        "[\(item["name"]?.stringValue ?? String(index))]"
    }

    /// Later items keep their places.
    private static func restoreOrder(_ items: inout [Placed]) {
        let slots: [Int] = items.indices.filter { items[$0].old != nil }
        let sorted: [Placed] = slots.map { items[$0] }.sorted { ($0.old ?? 0) < ($1.old ?? 0) }
        for (slot, item) in zip(slots, sorted) { items[slot] = item }
    }

    /// Puts each missing item behind the nearest one that preceded it.
    private static func inserting(_ missing: Set<Int>, of old: [JSON], into items: [Placed])
        -> [JSON]
    {
        let present: Set<Int> = Set(items.compactMap { $0.old })
        var followers: [Int: [JSON]] = [:]
        var anchor: Int = -1
        for index in old.indices {
            if present.contains(index) { anchor = index }
            if missing.contains(index) { followers[anchor, default: []].append(old[index]) }
        }
        var result: [JSON] = followers[-1] ?? []
        for (origin, value) in items {
            result.append(value)
            if let origin { result += followers[origin] ?? [] }
        }
        return result
    }
}
