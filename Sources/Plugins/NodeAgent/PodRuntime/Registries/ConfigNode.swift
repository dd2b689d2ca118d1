package import Basics
import CYAML
import Documents
import Host

/// A value of a YAML or JSON file, with its line. A scalar stays as it was typed, so that the
/// password `0123` is no number. No error quotes the file, because any word may be a password.
package struct ConfigNode {
    package typealias Member = (key: String, value: ConfigNode)

    private enum Content {
        case null
        case scalar(String)
        case list([ConfigNode])
        case mapping([Member])
    }

    private let path: String
    /// For a member of a mapping, the line of its key.
    private var line: Int = 1
    private var content: Content = .null

    /// Accepts the files that `ConfigDocument` accepts. Blocking.
    static func read(_ path: String) throws -> ConfigNode {
        try parse(Files.read(path), path: path)
    }

    /// Every error begins with `path`.
    package static func parse(_ bytes: Bytes, path: String) throws -> ConfigNode {
        // This names what is wrong with the file, and bounds the depth and the aliases.
        do { _ = try ConfigDocument.parse(bytes) } catch {
            throw ConfigurationError("\(path): \(error)")
        }
        var root = ConfigNode(path: path)
        if bytes.isEmpty { return root }
        var parser = unsafe yaml_parser_t()
        var document = unsafe yaml_document_t()
        guard unsafe yaml_parser_initialize(&parser) == 1 else { throw root.fault("out of memory") }
        defer { unsafe yaml_parser_delete(&parser) }
        let isLoaded: Bool = unsafe bytes.withUnsafeBufferPointer {
            unsafe yaml_parser_set_input_string(&parser, $0.baseAddress, $0.count)
            return unsafe yaml_parser_load(&parser, &document) == 1
        }
        guard isLoaded else {
            root.line = unsafe parser.problem_mark.line + 1
            throw root.fault(unsafe parser.problem.map { unsafe String(cString: $0) } ?? "not YAML")
        }
        defer { unsafe yaml_document_delete(&document) }
        return try unsafe root.node(1, of: &document)
    }

    private func node(_ index: Int32, of document: inout yaml_document_t) throws -> ConfigNode {
        guard let raw = unsafe yaml_document_get_node(&document, index)?.pointee else {
            return self
        }
        var result = unsafe ConfigNode(path: path, line: raw.start_mark.line + 1)
        if unsafe raw.type == YAML_SCALAR_NODE {
            let scalar = unsafe raw.data.scalar
            let bytes = unsafe UnsafeBufferPointer(start: scalar.value, count: scalar.length)
            let text = unsafe String(decoding: bytes, as: UTF8.self)
            guard unsafe raw.tag.pointee != UInt8(ascii: "!") else {
                throw result.fault("a value that begins with ! needs quotes")
            }
            let isPlain: Bool = unsafe scalar.style == YAML_PLAIN_SCALAR_STYLE
            let isNull: Bool = isPlain && ["", "~", "null", "Null", "NULL"].contains(text)
            result.content = isNull ? .null : .scalar(text)
        } else if unsafe raw.type == YAML_SEQUENCE_NODE {
            let items = unsafe raw.data.sequence.items
            let count: Int = unsafe items.top - items.start
            result.content = .list(
                try (0..<count).map { try unsafe node(items.start[$0], of: &document) })
        } else {
            let pairs = unsafe raw.data.mapping.pairs
            let count: Int = unsafe pairs.top - pairs.start
            result.content = .mapping(
                try (0..<count).map {
                    let key: ConfigNode = try unsafe node(pairs.start[$0].key, of: &document)
                    var value: ConfigNode = try unsafe node(pairs.start[$0].value, of: &document)
                    value.line = key.line
                    return (try key.text(), value)
                })
        }
        return result
    }

    package func fault(_ reason: String) -> ConfigurationError {
        ConfigurationError("\(path): line \(line): \(reason)")
    }

    /// An absent value on the same line.
    package var null: ConfigNode { ConfigNode(path: path, line: line) }

    var isNull: Bool { if case .null = content { true } else { false } }

    /// Whether it is null, or a text, list or mapping without content.
    package var isEmpty: Bool {
        switch content {
        case .null: true
        case .scalar(let text): text.isEmpty
        case .list(let items): items.isEmpty
        case .mapping(let members): members.isEmpty
        }
    }

    /// Empty for null, as are `items` and `members`.
    package func text() throws -> String {
        switch content {
        case .null: return ""
        case .scalar(let text): return text
        default: throw fault("expected a single value")
        }
    }

    package func isTrue() throws -> Bool {
        switch try text().lowercased() {
        case "true", "yes", "y", "on": return true
        case "false", "no", "n", "off", "": return false
        default: throw fault("expected true or false")
        }
    }

    package func items() throws -> [ConfigNode] {
        switch content {
        case .null: return []
        case .list(let items): return items
        default: throw fault("expected a list")
        }
    }

    /// In the file's order, followed by those that `<<` merges in.
    package func members() throws -> [Member] {
        if case .null = content { return [] }
        guard case .mapping(let all) = content else { throw fault("expected keys with values") }
        var result: [Member] = all.filter { $0.key != "<<" }
        for (key, value) in all where key == "<<" {
            for source in (try? value.items()) ?? [value] {
                let taken = Set(result.map(\.key))
                result += try source.members().filter { !taken.contains($0.key) }
            }
        }
        return result
    }

    /// Looks up the members of a mapping that has no keys but these. An absent one is null.
    package func fields(_ known: String...) throws -> (String) -> ConfigNode {
        let all: [Member] = try members()
        if let other: Member = all.first(where: { !known.contains($0.key) }) {
            throw other.value.fault(
                "this key is not supported; the keys here are \(known.joined(separator: ", "))")
        }
        return { name in all.first { $0.key == name }?.value ?? null }
    }
}
