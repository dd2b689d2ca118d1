/// Sorts objects by their store keys, eight bytes at a time. Keys have long common prefixes, and
/// comparing numbers in one array touches no object.
enum KeyOrder {
    private struct Entry {
        var word: UInt64
        let index: Int
    }

    static func sorted(_ objects: [CachedObject]) -> [CachedObject] {
        guard objects.count > 1 else { return objects }
        var entries: [Entry] = objects.indices.map { Entry(word: 0, index: $0) }
        let first: [UInt8] = objects[0].key
        let common: Int = objects.reduce(first.count) {
            min($0, first.matchLength(at: 0, $1.key, at: 0))
        }
        var unsorted: [(range: Range<Int>, offset: Int)] = [(entries.indices, common)]
        while let (range, offset) = unsorted.popLast() {
            var longest: Int = 0
            for place in range {
                let key: [UInt8] = objects[entries[place].index].key
                entries[place].word = word(of: key, at: offset)
                longest = max(longest, key.count)
            }
            guard longest > offset else {
                // They differ only in trailing zeros.
                entries[range].sort { objects[$0.index].key.count < objects[$1.index].key.count }
                continue
            }
            entries[range].sort { $0.word < $1.word }
            var start: Int = range.lowerBound
            for end in range.lowerBound + 1...range.upperBound
            where end == range.upperBound || entries[end].word != entries[start].word {
                if end - start > 1 { unsorted.append((start..<end, offset + 8)) }
                start = end
            }
        }
        return entries.map { objects[$0.index] }
    }

    /// Big-endian, with zeros after the end of the key.
    private static func word(of key: [UInt8], at offset: Int) -> UInt64 {
        if offset + 8 <= key.count { return key.word(at: offset).byteSwapped }
        var word: UInt64 = 0
        for index in offset..<offset + 8 {
            word = word << 8 | UInt64(index < key.count ? key[index] : 0)
        }
        return word
    }
}
