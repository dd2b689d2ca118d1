import Basics
import Documents
import FieldManagement
import Kinds
import Objects
import Testing

@Suite struct AddedFieldsTests {
    private func record(_ schema: SchemaMessage, _ random: inout SeededRandom) -> JSON {
        var json: JSON = [:]
        for field in schema.properties.shuffled(using: &random).prefix(6)
        where field.name != "managedFields" && random.next() % 4 > 0 {
            var items: [JSON] = []
            for _ in 0..<(field.cardinality == .single ? 1 : random.next() % 3) {
                let scalars: [JSON] = ["", "a", "b", 0]
                let scalar: JSON = scalars.randomElement(using: &random) ?? ""
                items.append(field.message.map { record($0, &random) } ?? scalar)
            }
            switch field.cardinality {
            case .single: json[field.name] = items[0]
            case .repeated: json[field.name] = .array(items)
            case .map:
                for (key, item) in zip(["z", "a"], items) { json.set(item, at: field.name, key) }
            }
        }
        return json
    }

    /// A null member has no owner, but makes its object take the general comparison.
    private func withNulls(_ json: JSON) -> JSON {
        if let items = json.arrayValue { return .array(items.map(withNulls)) }
        guard var object = json.objectValue, !object.isEmpty else { return json }
        for member in object.members { object[member.key] = withNulls(member.value) }
        object["unknown"] = JSON.null
        return .object(object)
    }

    @Test(arguments: [ResourceKind.pod, .deployment, .node, .service, .event, .endpointSlice])
    func agreesWithTheGeneralComparison(kind: ResourceKind) {
        var random = SeededRandom(seed: 1)
        let manager = FieldManager(kind: kind, name: "m", now: WallTime(seconds: 0))
        for _ in 0..<40 {
            var fast: JSON = record(Schema.message(of: kind), &random)
            var general: JSON = withNulls(fast)
            manager.track(&fast, old: nil)
            manager.track(&general, old: nil)
            let texts = [fast, general].map { $0.path("metadata", "managedFields")?.description }
            #expect(texts[0] == texts[1])
        }
    }
}
