/// Gives each distinct value a number, from 0 on. Values are compared whole, never by hash alone.
struct Numbering<Value: Hashable> {
    private var values: [Value] = []
    private var numbers: [Value: UInt32] = [:]

    var count: Int { values.count }

    subscript(number: UInt32) -> Value { values[Int(number)] }

    mutating func number(_ value: Value) -> UInt32 {
        if let known = numbers[value] { return known }
        let number = UInt32(values.count)
        numbers[value] = number
        values.append(value)
        return number
    }
}
