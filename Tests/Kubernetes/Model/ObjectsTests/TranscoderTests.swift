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
        case .bytes:
            let bytes = (0..<random.below(300)).map { _ in UInt8(random.below(256)) }
            return .string(Base64.encode(bytes) + ["", "", "", "\n", "=", "A=A="][random.below(6)])
        case .string where random.chance(1, in: 5):
            let parts = [
                "\n", "\t\r", "\"", "\\", "<&>", "é", "\u{1}", String(repeating: "x", count: 150),
            ]
            return .string((0..<random.below(6)).map { _ in parts[random.below(8)] }.joined())
        default:
            let length = random.chance(1, in: 200) ? 20_000 : random.below(40)
            return .string(String(repeating: "Q", count: length))
        }
    }
}

@Suite struct TranscoderTests {
    @Test func aKeyThatDiffersInOneByteNamesNoField() throws {
        let name = "api.core.v1.PodSpec"
        for field in try #require(Schema.message(name)).properties {
            for index in 0..<field.name.utf8.count {
                var key = Bytes(field.name.utf8)
                key[index] = UInt8(ascii: "_")
                let text = Bytes("{\"".utf8) + key + Bytes("\":\"a\"}".utf8)
                #expect(ProtobufEncoder.transcode(text, as: name) == [])
            }
        }
    }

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
        let memo = TranscodingMemo()
        var pod = try JSON.parse(Golden.read("core.v1.Pod.json"))
        for _ in 0..<100 {
            let other = maker.object(Schema.message(of: .pod), depth: 0)
            for part in ["metadata", "spec", "status"] {
                for member in other[part]?.objectValue?.members.prefix(2) ?? [] {
                    pod.set(member.value, at: part, member.key)
                }
            }
            let direct = ProtobufEncoder.transcode(pod.bytes(), as: "api.core.v1.Pod", memo: memo)
            try #require(direct != nil && direct == ProtobufEncoder(pod)?.message)
        }
    }

    @Test func metadataAndItemsHaveTheSameNumbersInEveryKind() {
        for kind in Kinds.served where kind.custom == nil && kind.isStored {
            let list = Schema.message(apiVersion: kind.apiVersion, kind: kind.listKind)
            #expect(list?.property("items")?.number == 2, "\(kind)")
            #expect(Schema.message(of: kind).property("metadata")?.number == 1, "\(kind)")
        }
    }

    @Test func excerptsGiveTheCellsMatchesAndMetadataOfWholeObjects() throws {
        var maker = DocumentMaker(random: SeededRandom(seed: 73))
        for kind in Kinds.served where kind.custom == nil {
            guard let message = Schema.message(kind.storageKind.message) else { continue }
            for _ in 0..<(kind == .pod ? 200 : 12) {
                let stored = try StoredValue(StoredValue.encode(maker.object(message, depth: 0)))
                let (whole, table) = (try stored.decode(), kind.rules.table)
                let part = try JSON.parse(table.excerpt.text(of: stored))
                let now = WallTime(microseconds: Int64(maker.random.next() >> 12))
                try #require(table.cells(part, now: now) == table.cells(whole, now: now), "\(kind)")
                var metadata: Bytes = []
                try stored.appendMetadata(to: &metadata, revision: 7)
                let wire = Object(kind: kind, json: whole, revision: 7).wireJSON
                try #require(JSON.parse(metadata) == wire["metadata"])
                for field in kind.rules.selectableFields {
                    let selector = try FieldSelector(parsing: "\(field.name)=\(field.absent)")
                        .checked(for: kind)
                    let named = try JSON.parse(selector.excerpt.text(of: stored))
                    try #require(selector.matches(object: named) == selector.matches(object: whole))
                }
            }
        }
    }

    @Test func theExcerptOfASecretHasNoneOfItsData() throws {
        let secret: JSON = [
            "data": ["a": .string(String(repeating: "A", count: 9000))], "type": "t",
        ]
        let text = ResourceKind.secret.rules.table.excerpt.text(
            of: try StoredValue(StoredValue.encode(secret)))
        #expect(text == Bytes(#"{"data":{"a":null},"type":"t","metadata":{}}"#.utf8))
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
