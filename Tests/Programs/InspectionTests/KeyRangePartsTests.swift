import Basics
import Inspection
import Keyspace
import Testing

@Suite struct KeyRangePartsTests {
    @Test func thePartsHoldEachKeyWithoutAPrefixOnce() {
        let letters: Bytes = [0, 1, 2, 0xff]
        var keys: [Bytes] = [[]]
        for _ in 0..<3 { keys = [[]] + letters.flatMap { first in keys.map { [first] + $0 } } }
        var random = SeededRandom(seed: 1)
        for _ in 0..<500 {
            let prefixes: [Bytes] = (0..<random.below(12)).map { _ in
                Bytes(keys[random.below(keys.count)].prefix(1 + random.below(3)))
            }
            let (first, second) = (keys[random.below(keys.count)], keys[random.below(keys.count)])
            let ranges: [KeyRange] = [
                .all, .key(first), .prefix(Bytes(first.prefix(1))),
                KeyRange(start: first, end: .before(second)),
            ]
            for range in ranges {
                let plain: [Bytes] = keys.filter { key in
                    range.contains(key) && !prefixes.contains { key.hasPrefix($0) }
                }
                let found: [Bytes] = range.parts(outside: prefixes).flatMap {
                    keys.filter($0.contains)
                }
                #expect(found == plain, "\(range) without \(prefixes)")
            }
        }
    }
}
