import Basics
import Documents
import Testing

private struct Generator {
    var random: SeededRandom

    mutating func below(_ bound: Int) -> Int { Int(random.next() % UInt64(bound)) }

    mutating func text() -> String {
        let pieces = [
            "a", "b", "\"", "\\", "\n", "<", "&", ">", "é", "\u{2028}", "€", "\0",
            "sixteen letters.",
        ]
        let text = (0..<below(4)).map { _ in pieces[below(pieces.count)] }.joined()
        return below(40) == 0 ? String(repeating: text, count: below(600)) : text
    }

    mutating func value(_ depth: Int) -> JSON {
        switch below(depth == 0 ? 3 : 7) {
        case 0: return .string(text())
        case 1: return .integer(Int64(truncatingIfNeeded: random.next()) >> below(64))
        case 2: return ([.null, true, false, 0, 0.5] as [JSON])[below(5)]
        case 3: return .array((0..<below(4)).map { _ in value(depth - 1) })
        default:
            var object: JSON = [:]
            for _ in 0..<below(5) { object[text()] = value(depth - 1) }
            return object
        }
    }
}

@Test func `Both parsers agree on valid and damaged documents`() throws {
    var generator = Generator(random: SeededRandom(seed: 34))
    let noise = Bytes("{}[]\",:\\ \n-0.e1ab\0".utf8) + [0xff, 0xe2]
    for _ in 0..<3000 {
        let value = generator.value(3)
        var bytes = value.bytes()
        #expect(try JSON.parse(bytes) == value)
        for _ in 0..<3 {
            let at = generator.below(bytes.count + 1)
            bytes.replaceSubrange(
                at..<min(bytes.count, at + generator.below(2)),
                with: generator.below(4) == 0 ? [] : [noise[generator.below(noise.count)]])
            #expect((try? JSON.parse(bytes))?.bytes() == (try? JSON.parseInFull(bytes))?.bytes())
        }
    }
}

@Test(arguments: [255, 256, 257, 1000])
func `Wide objects are parsed whole`(width: Int) throws {
    var json: JSON = [:]
    for number in 0..<width { json["key\(number)"] = ["a": 1] }
    #expect(try JSON.parse(json.bytes()) == json)
}

@Test func `The buffered writer escapes as the plain one does`() {
    var generator = Generator(random: SeededRandom(seed: 35))
    let texts =
        (0..<2000).map { _ in generator.text() }
        + (0..<8192).map { number -> String in
            // Every byte, at each place in a word and in the overlap of two.
            let before = String(repeating: "a", count: number / 256)
            let after = String(repeating: "b", count: generator.below(2) * generator.below(12))
            return before + String(Unicode.Scalar(UInt8(number % 256))) + after
        }
    for place in Array(0..<9) + Array(2990...3003) {
        for middle in ["a", "\"", "\n", "<", "é"] {
            let text =
                String(repeating: "a", count: place) + middle
                + String(repeating: "b", count: 3003 - place)
            var escaped = Bytes()
            JSON.writeEscaped(text, to: &escaped)
            #expect(JSON.string(text).bytes() == escaped)
            #expect((try? JSON.parse(escaped)) == .string(text))
        }
    }
    var plain = Bytes()
    for text in texts {
        plain += (plain.isEmpty ? "[" : ",").utf8
        JSON.writeEscaped(text, to: &plain)
    }
    #expect(JSON.array(texts.map(JSON.string)).bytes() == plain + "]".utf8)
}

@Test func `Editing in place keeps the order and leaves copies alone`() {
    let original: JSON = ["a": ["b": 1], "n": .null, "list": [["c": 1]], "z": 0]
    var edited = original
    edited["a"]?["b"] = 2
    edited["missing"]?["b"] = 2
    edited["n"]?["b"] = nil
    edited.updateEach("list") { $0.set(3, at: "d", "e") }
    edited.update("absent") { _ in }
    #expect(edited.description == #"{"a":{"b":2},"n":null,"list":[{"c":1,"d":{"e":3}}],"z":0}"#)
    #expect(original.description == #"{"a":{"b":1},"n":null,"list":[{"c":1}],"z":0}"#)
}
