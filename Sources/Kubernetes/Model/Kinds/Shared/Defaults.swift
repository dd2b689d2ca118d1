import Documents
import Objects

/// Defaults that several kinds share.
enum Defaults {
    /// Sets a member that is absent or an empty string.
    static func set(_ json: inout JSON, _ key: String, _ value: @autoclosure () -> JSON) {
        switch json[key] {
        case .none, .null?: json[key] = value()
        case .string(let text)? where text.isEmpty: json[key] = value()
        default: return
        }
    }

    static func isRounded(_ list: JSON?) -> Bool {
        guard let list else { return true }
        guard let amounts: JSONObject = list.objectValue else { return false }
        return amounts.allSatisfy { (Quantity($0.value)?.nanos ?? 0) % 1_000_000 == 0 }
    }

    /// Rounds the quantities of the named resource lists up to thousandths.
    static func roundResources(_ json: inout JSON, _ lists: String...) {
        for list in lists where !isRounded(json[list]) {
            json.updatePresent(list) { amounts in
                for entry in amounts.objectValue ?? JSONObject() {
                    guard var amount = Quantity(entry.value), amount.nanos % 1_000_000 != 0 else {
                        continue
                    }
                    amount.nanos = (amount.nanos / 1_000_000 + amount.nanos.signum()) * 1_000_000
                    amounts[entry.key] = .string(amount.canonical)
                }
            }
        }
    }
}

extension JSON {
    /// Sets the members that are absent.
    mutating func fill(_ defaults: KeyValuePairs<String, JSON>) {
        for (key, value) in defaults where self[key]?.isNull ?? true { self[key] = value }
    }

    /// Sets the numbers that are absent or zero.
    mutating func fillZeros(_ defaults: KeyValuePairs<String, Int64>) {
        for (key, value) in defaults where (self[key] ?? 0) == 0 { self[key] = .integer(value) }
    }

    /// Adds the entries of a map that the map under `key` lacks.
    mutating func fill(_ key: String, from source: JSON?) {
        guard let entries: JSONObject = source?.objectValue else { return }
        update(key) { target in
            for entry in entries where target[entry.key] == nil { target[entry.key] = entry.value }
        }
    }

    mutating func updatePresent(_ key: String, _ body: (inout JSON) -> Void) {
        if self[key] != nil { update(key, body) }
    }

    func removing(_ keys: [String]) -> JSON {
        var result: JSON = self
        for key in keys { result[key] = nil }
        return result
    }

    func text(at key: String) -> String { self[key]?.stringValue ?? "" }
    func items(at key: String) -> [JSON] { self[key]?.elements ?? [] }

    func text(at keys: String...) -> String {
        keys.reduce(Optional(self)) { $0?[$1] }?.stringValue ?? ""
    }
    func items(at keys: String...) -> [JSON] {
        keys.reduce(Optional(self)) { $0?[$1] }?.elements ?? []
    }
}
