import Basics

/// Values of made-up words. A value begins with its key's version, and an update also changes its
/// last bytes, as a new status would.
struct TextValues: ObjectValues {
    private static let statusBytes: Int = 64
    private static let offsets: Int = 1 << 20

    private let valueBytes: Int
    private var text: Bytes = []

    init(valueBytes: Int) {
        self.valueBytes = valueBytes
        var fixed = SeededRandom(seed: 7)
        let words: [Bytes] = (0..<1000).map { _ in
            (0..<4 + fixed.below(12)).map { _ in UInt8(0x61 + fixed.below(26)) } + [0x20]
        }
        while text.count < Self.offsets + valueBytes { text += words[fixed.below(words.count)] }
    }

    func value(_ number: Int, version: UInt64) -> Bytes {
        let start: Int = number * 4099 % Self.offsets
        var value = Bytes(text[start..<start + valueBytes])
        for place in 0..<8 { value[place] = UInt8(truncatingIfNeeded: version >> (8 * place)) }
        var random = SeededRandom(UInt64(number), version)
        for place in valueBytes - Self.statusBytes..<valueBytes {
            value[place] = UInt8(0x61 + random.below(16))
        }
        return value
    }

    /// Only the size and the version are checked.
    func isValue(
        _ field: WireFields.Field, of fields: WireFields, number: Int, version: UInt64
    ) -> Bool {
        field.range.count == valueBytes && fields.firstEightBytes(of: field) == version
    }
}
