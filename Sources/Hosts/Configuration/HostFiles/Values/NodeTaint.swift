import Objects

/// A taint as it is written on the command line: `KEY[=VALUE]:EFFECT`.
public struct NodeTaint: Codable, Sendable, Equatable {
    public let key: String
    public let value: String
    public let effect: String

    package var text: String { "\(key)\(value.isEmpty ? "" : "=" + value):\(effect)" }

    public init?(_ text: String) {
        let parts: [Substring] = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 2 else { return nil }
        key = String(parts[0].prefix { $0 != "=" })
        value = String(parts[0].dropFirst(key.count + 1))
        effect = String(parts[1])
        guard ["NoSchedule", "PreferNoSchedule", "NoExecute"].contains(effect),
            NameRules.qualifiedName(key).isEmpty, NameRules.labelValue(value).isEmpty
        else { return nil }
    }
}
