/// A value that `Numbering` can hold. Small ones hash themselves, because `Hasher` is slow.
protocol Numbered: Hashable, Sendable {
    var digest: UInt64 { get }
}

extension Numbered {
    var digest: UInt64 { UInt64(truncatingIfNeeded: hashValue) }
}

/// Gives each distinct value a number, from 0 on. Values are compared whole, never by hash alone.
struct Numbering<Value: Numbered>: Sendable {
    private(set) var values: [Value] = []
    /// A hash table with linear probing. A slot has half a digest above a number plus one, or is 0.
    private var slots: [UInt64] = Array(repeating: 0, count: 16)

    var count: Int { values.count }

    subscript(number: UInt32) -> Value { values[Int(number)] }

    /// The value's number, if it has one.
    @inline(__always) func find(_ value: Value) -> UInt32? { find(value, tag: value.digest >> 32) }

    mutating func number(_ value: Value) -> UInt32 {
        let tag: UInt64 = value.digest >> 32
        if let known = find(value, tag: tag) { return known }
        values.append(value)
        if 3 * count > 2 * slots.count {
            let old: [UInt64] = slots
            slots = Array(repeating: 0, count: 2 * old.count)
            for slot in old where slot != 0 { place(slot) }
        }
        place(tag << 32 | UInt64(count))
        return UInt32(count - 1)
    }

    /// Returns whether the value is new.
    mutating func insert(_ value: Value) -> Bool {
        let next: Int = count
        return number(value) == next
    }

    @inline(__always) private func find(_ value: Value, tag: UInt64) -> UInt32? {
        var position: Int = Int(tag) & (slots.count - 1)
        while slots[position] != 0 {
            let number: UInt32 = UInt32(truncatingIfNeeded: slots[position]) - 1
            if slots[position] >> 32 == tag, values[Int(number)] == value { return number }
            position = (position + 1) & (slots.count - 1)
        }
        return nil
    }

    private mutating func place(_ slot: UInt64) {
        var position: Int = Int(slot >> 32) & (slots.count - 1)
        while slots[position] != 0 { position = (position + 1) & (slots.count - 1) }
        slots[position] = slot
    }
}

/// The known results of a function of two numbers.
struct PairTable<Value: Sendable>: Sendable {
    private var keys: Numbering<NumberPair> = Numbering()
    private var values: [Value] = []

    var count: Int { values.count }

    @inline(__always) func value(_ first: UInt32, _ second: UInt32) -> Value? {
        guard let number = keys.find(NumberPair(first: first, second: second)) else { return nil }
        return values[Int(number)]
    }

    mutating func set(_ first: UInt32, _ second: UInt32, to value: Value) {
        let number = Int(keys.number(NumberPair(first: first, second: second)))
        if number == values.count { values.append(value) } else { values[number] = value }
    }
}

private struct NumberPair: Numbered {
    var first: UInt32
    var second: UInt32

    var digest: UInt64 {
        var hash = TraceHash()
        hash.add(UInt64(first) << 32 | UInt64(second))
        return hash.value
    }
}
