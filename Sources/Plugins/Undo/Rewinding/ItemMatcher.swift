import Documents

/// Finds the items of one version of a list in another version.
struct ItemMatcher {
    /// Comparing by position takes quadratic time.
    private static let sequenceMax: Int = 2000
    private static let pairsMax: Int = 10_000
    private static let nameFields: [String] = ["name", "host", "path", "key"]

    private let key: ((JSON) -> ExactString)?

    /// A list for which the schema has no `key` goes by the first of `nameFields` that tells its
    /// items apart.
    init(key: ((JSON) -> ExactString)?, lists: [[JSON]]) {
        let field: String? = Self.nameFields.first { field in
            lists.allSatisfy { list in
                Set(list.compactMap { $0[field]?.stringValue }).count == list.count
            }
        }
        if key == nil, let field {
            self.key = { ExactString($0[field]?.stringValue ?? "") }
        } else {
            self.key = key
        }
    }

    /// False if the two were matched only by position or similarity.
    func isSame(_ one: JSON, _ other: JSON) -> Bool {
        if one == other || (one["name"] != nil && one["name"] == other["name"]) { return true }
        return key.map { $0(one) == $0(other) } ?? false
    }

    /// For each item, the index in `base` of the item with its key, or else of an equal one.
    func matchSame(_ items: [JSON], to base: [JSON]) -> [Int?] {
        var result: [Int?] = Array(repeating: nil, count: items.count)
        let identify: (JSON) -> ExactString? = { key?($0) ?? ExactString($0.description) }
        Self.pair(items, base, &result, by: identify)
        return result
    }

    /// For each item, the index in `base` of what it was, even if it has been edited.
    func match(_ items: [JSON], to base: [JSON]) -> [Int?] {
        if key == nil, items.count + base.count <= Self.sequenceMax {
            return Self.align(items, base)
        }
        var result: [Int?] = matchSame(items, to: base)
        // A port or a mount is still the same one after an edit of its number or path.
        let isSingle: Bool = items.count == 1 && base.count == 1
        Self.pair(items, base, &result) { item in
            let name: String? = item["name"]?.stringValue
            return (name ?? (isSingle && item.objectValue != nil ? "" : nil)).map(ExactString.init)
        }
        return result
    }

    /// Matches those that are still unmatched and have the same identity, in order.
    private static func pair(
        _ items: [JSON], _ base: [JSON], _ result: inout [Int?],
        by identify: (JSON) -> ExactString?
    ) {
        let taken: Set<Int> = Set(result.compactMap { $0 })
        var free: [ExactString: [Int]] = [:]
        for index in base.indices.reversed() where !taken.contains(index) {
            if let identity = identify(base[index]) { free[identity, default: []].append(index) }
        }
        for index in items.indices where result[index] == nil {
            if let identity = identify(items[index]) { result[index] = free[identity]?.popLast() }
        }
    }

    /// Matches the longest common subsequence, and then the edited items between its members.
    private static func align(_ items: [JSON], _ base: [JSON]) -> [Int?] {
        var (removed, added): (Set<Int>, Set<Int>) = ([], [])
        for step in items.difference(from: base) {
            switch step {
            case .remove(let offset, _, _): removed.insert(offset)
            case .insert(let offset, _, _): added.insert(offset)
            }
        }
        var result: [Int?] = Array(repeating: nil, count: items.count)
        var (old, new): (Int, Int) = (0, 0)
        while old < base.count || new < items.count {
            let (oldStart, newStart): (Int, Int) = (old, new)
            while removed.contains(old) { old += 1 }
            while added.contains(new) { new += 1 }
            var open: [Int] = Array(newStart..<new)
            var unmatched: [Int] = []
            let isSmall: Bool = open.count * (old - oldStart) <= pairsMax
            for index in oldStart..<old {
                let scores: [Int] = isSmall ? open.map { likeness(items[$0], base[index]) } : []
                if let best = scores.max(), best > 0, let place = scores.firstIndex(of: best) {
                    result[open.remove(at: place)] = index
                } else {
                    unmatched.append(index)
                }
            }
            if open.count == unmatched.count {
                for (item, index) in zip(open, unmatched) { result[item] = index }
            }
            if new < items.count { result[new] = old }
            (old, new) = (old + 1, new + 1)
        }
        return result
    }

    /// Positive for records with an equal field, and for texts that start alike, as flags do.
    private static func likeness(_ one: JSON, _ other: JSON) -> Int {
        if let left: String = one.stringValue, let right: String = other.stringValue {
            return Array(zip(left.utf8, right.utf8).prefix { $0.0 == $0.1 }).count - 3
        }
        return (one.objectValue?.members ?? []).count { other[$0.key] == $0.value }
    }
}
