/// Whether a Gateway API hostname matches a name, or every name of another hostname. The empty one
/// matches all, and `*.suffix` stands for one or more labels.
func hostname(_ pattern: String, covers other: String) -> Bool {
    pattern.isEmpty || pattern == other
        || pattern.hasPrefix("*.") && other.hasSuffix(pattern.dropFirst())
}

/// Values by Gateway API hostname.
struct HostnameTable<Value: Sendable>: Sendable {
    private static var nameBytesMax: Int { 253 }

    private var names: [String: Value] = [:]
    /// By what follows the `*`.
    private var suffixes: [Substring: Value] = [:]
    private var rest: Value?

    var isEmpty: Bool { names.isEmpty && suffixes.isEmpty && rest == nil }

    mutating func set(_ value: Value?, for pattern: String) {
        if pattern.isEmpty {
            rest = value
        } else if pattern.hasPrefix("*.") {
            suffixes[pattern.dropFirst()] = value
        } else {
            names[pattern] = value
        }
    }

    /// The value for this name itself, and not for a wildcard.
    func value(named host: String) -> Value? { names[host] }

    /// The first result for the hostnames that match, most specific first.
    func first<Found>(matching host: String, _ find: (Value) -> Found?) -> Found? {
        if !names.isEmpty, let found = names[host].flatMap(find) { return found }
        if !suffixes.isEmpty {
            var tail: Substring.UTF8View = host[...].utf8.suffix(Self.nameBytesMax)
            while let dot = tail.dropFirst().firstIndex(of: UInt8(ascii: ".")) {
                tail = tail[dot...]
                if let found = suffixes[Substring(tail)].flatMap(find) { return found }
            }
        }
        return rest.flatMap(find)
    }
}
