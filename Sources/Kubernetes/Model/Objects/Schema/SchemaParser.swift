import Basics

/// Reads the packed tables that tools/generators/make-schema writes, once, at first use.
///
/// Lines: `#package`, `=Message`, and fields as words: name, number, type, flags. Types: `s`
/// string, `i` int32, `l` int64, `b` bool, `d` double, `y` bytes, `.Name` a message of the same
/// package, else a full name; `*` in front is repeated, `%` a map. Flags: `n` inline, `p` keeps
/// zero, `r` required, `L` list type, `K` list keys, `T` map type, `P` patch strategies, `M` merge
/// key, `D` default. A line that begins with `+` has more flags of the field before.
/// `a` is always written, `A` an atomic struct. `!Message` begins a message that is a kind.
struct SchemaParser {
    private struct Draft {
        var package: String
        var name: String
        var isKind: Bool
        /// The words of each field.
        var fields: [[String]] = []
    }

    private static let special: [String: SchemaType] = [
        "s": .string, "i": .int32, "l": .int64, "b": .bool, "d": .double, "y": .bytes,
        "apimachinery.pkg.api.resource.Quantity": .quantity,
        "apimachinery.pkg.apis.meta.v1.Time": .time,
        "apimachinery.pkg.apis.meta.v1.MicroTime": .microTime,
        "apimachinery.pkg.util.intstr.IntOrString": .intOrString,
        "apimachinery.pkg.runtime.RawExtension": .raw,
        "apimachinery.pkg.apis.meta.v1.FieldsV1": .raw,
        "apiextensions_apiserver.pkg.apis.apiextensions.v1.JSON": .raw,
    ]

    static func parse(_ data: StaticString) -> [SchemaMessage] {
        var drafts: [Draft] = []
        var package = ""
        let text = data.withUTF8Buffer { unsafe Bytes($0) }
        for line in text.split(separator: 0x0a) {
            let rest = String(decoding: line.dropFirst(), as: UTF8.self)
            switch line.first {
            case UInt8(ascii: "#"): package = rest
            case UInt8(ascii: "="), UInt8(ascii: "!"):
                let isKind: Bool = line.first == UInt8(ascii: "!")
                drafts.append(Draft(package: package, name: "\(package).\(rest)", isKind: isKind))
            case UInt8(ascii: "+"):
                let message = drafts.count - 1
                let field = drafts[message].fields.count - 1
                drafts[message].fields[field] += words(line)[1...]
            default: drafts[drafts.count - 1].fields.append(words(line))
            }
        }
        return link(drafts)
    }

    private static func parseField(
        _ words: [String], _ package: String, _ indexes: [String: Int]
    ) -> SchemaField {
        var name = words[2]
        var cardinality = SchemaField.Cardinality.single
        if name.hasPrefix("*") { cardinality = .repeated }
        if name.hasPrefix("%") { cardinality = .map }
        if cardinality != .single { name.removeFirst() }
        if name.hasPrefix(".") { name = package + name }
        guard let type = special[name] ?? indexes[name].map(SchemaType.message) else {
            preconditionFailure("schema tables: type \(name)")
        }
        return SchemaField(
            name: words[0], number: Int(words[1]) ?? 0, cardinality: cardinality, type: type,
            flags: Array(words[3...]))
    }

    private static func words(_ line: ArraySlice<UInt8>) -> [String] {
        line.split(separator: 0x20).map { String(decoding: $0, as: UTF8.self) }
    }

    /// Replaces type names by indexes, and inline messages by their fields.
    private static func link(_ drafts: [Draft]) -> [SchemaMessage] {
        var indexes: [String: Int] = [:]
        for (index, draft) in drafts.enumerated() { indexes[draft.name] = index }
        let all: [[SchemaField]] = drafts.map { draft in
            draft.fields.map { parseField($0, draft.package, indexes) }
        }
        return zip(drafts, all).map { draft, fields in
            SchemaMessage(
                name: draft.name, isKind: draft.isKind, fields: fields,
                properties: flatten(fields, all))
        }
    }

    private static func flatten(_ fields: [SchemaField], _ all: [[SchemaField]]) -> [SchemaField] {
        fields.flatMap { field in
            guard field.isInline, case .message(let index) = field.type else { return [field] }
            return flatten(all[index], all)
        }
    }
}
