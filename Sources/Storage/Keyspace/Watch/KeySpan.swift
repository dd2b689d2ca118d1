import Basics

/// The keys from a lowest to a highest one, both included.
struct KeySpan: Sendable {
    private var lowest: Bytes
    private var highest: Bytes

    init(_ key: Bytes) { (lowest, highest) = (key, key) }

    mutating func include(_ key: Bytes) {
        if isOrderedBefore(highest, key) {
            highest = key
        } else if isOrderedBefore(key, lowest) {
            lowest = key
        }
    }

    mutating func include(_ other: KeySpan) {
        include(other.lowest)
        include(other.highest)
    }

    func overlaps(_ range: KeyRange) -> Bool {
        isOrderedBefore(range.start, lowest)
            ? range.contains(lowest) : !isOrderedBefore(highest, range.start)
    }
}
