import Basics
import Documents
import Kinds
import Objects
import Testing

private func base64(count: Int, _ random: inout SeededRandom) -> String {
    let start: Bytes = (0..<min(count, 101)).map { _ in UInt8(random.below(256)) }
    var bytes: Bytes = start
    while bytes.count < count { bytes += bytes }
    return Base64.encode(bytes.prefix(count))
}

/// An object whose members come in any order. With `isOdd`, one long string is no plain base64.
private func object(member: String, isOdd: Bool, _ random: inout SeededRandom) -> JSON {
    var map: JSON = [:]
    for key in ["a", "b\"", "", "d"].shuffled(using: &random) {
        let count: Int = key == "a" ? 3072 * (2 + random.below(2)) + random.below(7) - 3 : 0
        var text = Bytes(base64(count: count + (key == "d" ? 4000 : 0), &random).utf8)
        if key == "a", isOdd {
            let marks: [String] = ["\n", "\r\n", "=", "====", "A", "é", "\"", "\\", " ", "<"]
            let place: Int = [random.below(text.count), text.count, 4092, 4096][random.below(4)]
            text.insert(contentsOf: marks[random.below(marks.count)].utf8, at: place)
        }
        map[key] = .string(String(decoding: text, as: UTF8.self))
    }
    if isOdd, random.chance(1, in: 8) { map["e"] = [.null, 5, ["x": "y"]][random.below(3)] }
    let members: [(String, JSON)] = [
        ("metadata", random.chance(1, in: 5) ? [:] : ["name": "n", "labels": ["data": "{"]]),
        (member, map), ("type", "t"), ("immutable", true), ("stringData", ["k": "v"]),
    ]
    var json: JSON = [:]
    for (key, value) in members.shuffled(using: &random) { json[key] = value }
    return json
}

/// The places of the bytes that give a stored value's text its structure.
private func punctuation(of value: Bytes) -> [Int] {
    var (places, place): ([Int], Int) = ([], StoredValue.headerBytes)
    while place < value.count {
        let byte: UInt8 = value[place]
        if byte == 0x22 || byte == 0x2c || byte == 0x3a || byte > 0x7a { places.append(place) }
        place += 1
    }
    return places
}

/// The message that an outline stands for. Nil if there is no outline.
private func filledOutline(_ stored: StoredValue, _ kind: ResourceKind) throws -> Bytes? {
    guard let outline = ProtobufOutline(stored, revision: 7, as: kind.message) else { return nil }
    var message: Bytes = outline.bytes
    for gap in outline.gaps.reversed() {
        let text = String(decoding: stored.value[gap.text], as: UTF8.self)
        let bytes: Bytes = try Base64.decode(text).get()
        try #require(bytes.count == gap.text.count / 4 * 3)
        message.insert(contentsOf: bytes, at: gap.offset)
    }
    return message
}

@Test(arguments: [ResourceKind.secret, .configMap])
func `An outline with its gaps filled is the whole message`(kind: ResourceKind) throws {
    var random = SeededRandom(seed: 113)
    for round in 0..<200 {
        let isOdd: Bool = round >= 40
        var json: JSON = object(
            member: kind == .secret ? "data" : "binaryData", isOdd: isOdd, &random)
        (json["kind"], json["apiVersion"]) = (.string(kind.kind), .string(kind.apiVersion))
        let stored = try StoredValue(StoredValue.encode(json))
        let filled: Bytes? = try filledOutline(stored, kind)
        let whole: Bytes? = ProtobufEncoder(try JSON.parse(stored.wireBytes(revision: 7)))?.message
        let isRight: Bool = filled == whole || isOdd && filled == nil
        try #require(isRight, "round \(round)")
    }
}

@Test func `Damaged text has no outline, or that of what it is transcoded to`() throws {
    var random = SeededRandom(seed: 113)
    let marks = Bytes("{}[]\",:\\n=\n".utf8)
    var outlined: Int = 0
    for round in 0..<300 {
        var value: Bytes = StoredValue.encode(object(member: "data", isOdd: false, &random))
        let structure: [Int] = punctuation(of: value)
        let place: Int = structure[random.below(structure.count)]
        switch random.below(4) {
        case 0: value[place] = marks[random.below(marks.count)]
        case 1: value[16 + random.below(value.count - 16)] = marks[random.below(marks.count)]
        case 2:
            value.removeLast(value.count - max(place, StoredValue.splicePoint(inHeader: value) + 1))
        default:
            // The header may name any brace as that of the metadata.
            let braces: [Int] = structure.filter { value[$0] == UInt8(ascii: "{") }
            let splice: Int = braces[random.below(braces.count)] + 1
            (value[8], value[9]) = (UInt8(splice & 0xff), UInt8(splice >> 8))
        }
        let stored = StoredValue(verified: value)
        guard let filled: Bytes = try filledOutline(stored, .secret) else { continue }
        let text: Bytes = stored.wireBytes(revision: 7)
        let isSame: Bool =
            filled == ProtobufEncoder.transcode(text, as: ResourceKind.secret.message)
        try #require(isSame, "round \(round)")
        outlined += 1
    }
    #expect(outlined > 25)
}
