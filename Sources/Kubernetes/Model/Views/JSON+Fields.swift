import Basics
import Documents

/// The accessors behind the generated views. Setters omit empty values, as the API server does.
/// Inlining them into a thousand properties would only slow the build.
extension JSON {
    func value<Value: FieldValue>(_ key: String) -> Value { Value(field: member(key)) }

    mutating func setValue(_ key: String, _ value: some FieldValue) {
        setUnlessZero(key, value.fieldJSON)
    }

    @inline(never) mutating func setRequired(_ key: String, _ value: some FieldValue) {
        self[key] = value.fieldJSON
    }

    @inline(never) func optional<Value: FieldValue>(_ key: String) -> Value? {
        let found: JSON = member(key)
        return found.isNull ? nil : Value(field: found)
    }

    @inline(never) mutating func setOptional(_ key: String, _ value: (some FieldValue)?) {
        self[key] = value?.fieldJSON
    }

    @inline(never) func list<Value: FieldValue>(_ key: String) -> [Value] {
        member(key).elements.map(Value.init(field:))
    }

    @inline(never) mutating func setList(_ key: String, _ values: [some FieldValue]) {
        self[key] = values.isEmpty ? nil : .array(values.map { $0.fieldJSON })
    }

    @inline(never) func members(_ key: String) -> JSONObject {
        member(key).objectValue ?? JSONObject()
    }

    @inline(never) mutating func setMembers(_ key: String, _ value: JSONObject) {
        self[key] = value.isEmpty ? nil : .object(value)
    }

    @inline(never) func strings(_ key: String) -> [String: String] {
        var result: [String: String] = [:]
        for entry in members(key) { result[entry.key] = entry.value.stringValue }
        return result
    }

    @inline(never) mutating func setStrings(_ key: String, _ value: [String: String]) {
        let entries: [JSONObject.Member] = value.sorted { $0.key < $1.key }.map {
            JSONObject.Member(key: $0.key, value: .string($0.value))
        }
        setMembers(key, JSONObject(uniqueMembers: entries))
    }

    @inline(never) func time(_ key: String) -> WallTime? {
        member(key).stringValue.flatMap(WallTime.init(rfc3339:))
    }

    @inline(never) mutating func setTime(_ key: String, _ value: WallTime?) {
        setOptional(key, value?.rfc3339)
    }

    @inline(never) mutating func setMicroTime(_ key: String, _ value: WallTime?) {
        setOptional(key, value?.rfc3339Micro)
    }

    @inline(never) private func member(_ key: String) -> JSON { self[key] ?? .null }

    @inline(never) private mutating func setUnlessZero(_ key: String, _ value: JSON) {
        switch value {
        case .null, .bool(false), .integer(0), .string(""): self[key] = nil
        default: self[key] = value
        }
    }
}
