import Documents

/// Finds duplicates in a list. Most lists are so short that hashing would cost more than it saves.
struct SeenValues {
    private static let scannedMax: Int = 8

    private var first: JSON?
    private var few: [JSON] = []
    private var rest: Set<JSON>?

    var isEmpty: Bool { first == nil }

    func contains(_ value: JSON) -> Bool {
        guard let first else { return false }
        return first == value || few.contains(value) || rest?.contains(value) == true
    }

    /// False if the value was seen before.
    @discardableResult mutating func insert(_ value: JSON) -> Bool {
        if contains(value) { return false }
        if first == nil {
            first = value
        } else if few.count < Self.scannedMax {
            few.reserveCapacity(Self.scannedMax)
            few.append(value)
        } else if rest?.insert(value) == nil {
            rest = [value]
        }
        return true
    }
}
