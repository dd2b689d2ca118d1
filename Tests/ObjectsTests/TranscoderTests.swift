import Basics
import Documents
import Kinds
import Objects
import Testing

/// Makes documents that mostly follow a schema, with their members in any order.
private struct DocumentMaker {
    var random: SeededRandom
    private static let odd: [JSON] = [
        .null, true, -7, 1.5, .integer(.max), "", "a\"\\\n<é", [], [:], [.null, [1]], ["}": "]"],
    ]

    mutating func object(_ message: SchemaMessage, depth: Int) -> JSON {
        var json: JSON = [:]
        for field in message.properties.shuffled(using: &random)
        where random.chance(1, in: 1 + depth) && depth < 7 {
            switch random.chance(1, in: 30) ? .single : field.cardinality {
            case .single: json[field.name] = value(field, depth: depth + 1)
            case .repeated:
                json[field.name] = .array(
                    (0..<random.below(3)).map { _ in value(field, depth: depth + 1) })
            case .map:
                json[field.name] = [
                    random.chance(1, in: 5) ? "\t" : "k": value(field, depth: depth + 1)
                ]
            }
        }
        if random.chance(1, in: 10) { json["unknown"] = Self.odd[random.below(Self.odd.count)] }
        return json
    }

    /// Gives some values at any depth another content, of the same or another type.
    mutating func vary(_ json: JSON, one rarity: Int) -> JSON {
        if random.chance(1, in: 8 * rarity) { return Self.odd[random.below(Self.odd.count)] }
        switch json {
        case .object(var object):
            for member in object { object[member.key] = vary(member.value, one: rarity) }
            return .object(object)
        case .array(let elements): return .array(elements.map { vary($0, one: rarity) })
        case .string(let text) where random.chance(1, in: rarity):
            return .string(text.dropLast() + String(repeating: "Z", count: random.below(6)))
        case .integer where random.chance(1, in: rarity): return .integer(Int64(random.below(500)))
        case .bool(let flag) where random.chance(1, in: rarity): return .bool(!flag)
        default: return json
        }
    }

    private mutating func value(_ field: SchemaField, depth: Int) -> JSON {
        if random.chance(1, in: 15) { return Self.odd[random.below(Self.odd.count)] }
        switch field.type {
        case .message(let index): return object(Schema.messages[index], depth: depth)
        case .int32, .int64, .intOrString:
            return .integer(Int64(random.next() >> UInt64(1 + random.below(63))))
        case .bool: return .bool(random.chance(1, in: 2))
        case .time, .microTime:
            let time = WallTime(microseconds: Int64(random.next() >> 12) - (1 << 50))
            return .string(random.chance(1, in: 2) ? time.rfc3339 : time.rfc3339Micro)
        case .raw: return ["f:a": ["k:{\"name\":\"\\\\\"}": [:]]]
        default:
            let length = random.chance(1, in: 200) ? 20_000 : random.below(40)
            return .string(String(repeating: "Q", count: length))
        }
    }
}

@Suite struct TranscoderTests {
    @Test func textAndDocumentEncodeAlikeForEveryKind() throws {
        var maker = DocumentMaker(random: SeededRandom(seed: 48))
        var (direct, all) = (0, 0)
        for kind in Kinds.served where kind.custom == nil {
            guard let message = Schema.message(kind.message) else { continue }
            for _ in 0..<10 {
                var json = maker.object(message, depth: 0)
                json["kind"] = .string(kind.kind)
                json["apiVersion"] = .string(kind.apiVersion)
                all += 1
                guard let encoder = ProtobufEncoder(text: json.bytes(), kind: kind) else {
                    continue
                }
                direct += 1
                try #require(encoder.bytes == ProtobufEncoder(json)?.bytes, "\(json)")
            }
        }
        #expect(direct > all * 9 / 10)
    }

