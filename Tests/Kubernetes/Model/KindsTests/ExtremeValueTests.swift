import Basics
import Documents
import Kinds
import Objects
import Testing

/// Runs every rule of every kind on objects that the schema fills with extreme values.
@Suite struct ExtremeRuleTests {
    private static let texts: [JSON] = [
        "", "a", "/", "-", "Indexed", "Queue", "Limited", "RollingUpdate", "Container",
        "0-2147483646", "99999999999999999999%", "@every 99999999999999999h",
    ]

    private func message(_ schema: SchemaMessage, _ random: inout SeededRandom) -> JSON {
        var json: JSON = [:]
        for field in schema.properties
        where field.name != "metadata" && random.next() % UInt64(schema.properties.count) < 8 {
            let item = value(field, &random)
            switch field.cardinality {
            case .single: json[field.name] = item
            case .repeated: json[field.name] = field.message == nil ? [item, item] : [item]
            case .map: json[field.name] = ["memory": item, "hugepages-0": item]
            }
        }
        return json
    }

    private func value(_ field: SchemaField, _ random: inout SeededRandom) -> JSON {
        // Schemas contain schemas, so most must be leaves.
        if field.message?.shortName == "JSONSchemaProps", random.below(4) > 0 { return [:] }
        if let schema = field.message { return message(schema, &random) }
        let choices: [JSON] =
            switch field.type {
            case .int32, .intOrString: [-2_147_483_648, -1, 0, 2_147_483_647]
            case .int64: [.integer(.min), -1, 0, .integer(.max)]
            case .quantity: ["0", "1n", "-8Ei", "8Ei", "1e999"]
            case .time, .microTime: ["0000-01-01T00:00:00Z", "9999-12-31T23:59:59Z"]
            case .bool: [true, false]
            default: Self.texts
            }
        return choices.randomElement(using: &random) ?? .null
    }

    @Test func rulesNeverTrapAndDefaultsAreIdempotent() {
        var random = SeededRandom(seed: 1)
        for kind in Kinds.builtIn {
            var old = Object(kind: kind, json: ["metadata": ["name": "a", "namespace": "a"]])
            for _ in 0..<6 {
                var json = message(Schema.message(of: kind), &random)
                json["metadata"] = old.metadata
                Strategy.applyDefaults(kind, &json)
                var again = json
                Strategy.applyDefaults(kind, &again)
                #expect(again == json, "\(kind)")
                #expect(
                    kind.rules.table.cells(kind.toStorage(json), now: now).count
                        == kind.rules.table.columns.count)
                _ = Strategy.warnings(kind, json, old: nil)
                _ = try? Strategy.finishCreate(kind, json, now: now)
                for part in [Subresource.none] + kind.subresources {
                    _ = try? Strategy.prepareUpdate(
                        kind, old: old, new: json, subresource: part, now: now)
                }
                old.json = json
                #expect(Strategy.validate(kind, json, old: json).isEmpty, "\(kind)")
            }
        }
    }

    @Test func quantitiesSaturate() throws {
        let large = try Quantity.parse("4Ei")
        #expect((large + large).value == .max)
        #expect((large * .max * .max + large).milliValue == .max)
        #expect((Quantity.zero - large * .min).value == .max)
    }
}
