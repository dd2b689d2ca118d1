import Objects

/// Tells what nearly fits, and how it differs.
enum NearMiss {
    /// Whether the names differ only in case, punctuation, one typing error, or an added first or
    /// last part, as `web` and `web-service` do.
    static func isSimilar(_ one: String, _ other: String) -> Bool {
        for (long, short) in [(one, other), (other, one)] where !short.isEmpty {
            if long.hasPrefix(short + "-") || long.hasSuffix("-" + short) { return true }
            if long.hasSuffix("/" + short) { return true }
        }
        func letters(_ name: String) -> ArraySlice<Character> {
            Array(name.lowercased().filter { !"-_.".contains($0) })[...]
        }
        var (left, right) = (letters(one), letters(other))
        guard min(left.count, right.count) >= 3 else { return left == right }
        while !left.isEmpty, left.first == right.first {
            (left, right) = (left.dropFirst(), right.dropFirst())
        }
        while !left.isEmpty, left.last == right.last {
            (left, right) = (left.dropLast(), right.dropLast())
        }
        return max(left.count, right.count) <= 1
            || left.count == 2 && left.elementsEqual(right.reversed())
    }

    /// How labels fail a selector.
    struct LabelMisfit {
        /// Such as `has app=web, not app=wbe`.
        let predicate: String
        /// It grows with each requirement that is met or nearly met, and is zero without one.
        let closeness: Int
    }

    /// Nil if the labels meet every requirement.
    static func misfit(of labels: [String: String], _ selector: LabelSelector) -> LabelMisfit? {
        var (parts, closeness): ([String], Int) = ([], 0)
        for wanted in selector.requirements.prefix(16) {
            guard !wanted.matches(labels[wanted.key]) else {
                closeness += 2
                continue
            }
            let text: String = LabelSelector([wanted]).description
            if let value = labels[wanted.key] {
                parts.append("has \(wanted.key)=\(value), not \(text)")
                if wanted.values.contains(where: { isSimilar($0, value) }) { closeness += 1 }
            } else if let (key, value) = labels.sorted(by: { $0.key < $1.key }).first(where: {
                isSimilar($0.key, wanted.key) || wanted.values.contains($0.value)
            }) {
                parts.append("has \(key)=\(value), not \(text)")
                closeness += 1
            } else {
                parts.append("lacks the label \(text)")
            }
        }
        guard !parts.isEmpty else { return nil }
        return LabelMisfit(
            predicate: parts.prefix(2).joined(separator: ", and "), closeness: closeness)
    }
}
