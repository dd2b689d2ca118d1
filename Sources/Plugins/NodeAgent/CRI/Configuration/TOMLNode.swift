import Basics
import CTOML

/// A value of a TOML document, as toml++ has parsed it.
struct TOMLNode {
    private let kind: martlet_toml_kind
    private let key: String
    private let content: String
    private let line: Int
    private var children: [TOMLNode] = []

    /// The document's root table. Errors name `file` and the line.
    static func parse(_ text: String, file: String) throws -> TOMLNode {
        var open: [TOMLNode] = []
        unsafe withUnsafeMutablePointer(to: &open) { stack in
            unsafe martlet_toml_read(text, text.utf8.count, stack) { context, event in
                let node: TOMLNode = unsafe TOMLNode(event.pointee)
                unsafe node.add(to: &context.assumingMemoryBound(to: [TOMLNode].self).pointee)
            }
        }
        guard let root: TOMLNode = open.last, root.kind == MARTLET_TOML_TABLE else {
            let line: Int = open.last?.line ?? 1
            let remark: String = UserFile.remark(on: Bytes(text.utf8), lines: line...line)
            throw ConfigurationError(
                "\(file): line \(line): \(open.last?.content ?? "it is not TOML")\(remark)")
        }
        return root
    }

    private init(_ event: martlet_toml_event) {
        func text(_ start: UnsafeRawPointer, _ count: Int) -> String {
            unsafe String(
                decoding: UnsafeRawBufferPointer(start: start, count: count), as: UTF8.self)
        }
        kind = unsafe event.kind
        key = unsafe text(event.key, event.key_length)
        content = unsafe text(event.text, event.text_length)
        line = unsafe event.line
    }

    /// `open` holds the tables and arrays that have begun, and keeps the root after its end.
    private func add(to open: inout [TOMLNode]) {
        switch kind {
        case MARTLET_TOML_STRING, MARTLET_TOML_LITERAL: open[open.count - 1].children.append(self)
        case MARTLET_TOML_END:
            guard open.count > 1, let whole: TOMLNode = open.popLast() else { return }
            open[open.count - 1].children.append(whole)
        default: open.append(self)
        }
    }

    /// The values below this table by their whole keys. An array is one value, also of tables.
    func values(file: String) -> [[String]: TOMLSettings.Value] {
        var values: [[String]: TOMLSettings.Value] = [:]
        for child in children {
            guard child.kind == MARTLET_TOML_TABLE else {
                values[[child.key]] = TOMLSettings.Value(
                    text: child.text, origin: "\(file): line \(child.line)")
                continue
            }
            for (key, value) in child.values(file: file) { values[[child.key] + key] = value }
        }
        return values
    }

    /// The value on one line. Equal strings give the same text, however they were quoted.
    private var text: String {
        switch kind {
        case MARTLET_TOML_STRING: return TOMLSettings.quoted(content)
        case MARTLET_TOML_ARRAY: return "[\(children.map(\.text).joined(separator: ", "))]"
        case MARTLET_TOML_TABLE:
            let pairs: [String] = values(file: "").map {
                "\(TOMLSettings.name($0.key)) = \($0.value.text)"
            }
            return "{\(pairs.sorted().joined(separator: ", "))}"
        default: return content
        }
    }
}
