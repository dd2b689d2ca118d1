import Objects

/// What `kubectl explain` prints for the built-in kinds and their fields.
///
/// In the texts, a line `Message TEXT` describes a message, and each following line `.field TEXT`
/// one of its fields. Messages that share such lines are joined by commas, and a message needs no
/// text of its own. `*` stands for every kind. Where unrelated messages have the same name, the
/// package tells them apart, as in `api.rbac.v1.Subject`.
package enum Descriptions {
    /// A message as the texts name it, or one of its fields.
    package struct Key: Hashable, Sendable {
        package let message: String
        package let field: String?
    }

    /// Describes the message itself if `field` is nil.
    static func of(_ message: SchemaMessage, field: String? = nil) -> String? {
        table[Key(message: message.name, field: field)]
            ?? table[Key(message: message.shortName, field: field)]
    }

    static func ofEveryKind(field: String) -> String? { table[Key(message: "*", field: field)] }

    /// Every description in the texts, including any that repeats a key.
    package static var entries: [(key: Key, text: String)] {
        let texts: [String] = [
            metadata, pods, placement, containers, security, podStatus, volumes,
            unsupportedVolumes, workloads, jobs, network, access, otherKinds,
        ]
        return texts.flatMap(parse)
    }

    private static let table: [Key: String] = Dictionary(
        entries.map { ($0.key, $0.text) }, uniquingKeysWith: { first, _ in first })

    private static func parse(_ source: String) -> [(key: Key, text: String)] {
        var entries: [(key: Key, text: String)] = []
        var messages: [String] = []
        for line in Array(source.utf8).split(separator: UInt8(ascii: "\n")) {
            let name = String(decoding: line.prefix { $0 != UInt8(ascii: " ") }, as: UTF8.self)
            let text = String(decoding: line.dropFirst(name.utf8.count + 1), as: UTF8.self)
            let field: String? = name.hasPrefix(".") ? String(name.dropFirst()) : nil
            if field == nil { messages = name.split(separator: ",").map(String.init) }
            if text.isEmpty { continue }
            for message in messages { entries.append((Key(message: message, field: field), text)) }
        }
        return entries
    }
}
