import Documents
import Testing

@Test(arguments: [0, 30, 100])
func `Composed and decomposed text differ in values and keys`(otherKeys: Int) throws {
    let (composed, decomposed) = ("caf\u{e9}", "cafe\u{301}")
    #expect(JSON.string(composed) != JSON.string(decomposed))
    var json: JSON = [:]
    for number in 0..<otherKeys { json["key\(number)"] = true }
    json[composed] = 1
    json[decomposed] = 2
    let parsed = try JSON.parse(json.bytes())
    #expect(parsed[composed] == 1)
    #expect(parsed[decomposed] == 2)
}

/// `hasSameBytes` and the writer read short strings from their two words.
@Test func `Strings compare and are written by their bytes however they are stored`() {
    var texts: [String] = []
    for length in 0...17 {
        for last in ["", "a", "b", "\0", "é"] {
            let text = String(repeating: "a", count: length) + last
            var onHeap = text
            onHeap.reserveCapacity(100)
            let shortened = (text + String(repeating: "x", count: 20)).dropLast(20)
            texts += [text, onHeap, String(shortened), String(decoding: text.utf8, as: UTF8.self)]
        }
    }
    texts += ["", "aaaaaaaaaaaaaaa", "aaaaaaaaaaaaaaaa", String("éa".dropFirst())]
    for one in texts {
        let wrong = texts.filter { one.hasSameBytes(as: $0) != one.utf8.elementsEqual($0.utf8) }
        #expect(wrong.isEmpty, "\(one)")
        var plain: [UInt8] = []
        JSON.writeEscaped(one, to: &plain)
        #expect(JSON.string(one).bytes() == plain)
    }
}
