import Basics
import Documents
import Objects

extension TablePrinter {
    static func text(_ value: String?) -> JSON { .string(value ?? "") }

    static func orNone(_ value: String?) -> JSON {
        guard let value, !value.isEmpty else { return "<none>" }
        return .string(value)
    }

    static func orUnknown(_ value: String?) -> JSON {
        guard let value, !value.isEmpty else { return "<unknown>" }
        return .string(value)
    }

    static func name(_ object: JSON) -> JSON {
        text(object["metadata"]?["name"]?.stringValue)
    }

    static func age(_ object: JSON, _ now: WallTime) -> JSON {
        .string(
            HumanDuration.since(
                object["metadata"]?["creationTimestamp"]?.stringValue, now: now))
    }

    static func number(_ value: JSON?) -> JSON {
        .integer(Int64(value?.intValue ?? 0))
    }

    static func count(_ value: JSON?) -> Int64 {
        switch value {
        case .object(let object)?: Int64(object.keys.count)
        case .array(let elements)?: Int64(elements.count)
        default: 0
        }
    }

    /// The path for an excerpt with the keys of a map of strings, and none of its values.
    static func keys(of field: String) -> [String] { [field, "*", "*"] }

    static func containers(_ object: JSON) -> [JSON] {
        let list = object["spec"]?["template"]?["spec"]?["containers"]?.arrayValue ?? []
        let names = list.map { $0["name"]?.stringValue ?? "" }.joined(separator: ",")
        let images = list.map { $0["image"]?.stringValue ?? "" }.joined(separator: ",")
        return [.string(names), .string(images)]
    }

    static func labels(_ value: JSON?) -> JSON {
        guard case .object(let labels)? = value, !labels.keys.isEmpty else { return "<none>" }
        return .string(
            labels.keys.sorted().map { $0 + "=" + (labels[$0]?.stringValue ?? "") }
                .joined(separator: ","))
    }

    static func selector(_ object: JSON) -> JSON {
        guard let selector = try? LabelSelector(object: object["spec"]?["selector"]) else {
            return "<error>"
        }
        return orNone(selector.description)
    }
}
