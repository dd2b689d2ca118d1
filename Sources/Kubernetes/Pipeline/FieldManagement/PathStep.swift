import Documents

/// One step of a field path.
enum PathStep {
    case field(String)
    /// An item of a keyed list, by its key fields.
    case keys([JSONObject.Member])
    /// An item of a set.
    case value(JSON)

    /// Parses a key of a `fieldsV1` tree.
    init?(_ text: String) {
        let rest = String(decoding: text.utf8.dropFirst(2), as: UTF8.self)
        switch String(decoding: text.utf8.prefix(2), as: UTF8.self) {
        case "f:": self = .field(rest)
        case "k:":
            guard let keys = (try? JSON.parse(rest))?.objectValue else { return nil }
            self = .keys(keys.members)
        case "v:":
            guard let value = try? JSON.parse(rest) else { return nil }
            self = .value(value)
        default: return nil
        }
    }

    /// The key in a `fieldsV1` tree.
    var text: String {
        switch self {
        case .field(let name): return "f:" + name
        case .value(let value): return "v:" + value.description
        case .keys(let keys):
            let isSorted: Bool = keys.count < 2 || (keys.count == 2 && keys[0].key < keys[1].key)
            let sorted: [JSONObject.Member] = isSorted ? keys : keys.sorted { $0.key < $1.key }
            var text: [UInt8] = []
            text.reserveCapacity(96)
            text.append(UInt8(ascii: "k"))
            text.append(UInt8(ascii: ":"))
            JSON.object(JSONObject(uniqueMembers: sorted)).write(to: &text)
            return String(decoding: text, as: UTF8.self)
        }
    }

    /// The form in error messages.
    var description: String {
        switch self {
        case .field(let name): return "." + name
        case .value(let value): return "[=\(value)]"
        case .keys(let keys):
            let pairs: [String] = keys.map { "\($0.key)=\($0.value)" }
            return "[\(pairs.joined(separator: ","))]"
        }
    }
}
