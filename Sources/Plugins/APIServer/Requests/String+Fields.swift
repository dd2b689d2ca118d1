/// Splitting at ASCII separators. `split` segments the text into characters, which is slow.
extension String {
    /// The parts that are not empty.
    func fields(separator: Unicode.Scalar) -> [String] {
        guard !isEmpty else { return [] }
        let bytes: [UInt8] = Array(utf8)
        var fields: [String] = []
        fields.reserveCapacity(8)
        var start: Int = 0
        for end in 0...bytes.count
        where end == bytes.count || bytes[end] == UInt8(ascii: separator) {
            if end > start { fields.append(String(decoding: bytes[start..<end], as: UTF8.self)) }
            start = end + 1
        }
        return fields
    }

    /// The text on both sides of the first separator.
    func cut(at separator: Unicode.Scalar) -> (before: String, after: String?) {
        guard let index: Index = utf8.firstIndex(of: UInt8(ascii: separator)) else {
            return (self, nil)
        }
        return (String(self[..<index]), String(self[utf8.index(after: index)...]))
    }
}
