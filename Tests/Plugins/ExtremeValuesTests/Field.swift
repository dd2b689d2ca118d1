import Documents
import Objects

/// A numeric, quantity or time field, by its path from the top of a kind.
struct Field {
    let steps: [SchemaField]
    let extremes: [JSON]

    var path: String { steps.map(\.name).joined(separator: ".") }
    var isStatus: Bool { steps[0].name == "status" }

    /// Part of a pod template or of metadata, which many kinds repeat.
    var isRepeated: Bool {
        steps.contains { ["PodTemplateSpec", "ObjectMeta"].contains($0.message?.shortName) }
    }

    static func all(in message: SchemaMessage, under steps: [SchemaField] = []) -> [Field] {
        message.properties.flatMap { field -> [Field] in
            if steps.contains(where: { $0.type == field.type }) { return [] }
            if let inner = field.message { return all(in: inner, under: steps + [field]) }
            let values = extremes(of: field.type)
            return values.isEmpty ? [] : [Field(steps: steps + [field], extremes: values)]
        }
    }

    private static func extremes(of type: SchemaType) -> [JSON] {
        switch type {
        case .int32: [2_147_483_647, -2_147_483_648, -1, 0, 65_535]
        case .int64: [.integer(.max), .integer(.min), -1, 0, 4_294_967_296]
        case .double: [1e308, -1e308, 0]
        case .intOrString: [2_147_483_647, -1, 0, "100%", "9223372036854775807%"]
        case .quantity: ["4Ei", "9223372036854775807", "1e100", "-8Ei", "1n", "0"]
        case .time: ["0000-01-01T00:00:00Z", "1969-12-31T23:59:59Z", "9999-12-31T23:59:59Z"]
        case .microTime: ["0000-01-01T00:00:00.000000Z", "9999-12-31T23:59:59.999999Z"]
        case .string, .bool, .bytes, .raw, .message: []
        }
    }

    /// How many steps of the path exist in the document.
    func depth(in json: JSON, from index: Int = 0) -> Int {
        guard index < steps.count, let inner = json[steps[index].name] else { return index }
        return (inner.arrayValue ?? [inner]).map { depth(in: $0, from: index + 1) }.max() ?? index
    }

    /// Sets the field in every item that has most of its path, and creates what is missing.
    func setting(_ value: JSON, in json: JSON?, from index: Int = 0) -> JSON {
        guard index < steps.count else { return value }
        let step = steps[index]
        var result = json ?? Self.minimal(steps[index - 1])
        let old = result[step.name]
        switch step.cardinality {
        case .single:
            result[step.name] = setting(value, in: old, from: index + 1)
        case .map:
            for key in old?.objectValue?.keys ?? ["cpu", "memory"] {
                result.set(setting(value, in: old?[key], from: index + 1), at: step.name, key)
            }
        case .repeated:
            var items = old?.elements ?? []
            let deepest = items.map { depth(in: $0, from: index + 1) }.max()
            // A volume has only one source.
            if items.isEmpty || (step.name == "volumes" && deepest == index + 1) {
                items.append(setting(value, in: nil, from: index + 1))
            } else {
                items = items.map {
                    depth(in: $0, from: index + 1) == deepest
                        ? setting(value, in: $0, from: index + 1) : $0
                }
            }
            result[step.name] = .array(items)
        }
        return result
    }

    /// A message with enough in it that validation usually accepts it.
    private static func minimal(_ field: SchemaField) -> JSON {
        if field.name == "conditions" { return ["type": "Ready", "status": "True", "reason": "R"] }
        if field.message?.shortName == "Probe" { return ["exec": ["command": ["true"]]] }
        var json: JSON = [:]
        for inner in field.message?.properties ?? [] where inner.cardinality == .single {
            if inner.type == .string, inner.isRequired || inner.name == "name" {
                json[inner.name] = inner.name == "resource" ? "limits.cpu" : "main"
            }
        }
        return json
    }
}
