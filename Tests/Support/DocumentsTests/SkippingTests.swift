import Basics
import Documents
import Testing

/// Escapes, brackets in strings and long runs fall on every position of a block.
private func document(_ random: inout SeededRandom, depth: Int) -> JSON {
    func text() -> String {
        (0..<random.below(6)).map { _ in
            let piece = ["\\", "\"", "{", "}", "[", "]", "a", "é"][random.below(8)]
            return String(repeating: piece, count: random.below(random.below(4) == 0 ? 200 : 4))
        }.joined()
    }
    if depth > 0, depth > 4 || random.below(3) == 0 { return .string(text()) }
    let values = (0..<random.below(4)).map { _ in document(&random, depth: depth + 1) }
    if random.below(2) == 0 { return .array(values) }
    var object: JSON = [:]
    for value in values { object[text()] = value }
    return object
}

@Test func `A container ends where the writer ended it, and a cut one nowhere`() {
    var random = SeededRandom(seed: 1)
    for _ in 0..<3000 {
        let start = random.below(3)
        let whole = Bytes(repeating: 0x22, count: start) + document(&random, depth: 0).bytes()
        let followed = whole + document(&random, depth: 1).bytes()
        let cut = Bytes(whole.dropLast(1 + random.below(whole.count - start)))
        let ends = [whole, followed, cut].map { JSON.endOfContainer(at: start, in: $0.span) }
        #expect(ends == [whole.count, whole.count, nil])
    }
}

@Test func `A string ends at its own quote, and a cut one nowhere`() {
    var random = SeededRandom(seed: 2)
    for _ in 0..<3000 {
        let whole = document(&random, depth: 5).bytes()
        let followed = whole + [0x2c] + document(&random, depth: 5).bytes()
        let cut = Bytes(whole.dropLast(1 + random.below(whole.count)))
        let ends = [whole, followed, cut].map { JSON.endOfValue(at: 0, in: $0.span) }
        #expect(ends == [whole.count, whole.count, nil])
        let plainEnd = JSON.endOfPlainText(at: 1, in: whole.span)
        #expect(plainEnd == whole.dropFirst().firstIndex { $0 == 0x22 || $0 == 0x5c })
    }
}

@Test(arguments: [("-1.5e+3,", 7), ("1E5]", 3), ("null}", 4), ("true", 4), (",1", nil), ("", nil)])
func `A number or a word ends before the next delimiter`(text: String, end: Int?) {
    let bytes = Bytes(text.utf8)
    let found = JSON.endOfValue(at: 0, in: bytes.span)
    #expect(found == end)
}