    @Test func aMemoDoesNotChangeTheItemsOfAList() throws {
        var maker = DocumentMaker(random: SeededRandom(seed: 48))
        let list = try #require(ProtobufEncoder(["apiVersion": "v1", "kind": "PodList"]))
        var memo = TranscodingMemo()
        var pod = try JSON.parse(Golden.read("core.v1.Pod.json"))
        for _ in 0..<100 {
            let other = maker.object(Schema.message(of: .pod), depth: 0)
            for part in ["metadata", "spec", "status"] {
                for member in other[part]?.objectValue?.members.prefix(2) ?? [] {
                    pod.set(member.value, at: part, member.key)
                }
            }
            var out: Bytes = []
            let isDirect = list.append(itemText: pod.bytes(), to: &out, memo: &memo)
            try #require(isDirect && out == list.encode(item: pod))
        }
    }

    /// Appends the outermost values that differ in more than their members or elements.
    private func differences(
        _ old: JSON, _ new: JSON, at start: Int,
        _ found: inout [(old: Range<Int>, new: Range<Int>)],
        _ texts: inout Bytes
    ) {
        if old == new { return }
        var position = start + 1
        if let members = old.objectValue, members.keys == new.objectValue?.keys {
            for member in members {
                position += JSON.string(member.key).bytes().count + 1
                differences(member.value, new[member.key] ?? .null, at: position, &found, &texts)
                position += member.value.bytes().count + 1
            }
        } else if let elements = old.arrayValue, elements.count == new.arrayValue?.count {
            for (one, other) in zip(elements, new.elements) {
                differences(one, other, at: position, &found, &texts)
                position += one.bytes().count + 1
            }
        } else {
            let first = texts.count
            new.write(to: &texts)
            found.append((start..<start + old.bytes().count, first..<texts.count))
            texts.append(UInt8(ascii: ","))
        }
    }

    @Test func aStencilGivesTheItemThatItsDocumentGivesForEveryKind() throws {
        var maker = DocumentMaker(random: SeededRandom(seed: 60))
        var (patched, all) = (0, 0)
        for kind in Kinds.served where kind.custom == nil {
            let shell: JSON = [
                "apiVersion": .string(kind.apiVersion), "kind": .string(kind.listKind),
            ]
            guard let message = Schema.message(kind.message), let list = ProtobufEncoder(shell)
            else { continue }
            for _ in 0..<4 {
                let base = maker.object(message, depth: 0)
                let stencil = list.stencil(itemText: base.bytes())
                for rarity in [3, 10, 30, 100] {
                    let other = maker.vary(base, one: rarity)
                    var replacements: [(old: Range<Int>, new: Range<Int>)] = []
                    var (texts, out): (Bytes, Bytes) = ([], [])
                    differences(base, other, at: 0, &replacements, &texts)
                    if replacements.isEmpty { continue }
                    all += 1
                    let patch = stencil?.patch(replacing: replacements.map(\.old))
                    guard patch?.append(texts, at: replacements.map(\.new), to: &out) == true else {
                        #expect(out.isEmpty)
                        continue
                    }
                    patched += 1
                    try #require(out == list.encode(item: other), "\(base) \(other)")
                }
            }
        }
        #expect(all > 300 && patched > all / 3, "\(patched) of \(all)")
    }

    @Test func damagedTextIsRefusedOrEncodedAsItIsParsed() throws {
        var random = SeededRandom(seed: 48)
        let text = try JSON.parse(Golden.read("core.v1.Pod.json")).bytes()
        let marks = Bytes(#"{}[]",:\n1"#.utf8)
        for _ in 0..<200 {
            var damaged = text
            damaged[40 + random.below(text.count - 40)] = marks[random.below(marks.count)]
            guard let encoder = ProtobufEncoder(text: damaged, kind: .pod),
                let json = try? JSON.parse(damaged), json.bytes() == damaged,
                let parsed = ProtobufEncoder(json)
            else { continue }
            try #require(encoder.bytes == parsed.bytes)
        }
    }
}
