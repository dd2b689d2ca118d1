/// A dictionary with a byte budget. When the newer half is full, the older half is dropped.
struct BoundedCache<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private let bytesMax: Int
    private var newer: [Key: Value] = [:]
    private var older: [Key: Value] = [:]
    private var newerBytes: Int = 0

    init(bytesMax: Int) { self.bytesMax = bytesMax }

    subscript(key: Key) -> Value? { newer[key] ?? older[key] }

    mutating func insert(_ value: Value, for key: Key, bytes: Int) {
        // A rough allowance for the dictionary's slot and the arrays' headers.
        let cost: Int = bytes + 192
        guard cost <= bytesMax / 2 else { return }
        if newerBytes + cost > bytesMax / 2 {
            older = newer
            newer = [:]
            newerBytes = 0
        }
        newer[key] = value
        newerBytes += cost
    }

    mutating func removeAll() { self = BoundedCache(bytesMax: bytesMax) }
}
